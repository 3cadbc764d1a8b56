package kv

import "math"

// NoUpperLimit and NoLowerLimit disable the limit of [Tx.Add], for a positive and a negative delta respectively. An overflow still fails.
const (
	NoUpperLimit = math.MaxInt64
	NoLowerLimit = math.MinInt64
)

// Add adds delta to a counter when the change is applied, so that concurrent Adds do not conflict. Update returns [ErrLimit],
// and changes nothing, if a positive delta would raise the counter above limit, or a negative one would lower it below limit.
func (tx *Tx) Add(counter Key, delta, limit int64) {
	if t, err := tx.target(SpaceCounter, counter); err != nil {
		tx.fail(err)
	} else {
		tx.adds = append(tx.adds, Add{Target: t, Delta: delta, Limit: limit})
	}
}

// Counter returns a counter's value, without the Adds of this Tx. A counter that does not exist is 0. As after any read, Update
// runs the transaction again if the counter changes meanwhile; a transaction that only calls Add avoids that.
func (tx *Tx) Counter(k Key) (int64, error) {
	t, err := tx.target(SpaceCounter, k)
	if err != nil {
		return 0, err
	}
	r, err := tx.read(t)
	return int64(r.number()), err
}

// DropCounter deletes a counter. A transaction cannot both delete a counter and add to it.
func (tx *Tx) DropCounter(k Key) { tx.delete(SpaceCounter, k) }
