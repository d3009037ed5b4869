package farthing

import (
	"context"
	"strings"
	"sync"
	"time"

	"farthing.internal/farthing.git/client/go/wire"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"
)

const (
	recheckInterval = 10 * time.Second
	searchInterval  = 100 * time.Millisecond
)

// router keeps a connection to one node: the leader, or else a node that forwards to it.
type router struct {
	lifetime    context.Context
	credentials credentials.TransportCredentials
	apiKey      *Secret
	endpoints   []string

	mu         sync.Mutex
	clusterID  string
	position   string // The latest in the cluster's history. Later ones sort higher.
	members    []string
	current    *route
	left       string        // The address that failed last.
	searching  chan struct{} // Closed when the running search ends; nil without one.
	searchedAt time.Time
	recheckAt  time.Time
	failed     *failure // Why the last search found no node.
}

type route struct {
	*connection
	users sync.WaitGroup

	laneMu sync.Mutex
	lane   *lane // Nil before the first transaction.
}

// acquire returns the node to use. The caller must call its users.Done.
func (r *router) acquire(ctx context.Context) (*route, *failure) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.lifetime.Err() != nil {
		return nil, closed(false)
	}
	if r.searching == nil && (r.current == nil || time.Now().After(r.recheckAt)) {
		r.searching = make(chan struct{})
		go r.refresh(r.current, searchInterval-time.Since(r.searchedAt))
	}
	if r.current == nil {
		done := r.searching
		r.mu.Unlock()
		select {
		case <-done:
		case <-ctx.Done():
		}
		r.mu.Lock()
	}
	if r.current == nil {
		return nil, r.delayLocked()
	}
	r.current.users.Add(1)
	return r.current, nil
}

// delay explains why a request has not been sent.
func (r *router) delay() *failure {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.delayLocked()
}

func (r *router) delayLocked() *failure {
	switch {
	case r.current != nil:
		return timedOut(false)
	case r.failed != nil:
		return r.failed
	}
	return unreachable("no response from " + strings.Join(r.endpoints, ", "))
}

// refresh looks for the leader, unless the previous node confirms that it leads.
func (r *router) refresh(previous *route, pause time.Duration) {
	time.Sleep(pause)
	var old, found probe
	if previous != nil {
		old = r.probe(r.lifetime, previous.connection)
	}
	if !old.leads() {
		found = r.search(old.status == nil)
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	r.searchedAt, r.recheckAt, r.failed = time.Now(), time.Now().Add(recheckInterval), found.failure
	switch {
	case found.status == nil:
	case r.current != nil && !found.betterThan(old):
		found.connection.close()
	default:
		r.replaceLocked(&route{connection: found.connection})
		if !found.leads() {
			// An election may be about to end.
			r.recheckAt = time.Now().Add(probeTimeout)
		}
	}
	close(r.searching)
	r.searching = nil
}

// retire lets requests on the connection finish, because closing it would put them in doubt.
func (r *route) retire() {
	go func() {
		r.users.Wait()
		r.close()
	}()
}

func (r *router) replaceLocked(next *route) {
	if r.current != nil {
		r.current.retire()
	}
	r.current = next
}

func (r *router) withMetadata(ctx context.Context) context.Context {
	var pairs []string
	if r.apiKey != nil {
		pairs = append(pairs, "farthing-api-key", string(*r.apiKey))
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.clusterID != "" {
		pairs = append(pairs, "farthing-cluster-id", r.clusterID)
	}
	if r.position != "" {
		pairs = append(pairs, "farthing-last-seen", r.position)
	}
	return outgoing(ctx, pairs...)
}

// send makes one attempt at an acquired node.
func (r *router) send(ctx context.Context, node *route, method string, request, reply proto.Message) *failure {
	var headers metadata.MD
	f := node.invoke(r.withMetadata(ctx), "/farthing.v1."+method, request, reply, grpc.Header(&headers))
	return r.record(node, f, headers.Get("farthing-history")...)
}

// laneTo returns the stream of an acquired node, and replaces one that has ended.
func (r *router) laneTo(node *route) *lane {
	node.laneMu.Lock()
	defer node.laneMu.Unlock()
	if node.lane == nil || node.lane.hasEnded() {
		node.lane = openLane(r.withMetadata(node.lifetime), node.connection)
	}
	return node.lane
}

// awaitLane waits until an acquired node has accepted the stream.
func (r *router) awaitLane(node *route) *failure {
	return r.record(node, r.laneTo(node).ready())
}

// exchange makes one attempt on the stream of an acquired node.
func (r *router) exchange(ctx context.Context, node *route, request *wire.TransactionsRequest) (*wire.TransactionsReply, *failure) {
	reply, f := r.laneTo(node).exchange(ctx, request)
	return reply, r.record(node, f, reply.GetHistoryPosition())
}

// record updates the history position or the route after an attempt, and returns its failure.
func (r *router) record(node *route, f *failure, positions ...string) *failure {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case f == nil:
		for _, position := range positions {
			r.position = max(r.position, position)
		}
	case r.current != node:
	case f.leaveNode:
		r.left = node.address
		r.replaceLocked(nil)
	case f.Kind == ErrDeadline:
		// A probe tells a stalled node from a short deadline.
		r.recheckAt = time.Time{}
	}
	return f
}
