package main

import (
	"context"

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
}

type alert struct {
	Below   farthing.Decimal `json:"below"`
	RearmAt farthing.Decimal `json:"rearm_at"`
	IsLow   bool             `json:"is_low"`
}

type walletChange struct {
	Grant  *grant
	Revoke farthing.ID
	Limit  *farthing.LimitChange
	Alert  *alert
}

type streamChange struct {
	StreamID     farthing.ID `json:"stream_id"`
	Payer, Payee string
	Amount, Rate farthing.Decimal
}

func (d *driver) changeWallet(ctx context.Context, r *request, w walletChange) (any, error) {
	if w.Limit != nil {
		w.Limit.Remove = !w.Limit.Amount.IsSet()
	}
	return decided(d.client.ChangeWallet(ctx, farthing.WalletChange{
		Key: r.Key, Account: r.Account, Grant: (*farthing.NewGrant)(w.Grant), Revoke: w.Revoke, Limit: w.Limit, Alert: (*farthing.Alert)(w.Alert),
	}))
}

func (d *driver) changeStream(ctx context.Context, r *request, s streamChange) (any, error) {
	result, err := d.client.ChangeStream(ctx, farthing.StreamChange{
		Key: r.Key, Action: named(streamActions, r.Action), StreamID: s.StreamID, Payer: s.Payer, Payee: s.Payee, Amount: s.Amount, Rate: s.Rate,
	})
	if result.Status == "" {
		return nil, err
	}
	return object{
		"status": result.Status, "replayed": result.Replayed, "stream_id": optional(result.StreamID), "paid": result.Paid, "refunded": result.Refunded,
	}, nil
}

func optional(id farthing.ID) any {
	if id == (farthing.ID{}) {
		return nil
	}
	return id
}

func draw(d farthing.Draw) object {
	return object{"credit_amount": d.CreditAmount, "shortfall": d.Shortfall, "debt": d.Debt}
}

func limit(l farthing.SpendingLimit) object {
	return object{"spender": l.Spender, "period": l.Period, "amount": l.Amount, "remaining": l.Remaining}
}

func wallet(w *farthing.Wallet) any {
	if w == nil {
		return nil
	}
	grants := each(w.Grants, func(g farthing.Grant) object {
		return object{"id": g.ID, "remaining": g.Remaining, "priority": g.Priority, "payee_id": optional(g.Payee)}
	})
	return object{"cash": w.Cash, "credit": w.Credit, "grants": grants, "limits": each(w.Limits, limit), "alert": (*alert)(w.Alert)}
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
