package consumer

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"warder/daemon/core/base/problem"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/secrets/credential"
	"warder/keystore"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const logPrefix = "secret-read-log"

const (
	// A node advances its stored cursor after so many audit records, or after so much time. A restart reads about that many again.
	maxUnstoredRecords = 100_000
	maxCursorAge       = time.Hour

	// queryTimeout leaves time for a response within a client's attempt of three seconds.
	queryTimeout = 1500 * time.Millisecond
)

// ErrNothingToForget means that the named consumer or node prevents no all-clear.
var ErrNothingToForget = problem.Public(problem.NotFound, "nothing to forget", problem.Hint("warder rotation status lists what blocks"))

// readLog says how much of a node's audit log has its reads stored. A log that no member has is a doubt.
type readLog struct {
	Node string `json:"node,omitempty"` // empty for the reads that a restore has lost
	Log  string `json:"log,omitempty"`  // the audit log's origin, or deletedRecords; empty if it is unknown
	Next uint64 `json:"next,omitempty"` // the index of the first record whose read may be missing
	// IsForgotten means that an operator has accepted the loss. The node clears it when it returns.
	IsForgotten bool `json:"forgotten,omitempty"`
}

const deletedRecords = "deleted"

func (l readLog) key() kv.Key { return kv.K(logPrefix, l.Node+" "+l.Log) }

// cursor is what a running node knows about its readLog.
type cursor struct {
	// settled is the audit log's size at the periodic run before the last. A handler notes its read just after the record is written.
	settled, latest uint64
	afterReads      uint64 // the log's size after the last reads
	storedAt        time.Time
}

// StoreReads stores this node's reads. Call it every few seconds.
func (t *Tracker) StoreReads(ctx context.Context) error { return t.awaitFlush(ctx, true) }

type flushRequest struct {
	isPeriodic bool
	done       chan error
}

// RunReads stores reads on request, until ctx ends. A caller that gives up interrupts nothing, so a long search of the log can finish.
func (t *Tracker) RunReads(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case request := <-t.flushes:
			request.done <- t.flush(ctx, request.isPeriodic)
		}
	}
}

func (t *Tracker) awaitFlush(ctx context.Context, isPeriodic bool) error {
	request := flushRequest{isPeriodic, make(chan error, 1)}
	select {
	case t.flushes <- request:
		return await(ctx, request.done)
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (t *Tracker) flush(ctx context.Context, isPeriodic bool) error {
	log, c := t.cfg.Audit, &t.cursor
	size := log.Size()
	if isPeriodic {
		c.settled, c.latest = c.latest, size
	} else {
		t.pending.awaitRunning()
	}
	own := readLog{Node: t.cfg.Node, Log: log.Origin().String(), Next: max(size-min(size, maxUnstoredRecords), log.Start().Index)}
	exists, err := kvread.View(ctx, t.cfg.DB, func(tx *kv.Tx) (bool, error) { return kvjson.Find(tx, own.key(), &own) })
	if err != nil {
		return err
	}
	hadReads, err := t.storePending(ctx, own.Next)
	if hadReads {
		c.afterReads = log.Size()
	}
	// A query may precede the deletion of ended consumers. After that, a restart must not find their reads again.
	isDue := !isPeriodic && c.afterReads > own.Next || c.settled > own.Next+maxUnstoredRecords || time.Since(c.storedAt) > maxCursorAge
	mustWrite := !exists || own.IsForgotten || isDue && c.settled > own.Next
	if err != nil || !mustWrite {
		return err
	}
	own.Next, own.IsForgotten, c.storedAt = max(own.Next, c.settled), false, time.Now()
	return t.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		tx.Delete(readLog{Node: own.Node}.key())
		return kvjson.Put(tx, own.key(), own)
	})
}

// noteDeletedRecords stores the doubt about audit records that the retention has deleted too early.
func (t *Tracker) noteDeletedRecords(ctx context.Context) error {
	lost := readLog{Node: t.cfg.Node, Log: deletedRecords}
	return t.cfg.DB.Update(ctx, func(tx *kv.Tx) error { return kvjson.Put(tx, lost.key(), lost) })
}

// NoteRestore replaces the logs of a restored state by one doubt: programs may have read secrets after the backup.
func NoteRestore(tx *kv.Tx) error {
	logs, err := kvjson.List[readLog](tx, kv.K(logPrefix))
	for _, l := range logs {
		tx.Delete(l.key())
	}
	for _, scanErr := range tx.Scan(keystore.Prefix(credential.Kind)) { // a state without secrets needs none
		return errors.Join(err, scanErr, kvjson.Put(tx, readLog{}.key(), readLog{}))
	}
	return err
}

