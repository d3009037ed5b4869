package main

import (
	"cmp"
	"encoding/json"
	"log"
	"slices"
	"time"

	farthing "farthing.internal/farthing.git/client/go"
)

type request struct {
	Op, Text, Identity, Account, Edge, Token, Mode, Spender string

	DeadlineMillis *int64      `json:"deadline_ms"`
	ClusterID      farthing.ID `json:"cluster_id"`
	QueueBytes     int64       `json:"queue_bytes"`
	NamePrefix     string      `json:"name_prefix"`

	Endpoints, References               []string
	IDs                                 []farthing.ID
	Item                                item
	Items                               []item
	Calls                               []json.RawMessage
	Metadata                            map[string]string
	Scale                               uint8
	Ledger, Size                        uint32
	After, Count, Callers, Batch, First uint64
	Resumed, Stale                      bool

	Kinds        []string
	NamePrefixes []string `json:"name_prefixes"`

	MeteringEdge string `json:"metering_edge"`

	TraceParent, Key, Action, State, Status, Gateway, CA string

	APIKey      *farthing.Secret `json:"api_key"`
	SweepTo     string           `json:"sweep_to"`
	OriginalID  farthing.ID      `json:"original_id"`
	OriginalKey string           `json:"original_key"`
	PostedOnly  bool             `json:"posted_only"`

	ID                    farthing.ID
	PEM                   *farthing.PEM
	Numbers               []uint32
	Transaction, Transfer item
	Cancel, Incurred      bool

	DefaultDeadlineMillis int64 `json:"default_deadline_ms"`
	OnUnsettled           bool  `json:"on_unsettled"`

	line json.RawMessage
}

// item has the fields of every kind of item.
type item struct {
	Currency, Name, Key, Account, Description string

	TimeoutSeconds uint32           `json:"timeout_s"`
	UserData128    farthing.ID      `json:"user_data_128"`
	UserData64     uint64           `json:"user_data_64"`
	OverdraftLimit farthing.Decimal `json:"overdraft_limit"`

	ID, Debit, Credit, Pending farthing.ID
	Units                      *farthing.Units
	Number, Ledger             uint32
	Code                       uint16
	Scale                      uint8
	Flags                      []string
	Metadata                   map[string]string
	Legs                       []leg

	Quantities map[string]uint64
	UsedAt     time.Time `json:"used_at"`
	Spenders   []string
}

type leg struct {
	Kind, Debit, Credit string
	Amount              *farthing.Decimal
	Original            farthing.ID
	TimeoutSeconds      uint32 `json:"timeout_s"`

	Spender          string
	Settle           bool
	Fallbacks        *[]string `json:"fallback_accounts"`
	OnShortfall      string    `json:"on_shortfall"`
	CashOnly         bool      `json:"cash_only"`
	IncludeBalances  bool      `json:"include_balances"`
	ControllingPayee string    `json:"controlling_payee"`
	Incurred         bool
	SuspenseAccount  string  `json:"suspense_account"`
	OriginalKey      string  `json:"original_key"`
	OriginalIndex    *uint32 `json:"original_index"`
	Shares           *[]farthing.Share
	PayeeBears       bool `json:"payee_bears"`
}

var (
	accountFlags = map[string]farthing.AccountFlags{
		"linked": farthing.AccountLinked, "history": farthing.AccountHistory,
		"imported": farthing.AccountImported, "closed": farthing.AccountClosed,
		"debits_must_not_exceed_credits": farthing.AccountDebitsMustNotExceedCredits,
		"credits_must_not_exceed_debits": farthing.AccountCreditsMustNotExceedDebits,
	}
	transferFlags = map[string]farthing.TransferFlags{
		"linked": farthing.TransferLinked, "pending": farthing.TransferPending, "imported": farthing.TransferImported,
		"post_pending_transfer": farthing.TransferPostPending, "void_pending_transfer": farthing.TransferVoidPending,
		"balancing_debit": farthing.TransferBalancingDebit, "balancing_credit": farthing.TransferBalancingCredit,
		"closing_debit": farthing.TransferClosingDebit, "closing_credit": farthing.TransferClosingCredit,
	}
	legKinds = map[string]farthing.LegKind{
		"": farthing.LegTransfer, "transfer": farthing.LegTransfer, "hold": farthing.LegHold,
		"capture": farthing.LegCapture, "void": farthing.LegVoid, "refund": farthing.LegRefund,
	}
)

// named combines the constants with these names.
func named[T ~uint16 | ~int32](constants map[string]T, names ...string) (all T) {
	for _, name := range names {
		value, ok := constants[name]
		if !ok {
			log.Fatalf("unknown name %q", name)
		}
		all |= value
	}
	return all
}

func each[T, U any](items []T, convert func(T) U) []U {
	converted := make([]U, len(items))
	for i, item := range items {
		converted[i] = convert(item)
	}
	return converted
}

func (i item) ledger() farthing.Ledger {
	return farthing.Ledger{Number: i.Number, Currency: i.Currency, Scale: i.Scale}
}

func (i item) account() farthing.Account {
	return farthing.Account{ID: i.ID, Ledger: i.Ledger, Code: i.Code, Flags: named(accountFlags, i.Flags...), UserData64: i.UserData64}
}

func (i item) transfer() farthing.Transfer {
	t := farthing.Transfer{
		ID: i.ID, Debit: i.Debit, Credit: i.Credit, PendingID: i.Pending, Ledger: i.Ledger, Code: i.Code,
		Flags: named(transferFlags, i.Flags...), TimeoutSeconds: i.TimeoutSeconds, UserData128: i.UserData128,
	}
	if i.Units != nil {
		t.Units, t.AllowZero = *i.Units, true
	}
	return t
}

