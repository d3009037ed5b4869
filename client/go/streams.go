package farthing

import (
	"context"

	"farthing.internal/farthing.git/client/go/wire"
	"google.golang.org/protobuf/proto"
)

// StreamAction says what a [StreamChange] does.
type StreamAction int32

// The actions on a stream. Their numbers are those of the wire format.
const (
	StreamOpen    StreamAction = iota + 1 // Needs Payer, Payee, Amount and Rate.
	StreamTopUp                           // Adds Amount, which covers arrears first.
	StreamSetRate                         // Applies Rate from now on.
	StreamPause
	StreamResume
	StreamSettle // Pays what is due.
	StreamClose  // Pays what is due and refunds the rest.
)

// StreamChange opens or changes a payment stream.
type StreamChange struct {
	Key          string // The idempotency key, separate from transaction keys.
	Action       StreamAction
	StreamID     ID     // For every action but StreamOpen.
	Payer, Payee string // Names or ids.
	Amount       Decimal
	Rate         Decimal // Per second, with up to nine more decimals than the ledger.
}

// StreamResult is the result of one change.
type StreamResult struct {
	Result
	StreamID       ID
	Paid, Refunded Decimal // What this change moved to the payee and the payer.
	TransferIDs    []ID
	Timestamp      uint64
	Stream         *Stream        // As it is now. Nil after a failure, or if the caller may not read it.
	ExceededLimit  *SpendingLimit // The limit that caused "exceeds_credits", if one did.
}

// Stream pays a payee at a rate per second. Funded = Paid + Due + Remaining + Refunded.
type Stream struct {
	ID, Payer, Payee     ID
	PayerName, PayeeName string
	Ledger               uint32
	Currency             string
	Scale                uint8
	State                string // "running", "dry", "paused" or "closed".

	Rate, Funded, Paid, Due, Remaining, Refunded Decimal

	Arrears   Decimal // Earned beyond the funding.
	RunsDryAt uint64  // 0 unless it is running and runs dry before the year 2262.
	AsOf      uint64  // The timestamp of these amounts.
}

// StreamQuery selects streams. Zero values match everything.
type StreamQuery struct {
	Account string // The name or id of the payer or payee.
	State   string
	Ledger  uint32
}

// ChangeStream applies one change at most once. The error is nil only if its status is "ok".
func (c *Client) ChangeStream(ctx context.Context, change StreamChange) (StreamResult, error) {
	return single(c.ChangeStreams(ctx, change))
}

// ChangeStreams applies up to 1,000 independent changes in order. Check every result.
func (c *Client) ChangeStreams(ctx context.Context, changes ...StreamChange) ([]StreamResult, error) {
	request := &wire.ChangeStreamsRequest{Changes: convert(changes, func(s StreamChange) *wire.StreamChange {
		return &wire.StreamChange{
			Key: s.Key, Action: wire.StreamAction(s.Action), StreamId: s.StreamID.orEmpty(),
			Payer: s.Payer, Payee: s.Payee, Amount: s.Amount.String(), Rate: s.Rate.String(),
		}
	})}
	keys := convert(request.Changes, (*wire.StreamChange).GetKey)
	return write(ctx, c, "Streams/ChangeStreams", request, (*decoder).streamResults, keys...)
}

// GetStreams returns a stream or nil for each of up to 1,000 ids.
func (c *Client) GetStreams(ctx context.Context, ids ...ID) ([]*Stream, error) {
	var reply wire.StreamPage
	d := decoder{err: c.get(ctx, "Streams/GetStreams", convert(ids, ID.String), &reply)}
	streams := convert(reply.Streams, d.stream)
	return exactly(len(ids), streams, d.err)
}

// ListStreams lists streams oldest first. The order cannot be reversed.
func (c *Client) ListStreams(q StreamQuery) Pager[*Stream] {
	return newPager(c, "Lifecycle/ListStreams", func(page *wire.PageRequest) proto.Message {
		return &wire.ListStreamsRequest{Account: q.Account, State: q.State, Ledger: q.Ledger, Page: page, Consistency: c.consistency}
	}, func(d *decoder, page *wire.StreamPage) []*Stream { return convert(page.Streams, d.stream) })
}

func (d *decoder) streamResults(reply *wire.StreamResults) []StreamResult {
	return convert(reply.Results, func(r *wire.StreamResult) StreamResult {
		return StreamResult{
			Result:   d.result(r.Status, r.Replayed, r.Refusal, reply.LogIndex),
			StreamID: d.id(r.StreamId), Paid: d.total(r.Paid), Refunded: d.total(r.Refunded),
			TransferIDs: convert(r.TransferIds, d.id), Timestamp: r.Timestamp, Stream: d.stream(r.Stream),
			ExceededLimit: d.exceededLimit(r.ExceededLimit),
		}
	})
}

func (d *decoder) stream(v *wire.StreamView) *Stream {
	if v.GetId() == "" {
		return nil
	}
	return &Stream{
		ID: d.id(v.Id), Payer: d.id(v.PayerId), Payee: d.id(v.PayeeId), PayerName: v.PayerName, PayeeName: v.PayeeName,
		Ledger: v.Ledger, Currency: v.Currency, Scale: uint8(v.Scale), State: v.State,
		Rate: d.total(v.Rate), Funded: d.total(v.Funded), Paid: d.total(v.Paid), Due: d.total(v.Due),
		Remaining: d.total(v.Remaining), Refunded: d.total(v.Refunded), Arrears: d.total(v.Arrears),
		RunsDryAt: v.GetRunsDryAt(), AsOf: v.AsOf,
	}
}
