package backup

import (
	"context"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"warder/api/archive"
	"warder/api/verify"
	"warder/daemon/core/audit"
	"warder/daemon/core/custody/seal"
)

const (
	// pageSize is the number of bytes of audit records after which a response ends. The last record may exceed this limit, but the response
	// still fits into one backup file.
	pageSize = archive.ChunkSize * 3 / 4
	// pageTimeout limits how long a member that hangs can delay a backup.
	pageTimeout = 15 * time.Second
	// maxLogTime limits the copying of one log. The next backup continues where this one has stopped.
	maxLogTime = 15 * time.Minute
	// maxBindingSize limits a member's signature of the keyring, in bytes.
	maxBindingSize = 128
)

// logQuery asks a member for the records From to To (excluded) of its audit log. If To is 0, it asks for a logSummary.
type logQuery struct {
	Origin string `json:"origin,omitempty"`
	From   uint64 `json:"from,omitempty"`
	To     uint64 `json:"to,omitempty"`
}

// logSummary contains what a backup needs from a member, apart from its audit records.
type logSummary struct {
	Checkpoint     []byte            `json:"checkpoint"`
	PublicKey      ed25519.PublicKey `json:"public_key"`
	KeyringBinding []byte            `json:"keyring_binding"`
	First          uint64            `json:"first,omitempty"` // the node has deleted the earlier entries
}

// AnswerQuery returns a part of this node's audit log to the member that makes a backup. Records have the encoding of [archive.AppendRecord].
func AnswerQuery(log *audit.Log, node seal.NodeIdentity, request []byte) (response []byte, err error) {
	var query logQuery
	if err := json.Unmarshal(request, &query); err != nil {
		return nil, fmt.Errorf("decode a request for audit records: %w", err)
	}
	if query.To == 0 {
		checkpoint, err := log.SignNow()
		if err != nil {
			return nil, err
		}
		return json.Marshal(logSummary{Checkpoint: checkpoint.Note, PublicKey: node.AuditPublicKey(), KeyringBinding: node.KeyringBinding, First: log.Start().Index})
	}
	if query.Origin != log.Origin().String() {
		return nil, errors.New("the node has started a new audit log")
	}
	response = make([]byte, 0, archive.ChunkSize)
	for entry, err := range log.Range(query.From, query.To) {
		if err != nil {
			return nil, err
		}
		if response = archive.AppendRecord(response, entry.Leaf); len(response) >= pageSize {
			break
		}
	}
	return response, nil
}

// writeAuditLogs saves the members' audit records since the previous backup. A member that does not answer causes only a warning,
// because a cluster with a dead node needs its backups most.
func (s *Service) writeAuditLogs(ctx context.Context, d *draft, previous *archive.Manifest) error {
	members, err := s.cfg.Cluster.Members(ctx)
	if err != nil {
		return err
	}
	for _, member := range members {
		saved, _ := previous.AuditLogOf(member.ID)
		log := archive.AuditLog{Node: member.ID, Origin: saved.Origin, First: saved.End, End: saved.End}
		d.KeyringBindings[member.ID] = previous.KeyringBindings[member.ID]
		if err := s.copyAuditLog(ctx, d, &log); err != nil {
			d.Warnings = append(d.Warnings, fmt.Sprintf("the newest audit records of node %s are missing (%.200v)", member.ID, err))
		}
		if log.Origin != "" {
			d.AuditLogs = append(d.AuditLogs, log)
		}
	}
	return ctx.Err()
}

// copyAuditLog saves a member's records from log.End on. It updates log with what it has saved, even if it returns an error.
func (s *Service) copyAuditLog(ctx context.Context, d *draft, log *archive.AuditLog) error {
	ctx, cancel := context.WithTimeout(ctx, maxLogTime)
	defer cancel()
	summary, checkpoint, err := s.querySummary(ctx, log.Node)
	if err != nil {
		return err
	}
	d.KeyringBindings[log.Node], log.PublicKey = summary.KeyringBinding, summary.PublicKey
	if origin := checkpoint.Origin.String(); origin != log.Origin {
		log.Origin, log.First, log.End = origin, 0, 0
	}
	if checkpoint.Size < log.End {
		return errors.New("its log is shorter than in the previous backup")
	}
	if from := d.job.copyOwnLogFrom; from != nil && log.Node == s.cfg.NodeIdentity.Node {
		log.End = min(log.End, *from)
	}
	log.End = max(log.End, min(summary.First, checkpoint.Size))
	log.First = log.End
	d.job.begin("saving the audit log of node "+log.Node, int(checkpoint.Size-log.End), recordsUnit)
	files := archive.NewPartWriter(ctx, d.spool, d.key, archive.AuditPart(d.ID, log.Node))
	for log.End < checkpoint.Size {
		page, err := s.query(ctx, log.Node, logQuery{Origin: log.Origin, From: log.End, To: checkpoint.Size})
		if err != nil {
			return err
		}
		count := archive.CountRecords(page)
		if count == 0 || len(page) > archive.ChunkSize {
			return errors.New("the node has sent malformed records")
		}
		if _, err := files.Write(page); err != nil {
			return err
		}
		log.End, log.Part = log.End+uint64(count), files.Part
		if err := d.job.advance(ctx, count); err != nil {
			return err
		}
	}
	log.Checkpoint = summary.Checkpoint
	return nil
}

func (s *Service) querySummary(ctx context.Context, node string) (summary logSummary, checkpoint verify.Checkpoint, err error) {
	response, err := s.query(ctx, node, logQuery{})
	if err != nil {
		return summary, checkpoint, err
	}
	if json.Unmarshal(response, &summary) != nil || len(summary.KeyringBinding) > maxBindingSize {
		return summary, checkpoint, errors.New("the node has sent a malformed summary of its log")
	}
	key, err := verify.VerifierKey(node, summary.PublicKey)
	if err == nil {
		checkpoint, err = verify.OpenCheckpoint(summary.Checkpoint, key)
	}
	return summary, checkpoint, err
}

func (s *Service) query(ctx context.Context, node string, query logQuery) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, pageTimeout)
	defer cancel()
	request, err := json.Marshal(query)
	if err != nil {
		return nil, err
	}
	return s.cfg.Cluster.Query(ctx, node, request)
}
