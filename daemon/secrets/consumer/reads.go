package consumer

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"warder/api/verify"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/storage/kvwrite"
	"warder/daemon/secrets/credential"
	"warder/keystore/kv"
)

// maxPendingReads is the most reads that a node keeps in memory. It finds further ones in its audit log.
const maxPendingReads = 1 << 16

var errHeader = problem.Public(problem.InvalidArgument, "invalid header Warder-Consumer")

// Read is a version that a node has returned.
type Read struct {
	Key         // without an ID if no consumer will report this use
	Sequence    uint64
	IsByProgram bool // an agent or a store hands it on, so it is no person's, and may stay in a file
	Secret      credential.Handle
	Version     Version
	Time        time.Time
}

// NewRead returns a read whose request has the header Warder-Consumer, in one of these forms:
//
//	empty, or "none"   nobody will report the use
//	ID/NUMBER          the consumer has held the secret since its read with this number
//	ID/0               the consumer discards the value
func NewRead(reader identity.Principal, secret credential.Handle, header string) (Read, error) {
	read := Read{Identity: reader, Secret: secret, IsByProgram: header != ""}
	if header == "" || header == "none" {
		return read, nil
	}
	id, number, _ := strings.Cut(header, "/")
	_, idErr := identity.ParseName(id)
	sequence, err := strconv.ParseUint(number, 10, 64)
	if idErr != nil || err != nil {
		return read, fmt.Errorf("%w: it must be none, or ID/NUMBER", errHeader)
	}
	read.ID, read.Sequence = id, sequence
	return read, nil
}

// Describe adds the read to the notes of its audit record.
func (r Read) Describe(notes map[string]string) {
	notes[verify.NoteVersion] = strconv.FormatUint(uint64(r.Version.Number), 10) // 0 if the read has failed
	if r.Version.Number != 0 {
		notes[verify.NoteStored] = strconv.FormatInt(r.Version.Stored, 10)
	}
	if r.ID != "" {
		notes[verify.NoteConsumer] = r.ID + "/" + strconv.FormatUint(r.Sequence, 10)
	} else if r.IsByProgram {
		notes[verify.NoteConsumer] = "none"
	}
}

// RecordedRead is the inverse of [Read.Describe]. isRead is false for other records, and for reads before release 0.6.0.
func RecordedRead(record *verify.Record) (read Read, isRead bool) {
	notes := map[string]string{}
	for _, input := range record.Inputs {
		notes[input.Name] = input.Text
	}
	reader, readerErr := identity.ParsePrincipal(record.Principal)
	secret, secretErr := credential.ParseHandle(record.Resource.Namespace + "/" + record.Resource.Name)
	number, numberErr := strconv.ParseUint(notes[verify.NoteVersion], 10, 32)
	stored, storedErr := strconv.ParseInt(notes[verify.NoteStored], 10, 64)
	read, err := NewRead(reader, secret, notes[verify.NoteConsumer])
	read.Version, read.Time = Version{uint32(number), stored}, record.Time
	return read, record.Decision == verify.Allow && errors.Join(readerErr, secretErr, numberErr, storedErr, err) == nil
}

// readTimes has the last time of each distinct read. The keys have no time.
type readTimes map[Read]time.Time

func (all readTimes) add(read Read) {
	at := read.Time
	if stored := time.Unix(0, read.Version.Stored); at.Before(stored) { // the clocks of two nodes differ
		at = stored
	}
	read.Time = time.Time{}
	isDiscarded := read.ID != "" && read.Sequence == 0
	if !isDiscarded && at.After(all[read]) {
		all[read] = at.UTC()
	}
}

type pendingReads struct {
	mu           sync.Mutex // guards the fields below
	reads        readTimes
	isIncomplete bool            // only the audit log has all reads
	running      *sync.WaitGroup // the reads that have begun since the last query
}

// BeginRead must be called before a value is read. An all-clear waits until end is called, or ctx ends.
func (t *Tracker) BeginRead(ctx context.Context) (end func()) {
	p := &t.pending
	p.mu.Lock()
	defer p.mu.Unlock()
	running := p.running
	running.Add(1)
	stop := context.AfterFunc(ctx, running.Done)
	return func() {
		if stop() {
			running.Done()
		}
	}
}

