package farthing

import (
	"fmt"
	"math"
	"time"

	"github.com/google/uuid"
)

const datedKeyFormat = "dated~%010d~%s"

// DatedKey returns a random idempotency key with the current second. Store it before you send it, and retry with the same key.
// A cluster with a retention forgets a dated key with its transaction, and then refuses it with the reason KEY_EXPIRED.
func DatedKey() string { return fmt.Sprintf(datedKeyFormat, time.Now().Unix(), uuid.NewString()) }

// DatedKeyAt returns the [DatedKey] of something that has a name and a stored time, such as an order.
// Never pass the current time: a retry would get another key and pay twice.
func DatedKeyAt(name string, at time.Time) (string, error) {
	if at.Unix() < 0 || at.Unix() > math.MaxUint32 {
		return "", invalid("the time of a dated key must be from 1970 to February 2106, not %v", at)
	}
	return fmt.Sprintf(datedKeyFormat, at.Unix(), name), nil
}
