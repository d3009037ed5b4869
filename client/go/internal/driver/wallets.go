package main

import (
	"context"
	"time"

	farthing "farthing.internal/farthing.git/client/go"
)

var (
	shortfalls = map[string]farthing.Shortfall{
		"": farthing.ShortfallDecline, "decline": farthing.ShortfallDecline, "collect": farthing.ShortfallCollect, "debt": farthing.ShortfallDebt,
	}
	streamActions = map[string]farthing.StreamAction{
		"open": farthing.StreamOpen, "top_up": farthing.StreamTopUp, "set_rate": farthing.StreamSetRate, "pause": farthing.StreamPause,
		"resume": farthing.StreamResume, "settle": farthing.StreamSettle, "close": farthing.StreamClose,
	}
	accountActions = map[string]farthing.AccountAction{
		"freeze": farthing.FreezeAccount, "unfreeze": farthing.UnfreezeAccount, "close": farthing.CloseAccount, "reopen": farthing.ReopenAccount,
	}
)

type grant struct {
	From             string `json:"from_account"`
	Amount           farthing.Decimal
	ExpiresAt        *uint64 `json:"expires_at"`
	ExpiresInSeconds *uint32 `json:"expires_in_s"`
	Priority         *uint32
	Payee            string
	Payees           []string
	RemainderTo      string    `json:"remainder_to"`
	SuspenseAccount  string    `json:"suspense_account"`
	StartsAt         time.Time `json:"starts_at"`
}

type limitChange struct {
	Period           farthing.Period
	Spender          string
	Amount           farthing.Decimal
	Anchor           time.Time
	UTCOffsetMinutes *int32 `json:"utc_offset_minutes"`
	Spent            farthing.Decimal
	Thresholds       []uint32
}

type alert struct {
	Below   farthing.Decimal `json:"below"`
	RearmAt farthing.Decimal `json:"rearm_at"`
	IsLow   bool             `json:"is_low"`
}

type walletChange struct {
	Grant  *grant
	Revoke farthing.ID
	Limit  *limitChange
	Alert  *alert
}

type streamChange struct {
	StreamID     farthing.ID `json:"stream_id"`
	Payer, Payee string
	Amount, Rate farthing.Decimal
}

func (d *driver) changeWallet(ctx context.Context, r *request, w walletChange) (any, error) {
	change := farthing.WalletChange{Key: r.Key, Account: r.Account, Revoke: w.Revoke}
	if g := w.Grant; g != nil {
		change.Grant = &farthing.NewGrant{
			From: g.From, Amount: g.Amount, ExpiresAt: g.ExpiresAt, ExpiresInSeconds: g.ExpiresInSeconds, Priority: g.Priority,
			Payee: g.Payee, Payees: g.Payees, StartsAt: g.StartsAt,
		}
		change.RemainderTo, change.SuspenseAccount = g.RemainderTo, g.SuspenseAccount
	}
	if l := w.Limit; l != nil {
		change.Limit = &farthing.LimitChange{
			Period: l.Period, Spender: l.Spender, Amount: l.Amount, ZonedAnchor: l.Anchor, UTCOffsetMinutes: l.UTCOffsetMinutes,
			Spent: l.Spent, Thresholds: l.Thresholds, Remove: !l.Amount.IsSet() && !l.Spent.IsSet() && l.Thresholds == nil,
		}
	}
	if a := w.Alert; a != nil {
		change.Alert = &farthing.Alert{Below: a.Below, RearmAt: a.RearmAt}
	}
	return decided(d.client.ChangeWallet(ctx, change))
}

func (d *driver) changeStream(ctx context.Context, r *request, s streamChange) (any, error) {
	result, err := d.client.ChangeStream(ctx, farthing.StreamChange{
		Key: r.Key, Action: named(streamActions, r.Action), StreamID: s.StreamID, Payer: s.Payer, Payee: s.Payee, Amount: s.Amount, Rate: s.Rate,
	})
	if result.Status == "" {
		return nil, err
	}
	shown := object{
		"status": result.Status, "replayed": result.Replayed, "stream_id": optional(result.StreamID), "paid": result.Paid, "refunded": result.Refunded,
	}
	if result.ExceededLimit != nil {
		shown["exceeded_limit"] = limit(*result.ExceededLimit)
	}
	return shown, nil
}

func optional(id farthing.ID) any {
	if id == (farthing.ID{}) {
		return nil
	}
	return id
}

func draw(d farthing.Draw, parts farthing.GrantParts) object {
	grants := each(parts.List(), func(part farthing.GrantPart) object { return object{"grant_id": part.GrantID, "amount": part.Amount} })
	return object{"credit_amount": d.CreditAmount, "shortfall": d.Shortfall, "debt": d.Debt, "grants": grants}
}

func limit(l farthing.SpendingLimit) object {
	return object{
		"spender": l.Spender, "period": l.Period, "amount": l.Amount, "remaining": l.Remaining, "resets_at_s": l.ResetsAt / 1e9,
		"spent": l.Spent, "thresholds": l.Thresholds,
	}
}

func wallet(w *farthing.Wallet) any {
	if w == nil {
		return nil
	}
	grants := each(w.Grants, func(g farthing.Grant) object {
		return object{
			"id": g.ID, "remaining": g.Remaining, "priority": g.Priority, "starts_at_s": g.StartsAt / 1e9,
			"payee_id": optional(g.Payee), "payees": g.Payees, "remainder_to_id": optional(g.RemainderTo),
		}
	})
	shown := object{"cash": w.Cash, "credit": w.Credit, "grants": grants, "limits": each(w.Limits, limit)}
	if a := w.Alert; a != nil {
		shown["alert"] = alert{a.Below, a.RearmAt, a.IsLow}
	}
	return shown
}

func stream(s *farthing.Stream) any {
	if s == nil {
		return nil
	}
	return object{
		"id": s.ID, "state": s.State, "rate": s.Rate, "funded": s.Funded,
		"paid": s.Paid, "due": s.Due, "remaining": s.Remaining, "refunded": s.Refunded,
	}
}