// query asks a member when it has heard some consumers. Without any, it asks the member to store its reads.
type query struct {
	Consumers []Key `json:"consumers,omitempty"`
}

type queryResponse struct {
	Log   string      `json:"log,omitempty"`
	Heard []time.Time `json:"heard,omitempty"`
}

// HandleQuery responds to the tracker of a member.
func (t *Tracker) HandleQuery(ctx context.Context, request []byte) ([]byte, error) {
	var q query
	if err := json.Unmarshal(request, &q); err != nil {
		return nil, err
	}
	if len(q.Consumers) > 0 {
		return json.Marshal(queryResponse{Heard: t.lastHeard(q.Consumers)})
	}
	if err := t.cfg.DB.Barrier(ctx); err != nil { // from here on, this node reads no version that was replaced before the query
		return nil, err
	}
	if err := t.awaitFlush(ctx, false); err != nil {
		return nil, err
	}
	return json.Marshal(queryResponse{Log: t.cfg.Audit.Origin().String()})
}

// askMembers returns each member's response, which is empty after a failure.
func (t *Tracker) askMembers(ctx context.Context, q query) (map[string]*queryResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	request, encodeErr := json.Marshal(q)
	members, err := t.cfg.Members(ctx)
	responses := map[string]*queryResponse{}
	var asking sync.WaitGroup
	for _, member := range members {
		response := &queryResponse{}
		responses[member.ID] = response
		asking.Go(func() {
			if text, err := t.cfg.Query(ctx, member.ID, Feature, request); err == nil {
				_ = json.Unmarshal(text, response) // an invalid response counts as none
			}
		})
	}
	asking.Wait()
	return responses, errors.Join(encodeErr, err)
}

// collect makes all members store their reads, and returns the logs whose reads may be missing.
func (t *Tracker) collect(ctx context.Context) (missing []readLog, err error) {
	responses, err := t.askMembers(ctx, query{})
	if err != nil {
		return nil, err
	}
	if err := t.cfg.DB.Barrier(ctx); err != nil {
		return nil, err
	}
	logs, err := kvread.View(ctx, t.cfg.DB, func(tx *kv.Tx) ([]readLog, error) { return kvjson.List[readLog](tx, kv.K(logPrefix)) })
	for node, response := range responses {
		if response.Log == "" && !slices.Contains(logs, readLog{Node: node, IsForgotten: true}) {
			logs = append(logs, readLog{Node: node}) // it may have begun another log
		}
	}
	return slices.DeleteFunc(logs, func(l readLog) bool {
		return l.IsForgotten || l.Log != "" && responses[l.Node] != nil && responses[l.Node].Log == l.Log
	}), err
}

// Collect brings this node's knowledge of all reads up to date. It returns why reads may still be missing.
func (t *Tracker) Collect(ctx context.Context) (doubts []string, err error) {
	missing, err := t.collect(ctx)
	for _, l := range missing {
		doubt := "the last reads at node " + l.Node + " are lost: check the programs, and run warder rotation forget --node " + l.Node
		if l.Node == "" {
			doubt = "the reads between the backup and its restore are lost: check the programs, and run warder rotation forget --restore"
		} else if slices.Contains(missing, readLog{Node: l.Node}) {
			doubt = "node " + l.Node + " has not sent its last reads: if it stays down, run warder rotation forget --node " + l.Node
		}
		doubts = append(doubts, doubt)
	}
	slices.Sort(doubts)
	return slices.Compact(doubts), err
}

// ForgetMissingReads removes the doubt about a node, or about a restore if node is empty.
func (t *Tracker) ForgetMissingReads(ctx context.Context, node string) error {
	missing, err := t.collect(ctx)
	if err != nil {
		return err
	}
	missing = slices.DeleteFunc(missing, func(l readLog) bool { return l.Node != node })
	if len(missing) == 0 {
		return fmt.Errorf("%w: no reads of %s are missing", ErrNothingToForget, cmp.Or(node, "a restore"))
	}
	return t.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		var err error
		for _, l := range missing {
			l.IsForgotten = true
			err = errors.Join(err, kvjson.Put(tx, l.key(), l))
		}
		return err
	})
}
