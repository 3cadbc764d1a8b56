package kv

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
)

type checkKey struct{}

// check is a condition that all transactions with one context must meet.
type check struct {
	run   func(*Tx) error
	outer *check // of the parent context, or nil
	// committed has the rows that run has read, as the context's last change has left them. It is nil before the first change.
	committed atomic.Pointer[[]checkedRow]
}

// checkedRow is a row that a check has read, with the revisions that the context's own change may have left in it.
type checkedRow struct {
	target    Target
	revisions []uint64
}

// WithCheck returns a context with which [DB.Update] calls run in each transaction, before its own function and after the checks that ctx
// already has. If run returns an error, nothing is changed. What run reads becomes a precondition of the change.
//
// A context's own changes do not count against it. After its first change, Update calls run only if somebody else has since changed a
// record that run has read.
func WithCheck(ctx context.Context, run func(*Tx) error) context.Context {
	return context.WithValue(ctx, checkKey{}, &check{run: run, outer: checkOf(ctx)})
}

// checkOf returns nil if the context has no check.
func checkOf(ctx context.Context) *check {
	c, _ := ctx.Value(checkKey{}).(*check)
	return c
}

// apply runs all checks of a context in a transaction that has not done anything yet. c may be nil.
func (c *check) apply(tx *Tx) error {
	if c == nil {
		return nil
	}
	if err := c.outer.apply(tx); err != nil {
		return err
	}
	if !c.stillHolds(tx) {
		if err := c.run(tx); err != nil {
			return err
		}
	}
	reads := tx.reads
	tx.OnCommit(func(revision uint64) { c.committed.Store(new(tx.rowsAfterCommit(reads, revision))) })
	return nil
}

// stillHolds reports whether the rows that the check has read are as the context's last change has left them.
func (c *check) stillHolds(tx *Tx) bool {
	committed := c.committed.Load()
	if committed == nil {
		return false
	}
	return !slices.ContainsFunc(*committed, func(checked checkedRow) bool {
		row, err := tx.read(checked.target)
		return err != nil || !slices.Contains(checked.revisions, row.revision())
	})
}

// rowsAfterCommit returns some rows that a transaction has read, as its commit has left them.
func (tx *Tx) rowsAfterCommit(reads []Precondition, revision uint64) []checkedRow {
	rows := make([]checkedRow, len(reads))
	for i, read := range reads {
		rows[i] = checkedRow{read.Target, []uint64{read.Revision}}
		switch w := tx.writes[read.Target]; {
		case read.Target.Space == SpacePrefix:
			rows[i].revisions = append(rows[i].revisions, tx.prefixRevisions(read.Target, revision)...)
		case w == nil:
		case w.isDeletion():
			rows[i].revisions[0] = 0
		default:
			rows[i].revisions[0] = revision
		}
	}
	return rows
}

// prefixRevisions returns the new revisions that a commit may have given to a prefix. A prefix that has lost its last record has 0.
func (tx *Tx) prefixRevisions(prefix Target, revision uint64) []uint64 {
	for target, w := range tx.writes {
		if w.isDeletion() && strings.HasPrefix(target.Path, prefix.Path) {
			return []uint64{revision, 0}
		}
	}
	return []uint64{revision}
}
