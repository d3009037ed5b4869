package farthing

import (
	"context"
	"sync"
	"time"

	"google.golang.org/grpc/connectivity"
	"google.golang.org/protobuf/proto"
)

// How long a payment waits to see whether an unreachable edge is back.
const reconnectWait = 50 * time.Millisecond

// edgeLink keeps a connection to one edge, and replaces it when it goes silent.
type edgeLink struct {
	address  string
	router   *router
	lifetime context.Context
	close    context.CancelFunc

	mu          sync.Mutex
	current     *route
	silentSince time.Time // The start of the first attempt without a response since the last response.
}

func newEdgeLink(r *router, address string) (*edgeLink, error) {
	l := &edgeLink{address: address, router: r}
	l.lifetime, l.close = context.WithCancel(r.lifetime)
	if err := l.dialLocked(); err != nil {
		l.close()
		return nil, err
	}
	return l, nil
}

func (l *edgeLink) dialLocked() error {
	connection, err := l.router.dial(l.lifetime, l.address, "edge.farthing.internal")
	if err == nil {
		l.current, l.silentSince = &route{connection: connection}, time.Time{}
	}
	return err
}

// invoke makes one attempt, with headers given as names and values.
func (l *edgeLink) invoke(ctx context.Context, method string, request, reply proto.Message, headers ...string) *failure {
	l.mu.Lock()
	used := l.current
	used.users.Add(1)
	l.mu.Unlock()
	defer used.users.Done()

	if used.channel.GetState() == connectivity.TransientFailure {
		wait, cancel := context.WithTimeout(ctx, reconnectWait)
		used.channel.ResetConnectBackoff()
		used.channel.WaitForStateChange(wait, connectivity.TransientFailure)
		cancel()
	}
	start := time.Now()
	f := used.invoke(outgoing(ctx, headers...), "/farthing.edge.v1."+method, request, reply)

	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case l.current != used:
	case f == nil || f.Reason != "":
		l.silentSince = time.Time{}
	case f.doubt:
		if l.silentSince.IsZero() {
			l.silentSince = start
		}
		if time.Since(l.silentSince) >= attemptTimeout && l.dialLocked() == nil {
			used.retire()
		}
	}
	return f
}
