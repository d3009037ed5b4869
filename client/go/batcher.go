package farthing

import (
	"container/list"
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"time"
)

const (
	maxItems        = 8189
	maxRequestBytes = 2 << 20
	maxInFlight     = 16
	// More small requests in flight would only make each of them smaller.
	maxSmallInFlight = 2
	largeItems       = 1024
	// The memory of a call besides its items.
	callOverheadBytes = 256
)

// part is one call's share of a request. Concatenating parts gives a valid request.
type part struct {
	data    []byte
	results int
	items   int // What counts towards maxItems.
	alone   bool
}

// ticket is one attempt to send a part.
type ticket[R any] struct {
	part
	deadline time.Time
	trace    traceParent
	// Either the sender claims a ticket or the caller that gives up, so the caller knows whether it was sent.
	claimed atomic.Bool
	element *list.Element // Nil after leaving the queue.

	done    chan struct{}
	reply   []R
	failure *failure
	shared  bool
}

// batcher combines concurrent calls into requests. Each caller retries for itself, and so keeps
// its own deadline and doubt.
type batcher[R any] struct {
	client *Client
	send   func(ctx context.Context, node *route, data []byte) ([]R, *failure)
	// prepare is optional. It runs before the tickets are claimed, so a call that ends meanwhile is not in doubt.
	prepare func(node *route) *failure

	mu       sync.Mutex
	queue    list.List
	weight   int // Of all queued parts.
	inFlight int
	starting bool // A sender has not taken its tickets yet.
}

// weight reaches largeItems when waiting for more calls gains nothing.
func (p part) weight() int {
	if p.alone {
		return largeItems
	}
	return p.items
}

func (b *batcher[R]) call(ctx context.Context, p part) (results []R, doubt bool, err error) {
	if p.results == 0 {
		return nil, false, nil
	}
	size := int64(len(p.data) + callOverheadBytes)
	defer b.client.queued.Add(-size)
	// An empty queue takes any call, which could otherwise never be sent.
	if used := b.client.queued.Add(size); used > b.client.queueBytes && used > size {
		return nil, false, &Error{Kind: ErrOverloaded, Message: "the client's queue is full (Options.QueueBytes)"}
	}
	sharedDoubt := false
	doubt, err = b.client.retry(ctx, func(ctx context.Context) *failure {
		for {
			t := b.enqueue(ctx, p)
			select {
			case <-t.done:
			case <-ctx.Done():
				return b.abandon(t)
			}
			if t.failure == nil || !t.failure.separate || !t.shared {
				results = t.reply
				return t.failure
			}
			p.alone = true
			sharedDoubt = sharedDoubt || t.failure.doubt
		}
	})
	return results, doubt || sharedDoubt, err
}

func (b *batcher[R]) enqueue(ctx context.Context, p part) *ticket[R] {
	t := &ticket[R]{part: p, trace: traceOf(ctx), done: make(chan struct{})}
	t.deadline, _ = ctx.Deadline()
	b.mu.Lock()
	defer b.mu.Unlock()
	t.element = b.queue.PushBack(t)
	b.weight += t.weight()
	b.startLocked()
	return t
}

func (b *batcher[R]) abandon(t *ticket[R]) *failure {
	if t.claimed.Swap(true) {
		return timedOut(true)
	}
	b.mu.Lock()
	if t.element != nil {
		b.removeLocked(t)
	}
	b.mu.Unlock()
	return b.client.router.delay()
}

func (b *batcher[R]) removeLocked(t *ticket[R]) {
	b.queue.Remove(t.element)
	b.weight -= t.weight()
	t.element = nil
}

func (b *batcher[R]) startLocked() {
	limit := maxSmallInFlight
	if b.weight >= largeItems {
		limit = maxInFlight
	}
	if b.starting || b.queue.Len() == 0 || b.inFlight >= limit {
		return
	}
	b.starting = true
	b.inFlight++
	go func() {
		// Callers that the last response woke can join this request.
		runtime.Gosched()
		b.deliver(b.take())
		b.mu.Lock()
		defer b.mu.Unlock()
		b.inFlight--
		b.startLocked()
	}()
}

// take removes the tickets of the next request from the queue.
func (b *batcher[R]) take() (tickets []*ticket[R], size int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for items := 0; b.queue.Len() > 0; {
		t := b.queue.Front().Value.(*ticket[R])
		if len(tickets) > 0 && (t.alone || tickets[0].alone || items+t.items > maxItems || size+len(t.data) > maxRequestBytes) {
			break
		}
		b.removeLocked(t)
		tickets, items, size = append(tickets, t), items+t.items, size+len(t.data)
	}
	b.starting = false
	b.startLocked()
	return tickets, size
}

func (b *batcher[R]) deliver(tickets []*ticket[R], size int) {
	router := b.client.router
	node, f := router.acquire(router.lifetime)
	if f == nil {
		defer node.users.Done()
		if b.prepare != nil {
			f = b.prepare(node)
		}
	}
	if f != nil {
		for _, t := range tickets {
			t.failure = f
			close(t.done)
		}
		return
	}

	var trace traceParent
	now := time.Now()
	sent, data, count, deadline := tickets[:0], make([]byte, 0, size), 0, now
	for _, t := range tickets {
		if t.deadline.After(now) && !t.claimed.Swap(true) {
			sent, data, count = append(sent, t), append(data, t.data...), count+t.results
			trace = trace.merge(t.trace)
			if t.deadline.After(deadline) {
				deadline = t.deadline
			}
		}
	}
	if count == 0 {
		return
	}
	ctx, cancel := context.WithDeadline(router.lifetime, deadline)
	defer cancel()
	results, f := b.send(trace.attach(ctx), node, data)
	if f == nil && len(results) != count {
		f = malformed()
	}
	for _, t := range sent {
		t.failure, t.shared = f, len(sent) > 1
		if f == nil {
			t.reply, results = results[:t.results:t.results], results[t.results:]
		}
		close(t.done)
	}
}
