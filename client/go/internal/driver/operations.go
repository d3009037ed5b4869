package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"time"

	farthing "farthing.internal/farthing.git/client/go"
)

func (d *driver) run(ctx context.Context, r *request) (_ any, err error) {
	c := d.client
	switch r.Op {
	case "parse_id":
		return farthing.ParseID(r.Text)
	case "parse_amount":
		amount, err := farthing.ParseDecimal(r.Text)
		if err != nil {
			return nil, err
		}
		units, err := amount.Units(r.Scale)
		return object{"units": units, "text": units.Decimal(r.Scale)}, err
	case "connect":
		if c != nil {
			c.Close()
		}
		d.edges, d.payments = map[[2]string]*farthing.Edge{}, map[farthing.ID]*farthing.Payment{}
		options := farthing.Options{
			Endpoints: r.Endpoints, Identity: r.Identity, ClusterID: r.ClusterID, QueueBytes: r.QueueBytes,
			PEM: r.PEM, APIKey: r.APIKey, Timeout: time.Duration(r.DefaultDeadlineMillis) * time.Millisecond,
			MeteringEdge: r.MeteringEdge,
		}
		if r.OnUnsettled {
			options.OnUnsettled = d.keepUnsettled
		}
		d.client, err = farthing.NewClient(options)
		return true, err
	case "create_ledgers":
		return outcomes(c.CreateLedgers(ctx, each(r.Items, item.ledger)...))
	case "create_accounts":
		return outcomes(c.CreateAccounts(ctx, each(r.Items, item.account)...))
	case "create_transfers":
		return outcomes(c.CreateTransfers(ctx, each(r.Items, item.transfer)...))
	case "lookup_accounts":
		if r.Stale {
			c = c.WithStaleReads()
		}
		found, err := c.LookupAccounts(ctx, r.IDs...)
		return each(found, balances), err
	case "lookup_transfers":
		found, err := c.LookupTransfers(ctx, r.IDs...)
		return each(found, movement), err
	case "open_accounts":
		return accountResults(c.OpenAccounts(ctx, each(r.Items, item.newAccount)...))
	case "update_accounts":
		return accountResults(c.UpdateAccounts(ctx, each(r.Items, item.update)...))
	case "create_transactions":
		return transactionResults(c.CreateTransactions(ctx, each(r.Items, item.transaction)...))
	case "get_transactions":
		return transactionResults(c.GetTransactions(ctx, r.References...))
	case "get_accounts":
		found, err := c.GetAccounts(ctx, r.References...)
		return each(found, accountView), err
	case "get_transfers":
		ids := make([]farthing.ID, len(r.References))
		for i, text := range r.References {
			if ids[i], err = farthing.ParseID(text); err != nil {
				return nil, err
			}
		}
		found, err := c.GetTransfers(ctx, ids...)
		return each(found, transferView), err
	case "list_accounts":
		return rows(ctx, r, c.ListAccounts(farthing.AccountQuery{NamePrefix: r.NamePrefix, Metadata: r.Metadata}), accountView)
	case "list_transfers":
		return rows(ctx, r, c.ListTransfers(farthing.TransferQuery{Account: r.Account, Metadata: r.Metadata, Spender: r.Spender}), transferView)
	case "list_holds":
		return rows(ctx, r, c.ListHolds(r.Account), transferView)
	case "totals":
		totals, err := c.TotalsWithLabels(ctx, farthing.TotalsQuery{Ledger: r.Ledger, NamePrefix: r.NamePrefix, PageSize: r.Size})
		return each(totals, func(t farthing.Total) object { return object{"account_count": t.AccountCount, "balance": t.Balance} }), err
	case "events":
		return follow(ctx, r, c.Events, farthing.EventQuery{After: r.After, Account: r.Account}, event)
	case "decoded_events":
		query := farthing.DecodedEventQuery{After: r.After, Account: r.Account, Kinds: r.Kinds, NamePrefixes: r.NamePrefixes}
		return follow(ctx, r, c.DecodedEvents, query, func(e farthing.DecodedEvent) any { return e.JSON })
	case "identify":
		return c.Identify(ctx)
	case "lookup_ledgers":
		found, err := c.LookupLedgers(ctx, r.Numbers...)
		return each(found, ledger), err
	case "balance_at":
		return d.balanceAt(ctx, r)
	case "sum_transfers":
		return d.sumTransfers(ctx, r)
	case "transact":
		result, err := c.Transact(ctx, r.Item.transaction())
		return transactionResult(result), err
	case "meter":
		return with(ctx, r, d.meter)
	case "settle_call":
		return with(ctx, r, d.settleCall)
	case "void_call":
		return true, c.VoidCall(ctx, r.Key)
	case "flush":
		return d.flush(ctx)
	case "serialise":
		return d.serialise(ctx, r)
	case "change_wallet":
		return with(ctx, r, d.changeWallet)
	case "get_wallet":
		found, err := c.GetWallet(ctx, r.Account)
		return wallet(found), err
	case "change_stream":
		return with(ctx, r, d.changeStream)
	case "get_stream":
		found, err := c.GetStreams(ctx, r.ID)
		if err != nil {
			return nil, err
		}
		return stream(found[0]), nil
	case "list_streams":
		return rows(ctx, r, c.ListStreams(farthing.StreamQuery{Account: r.Account, State: r.State}), stream)
	case "change_account_state":
		change := farthing.AccountStateChange{Key: r.Key, Account: r.Account, Action: named(accountActions, r.Action), SweepTo: r.SweepTo}
		return decided(c.ChangeAccountState(ctx, change))
	case "refund_transaction":
		return decided(c.RefundTransaction(ctx, farthing.TransactionRefund{Key: r.Key, Original: r.OriginalID, OriginalKey: r.OriginalKey, Incurred: r.Incurred}))
	case "list_statement":
		return d.statement(ctx, r)
	case "list_payouts":
		return rows(ctx, r, c.ListPayoutViews(farthing.PayoutQuery{Account: r.Account, Status: r.Status}), unchanged)
	case "list_periods", "list_liabilities", "list_usage", "list_journal", "export_journal",
		"find_transaction", "find_by_key", "get_payment", "list_declines", "find_payout":
		return with(ctx, r, d.books)
	case "pay", "pay_keyed", "assess", "observe", "report":
		return with(ctx, r, d.atEdge)
	case "payouts_create", "payouts_get", "payouts_cancel", "payouts_list":
		return with(ctx, r, atGateway)
	case "concurrent":
		return d.concurrent(r.Calls), nil
	case "load":
		return with(ctx, r, d.load)
	}
	return nil, fmt.Errorf("unknown op %q", r.Op)
}

