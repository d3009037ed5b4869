package farthing

import (
	"cmp"
	"strings"

	"farthing.internal/farthing.git/client/go/wire"
)

var holdStates = namesOf(wire.HoldState_name, "HOLD_STATE_")

// decoder converts responses and keeps the first error.
type decoder struct{ err error }

// exactly checks that a response has one item for each item of its request.
func exactly[T any](count int, items []T, err error) ([]T, error) {
	if err != nil {
		return nil, err
	}
	if len(items) != count {
		return nil, &malformed().Error
	}
	return items, nil
}

func (d *decoder) require(ok bool, what string) {
	if !ok && d.err == nil {
		d.err = &Error{Kind: ErrRefused, Message: "the response has a missing or malformed " + what}
	}
}

func (d *decoder) id(text string) ID {
	if text == "" {
		return ID{}
	}
	id, err := ParseID(text)
	d.require(err == nil, "id")
	return id
}

func (d *decoder) decimal(text string) (amount Decimal) {
	d.require(amount.UnmarshalText([]byte(text)) == nil, "amount")
	return amount
}

// total reads an amount for which empty text means 0.
func (d *decoder) total(text string) Decimal { return d.decimal(cmp.Or(text, "0")) }

func (d *decoder) units(text string, scale uint32) Units {
	units, err := d.total(text).Units(uint8(scale))
	d.require(err == nil && scale <= maxScale, "amount")
	return units
}

func flagBits[F ~int32](flags []F) (bits uint16) {
	for _, flag := range flags {
		bits |= 1 << uint32(flag-1)
	}
	return bits
}

func (d *decoder) result(status string, replayed bool, refused *wire.Refusal, logIndex uint64) Result {
	d.require(status != "", "status")
	result := Result{Status: status, Replayed: replayed, LogIndex: logIndex}
	if refused != nil {
		err := &Refusal{Reason: refused.Reason, Message: refused.Message}
		for _, v := range refused.Violations {
			// The index in a shared request means nothing to the caller.
			field := v.Field
			if head, rest, ok := strings.Cut(field, "]."); ok && strings.HasPrefix(head, "transactions[") {
				field, err.Message = rest, strings.ReplaceAll(err.Message, v.Field, rest)
			}
			err.Violations = append(err.Violations, Violation{field, v.Description})
		}
		result.Refusal = err
	}
	return result
}

func (d *decoder) account(a *wire.Account, scale uint32) Account {
	return Account{
		ID: d.id(a.Id), Ledger: a.Ledger, Code: uint16(a.Code), Flags: AccountFlags(flagBits(a.Flags)), Timestamp: a.Timestamp,
		UserData128: d.id(a.UserData_128), UserData64: a.UserData_64, UserData32: a.UserData_32,
		DebitsPending: d.units(a.DebitsPending, scale), DebitsPosted: d.units(a.DebitsPosted, scale),
		CreditsPending: d.units(a.CreditsPending, scale), CreditsPosted: d.units(a.CreditsPosted, scale),
	}
}

func (d *decoder) transfer(t *wire.Transfer, scale uint32) Transfer {
	units := d.units(t.GetAmount(), scale)
	if t.GetAll() || t.GetAsMuchAsPossible() {
		units = AllUnits()
	}
	return Transfer{
		ID: d.id(t.Id), Debit: d.id(t.DebitAccountId), Credit: d.id(t.CreditAccountId), Units: units, PendingID: d.id(t.PendingId),
		Ledger: t.Ledger, Code: uint16(t.Code), Flags: TransferFlags(flagBits(t.Flags)), TimeoutSeconds: t.TimeoutS,
		UserData128: d.id(t.UserData_128), UserData64: t.UserData_64, UserData32: t.UserData_32, Timestamp: t.Timestamp,
	}
}

func (d *decoder) accountView(v *wire.AccountView) *AccountView {
	if v.GetAccount() == nil {
		return nil
	}
	return &AccountView{
		Account: d.account(v.Account, v.Scale), Name: v.Name, Description: v.Description, Metadata: v.Metadata,
		Balance: d.decimal(v.Balance), Available: d.decimal(v.Available), OverdraftLimit: d.decimal(v.GetOverdraftLimit()),
		Version: v.Version, Currency: v.Currency, Scale: uint8(v.Scale), State: v.State, Credit: d.decimal(v.Credit), Label: v.Label,
	}
}

func (d *decoder) transferView(v *wire.TransferView) *TransferView {
	if v.GetTransfer() == nil {
		return nil
	}
	view := &TransferView{
		Transfer: d.transfer(v.Transfer, v.Scale), Kind: LegKind(v.Kind), Refunded: d.decimal(v.Refunded),
		DebitName: v.DebitAccountName, CreditName: v.CreditAccountName, Original: d.id(v.OriginalId),
		Key: v.Key, Description: v.Description, Metadata: v.Metadata, Currency: v.Currency, Scale: uint8(v.Scale),
		HasKey: v.GetHasKey(), Grants: d.grantParts(v.Draw), Spender: v.Spender,
		TransactionID: d.id(v.TransactionId), Label: v.Label, DebitLabel: v.DebitAccountLabel, CreditLabel: v.CreditAccountLabel,
		PayoutID: d.id(v.PayoutId), ShareOf: d.id(v.ShareOf), Spenders: v.Spenders, Quantities: v.Quantities, UsedAt: timeOf(v.UsedAt),
	}
	view.Amount = view.Units.Decimal(view.Scale)
	if h := v.Hold; h != nil {
		view.Hold = &Hold{holdStates.of(int32(h.State)), d.id(h.ResolvedBy), d.decimal(h.PostedAmount), h.ExpiresAt, h.PayeeControls}
	}
	if v.Draw != nil {
		view.Draw = new(d.draw(v.Draw))
	}
	return view
}

func (d *decoder) balances(b *wire.BalanceAmounts, balance string) Balances {
	return Balances{
		DebitsPending: d.total(b.GetDebitsPending()), DebitsPosted: d.total(b.GetDebitsPosted()),
		CreditsPending: d.total(b.GetCreditsPending()), CreditsPosted: d.total(b.GetCreditsPosted()), Balance: d.total(balance),
	}
}
