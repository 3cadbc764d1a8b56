package archive

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"

	"warder/api/archive/storage"
	"warder/api/verify"
)

// AuditLog describes the records of one node's audit log in a backup. Earlier backups have the records before First.
type AuditLog struct {
	Node       string            `json:"node"`
	Origin     string            `json:"origin"`               // the log's name: see [verify.Origin]
	First      uint64            `json:"first"`                // the index of the first record
	End        uint64            `json:"end"`                  // the index after the last record
	Checkpoint []byte            `json:"checkpoint,omitempty"` // the node's signature over all records before End; empty if the copy was interrupted
	PublicKey  ed25519.PublicKey `json:"public_key"`           // verifies Checkpoint
	Part       Part              `json:"part"`
}

// AppendRecord appends an encoded audit record to the content of a part: length u32 | record.
func AppendRecord(part, record []byte) []byte {
	return append(binary.BigEndian.AppendUint32(part, uint32(len(record))), record...)
}

// CountRecords returns the number of records that AppendRecord has written to part, or 0 if part is malformed.
func CountRecords(part []byte) (count int) {
	for ; len(part) >= 4 && int(binary.BigEndian.Uint32(part)) <= len(part)-4; count++ {
		part = part[4+binary.BigEndian.Uint32(part):]
	}
	if len(part) > 0 {
		return 0
	}
	return count
}

// AuditRecords yields the records that the backup contains of one log. The sequence ends after an error.
func (m *Manifest) AuditRecords(ctx context.Context, store storage.Store, key *Key, log AuditLog) iter.Seq2[verify.Entry, error] {
	return func(yield func(verify.Entry, error) bool) {
		part := m.OpenPart(ctx, store, key, log.Part)
		for index := log.First; index < log.End; index++ {
			record, err := readRecord(part)
			if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
				err = fmt.Errorf("%w: %s lacks audit record %d", ErrDamaged, log.Part.Name, index)
			}
			if !yield(verify.Entry{Index: index, Leaf: record}, err) || err != nil {
				return
			}
		}
	}
}

func readRecord(part io.Reader) ([]byte, error) {
	var length uint32
	if err := binary.Read(part, binary.BigEndian, &length); err != nil {
		return nil, err
	}
	if length > ChunkSize {
		return nil, fmt.Errorf("%w: an audit record has %d bytes", ErrDamaged, length)
	}
	record := make([]byte, length)
	_, err := io.ReadFull(part, record)
	return record, err
}

// auditSection is the part of a log that one backup contains.
type auditSection struct {
	AuditLog
	backup *Manifest
}

// ReadAuditLogs calls visit for every record of a node that the backups contain, including expired backups. A replaced node has
// several logs, which come oldest first. After each log's records, ReadAuditLogs compares them with the node's signed checkpoint.
func ReadAuditLogs(ctx context.Context, store storage.Store, key *Key, node string, visit func(verify.Entry) error) error {
	logs, err := findAuditLogs(ctx, store, key, node)
	if err != nil {
		return err
	}
	if len(logs) == 0 {
		return fmt.Errorf("%w: the backups in %s that this recovery key opens contain no audit log of node %s", ErrNotFound, store, node)
	}
	var faults []error
	for _, sections := range logs {
		if err := readAuditLog(ctx, store, key, sections, visit); err != nil {
			faults = append(faults, fmt.Errorf("the copy of %s: %w", sections[0].Origin, err))
		}
	}
	return errors.Join(faults...)
}

// findAuditLogs returns the sections of each log of a node.
func findAuditLogs(ctx context.Context, store storage.Store, key *Key, node string) (logs [][]auditSection, err error) {
	for _, folder := range []string{expiredFolder, manifestFolder} {
		ids, err := idsIn(ctx, store, folder)
		if err != nil {
			return nil, err
		}
		for _, id := range ids {
			m, err := loadFrom(ctx, store, folder, id)
			if err != nil && !IsUnusable(err) {
				return nil, err
			}
			if err != nil || key.CheckAuthor(m) != nil {
				continue // if this leaves a gap in the log, readAuditLog reports it
			}
			if log, found := m.AuditLogOf(node); found {
				at := slices.IndexFunc(logs, func(sections []auditSection) bool { return sections[0].Origin == log.Origin })
				if at < 0 {
					at, logs = len(logs), append(logs, nil)
				}
				logs[at] = append(logs[at], auditSection{log, m})
			}
		}
	}
	return logs, nil
}

// AuditLogOf returns the description of a node's audit records.
func (m *Manifest) AuditLogOf(node string) (log AuditLog, found bool) {
	for _, log := range m.AuditLogs {
		if log.Node == node {
			return log, true
		}
	}
	return AuditLog{}, false
}

// readAuditLog visits all readable records of a log once, also those after a gap. It returns an error unless they are complete and
// match the node's checkpoints.
func readAuditLog(ctx context.Context, store storage.Store, key *Key, sections []auditSection, visit func(verify.Entry) error) error {
	slices.SortStableFunc(sections, func(a, b auditSection) int { return cmp.Compare(a.First, b.First) })
	var tree verify.Tree
	var next uint64
	var fault error // the first one
	for _, section := range sections {
		if fault == nil && section.First > next {
			fault = fmt.Errorf("%w: no backup has the audit records %d to %d; backups of an earlier recovery key or destination may have them",
				ErrDamaged, next, section.First-1)
		}
		for entry, err := range section.backup.AuditRecords(ctx, store, key, section.AuditLog) {
			if fault == nil {
				fault = err
			}
			if err != nil || entry.Index < next {
				continue
			}
			if err := visit(entry); err != nil {
				return err
			}
			tree.Append(verify.LeafHash(entry.Leaf), nil)
			next = entry.Index + 1
		}
		if fault == nil && section.End == next && len(section.Checkpoint) > 0 {
			fault = section.checkRoot(tree.Root())
		}
	}
	return fault
}

// checkRoot returns an error unless the node has signed this root hash for the records before l.End.
func (l AuditLog) checkRoot(root verify.Hash) error {
	key, err := verify.VerifierKey(l.Node, l.PublicKey)
	if err != nil {
		return err
	}
	checkpoint, err := verify.OpenCheckpoint(l.Checkpoint, key)
	if err != nil || checkpoint.Root != root {
		return fmt.Errorf("%w: the first %d audit records do not match the node's signed checkpoint", ErrDamaged, l.End)
	}
	return nil
}
