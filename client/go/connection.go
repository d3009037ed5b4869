package farthing

import (
	"context"
	"io"
	"net"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
)

const maxResponseBytes = 64 << 20

// Tests lengthen these, so that a stalled machine causes no extra attempts.
var (
	// For each of the TCP and TLS handshakes, so that a slow link connects and a silent one fails early.
	connectTimeout = 3 * time.Second
	probeTimeout   = time.Second
	attemptTimeout = 5 * time.Second
	// How long an edge's refusal waits for the ledger, which an edge must work without.
	refusalLookupTimeout = 500 * time.Millisecond
)

// connection is a gRPC channel to one node or edge. It closes with its client at the latest.
type connection struct {
	address   string
	channel   *grpc.ClientConn
	identity  *identity     // Nil with plaintext.
	handshake time.Duration // How long connect took. A probe gets that much longer.
	lifetime  context.Context
	close     context.CancelFunc
}

func parseAddress(text string) (string, error) {
	address := strings.TrimSuffix(strings.TrimSpace(text), "/")
	address = strings.TrimPrefix(strings.TrimPrefix(address, "http://"), "https://")
	if host, port, err := net.SplitHostPort(address); err != nil || host == "" || !isDigits(port) {
		return "", invalid("endpoint %q is not host:port", text)
	}
	return address, nil
}

// checkAddress keeps an API key off unencrypted networks.
func (r *router) checkAddress(address string) error {
	if _, secure := r.credentials.(*identity); secure || r.apiKey == nil {
		return nil
	}
	host, _, _ := net.SplitHostPort(address)
	return checkPlaintextHost(host)
}

func dialTCP(ctx context.Context, address string) (net.Conn, error) {
	return (&net.Dialer{Timeout: connectTimeout}).DialContext(ctx, "tcp", address)
}

func (r *router) dial(lifetime context.Context, address, serverName string) (*connection, error) {
	if err := r.checkAddress(address); err != nil {
		return nil, err
	}
	identity, secure := r.credentials.(*identity)
	timeout := connectTimeout
	if secure {
		timeout *= 2
	}
	channel, err := grpc.NewClient("passthrough:///"+address,
		grpc.WithTransportCredentials(r.credentials),
		grpc.WithAuthority(serverName),
		grpc.WithNoProxy(),
		grpc.WithContextDialer(dialTCP),
		grpc.WithDisableRetry(),
		// Payments cannot fall back until the connection to a silent edge has closed.
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 2 * attemptTimeout, Timeout: attemptTimeout}),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(maxResponseBytes)),
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff:           backoff.Config{BaseDelay: maxBackoff, Multiplier: 2, Jitter: 0.2, MaxDelay: time.Second},
			MinConnectTimeout: timeout,
		}))
	if err != nil {
		return nil, invalid("endpoint %q: %v", address, err)
	}
	c := &connection{address: address, channel: channel, identity: identity}
	c.lifetime, c.close = context.WithCancel(lifetime)
	context.AfterFunc(c.lifetime, func() { _ = channel.Close() })
	return c, nil
}

// connect waits until the handshake has succeeded or failed.
func (c *connection) connect(ctx context.Context) {
	start := time.Now()
	c.channel.Connect()
	c.channel.WaitForStateChange(ctx, connectivity.Idle)
	c.channel.WaitForStateChange(ctx, connectivity.Connecting)
	c.handshake = time.Since(start)
}

// invoke makes one attempt. It opens the stream in a step of its own, because a failure of that
// step proves that the request was not sent.
func (c *connection) invoke(ctx context.Context, method string, request, reply proto.Message, options ...grpc.CallOption) *failure {
	if c.lifetime.Err() != nil {
		return closed(false)
	}
	attempt, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	stream, err := c.channel.NewStream(attempt, &grpc.StreamDesc{}, method, options...)
	sent := err == nil
	if sent {
		if err = stream.SendMsg(request); err == nil || err == io.EOF {
			err = stream.RecvMsg(reply)
		}
	}
	switch {
	case err == nil:
		return nil
	case c.lifetime.Err() != nil:
		return closed(sent)
	case expired(ctx):
		return timedOut(sent)
	case sent:
		return classify(c.address, err)
	}
	return c.notConnected(err)
}

// notConnected explains why gRPC could not start a call.
func (c *connection) notConnected(err error) *failure {
	message := c.address + ": " + status.Convert(err).Message()
	if c.identity != nil {
		message += c.identity.hint()
	} else if !strings.Contains(message, "dial tcp") {
		message += " (the server may require a certificate: set Options.Identity)"
	}
	return unreachable(message)
}

// expired does not wait for the context's timer, which may fire after the server's.
func expired(ctx context.Context) bool {
	deadline, ok := ctx.Deadline()
	return ctx.Err() != nil || ok && time.Until(deadline) <= 0
}
