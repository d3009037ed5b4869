// Package farthing is the client of the Farthing ledger.
//
// Most applications need only [NewClient] and four calls:
//
//   - [Client.OpenAccountsIn] opens accounts and wallets by name, in a currency.
//   - [Client.Meter] bills a call whose cost is known only when it ends.
//   - [Client.Transact] books a transfer, hold, capture, settlement, void or refund under an idempotency key.
//   - [Client.GetWallet] reads a wallet's cash, credit and spending limits.
//
// A metered call holds an estimate, runs its work, and then settles the actual cost:
//
//	meter := farthing.Meter{Key: "call-1", Debit: "users:42", Credit: "revenue", Estimate: farthing.MustDecimal("0.004")}
//	_, err := client.Meter(ctx, meter, func(call *farthing.Call) error {
//		// Run the model here.
//		return call.Charge(farthing.MustDecimal("0.0027"), map[string]uint64{"input_tokens": 18000})
//	})
//
// After [ErrDeclined], the ledger has decided, and the key keeps that result. After [ErrInvalid] or [ErrRefused],
// the request was refused and did not use its key.
//
// [Client.CreateTransfers] is the fast path for plain transfers, with ids and [Units] instead of names, keys and [Decimal] amounts.
//
// The client finds the leader, batches concurrent writes and retries until the context's deadline.
// An error means that nothing was applied, unless it is [ErrUnknownOutcome] or [ErrArchived], or comes from metering.
// Timestamps are in nanoseconds since the Unix epoch.
package farthing

import (
	"cmp"
	"context"
	"sync/atomic"
	"time"

	"farthing.internal/farthing.git/client/go/wire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"
)

// Options configures a [Client]. Only Endpoints is required.
type Options struct {
	// Endpoints has the host:port of at least one node or load balancer.
	Endpoints []string
	// Identity is a directory from `farthing cert client NAME`. Its files may be renewed at any time,
	// but a certificate of another principal is ignored. Without it or PEM, the client uses plaintext,
	// which only --insecure nodes accept.
	Identity string
	// ClusterID is the expected cluster. The default is that of the first node to respond.
	ClusterID ID
	// Timeout applies to calls whose context has no deadline. The default is 10 s.
	Timeout time.Duration
	// QueueBytes bounds the batched writes that are queued or in flight. The default is 64 MiB.
	QueueBytes int64
	// PEM is an identity in memory, in place of Identity.
	PEM *PEM
	// APIKey makes the client act as the key's principal, with its roles and idempotency keys.
	// The connection still needs an identity. Edges accept no API keys.
	// Nil means no key. An empty key, as from an unset variable, is refused.
	APIKey *Secret
	// OnUnsettled receives the failed settlements that [Client.Meter] cannot return, such as those in the background.
	// It may run concurrently, and must not call Flush or Close. Without it, they are logged with log/slog,
	// and the next Flush or Close returns them.
	OnUnsettled func(*UnsettledError) `json:"-"`
	// MeteringEdge is the host:port of an edge that decides metered calls, or leaves them to the ledger.
	// While it is unreachable, their outcome is unknown. It cannot be combined with APIKey.
	MeteringEdge string
}

// Client is safe for concurrent use. Share one, so that it can batch calls.
type Client struct {
	retrier
	router      *router
	consistency *wire.Consistency
	queueBytes  int64
	queued      *atomic.Int64
	background  *backgroundCalls
	metering    meterRoute // For a call without a ticket.

	accounts, transfers *batcher[packedResult]
	transactions        *batcher[TransactionResult]
}

