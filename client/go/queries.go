package farthing

import (
	"farthing.internal/farthing.git/client/go/wire"
	"google.golang.org/protobuf/proto"
)

// Side is an account's side of a transfer.
type Side int32

// The sides. Their numbers are those of the wire format.
const (
	EitherSide Side = iota
	DebitSide
	CreditSide
)

// Filter selects by the fields that accounts and transfers share. Zero values match everything.
type Filter struct {
	Ledger       uint32
	Code         uint16
	UserData128  *ID
	UserData64   *uint64
	UserData32   *uint32
	Since, Until uint64 // Timestamps. Since is included, and Until is excluded.
}

// AccountQuery selects accounts. Zero values match everything.
type AccountQuery struct {
	NamePrefix string
	Metadata   map[string]string // Every pair must match.
	Filter     Filter
}

// TransferQuery selects transfers. Zero values match everything.
type TransferQuery struct {
	Account  string // A name or id.
	Side     Side
	Metadata map[string]string // Every pair must match.
	RefundOf ID
	Filter   Filter
	Spender  string // One of the transfer's Spenders. It needs the wallet as Account. A page may be empty and not the last.
}

// BalanceChange is one row of an account's statement.
type BalanceChange struct {
	Balances  // After the change.
	Timestamp uint64
	Transfer  *TransferView // The applied transfer, or the hold that expired.
	Expired   bool
}

// ListAccounts lists accounts with their names and metadata.
func (c *Client) ListAccounts(q AccountQuery) Pager[*AccountView] {
	return newPager(c, "Billing/ListAccounts", func(page *wire.PageRequest) proto.Message {
		return &wire.ListAccountsRequest{
			Filter: q.Filter.accounts(), NamePrefix: q.NamePrefix, Metadata: q.Metadata, Page: page, Consistency: c.consistency,
		}
	}, func(d *decoder, page *wire.AccountPage) []*AccountView { return convert(page.Accounts, d.accountView) })
}

// ListTransfers lists transfers with their transactions' details, oldest first.
func (c *Client) ListTransfers(q TransferQuery) Pager[*TransferView] {
	return newPager(c, "Billing/ListTransfers", func(page *wire.PageRequest) proto.Message {
		return &wire.ListTransfersRequest{
			Filter: q.Filter.transfers(q.Account, q.Side), Metadata: q.Metadata, RefundOf: q.RefundOf.orEmpty(),
			Spender: q.Spender, Page: page, Consistency: c.consistency,
		}
	}, transferViews)
}

// ListHolds lists the open holds of an account, given by name or id, newest first.
func (c *Client) ListHolds(account string) Pager[*TransferView] {
	return newPager(c, "Billing/ListHolds", func(page *wire.PageRequest) proto.Message {
		return &wire.ListHoldsRequest{Account: account, Page: page, Consistency: c.consistency}
	}, transferViews)
}

func (d *decoder) balanceChange(r *wire.BalanceChange) BalanceChange {
	return BalanceChange{d.balances(r.Balances, r.Balance), r.Timestamp, d.transferView(r.Transfer), r.Expired}
}

func transferViews(d *decoder, page *wire.TransferPage) []*TransferView {
	return convert(page.Transfers, d.transferView)
}

func (f Filter) userData128() *string {
	if f.UserData128 == nil {
		return nil
	}
	return new(f.UserData128.String())
}

// last returns the last timestamp that matches, or 0 if there is no end.
func (f Filter) last() uint64 {
	if f.Until == 0 {
		return 0
	}
	return max(f.Until-1, 1)
}

func (f Filter) accounts() *wire.AccountFilter {
	return &wire.AccountFilter{
		UserData_128: f.userData128(), UserData_64: f.UserData64, UserData_32: f.UserData32,
		Ledger: f.Ledger, Code: uint32(f.Code), TimestampMin: f.Since, TimestampMax: f.last(),
	}
}

func (f Filter) transfers(account string, side Side) *wire.TransferFilter {
	return &wire.TransferFilter{
		AccountId: account, Side: wire.AccountSide(side),
		UserData_128: f.userData128(), UserData_64: f.UserData64, UserData_32: f.UserData32,
		Ledger: f.Ledger, Code: uint32(f.Code), TimestampMin: f.Since, TimestampMax: f.last(),
	}
}
