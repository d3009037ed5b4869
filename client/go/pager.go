package farthing

import (
	"context"
	"iter"

	"farthing.internal/farthing.git/client/go/wire"
	"google.golang.org/protobuf/proto"
)

// The page token of a report carries its unfinished sums, and can have 3 MiB.
const maxPageRequestBytes = 4 << 20

// Pager is a query that has not run yet. Its methods do not change it.
type Pager[T any] struct {
	lifetime context.Context
	size     uint32
	reversed bool
	fetch    func(context.Context, *wire.PageRequest) ([]T, string, error)
}

// PageSize sets the most rows per request. The default is 100, and the server caps it at 1,000.
// A report keeps the rows of a period together, so its pages can have more.
func (p Pager[T]) PageSize(size uint32) Pager[T] {
	p.size = size
	return p
}

// Reversed puts the newest rows first. Periods, liabilities, usage, the journal and declines have a fixed order.
func (p Pager[T]) Reversed() Pager[T] {
	p.reversed = true
	return p
}

// Page returns the page of a token, or the first for "". The last page has no next token;
// an earlier one may have no rows.
func (p Pager[T]) Page(ctx context.Context, token string) (rows []T, next string, err error) {
	return p.fetch(ctx, &wire.PageRequest{Size: p.size, Token: token, Reversed: p.reversed})
}

// All yields the rows of all pages, which it fetches as needed. It ends after an error,
// which is the next value once the context has ended or the client is closed.
func (p Pager[T]) All(ctx context.Context) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		for token := ""; ; {
			rows, next, err := p.Page(ctx, token)
			if err != nil {
				var none T
				yield(none, err)
				return
			}
			if token = next; !yieldAll(ctx, p.lifetime, rows, yield) || token == "" {
				return
			}
		}
	}
}

// yieldAll yields buffered rows, and reports whether the iterator continues.
func yieldAll[T any](ctx, lifetime context.Context, rows []T, yield func(T, error) bool) bool {
	var none T
	for _, row := range rows {
		switch {
		case ctx.Err() != nil:
			yield(none, &Error{Kind: ErrDeadline, contextErr: ctx.Err()})
			return false
		case lifetime.Err() != nil:
			yield(none, &closed(false).Error)
			return false
		case !yield(row, nil):
			return false
		}
	}
	return true
}

type pageReply[M any] interface {
	*M
	proto.Message
	GetNextPageToken() string
}

func newPager[T, M any, P pageReply[M]](c *Client, method string, request func(*wire.PageRequest) proto.Message, read func(*decoder, P) []T) Pager[T] {
	return Pager[T]{lifetime: c.lifetime, fetch: func(ctx context.Context, page *wire.PageRequest) ([]T, string, error) {
		reply := P(new(M))
		if _, err := c.unaryUpTo(ctx, method, request(page), reply, maxPageRequestBytes); err != nil {
			return nil, "", err
		}
		var d decoder
		rows := read(&d, reply)
		if d.err != nil {
			return nil, "", d.err
		}
		return rows, reply.GetNextPageToken(), nil
	}}
}
