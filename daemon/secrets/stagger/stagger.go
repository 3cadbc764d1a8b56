// Package stagger tells the replicas of a program when to restart, so that they do it one after another. With random delays, several would
// often be down together.
package stagger

import (
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/storage/kvwrite"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const prefix = "restart-turns"

const (
	// firstGaps is the number of gaps into which the first programs of a group divide their bound. Further ones halve these gaps.
	firstGaps = 5
	// maxTurns bounds a namespace's record. Beyond it, programs get random moments, which lie about as far apart.
	maxTurns = 200
)

// Program is a replica in a group.
type Program struct {
	Group string `json:"group"`
	Name  string `json:"name"`
}

type turn struct {
	Program
	At    time.Time `json:"at"`
	Until time.Time `json:"until"` // from which the turn delays nobody
}

type record struct {
	Turns []turn `json:"turns"`
}

// Store keeps the turns. It is safe for concurrent use.
type Store struct {
	DB    *kv.DB
	Clock func() time.Time
}

func (s Store) isOver(t turn) bool { return s.Clock().After(t.Until) }

// Take returns how long a program must wait for its turn, which is at most within. A program that is alone does not wait.
func (s Store) Take(ctx context.Context, namespace identity.Name, p Program, within time.Duration) (time.Duration, error) {
	var at time.Time
	err := s.DB.Update(ctx, func(tx *kv.Tx) error {
		var r record
		key := kv.K(prefix, namespace.String())
		if _, err := kvjson.Find(tx, key, &r); err != nil {
			return err
		}
		others := slices.DeleteFunc(r.Turns, func(t turn) bool { return t.Program == p || s.isOver(t) })
		at = choose(others, p.Group, s.Clock(), within)
		if len(others) >= maxTurns {
			return nil
		}
		return kvjson.Put(tx, key, record{append(others, turn{p, at, at.Add(within / firstGaps)})})
	})
	return min(max(at.Sub(s.Clock()), 0), within), err
}

// choose returns the earliest moment that keeps the widest possible gap from the group's turns.
func choose(turns []turn, group string, now time.Time, within time.Duration) time.Time {
	var taken []time.Time
	for _, t := range turns {
		if t.Group == group {
			taken = append(taken, t.At)
		}
	}
	slices.SortFunc(taken, time.Time.Compare)
	for gap := within / firstGaps; gap > 0 && len(turns) < maxTurns; gap /= 2 {
		at := now
		for _, other := range taken {
			if at.Sub(other).Abs() < gap {
				at = other.Add(gap)
			}
		}
		if at.Sub(now) <= within {
			return at
		}
	}
	return now.Add(rand.N(within + 1))
}

// Sweep deletes the records whose turns are all over. The leader calls it regularly.
func (s Store) Sweep(ctx context.Context) error {
	return kvwrite.DeleteIf(ctx, s.DB, kv.K(prefix), func(r record) bool { return len(slices.DeleteFunc(r.Turns, s.isOver)) == 0 })
}
