package farthing

import (
	"encoding/json"
	"fmt"
	"strings"

	"farthing.internal/farthing.git/client/go/wire"
)

// GrantPart is the part of a transfer's credit that belongs to one grant.
type GrantPart struct {
	GrantID ID
	Amount  Decimal
}

// GrantParts is an immutable list, which JSON writes as an array. Unlike a slice or a pointer,
// it lets == compare a [Movement] with its replay.
type GrantParts struct {
	packed string // For each part: the bytes of its id, the text of its amount and a space.
}

// NewGrantParts returns a list of these parts.
func NewGrantParts(parts ...GrantPart) GrantParts {
	var packed []byte
	for _, part := range parts {
		packed = append(packed, part.GrantID[:]...)
		packed = append(packed, part.Amount.text+" "...)
	}
	return GrantParts{string(packed)}
}

// List returns the parts in spending order.
func (g GrantParts) List() []GrantPart {
	parts := []GrantPart{}
	for rest := g.packed; rest != ""; {
		var part GrantPart
		idBytes := copy(part.GrantID[:], rest)
		part.Amount.text, rest, _ = strings.Cut(rest[idBytes:], " ")
		parts = append(parts, part)
	}
	return parts
}

// String formats the list like a slice.
func (g GrantParts) String() string { return fmt.Sprint(g.List()) }

// MarshalJSON returns an array of [GrantPart].
func (g GrantParts) MarshalJSON() ([]byte, error) { return json.Marshal(g.List()) }

// UnmarshalJSON reads an array of [GrantPart].
func (g *GrantParts) UnmarshalJSON(data []byte) error {
	var parts []GrantPart
	if err := json.Unmarshal(data, &parts); err != nil {
		return err
	}
	*g = NewGrantParts(parts...)
	return nil
}

func (d *decoder) grantParts(draw *wire.Draw) GrantParts {
	return NewGrantParts(convert(draw.GetGrants(), func(part *wire.GrantPart) GrantPart {
		return GrantPart{d.id(part.GrantId), d.total(part.Amount)}
	})...)
}
