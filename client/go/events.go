package farthing

import (
	"context"
	"iter"

	"farthing.internal/farthing.git/client/go/wire"
)

// EventKind says what happened. It is empty for a kind that this version does not know.
type EventKind string

// The kinds of events.
const (
	EventTransferCreated EventKind = "transfer_created"
	EventHoldExpired     EventKind = "hold_expired"
	EventAccountCreated  EventKind = "account_created"
	EventAccountUpdated  EventKind = "account_updated"
)

// Event is one change, with either a transfer or an account. Its view leaves out what changes later:
// balances, hold state and refunded amount.
type Event struct {
	Sequence  uint64
	Timestamp uint64
	Kind      EventKind
	Transfer  *TransferView
	Account   *AccountView
}

// EventQuery selects events. Zero values match everything.
type EventQuery struct {
	After   uint64 // The Sequence of the last event already handled.
	Account string // A name or id.
	Ledger  uint32
}

// Events yields events in commit order and waits for new ones, also across failovers.
// It ends with an error as soon as the context ends, the client closes, or a poll fails for good or times out.
// To resume, set After to the last Sequence.
//
// It yields one event per transfer or account edit. Prefer [Client.DecodedEvents], which yields one per transaction.
func (c *Client) Events(ctx context.Context, q EventQuery) iter.Seq2[Event, error] {
	return func(yield func(Event, error) bool) {
		request := &wire.PollEventsRequest{AfterSequence: q.After, Account: q.Account, Ledger: q.Ledger, Size: 1000, WaitMs: 2000}
		for {
			var page wire.EventPage
			var d decoder
			_, d.err = c.unary(ctx, "Billing/PollEvents", request, &page)
			events := convert(page.Events, d.event)
			if d.err != nil {
				yield(Event{}, d.err)
				return
			}
			if !yieldAll(ctx, c.lifetime, events, yield) {
				return
			}
			// After a failover the node may be behind the previous one.
			request.AfterSequence = max(request.AfterSequence, page.LastSequence)
		}
	}
}

func (d *decoder) event(e *wire.BillingEvent) Event {
	event := Event{Sequence: e.Sequence, Timestamp: e.Timestamp}
	switch body := e.Body.(type) {
	case *wire.BillingEvent_TransferCreated:
		event.Kind, event.Transfer = EventTransferCreated, d.transferView(body.TransferCreated)
	case *wire.BillingEvent_HoldExpired:
		event.Kind, event.Transfer = EventHoldExpired, d.transferView(body.HoldExpired)
	case *wire.BillingEvent_AccountCreated:
		event.Kind, event.Account = EventAccountCreated, d.accountView(body.AccountCreated)
	case *wire.BillingEvent_AccountUpdated:
		event.Kind, event.Account = EventAccountUpdated, d.accountView(body.AccountUpdated)
	}
	return event
}
