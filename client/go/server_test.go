package farthing

import (
	"context"
	"errors"
	"net"
	"path"
	"reflect"
	"sync/atomic"
	"testing"
	"time"

	"farthing.internal/farthing.git/client/go/wire"
	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"
)

const patience = 3 * time.Minute

func init() {
	connectTimeout, probeTimeout, attemptTimeout, refusalLookupTimeout = patience, patience, patience, patience
}

const streamMethod = "CreateTransactionsStream"

var (
	errLost = status.Error(codes.Unavailable, "connection reset")
	errEnd  = errors.New("end the stream with the status OK")
)

// exchange is a request that waits for the test to send a message or an error.
type exchange struct {
	method  string
	data    []byte
	reply   chan any
	headers metadata.MD
	peer    string
	message *wire.TransactionsRequest // On a stream. Then data has only its transactions.
}

// server is a leader and an edge whose responses the test supplies.
type server struct {
	t        *testing.T
	address  string
	requests chan exchange

	streams     atomic.Int32 // How many it has accepted.
	unsupported atomic.Bool  // It refuses streams.
}

func start(t *testing.T, options Options) (*server, *Client) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	is(t, err, nil)
	s := &server{t: t, address: listener.Addr().String(), requests: make(chan exchange, 64)}
	service := grpc.NewServer(grpc.UnknownServiceHandler(s.handle))
	go service.Serve(listener)
	t.Cleanup(service.Stop)
	options.Endpoints, options.Timeout = []string{s.address}, patience
	client, err := NewClient(options)
	is(t, err, nil)
	t.Cleanup(client.close)
	return s, client
}

func (s *server) handle(_ any, stream grpc.ServerStream) error {
	method, _ := grpc.MethodFromServerStream(stream)
	if method == transactionsStream {
		return s.handleStream(stream)
	}
	var request emptypb.Empty
	if err := stream.RecvMsg(&request); err != nil {
		return err
	}
	headers, _ := metadata.FromIncomingContext(stream.Context())
	caller, _ := peer.FromContext(stream.Context())
	e := exchange{path.Base(method), request.ProtoReflect().GetUnknown(), make(chan any, 1), headers, caller.Addr.String(), nil}
	if e.method == "Status" {
		return stream.SendMsg(&wire.StatusReply{ClusterId: ID{1}.String(), Role: wire.Role_ROLE_LEADER, LeaderId: 1})
	}
	if metadata.ValueFromIncomingContext(stream.Context(), "authorization") != nil {
		s.t.Error("the caller's metadata reached", e.method)
	}
	s.requests <- e
	select {
	case reply := <-e.reply:
		if err, ok := reply.(error); ok {
			return err
		}
		return stream.SendMsg(reply)
	case <-stream.Context().Done():
		return context.Canceled
	}
}

// handleStream sends the test's replies and refusals as they come. An error ends the stream.
func (s *server) handleStream(stream grpc.ServerStream) error {
	if s.unsupported.Load() {
		return refused("UNSUPPORTED")
	}
	s.streams.Add(1)
	if err := stream.SendHeader(nil); err != nil {
		return err
	}
	ctx, replies := stream.Context(), make(chan any, 64)
	headers, _ := metadata.FromIncomingContext(ctx)
	go func() {
		for {
			var raw emptypb.Empty
			if stream.RecvMsg(&raw) != nil {
				return
			}
			data := raw.ProtoReflect().GetUnknown()
			e := exchange{method: streamMethod, data: transactionBytes(data), reply: make(chan any, 1), headers: headers, message: new(wire.TransactionsRequest)}
			if err := proto.Unmarshal(data, e.message); err != nil {
				s.t.Error(err)
			}
			s.requests <- e
			go e.forward(ctx, replies)
		}
	}()
	for {
		select {
		case reply := <-replies:
			if reply == errEnd {
				return nil
			}
			if err, ok := reply.(error); ok {
				return err
			}
			if err := stream.SendMsg(reply); err != nil {
				return err
			}
		case <-ctx.Done():
			return context.Canceled
		}
	}
}

// forward gives the test's replies the number of their request.
func (e exchange) forward(ctx context.Context, replies chan<- any) {
	for {
		select {
		case reply := <-e.reply:
			switch reply := reply.(type) {
			case *wire.Refusal:
				replies <- &wire.TransactionsReply{RequestNumber: e.message.RequestNumber, Refusal: reply}
			case *wire.TransactionsReply:
				numbered := proto.CloneOf(reply)
				numbered.RequestNumber = e.message.RequestNumber
				replies <- numbered
			default:
				replies <- reply
			}
		case <-ctx.Done():
			return
		}
	}
}

// transactionBytes drops the fields that differ between attempts.
func transactionBytes(request []byte) (data []byte) {
	for len(request) > 0 {
		number, _, size := protowire.ConsumeField(request)
		if number == 1 {
			data = append(data, request[:size]...)
		}
		request = request[size:]
	}
	return data
}

func (s *server) next(method string) exchange {
	s.t.Helper()
	select {
	case e := <-s.requests:
		equal(s.t, e.method, method)
		return e
	case <-time.After(patience):
		s.t.Fatal("no call of", method)
		return exchange{}
	}
}

// submitted returns the next request of transfers, and the first byte of each id.
func (s *server) submitted() (e exchange, ids []byte) {
	e = s.next("Submit")
	var request wire.SubmitRequest
	is(s.t, proto.Unmarshal(e.data, &request), nil)
	for items := request.Sections[0].Items; len(items) > 0; items = items[recordBytes:] {
		ids = append(ids, unpackID(items)[0])
	}
	return e, ids
}

func refused(reason string) error {
	s, err := status.New(codes.FailedPrecondition, "refused").WithDetails(&errdetails.ErrorInfo{Domain: "farthing", Reason: reason})
	if err != nil {
		panic(err)
	}
	return s.Err()
}

func submitReply(results ...packedResult) *wire.SubmitReply {
	var b []byte
	for _, r := range results {
		b = le.AppendUint32(le.AppendUint64(b, r.timestamp), uint32(r.status))
		b = le.AppendUint32(b, r.ageMillis<<8|uint32(r.comparison))
	}
	return &wire.SubmitReply{Results: [][]byte{b}}
}

// background starts a call. The returned function waits for it and checks its error.
func background[T any](t *testing.T, call func() (T, error)) func(want ...error) T {
	var value T
	done := make(chan error, 1)
	go func() {
		var err error
		value, err = call()
		done <- err
	}()
	return func(want ...error) T {
		t.Helper()
		err := <-done
		for _, kind := range want {
			is(t, err, kind)
		}
		return value
	}
}

func transfer(ctx context.Context, t *testing.T, c *Client, transfers ...Transfer) func(...error) []Outcome {
	return background(t, func() ([]Outcome, error) { return c.CreateTransfers(ctx, transfers...) })
}

func equal[T any](t *testing.T, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("got %+v, want %+v", got, want)
	}
}

func sent(t *testing.T, e exchange, want proto.Message) {
	t.Helper()
	got := want.ProtoReflect().New().Interface()
	is(t, proto.Unmarshal(e.data, got), nil)
	if !proto.Equal(got, want) {
		t.Fatalf("sent %v, want %v", got, want)
	}
}

func is(t *testing.T, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Fatalf("got error %v, want %v", got, want)
	}
}