// with runs an operation that reads further fields of the request.
func with[T any](ctx context.Context, r *request, run func(context.Context, *request, T) (any, error)) (any, error) {
	var fields T
	if err := json.Unmarshal(r.line, &fields); err != nil {
		return nil, &farthing.Error{Kind: farthing.ErrInvalid, Message: err.Error()}
	}
	return run(ctx, r, fields)
}

func rows[T any](ctx context.Context, r *request, pager farthing.Pager[T], show func(T) any) (any, error) {
	all := []any{}
	for row, err := range pager.PageSize(r.Size).All(ctx) {
		if err != nil {
			return nil, err
		}
		all = append(all, show(row))
	}
	return all, nil
}

// follow takes the first events of an iterator. With Cancel, it then cancels the iterator and takes the rest.
func follow[Q, T any](ctx context.Context, r *request, events func(context.Context, Q) iter.Seq2[T, error], query Q, show func(T) any) (any, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var all []any
	for event, err := range events(ctx, query) {
		if errors.Is(err, context.Canceled) {
			break
		} else if err != nil {
			return nil, err
		}
		if all = append(all, show(event)); uint64(len(all)) >= r.Count {
			if cancel(); !r.Cancel {
				break
			}
		}
	}
	return all, nil
}

func event(e farthing.Event) any {
	shown := object{"sequence": e.Sequence, "kind": e.Kind}
	if e.Transfer != nil {
		shown["id"] = e.Transfer.ID
	} else if e.Account != nil {
		shown["id"] = e.Account.ID
	}
	return shown
}

func (d *driver) serialise(ctx context.Context, r *request) (any, error) {
	result, resultErr := d.client.Transact(ctx, r.Transaction.transaction())
	outcomes, outcomeErr := d.client.CreateTransfers(ctx, r.Transfer.transfer())
	transfers, transferErr := d.client.GetTransfers(ctx, r.Transfer.ID)
	accounts, accountErr := d.client.GetAccounts(ctx, r.Transfer.Debit.String())
	if err := cmp.Or(resultErr, outcomeErr, transferErr, accountErr); err != nil {
		return nil, err
	}
	var texts []string
	for _, value := range []any{result, outcomes[0], transfers[0], accounts[0]} {
		text, err := json.Marshal(value)
		if err != nil {
			return nil, err
		}
		texts = append(texts, string(text))
	}
	return texts, nil
}
