package farthing

import (
	"context"

	"farthing.internal/farthing.git/client/go/wire"
)

// TransferFlags is a set of flags, combined with |.
type TransferFlags uint16

// The flags of a transfer.
const (
	TransferLinked          TransferFlags = 1 << iota // Succeeds or fails together with the next item.
	TransferPending                                   // Reserves the amount.
	TransferPostPending                               // Posts PendingID and releases the rest of it.
	TransferVoidPending                               // Releases PendingID.
	TransferBalancingDebit                            // Moves at most what the debit account has.
	TransferBalancingCredit                           // Moves at most what the credit account owes.
	TransferClosingDebit                              // Closes the debit account until voided.
	TransferClosingCredit                             // Closes the credit account until voided.
	TransferImported                                  // Carries its own past Timestamp.
)

// Transfer is a plain transfer, which moves minor units between two accounts of a ledger.
// A post or void inherits its unset accounts, ledger, code and user data from the pending transfer.
type Transfer struct {
	ID             ID // Required; see NewID. An id is applied at most once.
	Debit, Credit  ID
	Units          Units
	PendingID      ID
	Ledger         uint32
	Code           uint16
	Flags          TransferFlags
	TimeoutSeconds uint32 // For a pending transfer; 0 = never expires.
	UserData128    ID
	UserData64     uint64
	UserData32     uint32
	Timestamp      uint64 // Zero in requests, unless imported.
	// AllowZero confirms that a post or balancing transfer is meant to move nothing. It is not stored.
	AllowZero bool
}

// CreateTransfers applies up to 8,189 plain transfers in order, and returns one outcome for each.
// A declined transfer is not an error of the call: check every outcome.
// It is the fast path. [Client.Transact] takes names, a key and decimal amounts.
func (c *Client) CreateTransfers(ctx context.Context, transfers ...Transfer) ([]Outcome, error) {
	if err := checkLimit("transfers", len(transfers), maxItems); err != nil {
		return nil, err
	}
	data, imported := make([]byte, 0, len(transfers)*recordBytes), false
	for i := range transfers {
		t := &transfers[i]
		if t.Flags&(TransferPostPending|TransferBalancingDebit|TransferBalancingCredit) != 0 && t.Units == (Units{}) && !t.AllowZero {
			return nil, invalid("transfer %d would move nothing: set Units, for example to AllUnits(), or AllowZero", i)
		}
		data, imported = t.pack(data), imported || t.Flags&TransferImported != 0
	}
	return submit(ctx, c.transfers, transferStatuses, data, imported)
}

// LookupTransfers returns a transfer or nil for each of up to 8,189 ids.
// It serves plain transfers. [Client.GetTransfers] adds names, keys, hold state and refunded amounts.
func (c *Client) LookupTransfers(ctx context.Context, ids ...ID) ([]*Transfer, error) {
	return lookup(ctx, c, wire.LookupKind_LOOKUP_KIND_TRANSFERS, ids, unpackTransfer)
}
