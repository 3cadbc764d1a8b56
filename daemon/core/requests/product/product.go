// Package product stores which of the optional products the cluster has turned off. All are on by default.
package product

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"warder/daemon/core/base/problem"
	"warder/daemon/core/storage/kvread"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// The products that can be turned off.
const (
	Trading = "trading"
	Devices = "devices"
)

var (
	errOff     = problem.Public(problem.ProductOff, "is turned off in this cluster")
	errUnknown = problem.Public(problem.InvalidArgument, "unknown product", problem.Hint("name trading or devices"))
)

func key() kv.Key { return kv.K("products", "off") }

// Validate returns an error unless each name is that of a product.
func Validate(names ...string) error {
	for _, name := range names {
		if name != Trading && name != Devices {
			return fmt.Errorf("%w %q", errUnknown, name)
		}
	}
	return nil
}

// Off returns the products that are off, sorted.
func Off(tx *kv.Tx) (names []string, err error) {
	_, err = kvjson.Find(tx, key(), &names)
	return names, err
}

// Set turns a product on or off.
func Set(tx *kv.Tx, name string, isOn bool) error {
	off, err := Off(tx)
	at, isOff := slices.BinarySearch(off, name)
	if err != nil || isOff != isOn {
		return err
	} else if isOn {
		return kvjson.Put(tx, key(), slices.Delete(off, at, at+1))
	}
	return kvjson.Put(tx, key(), slices.Insert(off, at, name))
}

// Require returns an error if a product is off. Nobody can then turn it off between this call and the transaction's commit.
func Require(tx *kv.Tx, name string) error {
	off, err := Off(tx)
	if err != nil {
		return err
	}
	return check(off, name)
}

func check(off []string, name string) error {
	if slices.Contains(off, name) {
		return fmt.Errorf("the product %s %w; an administrator can turn it on with: warder operator product %[1]s on", name, errOff)
	}
	return nil
}

// FindRevocations reports the products that a restore would turn on again.
func FindRevocations(earlier, later *kv.Tx, report func(object, change string)) error {
	before, err1 := Off(earlier)
	after, err2 := Off(later)
	for _, name := range after {
		if !slices.Contains(before, name) {
			report("product "+name, "was turned off")
		}
	}
	return errors.Join(err1, err2)
}

// Setting keeps the stored setting in memory. It is safe for concurrent use. With a nil Setting, all products are on.
type Setting struct {
	*kv.Watcher
	db   *kv.DB
	last atomic.Pointer[reading]
}

type reading struct {
	off     []string
	changes uint64 // the watcher's count before the record was read
}

// Follow returns the setting in db. The caller must close it.
func Follow(db *kv.DB) *Setting { return &Setting{Watcher: db.Watch(key()), db: db} }

// Off returns the products that are off. A node that cannot read its records, and so serves nobody, returns what it has read last.
func (s *Setting) Off() []string {
	if s == nil {
		return nil
	}
	changes, last := s.ChangeCount(), s.last.Load()
	if last != nil && last.changes == changes {
		return last.off
	}
	off, err := kvread.View(context.Background(), s.db, Off)
	if err == nil {
		s.last.Store(&reading{off, changes})
	} else if last != nil {
		return last.off
	}
	return off
}

// Check returns an error that says how to turn a product on, if it is off.
func (s *Setting) Check(name string) error { return check(s.Off(), name) }
