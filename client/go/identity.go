package farthing

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"sync/atomic"

	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
)

// PEM is an identity in memory: the contents of ca.pem, certificate.pem and key.pem.
type PEM struct {
	CA, Certificate string
	Key             Secret
}

// identity reads its certificate again for each connection, but keeps its first principal.
// Idempotency keys belong to a principal, so a retry under another one would pay again.
type identity struct {
	credentials.TransportCredentials
	read      func() (PEM, error)
	principal string
	config    atomic.Pointer[tls.Config]
	rejected  atomic.Pointer[error] // Why the last reload was not used, if it was not.
}

func loadIdentity(options Options) (credentials.TransportCredentials, error) {
	i := &identity{TransportCredentials: credentials.NewTLS(nil)}
	source := options.Identity
	switch {
	case options.PEM != nil && options.Identity != "":
		return nil, invalid("set only one of Options.Identity and Options.PEM")
	case options.PEM != nil:
		texts := *options.PEM
		source, i.read = "Options.PEM", func() (PEM, error) { return texts, nil }
	case options.Identity != "":
		i.read = func() (PEM, error) { return readIdentity(options.Identity) }
	default:
		return insecure.NewCredentials(), nil
	}
	config, principal, err := i.load()
	if err != nil {
		message := fmt.Sprintf("%s: %v; `farthing cert client NAME` creates a certificate directory", source, err)
		return nil, &Error{Kind: ErrIdentity, Message: message}
	}
	i.principal = principal
	i.config.Store(config)
	return i, nil
}

func readIdentity(directory string) (PEM, error) {
	var texts []string
	for _, name := range []string{"ca.pem", "certificate.pem", "key.pem"} {
		data, err := os.ReadFile(filepath.Join(directory, name))
		if err != nil {
			return PEM{}, err
		}
		texts = append(texts, string(data))
	}
	return PEM{CA: texts[0], Certificate: texts[1], Key: Secret(texts[2])}, nil
}

func (i *identity) load() (config *tls.Config, principal string, err error) {
	texts, err := i.read()
	if err != nil {
		return nil, "", err
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM([]byte(texts.CA)) {
		return nil, "", errors.New("ca.pem contains no certificate")
	}
	pair, err := tls.X509KeyPair([]byte(texts.Certificate), []byte(texts.Key))
	if err != nil {
		return nil, "", err
	}
	// A GODEBUG setting can leave pair.Leaf empty.
	leaf, err := x509.ParseCertificate(pair.Certificate[0])
	if err != nil {
		return nil, "", err
	}
	for _, uri := range leaf.URIs {
		if uri.Scheme == "spiffe" {
			principal += uri.String()
		}
	}
	return &tls.Config{RootCAs: roots, Certificates: []tls.Certificate{pair}, MinVersion: tls.VersionTLS13}, principal, nil
}

// reload keeps the previous certificate while the files are incomplete or name another principal.
func (i *identity) reload() {
	config, principal, err := i.load()
	if err == nil && principal != i.principal {
		err = fmt.Errorf("the files name %s instead of %s, which needs a new client", principal, i.principal)
	}
	if err != nil {
		i.rejected.Store(&err)
		return
	}
	i.rejected.Store(nil)
	i.config.Store(config)
}

// hint adds to the message of a failed connection.
func (i *identity) hint() string {
	if err := i.rejected.Load(); err != nil {
		return fmt.Sprintf(" (the previous certificate is still in use: %v)", *err)
	}
	return ""
}

func (i *identity) ClientHandshake(ctx context.Context, name string, conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	i.reload()
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	return credentials.NewTLS(i.config.Load()).ClientHandshake(ctx, name, conn)
}

func (i *identity) Clone() credentials.TransportCredentials { return i }
