package farthing

import (
	"context"
	"errors"
	"testing"

	"farthing.internal/farthing.git/client/go/wire"
	"google.golang.org/protobuf/proto"
)

func TestDoubtIsSticky(t *testing.T) {
	ok := &wire.TransactionsReply{Results: []*wire.TransactionResult{{Status: "ok"}}}
	declined := &wire.TransactionsReply{Results: []*wire.TransactionResult{{Status: "exceeds_credits"}}}
	denied := &wire.TransactionsReply{Results: []*wire.TransactionResult{{Status: "refused", Refusal: &wire.Refusal{Reason: "PERMISSION_DENIED"}}}}
	for name, row := range map[string]struct {
		replies []any
		want    error
	}{
		"lost, then applied":       {[]any{errLost, ok}, nil},
		"lost, then declined":      {[]any{errLost, declined}, ErrDeclined},
		"lost, then call refused":  {[]any{errLost, &wire.Refusal{Reason: "OVERLOADED"}, &wire.Refusal{Reason: "PERMISSION_DENIED"}}, ErrUnknownOutcome},
		"lost, then item refused":  {[]any{errLost, denied}, ErrUnknownOutcome},
		"overloaded, then refused": {[]any{&wire.Refusal{Reason: "OVERLOADED"}, denied}, ErrRefused},
		"reason of a newer node":   {[]any{&wire.Refusal{Reason: "NEW_REASON"}}, ErrUnknownOutcome},
		"result missing":           {[]any{&wire.TransactionsReply{}}, ErrUnknownOutcome},
	} {
		t.Run(name, func(t *testing.T) {
			s, c := start(t, Options{})
			done := make(chan error, 1)
			go func() {
				_, err := c.Transact(t.Context(), Transaction{Key: "k", Metadata: map[string]string{"a": "1", "b": "2"}})
				done <- err
			}()
			distinct := map[string]bool{}
			for _, reply := range row.replies {
				e := s.next(streamMethod)
				distinct[string(e.data)] = true
				e.reply <- reply
			}
			err := <-done
			is(t, err, row.want)
			equal(t, len(distinct), 1)
			if row.want == ErrUnknownOutcome {
				equal(t, errors.Is(err, ErrRefused), false)
				equal(t, err.(*Error).References, []string{"k"})
			}
		})
	}
}

func TestResentChains(t *testing.T) {
	const exists, failed, applied = 46, 1, wire.Comparison_COMPARISON_ALREADY_APPLIED
	s, c := start(t, Options{})
	resend := func(want error, comparison wire.Comparison, age uint32) []Outcome {
		wait := transfer(t.Context(), t, c, Transfer{Flags: TransferLinked}, Transfer{})
		s.next("Submit").reply <- errLost
		s.next("Submit").reply <- submitReply(
			packedResult{timestamp: 7, status: exists, comparison: comparison, ageMillis: age},
			packedResult{status: failed, comparison: comparison})
		return wait(want)
	}
	equal(t, resend(nil, applied, 5)[1], Outcome{OK: true, Status: "created", Timestamp: 8})
	equal(t, resend(nil, applied, 1<<23)[0], Outcome{OK: true, Status: "exists", Timestamp: 7})
	is(t, resend(nil, wire.Comparison_COMPARISON_CHAIN_DIFFERS, 0)[0].Err(), ErrDeclined)
	resend(ErrUnknownOutcome, wire.Comparison_COMPARISON_UNSPECIFIED, 0)
}

func TestInterruptedWritesAreUnknown(t *testing.T) {
	s, c := start(t, Options{})
	ctx, cancel := context.WithCancel(t.Context())
	wait := transfer(ctx, t, c, Transfer{})
	s.next("Submit")
	cancel()
	wait(ErrUnknownOutcome, context.Canceled)

	wait = transfer(t.Context(), t, c, Transfer{})
	s.next("Submit")
	c.Close()
	wait(ErrUnknownOutcome)
	transfer(t.Context(), t, c, Transfer{})(ErrClosed)
}

func TestBadInputIsNotSent(t *testing.T) {
	s, c := start(t, Options{})
	transfer(t.Context(), t, c, Transfer{Flags: TransferPostPending})(ErrInvalid)
	transfer(t.Context(), t, c, make([]Transfer, maxItems+1)...)(ErrInvalid)
	for _, bad := range []Transaction{
		{Key: "\xff"},
		{Description: string(make([]byte, maxRequestBytes))},
		{Legs: []Leg{{Kind: LegRefund}}},
		{Legs: []Leg{{Fallbacks: new(make([]string, maxItems))}}},
		{Legs: []Leg{{Kind: LegCapture, All: true, Amount: MustDecimal("1")}}},
	} {
		_, err := c.Transact(t.Context(), bad)
		is(t, err, ErrInvalid)
	}
	equal(t, len(s.requests), 0)
}

func TestSetupErrors(t *testing.T) {
	s, c := start(t, Options{ClusterID: ID{2}})
	transfer(t.Context(), t, c, Transfer{})(ErrClusterMismatch)
	_, err := NewClient(Options{Endpoints: []string{s.address}, Identity: t.TempDir()})
	is(t, err, ErrIdentity)
	_, err = NewClient(Options{Endpoints: []string{""}})
	is(t, err, ErrInvalid)
}

func TestTotalsContinueAfterAnEmptyPage(t *testing.T) {
	s, c := start(t, Options{})
	wait := background(t, func() ([]Total, error) { return c.TotalsWithLabels(t.Context(), TotalsQuery{}) })
	s.next("ListTotals").reply <- &wire.TotalsPage{Rows: []*wire.TotalsRow{{Balance: "-1.5", Label: "Rail fees"}}, NextPageToken: "a"}
	s.next("ListTotals").reply <- &wire.TotalsPage{NextPageToken: "b"}
	s.next("ListTotals").reply <- &wire.TotalsPage{Rows: []*wire.TotalsRow{{Balance: "0.25", Label: "Rail fees"}}}
	total := wait(nil)[0]
	equal(t, total.Balance, MustDecimal("-1.25"))
	equal(t, total.Label, "Rail fees")
}

func TestEventsNeverGoBack(t *testing.T) {
	s, c := start(t, Options{})
	wait := background(t, func() (Event, error) {
		for event, err := range c.Events(t.Context(), EventQuery{}) {
			return event, err
		}
		return Event{}, nil
	})
	for _, reply := range []any{&wire.EventPage{LastSequence: 9}, errLost, &wire.EventPage{LastSequence: 4}} {
		s.next("PollEvents").reply <- reply
	}
	e := s.next("PollEvents")
	var request wire.PollEventsRequest
	is(t, proto.Unmarshal(e.data, &request), nil)
	equal(t, request.AfterSequence, 9)
	e.reply <- &wire.EventPage{Events: []*wire.BillingEvent{{Sequence: 10}}}
	equal(t, wait(nil).Sequence, 10)
}
