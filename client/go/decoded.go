package farthing

import (
	"context"
	"encoding/json"
	"iter"

	"farthing.internal/farthing.git/client/go/wire"
)

// DecodedEvent is a whole transaction, or a change of an account, stream, payout or deposit.
type DecodedEvent struct {
	Sequence  uint64
	Timestamp uint64
	Kind      string          // Such as transaction.created. Later versions add kinds.
	Subject   string          // Such as transaction/UUID.
	JSON      json.RawMessage // The whole event, as decoded-event.schema.json describes it.
}

// DecodedEventQuery selects decoded events. Zero values match everything.
type DecodedEventQuery struct {
	After        uint64 // The Sequence of the last event already handled.
	Account      string // A name or id.
	Ledger       uint32
	Kinds        []string // Kinds, such as hold.expired, or families, such as hold.
	NamePrefixes []string
	Until        uint64 // The iterator ends after this sequence; 0 = never.
}

// DecodedEvents yields one event per transaction, with names, metadata and resulting balances.
// It waits, ends and resumes like [Client.Events].
func (c *Client) DecodedEvents(ctx context.Context, q DecodedEventQuery) iter.Seq2[DecodedEvent, error] {
	return func(yield func(DecodedEvent, error) bool) {
		request := &wire.PollDecodedEventsRequest{
			AfterSequence: q.After, Account: q.Account, Ledger: q.Ledger, Kinds: q.Kinds, NamePrefixes: q.NamePrefixes,
			UntilSequence: q.Until, Size: 1000, WaitMs: 2000,
		}
		for q.Until == 0 || request.AfterSequence < q.Until {
			var page wire.DecodedEventPage
			if _, err := c.unary(ctx, "DecodedEvents/PollDecodedEvents", request, &page); err != nil {
				yield(DecodedEvent{}, err)
				return
			}
			events := convert(page.Events, func(e *wire.DecodedEvent) DecodedEvent {
				return DecodedEvent{e.Sequence, e.Timestamp, e.Kind, e.Subject, json.RawMessage(e.Json)}
			})
			if !yieldAll(ctx, c.lifetime, events, yield) {
				return
			}
			// After a failover the node may be behind the previous one.
			request.AfterSequence = max(request.AfterSequence, page.LastSequence)
		}
	}
}