// awaitRunning waits until each read that has begun is noted or refused.
func (p *pendingReads) awaitRunning() {
	p.mu.Lock()
	running := p.running
	p.running = new(sync.WaitGroup)
	p.mu.Unlock()
	running.Wait()
}

// Note remembers a read that is in the audit log. Call it before the value leaves the node.
func (t *Tracker) Note(read Read) {
	p := &t.pending
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.reads == nil {
		p.reads = readTimes{}
	}
	if len(p.reads) < maxPendingReads {
		p.reads.add(read)
	} else {
		p.isIncomplete = true
	}
}

// storePending stores all reads so far, and reports whether there may have been any. Those before the audit record from are stored.
func (t *Tracker) storePending(ctx context.Context, from uint64) (hadReads bool, err error) {
	p := &t.pending
	p.mu.Lock()
	reads, isIncomplete := p.reads, p.isIncomplete
	p.reads, p.isIncomplete = nil, false
	p.mu.Unlock()
	err = t.store(ctx, reads)
	if err == nil && isIncomplete {
		err = t.storeRecorded(ctx, from)
	}
	if err != nil {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.isIncomplete = true
	}
	return len(reads) > 0 || isIncomplete, err
}

// storeRecorded stores the reads in the audit log, from an index on.
func (t *Tracker) storeRecorded(ctx context.Context, from uint64) error {
	log, reads := t.cfg.Audit, readTimes{}
	if first := log.Start().Index; from < first {
		if err := t.noteDeletedRecords(ctx); err != nil {
			return err
		}
		from = first
	}
	for entry, err := range log.Range(from, log.Size()) {
		var record verify.Record
		if err == nil && bytes.Contains(entry.Leaf, []byte(verify.NoteStored)) {
			err = record.UnmarshalBinary(entry.Leaf)
			if read, isRead := RecordedRead(&record); isRead {
				reads.add(read)
			}
		}
		if err == nil && len(reads) == maxPendingReads {
			err = t.store(ctx, reads)
			clear(reads)
		}
		if err != nil {
			return err
		}
	}
	return t.store(ctx, reads)
}

// store writes the reads that change what the cluster knows. Storing a read again changes nothing.
func (t *Tracker) store(ctx context.Context, all readTimes) error {
	if len(all) == 0 {
		return nil
	}
	if err := t.cfg.DB.Barrier(ctx); err != nil { // a transaction that writes nothing would not notice that it is out of date
		return err
	}
	byConsumer, ofIdentities := map[Key][]Read{}, readTimes{}
	for read, at := range all {
		hasRoom, err := t.hasRoomFor(ctx, read.Key)
		if err != nil {
			return err
		}
		read.Time = at
		if read.ID != "" && hasRoom {
			byConsumer[read.Key] = append(byConsumer[read.Key], read)
			read.ID, read.Sequence = "any", 1 // the replicas of an identity share one update of its record
		} else {
			read.ID, read.Sequence = "", 0
		}
		ofIdentities.add(read)
	}
	err := kvwrite.Each(ctx, t.cfg.DB, slices.Collect(maps.Keys(byConsumer)), consumersPerBatch, func(tx *kv.Tx, key Key) error {
		return update(tx, key, func(c *record, _ bool) (hasChanged bool) {
			for _, read := range byConsumer[key] {
				if len(c.Uses) < maxUses || c.useOf(read.Secret) != nil {
					hasChanged = c.addRead(read) || hasChanged
				} else {
					read.ID, read.Sequence = "", 0
					ofIdentities.add(read)
				}
			}
			return hasChanged
		})
	})
	inOrder := slices.SortedFunc(maps.Keys(ofIdentities), func(a, b Read) int {
		return cmp.Or(ofIdentities[a].Compare(ofIdentities[b]), cmp.Compare(a.Version.Number, b.Version.Number))
	})
	return errors.Join(err, kvwrite.Each(ctx, t.cfg.DB, inOrder, recordsPerBatch, func(tx *kv.Tx, read Read) error {
		read.Time = ofIdentities[read]
		return updateReader(tx, read.Secret, read.Identity, func(r *Reader, secret credential.Credential) {
			r.addRead(read, read.ID != "", secret)
		})
	}))
}
