package farthing

import (
	"context"
	"time"

	"farthing.internal/farthing.git/client/go/wire"
	"google.golang.org/protobuf/proto"
)

// TransactionView is a transaction of any client. A plain transfer appears as a transaction with one leg.
type TransactionView struct {
	ID          ID
	Status      string // "ok", or why it was declined.
	Timestamp   uint64
	Key, Client string // Shown within the sender's key space, and with the support permission.
	Description string
	Metadata    map[string]string
	Legs        []*TransferView // Those that the caller may read, in order.
	Decline     *DeclineView    // Nil if Status is "ok".
	Quantities  map[string]uint64
	UsedAt      time.Time // Zero if none was stated.
}

// KeyQuery selects the uses of an idempotency key.
type KeyQuery struct {
	Key string // Of a transaction, an edge payment or a payout.
	// Client is the key's sender, such as "shop" or "client/shop".
	// The default is the caller or, with the support permission, every client.
	Client string
}

// FoundTransactions has the uses of a key. Only a client in the sender's key space can safely send it again.
type FoundTransactions struct {
	Transactions []TransactionView // Several key spaces can use the same key.
	Searched     string            // A sentence that says whose keys were searched. Not stable.
}

// DeclineQuery selects an account's declined transactions.
type DeclineQuery struct {
	Account string      // A name or id. An unknown account is an [ErrInvalid].
	Range   ReportRange // Without a Period.
}

// DeclineView is a declined transaction. One that was stored without details has no key, client, description,
// spender, amount or credit account.
type DeclineView struct {
	TransactionID ID
	Timestamp     uint64
	Status        string // As in [Result].
	Reason        string // The status in words. Not stable.
	Cause         string // As in [Result].
	Key, Client   string
	Description   string
	Spender       string

	// Amount and the accounts are those of the declined leg, if the caller may read it.
	// Amount is not set if the leg asked for all that remains.
	Amount                Decimal
	Currency              string
	Debit, Credit         ID
	DebitName, CreditName string

	Balance       *AccountBalance // Of the debit account at that time.
	ExceededLimit *SpendingLimit  // The limit that caused "exceeds_credits", if one did.
}

// FindTransaction returns the transaction with this id, or with a transfer that has it.
// It returns nil if the caller cannot see one.
func (c *Client) FindTransaction(ctx context.Context, id ID) (*TransactionView, error) {
	found, err := c.findTransactions(ctx, &wire.FindTransactionsRequest{Id: id.String(), Consistency: c.consistency})
	if err != nil || len(found.Transactions) == 0 {
		return nil, err
	}
	return &found.Transactions[0], nil
}

// FindByKey returns the transactions that used a key. Other key spaces need the support permission.
func (c *Client) FindByKey(ctx context.Context, q KeyQuery) (FoundTransactions, error) {
	return c.findTransactions(ctx, &wire.FindTransactionsRequest{Key: q.Key, Client: q.Client, Consistency: c.consistency})
}

func (c *Client) findTransactions(ctx context.Context, request *wire.FindTransactionsRequest) (FoundTransactions, error) {
	var reply wire.FoundTransactions
	if _, err := c.unary(ctx, "Books/FindTransactions", request, &reply); err != nil {
		return FoundTransactions{}, err
	}
	var d decoder
	transactions := convert(reply.Transactions, d.transactionView)
	if d.err != nil {
		return FoundTransactions{}, d.err
	}
	return FoundTransactions{Transactions: transactions, Searched: reply.Searched}, nil
}

// ListDeclines lists an account's declined transactions, newest first.
// It needs the support permission.
func (c *Client) ListDeclines(q DeclineQuery) Pager[DeclineView] {
	return newPager(c, "Books/ListDeclines", func(page *wire.PageRequest) proto.Message {
		return &wire.ListDeclinesRequest{Account: q.Account, Range: q.Range.toWire(), Page: page, Consistency: c.consistency}
	}, func(d *decoder, page *wire.DeclinePage) []DeclineView { return convert(page.Declines, d.declineView) })
}

func (d *decoder) transactionView(v *wire.TransactionView) TransactionView {
	view := TransactionView{
		ID: d.id(v.Id), Status: v.Status, Timestamp: v.Timestamp, Key: v.Key, Client: v.Client,
		Description: v.Description, Metadata: v.Metadata, Legs: convert(v.Legs, d.transferView),
		Quantities: v.Quantities, UsedAt: timeOf(v.UsedAt),
	}
	if v.Decline != nil {
		view.Decline = new(d.declineView(v.Decline))
	}
	return view
}

func (d *decoder) declineView(v *wire.DeclineView) DeclineView {
	view := DeclineView{
		TransactionID: d.id(v.TransactionId), Timestamp: v.Timestamp, Status: v.Status, Reason: v.Reason, Cause: v.Cause,
		Key: v.Key, Client: v.Client, Description: v.Description, Spender: v.Spender,
		Amount: d.decimal(v.Amount), Currency: v.Currency, Debit: d.id(v.DebitAccountId), Credit: d.id(v.CreditAccountId),
		DebitName: v.DebitAccountName, CreditName: v.CreditAccountName, ExceededLimit: d.exceededLimit(v.ExceededLimit),
	}
	if v.Balance != nil {
		view.Balance = new(d.accountBalance(v.Balance))
	}
	return view
}