// NewClient checks the options and reads the identity. The first call connects.
func NewClient(options Options) (*Client, error) {
	if len(options.Endpoints) == 0 {
		return nil, invalid("Options.Endpoints is empty")
	}
	if options.Timeout < 0 || options.QueueBytes < 0 {
		return nil, invalid("Options.Timeout and Options.QueueBytes must not be negative")
	}
	if options.MeteringEdge != "" && options.APIKey != nil {
		return nil, invalid("Options.MeteringEdge cannot be combined with Options.APIKey: an edge knows callers only by certificate")
	}
	credentials, err := loadIdentity(options)
	if err != nil {
		return nil, err
	}
	r := &router{credentials: credentials, clusterID: options.ClusterID.orEmpty()}
	if options.APIKey != nil {
		if err := checkAPIKey(*options.APIKey); err != nil {
			return nil, err
		}
		r.apiKey = new(*options.APIKey)
	}
	for _, endpoint := range options.Endpoints {
		address, err := parseAddress(endpoint)
		if err == nil {
			err = r.checkAddress(address)
		}
		if err != nil {
			return nil, err
		}
		r.endpoints = append(r.endpoints, address)
	}
	c := &Client{
		router:     r,
		retrier:    newRetrier(options.Timeout),
		queueBytes: cmp.Or(options.QueueBytes, 64<<20),
		queued:     new(atomic.Int64),
		background: &backgroundCalls{onUnsettled: options.OnUnsettled, pending: map[chan struct{}]bool{}},
	}
	r.lifetime = c.lifetime
	c.accounts = c.packedBatcher(wire.SectionKind_SECTION_KIND_ACCOUNTS)
	c.transfers = c.packedBatcher(wire.SectionKind_SECTION_KIND_TRANSFERS)
	c.transactions = &batcher[TransactionResult]{client: c, send: c.sendTransactions, prepare: r.awaitLane}
	if options.MeteringEdge != "" {
		if c.metering.edge, err = c.Edge(options.MeteringEdge, nil); err != nil {
			c.close()
			return nil, err
		}
	}
	return c, nil
}

// Close finishes the background settlements like [Client.Flush], and then ends all calls and connections.
// Other writes in flight fail with [ErrUnknownOutcome].
func (c *Client) Close() error {
	defer c.close()
	c.background.stop()
	return c.Flush(context.Background())
}

// WithStaleReads returns a view of the same client whose reads need no quorum and may be out of date.
// By default, reads are linearizable.
func (c *Client) WithStaleReads() *Client {
	return c.withConsistency(&wire.Consistency{Level: &wire.Consistency_Stale{Stale: true}})
}

// WithMinLogIndex returns a view of the same client whose reads see at least the write with this LogIndex.
func (c *Client) WithMinLogIndex(index uint64) *Client {
	return c.withConsistency(&wire.Consistency{Level: &wire.Consistency_MinLogIndex{MinLogIndex: index}})
}

func (c *Client) withConsistency(consistency *wire.Consistency) *Client {
	view := *c
	view.consistency = consistency
	return &view
}

// Identify returns the client's principal, such as "client/shop". It is empty without TLS or an API key.
func (c *Client) Identify(ctx context.Context) (string, error) {
	var reply wire.IdentifyReply
	_, err := c.unary(ctx, "Billing/Identify", &wire.IdentifyRequest{}, &reply)
	return reply.Principal, err
}

// unary makes a call that is not batched.
func (c *Client) unary(ctx context.Context, method string, request, reply proto.Message) (doubt bool, err error) {
	return c.unaryUpTo(ctx, method, request, reply, maxRequestBytes)
}

func (c *Client) unaryUpTo(ctx context.Context, method string, request, reply proto.Message, maxBytes int) (doubt bool, err error) {
	data, err := encodeUpTo(request, maxBytes)
	if err != nil {
		return false, err
	}
	return c.retry(ctx, func(ctx context.Context) *failure {
		node, f := c.router.acquire(ctx)
		if f != nil {
			return f
		}
		defer node.users.Done()
		return c.router.send(ctx, node, method, encoded(data), reply)
	})
}

// encode runs before the first attempt, so invalid UTF-8 fails only its own call and leaves no doubt.
func encode(request proto.Message) ([]byte, error) { return encodeUpTo(request, maxRequestBytes) }

func encodeUpTo(request proto.Message, maxBytes int) ([]byte, error) {
	data, err := proto.Marshal(request)
	if err != nil {
		return nil, invalid("%v", err)
	}
	return data, checkLimit("bytes", len(data), maxBytes)
}

// encoded returns a message that marshals to data.
func encoded(data []byte) proto.Message {
	message := new(emptypb.Empty)
	message.ProtoReflect().SetUnknown(data)
	return message
}

func checkLimit(what string, count, limit int) error {
	if count > limit {
		return invalid("the call has %d %s; the limit is %d", count, what, limit)
	}
	return nil
}

// writeError is the error of a failed write of these items.
func writeError[T any](err error, doubt bool, items []T, reference func(T) string) error {
	if doubt {
		return unknownOutcome(err, convert(items, reference))
	}
	return err
}

func convert[T, U any](items []T, each func(T) U) []U {
	converted := make([]U, len(items))
	for i, item := range items {
		converted[i] = each(item)
	}
	return converted
}
