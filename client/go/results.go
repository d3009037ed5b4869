package farthing

import (
	"cmp"
	"context"

	"farthing.internal/farthing.git/client/go/wire"
	"google.golang.org/protobuf/proto"
)

// Result is the common part of billing results.
type Result struct {
	// Status is "ok", "refused" or why the item was declined, such as "exceeds_credits" or "key_conflict".
	Status   string
	Replayed bool // The result is that of an earlier request, which may be a lost attempt of this call.
	LogIndex uint64
	Refusal  *Refusal // With "refused".
	// Cause explains the decline of a [TransactionResult]: "funds", "unusable_credit", "limit", "freeze" or "closure".
	// It is empty if Status says it all.
	Cause string
}

// Refusal says why this request did not use an item's key. With ARCHIVED, an earlier one applied it. With KEY_EXPIRED, one may have.
type Refusal struct {
	Reason     string // INVALID_FIELD, PERMISSION_DENIED, ARCHIVED, ORIGINAL_ARCHIVED or KEY_EXPIRED.
	Message    string
	Violations []Violation
}

// Err returns nil for "ok", an [ErrInvalid] or [ErrRefused] for "refused", and otherwise an [ErrDeclined].
// For "key_conflict", that is also an [ErrKeyConflict]. A key that was applied and is archived gives [ErrArchived].
func (r Result) Err() error {
	switch {
	case r.Refusal != nil:
		err := &refusal(r.Refusal.Reason, r.Refusal.Message, 0).Error
		err.Violations = r.Refusal.Violations
		return inDoubt(err, err.Reason == reasonArchived)
	case r.Status == "ok":
		return nil
	}
	err := declined(r.Status)
	err.Cause = r.Cause
	return err
}

// refused reports whether the node refused the item before it checked the key.
func (r Result) refused() bool {
	return r.Status == "refused" && (r.Refusal == nil || !isArchiveReason(r.Refusal.Reason))
}

// TransactionResult is the result of one transaction.
type TransactionResult struct {
	Result
	// TransferIDs has, with "ok", one id per leg, each followed by those of its fallbacks or shares.
	// A refund follows the shares that it takes back. A refund of sold credit has two.
	TransferIDs []ID
	FailedLeg   *uint32 // The index of the declined leg, if any.
	Timestamp   uint64

	Balances      []AccountBalance // With IncludeBalances: the readable accounts, as the transaction left them.
	Movements     []Movement       // With IncludeBalances, Fallbacks, OnShortfall, Settle, Incurred, SuspenseAccount or Shares: one per transfer.
	ExceededLimit *SpendingLimit   // The limit that caused "exceeds_credits", if one did.
	IsEdgePayment bool             // A lookup found an edge payment with this key. No transaction has used the key.
}

// AccountBalance is an account's balance after a transaction.
type AccountBalance struct {
	ID      ID
	Name    string
	Balance Decimal // Includes granted credit.
	Held    Decimal // The part of it that open holds reserve.
}

// Movement is what one transfer of a transaction moved.
type Movement struct {
	TransferID ID
	Amount     Decimal
	Draw       Draw
	Grants     GrantParts // The grants of Draw.CreditAmount. Empty unless the caller may read the wallet.
	Spender    string     // The first label that it was spent under. Empty unless the caller may read the wallet.
	Suspended  bool       // It went to the suspense account.
	IsShare    bool       // It pays a share, or takes one back.
}

// GrantPart is the part of a transfer's credit that belongs to one grant.
type GrantPart struct {
	GrantID ID
	Amount  Decimal
}

// GrantParts has the parts of a transfer's credit, in spending order.
type GrantParts []GrantPart

// List returns the parts as a plain slice.
func (g GrantParts) List() []GrantPart { return g }

// Draw is what a transfer did beyond moving cash.
type Draw struct {
	CreditAmount Decimal // The part of its amount that is granted credit.
	Shortfall    Decimal // How much less it moved than was asked for.
	Debt         Decimal // The part of its amount that became debt.
}

// itemResult is a type that embeds [Result].
type itemResult interface {
	Err() error
	refused() bool
}

// single turns the status of a call's only item into its error.
func single[R itemResult](results []R, err error) (R, error) {
	if err != nil {
		var none R
		return none, err
	}
	return results[0], results[0].Err()
}

// firstRefusal finds an item that leaves a call in doubt. A refusal comes before the key is checked,
// so a lost attempt may have been applied.
func firstRefusal[R itemResult](results []R) error {
	for _, result := range results {
		if result.refused() {
			return result.Err()
		}
	}
	return nil
}

type message[M any] interface {
	*M
	proto.Message
}

// write makes an idempotent call that is not batched, and has one result for each key or name.
func write[R itemResult, M any, P message[M]](ctx context.Context, c *Client, method string, request proto.Message, read func(*decoder, P) []R, references ...string) ([]R, error) {
	if err := checkLimit("items", len(references), maxBillingItems); err != nil || len(references) == 0 {
		return nil, err
	}
	reply := P(new(M))
	doubt, err := c.unary(ctx, method, request, reply)
	if err != nil {
		return nil, inDoubt(err, doubt, references...)
	}
	var d decoder
	results := read(&d, reply)
	if results, err = exactly(len(references), results, d.err); doubt {
		err = cmp.Or(err, firstRefusal(results))
	}
	if err != nil {
		return nil, unknownOutcome(err, references)
	}
	return results, nil
}

func (d *decoder) transactionResults(reply *wire.TransactionResults) []TransactionResult {
	results := make([]TransactionResult, len(reply.Results))
	for i, r := range reply.Results {
		result := &results[i]
		result.Result = d.result(r.Status, r.Replayed, r.Refusal, reply.LogIndex)
		result.TransferIDs, result.FailedLeg, result.Timestamp = convert(r.TransferIds, d.id), r.FailedLeg, r.Timestamp
		for _, b := range r.Balances {
			result.Balances = append(result.Balances, d.accountBalance(b))
		}
		for _, m := range r.Movements {
			result.Movements = append(result.Movements, Movement{
				TransferID: d.id(m.TransferId), Amount: d.total(m.Amount), Draw: d.draw(m.Draw),
				Grants: d.grantParts(m.Draw), Spender: m.Spender, Suspended: m.Suspended, IsShare: m.IsShare,
			})
		}
		result.ExceededLimit = d.exceededLimit(r.ExceededLimit)
		result.IsEdgePayment, result.Cause = r.IsEdgePayment, r.Cause
	}
	return results
}

func (d *decoder) accountBalance(b *wire.AccountBalance) AccountBalance {
	return AccountBalance{d.id(b.AccountId), b.Name, d.total(b.Balance), d.total(b.Held)}
}

func (d *decoder) draw(draw *wire.Draw) Draw {
	return Draw{d.total(draw.GetCreditAmount()), d.total(draw.GetShortfall()), d.total(draw.GetDebt())}
}

func (d *decoder) grantParts(draw *wire.Draw) GrantParts {
	return convert(draw.GetGrants(), func(part *wire.GrantPart) GrantPart {
		return GrantPart{d.id(part.GrantId), d.total(part.Amount)}
	})
}
