package farthing

import (
	"encoding/json"
	"math"
	"strings"
	"testing"

	"farthing.internal/farthing.git/client/go/wire"
)

func roundTrip[T any](t *testing.T, value T) (copied T) {
	t.Helper()
	data, err := json.Marshal(value)
	is(t, err, nil)
	is(t, json.Unmarshal(data, &copied), nil)
	equal(t, copied, value)
	return copied
}

func TestJSONLosesNothing(t *testing.T) {
	draw := &wire.Draw{Grants: []*wire.GrantPart{{GrantId: NewID().String(), Amount: "0.10"}}}
	results, err := transactionResults(&wire.TransactionResults{Results: []*wire.TransactionResult{
		{Status: "refused", Refusal: &wire.Refusal{Reason: "INVALID_FIELD", Violations: []*wire.FieldViolation{{Field: "key"}}}},
		{Status: "ok", Timestamp: math.MaxUint64, TransferIds: []string{NewID().String()}, Movements: []*wire.Movement{{Amount: "0.10", Draw: draw}}},
	}})
	is(t, err, nil)
	is(t, roundTrip(t, results)[0].Err(), ErrInvalid)
	roundTrip(t, TransferView{Transfer: Transfer{ID: NewID(), Units: AllUnits()}, Amount: AllUnits().Decimal(2), Hold: &Hold{}})
	roundTrip(t, Transaction{Legs: []Leg{{Kind: LegHold, Fallbacks: &[]string{"a"}}}})
	data, err := json.Marshal(declined("exceeds_credits"))
	is(t, err, nil)
	equal(t, strings.Contains(string(data), `"Kind":"declined"`), true)
}

func TestLegOptionsReplaceTheCreditAccountAndAmount(t *testing.T) {
	s, c := start(t, Options{})
	go c.Transact(t.Context(), Transaction{Legs: []Leg{{Credit: "a", Amount: MustDecimal("2"), PayeeControls: true, RiskDecline: "risk_denied"}}})
	leg := &wire.Leg{ControllingPayee: "a", RiskDecline: &wire.RiskDecline{Status: "risk_denied", Amount: "2"}}
	sent(t, s.next(streamMethod), &wire.TransactionsRequest{Transactions: []*wire.Transaction{{Legs: []*wire.Leg{leg}}}})
}

func TestAmbiguousWalletChangesAreNotSent(t *testing.T) {
	_, c := start(t, Options{})
	for _, change := range []WalletChange{
		{}, {Grant: &NewGrant{}, Revoke: ID{1}}, {Alert: &Alert{}},
		{Limit: &LimitChange{Period: PerDay}}, {Limit: &LimitChange{Amount: MustDecimal("1"), Remove: true}},
		{Revoke: ID{1}, RemainderTo: "a"}, {Revoke: ID{1}, SuspenseAccount: "a"},
	} {
		_, err := c.ChangeWallet(t.Context(), change)
		is(t, err, ErrInvalid)
	}
}

func TestUnbatchedWritesKeepTheirDoubt(t *testing.T) {
	s, c := start(t, Options{})
	change := func(want error, replies ...any) {
		wait := background(t, func() (StreamResult, error) { return c.ChangeStream(t.Context(), StreamChange{Key: "k"}) })
		for _, reply := range replies {
			s.next("ChangeStreams").reply <- reply
		}
		wait(want)
	}
	denied := &wire.StreamResults{Results: []*wire.StreamResult{{Status: "refused", Refusal: &wire.Refusal{Reason: "PERMISSION_DENIED"}}}}
	change(ErrRefused, denied)
	change(ErrUnknownOutcome, errLost, denied)
	change(ErrUnknownOutcome, &wire.StreamResults{})
	change(ErrKeyConflict, errLost, &wire.StreamResults{Results: []*wire.StreamResult{{Status: "key_conflict"}}})
}