func (i item) newAccount() farthing.NewAccount {
	return farthing.NewAccount{Name: i.Name, Ledger: i.Ledger, OverdraftLimit: i.OverdraftLimit, Metadata: i.Metadata}
}

func (i item) update() farthing.AccountUpdate {
	return farthing.AccountUpdate{Key: i.Key, Account: i.Account, OverdraftLimit: i.OverdraftLimit, Metadata: i.Metadata}
}

func (i item) transaction() farthing.Transaction {
	legs := each(i.Legs, func(l leg) farthing.Leg {
		leg := farthing.Leg{
			Kind: named(legKinds, l.Kind), Debit: l.Debit, Credit: cmp.Or(l.ControllingPayee, l.Credit), Original: l.Original,
			TimeoutSeconds: l.TimeoutSeconds, Spender: l.Spender, Settle: l.Settle, Fallbacks: l.Fallbacks, CashOnly: l.CashOnly,
			OnShortfall: named(shortfalls, l.OnShortfall), IncludeBalances: l.IncludeBalances, PayeeControls: l.ControllingPayee != "",
			Incurred: l.Incurred, SuspenseAccount: l.SuspenseAccount, OriginalKey: l.OriginalKey, OriginalIndex: l.OriginalIndex,
			Shares: l.Shares, PayeeBears: l.PayeeBears,
		}
		if l.Amount != nil {
			leg.Amount = *l.Amount
		} else {
			leg.All = slices.Contains([]string{"capture", "refund"}, l.Kind)
		}
		return leg
	})
	return farthing.Transaction{
		Key: i.Key, Description: i.Description, Metadata: i.Metadata, Legs: legs, Quantities: i.Quantities, UsedAt: i.UsedAt, Spenders: i.Spenders,
	}
}

func outcomes(all []farthing.Outcome, err error) (any, error) {
	return each(all, func(o farthing.Outcome) object {
		return object{"status": o.Status, "ok": o.OK, "difference": o.Difference}
	}), err
}

func accountResults(all []farthing.AccountResult, err error) (any, error) {
	return each(all, func(r farthing.AccountResult) object {
		return object{"status": r.Status, "replayed": r.Replayed, "id": r.ID}
	}), err
}

func transactionResults(all []farthing.TransactionResult, err error) (any, error) {
	return each(all, transactionResult), err
}

func transactionResult(r farthing.TransactionResult) object {
	result := object{"status": r.Status, "cause": r.Cause, "replayed": r.Replayed, "failed_leg": r.FailedLeg, "transfer_ids": r.TransferIDs}
	result["balances"] = each(r.Balances, func(b farthing.AccountBalance) object {
		return object{"name": b.Name, "balance": b.Balance, "held": b.Held}
	})
	result["movements"] = each(r.Movements, func(m farthing.Movement) object {
		return object{"amount": m.Amount, "draw": draw(m.Draw, m.Grants), "spender": m.Spender, "suspended": m.Suspended, "is_share": m.IsShare}
	})
	result["is_edge_payment"] = r.IsEdgePayment
	if r.Refusal != nil {
		result["refusal"] = object{"reason": r.Refusal.Reason, "message": r.Err().Error()}
	}
	if r.ExceededLimit != nil {
		result["exceeded_limit"] = limit(*r.ExceededLimit)
	}
	return result
}

// decided reports the result of one write, whatever its status.
func decided(r farthing.TransactionResult, err error) (any, error) {
	if r.Status == "" {
		return nil, err
	}
	return transactionResult(r), nil
}

func ledger(l *farthing.Ledger) any {
	if l == nil {
		return nil
	}
	return object{"currency": l.Currency, "scale": l.Scale}
}

func balances(a *farthing.Account) any {
	if a == nil {
		return nil
	}
	return object{
		"debits_pending": a.DebitsPending, "debits_posted": a.DebitsPosted,
		"credits_pending": a.CreditsPending, "credits_posted": a.CreditsPosted,
	}
}

func movement(t *farthing.Transfer) any {
	if t == nil {
		return nil
	}
	return object{"debit": t.Debit, "credit": t.Credit, "units": t.Units}
}

func accountView(v *farthing.AccountView) any {
	if v == nil {
		return nil
	}
	return object{
		"id": v.ID, "name": v.Name, "balance": v.Balance, "available": v.Available, "metadata": v.Metadata,
		"credit": v.Credit, "state": v.State,
	}
}

func transferView(v *farthing.TransferView) any {
	if v == nil {
		return nil
	}
	view := object{
		"id": v.ID, "kind": v.Kind.String(), "amount": v.Amount, "key": v.Key,
		"description": v.Description, "metadata": v.Metadata, "refunded": v.Refunded, "spender": v.Spender,
		"transaction_id": optional(v.TransactionID), "label": v.Label, "payout_id": optional(v.PayoutID),
		"debit_account_label": v.DebitLabel, "credit_account_label": v.CreditLabel, "share_of": optional(v.ShareOf),
		"spenders": v.Spenders, "quantities": v.Quantities, "used_at_s": seconds(v.UsedAt),
	}
	if v.Draw != nil {
		view["draw"] = draw(*v.Draw, v.Grants)
	}
	if v.Hold != nil {
		view["hold_state"] = v.Hold.State
	}
	return view
}
