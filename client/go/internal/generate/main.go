// Command generate compiles the .proto files to Go without needing protoc.
package main

import (
	"context"
	"errors"
	"log"
	"os"
	"path/filepath"

	"github.com/bufbuild/protocompile"
	gengo "google.golang.org/protobuf/cmd/protoc-gen-go/internal_gengo"
	"google.golang.org/protobuf/compiler/protogen"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/types/pluginpb"
)

const wire = "farthing.internal/farthing.git/client/go/wire"

func main() {
	if len(os.Args) != 3 {
		log.Fatal("usage: generate PROTO_DIRECTORY OUTPUT_DIRECTORY")
	}
	if err := generate(os.Args[1], os.Args[2]); err != nil {
		log.Fatal(err)
	}
}

func generate(source, output string) error {
	var names []string
	parameter := "module=" + wire
	add := func(directory, goPackage string, files ...string) {
		for _, file := range files {
			name := directory + file + ".proto"
			names = append(names, name)
			parameter += ",M" + name + "=" + goPackage
		}
	}
	// Each file comes after its imports.
	add("farthing/edge/v1/", wire+"/edge", "edge", "risk")
	add("farthing/v1/", wire, "common", "accounts", "transfers", "ledgers", "records", "queries", "packed", "admin",
		"billing", "decoded", "streams", "wallets", "lifecycle", "imports", "books")
	add("farthing/edge/v1/", wire+"/edge", "meter")
	compiler := protocompile.Compiler{Resolver: &protocompile.SourceResolver{ImportPaths: []string{source}}}
	files, err := compiler.Compile(context.Background(), names...)
	if err != nil {
		return err
	}
	request := &pluginpb.CodeGeneratorRequest{FileToGenerate: names, Parameter: &parameter}
	for _, file := range files {
		request.ProtoFile = append(request.ProtoFile, protodesc.ToFileDescriptorProto(file))
	}
	plugin, err := protogen.Options{}.New(request)
	if err != nil {
		return err
	}
	for _, file := range plugin.Files {
		gengo.GenerateFile(plugin, file)
	}
	response := plugin.Response()
	if response.Error != nil {
		return errors.New(response.GetError())
	}
	for _, file := range response.File {
		path := filepath.Join(output, file.GetName())
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(path, []byte(file.GetContent()), 0o644); err != nil {
			return err
		}
	}
	return nil
}
