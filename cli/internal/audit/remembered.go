package audit

import (
	"cmp"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"warder/api/verify"
	"warder/cli/internal/failure"
	"warder/cli/internal/session"
	"warder/internal/durable"
)

// memory is the auditor's own file, with the last proved checkpoint of every log that it has seen.
type memory struct {
	path string
	logs []rememberedLog
}

type rememberedLog struct {
	Log        string      `json:"log"`
	Entries    uint64      `json:"entries"`
	Root       verify.Hash `json:"root"`
	Time       time.Time   `json:"time"`
	Checkpoint string      `json:"checkpoint"` // as the node has signed it; evidence for others
	origin     verify.Origin
}

// readMemory reads the file at path. The default is beside the CA's file, because that identifies the cluster without a word of its nodes.
func readMemory(c *session.Client, path string) (*memory, error) {
	m := &memory{path: cmp.Or(path, strings.TrimSuffix(c.Settings.CA, filepath.Ext(c.Settings.CA))+".audit.json")}
	if m.path == "-" {
		return nil, failure.New("name a file", "--checkpoints cannot be standard input, because the command updates it")
	}
	if _, err := os.Stat(m.path); errors.Is(err, fs.ErrNotExist) {
		return m, nil
	}
	text, err := c.ReadText("the file of checkpoints", m.path)
	if err != nil {
		return nil, err
	}
	err = json.Unmarshal(text, &m.logs)
	for i := 0; err == nil && i < len(m.logs); i++ {
		m.logs[i].origin, err = verify.ParseOrigin(m.logs[i].Log)
	}
	if err != nil {
		return nil, failure.New("put a copy back; without the file, the command forgets what it has seen", "%s is no file of checkpoints: %w", m.path, err)
	}
	return m, nil
}

func (m *memory) find(log string) *rememberedLog {
	if at := slices.IndexFunc(m.logs, func(one rememberedLog) bool { return one.Log == log }); at >= 0 {
		return &m.logs[at]
	}
	return nil
}

func (r rememberedLog) saved() verify.Saved {
	return verify.Saved{Origin: r.origin, Size: r.Entries, Root: r.Root, Time: r.Time, By: "this machine"}
}

// save remembers the checkpoints of the logs whose entries are proved.
func (m *memory) save(c *session.Client, verdicts []auditLogResult) error {
	isFirst := len(m.logs) == 0
	for _, v := range verdicts {
		if p := v.provedCheckpoint; p != nil {
			proved := rememberedLog{Log: v.Log, Entries: p.Size, Root: p.Root, Time: p.Time, Checkpoint: string(p.Note)}
			if earlier := m.find(v.Log); earlier == nil {
				m.logs = append(m.logs, proved)
			} else if proved.Entries > earlier.Entries {
				*earlier = proved
			}
		}
	}
	if len(m.logs) == 0 {
		return nil
	}
	text, err := json.MarshalIndent(m.logs, "", "  ")
	own := m.path + "." + rand.Text() // another run may write at the same time
	if err == nil {
		err = durable.WriteFile(own, append(text, '\n'), 0o600)
	}
	if err == nil {
		err = durable.Rename(own, m.path)
	}
	if err != nil {
		return failure.New("name a file that you can write and keep, with --checkpoints",
			"cannot save the checkpoints in %s, so the next run could miss a rollback: %w", m.path, err)
	}
	if isFirst {
		c.Noticef("the checkpoints are saved in %s: keep this file, because each run proves that the logs continue them", m.path)
	}
	return nil
}

// addVanished adds the remembered logs that no node has to the verdicts. The cluster must know that they are gone: an operator has
// acknowledged the loss, or the node was removed and the cluster has anchored all that this machine has seen.
func (m *memory) addVanished(verdicts []auditLogResult, known auditTrustData) []auditLogResult {
	members := len(verdicts)
	for _, r := range m.logs {
		at := slices.IndexFunc(verdicts[:members], func(v auditLogResult) bool { return v.Node == r.origin.Node })
		if at >= 0 && (verdicts[at].Log == "" || verdicts[at].Log == r.Log) {
			continue
		}
		loss := r.loss(known)
		loss.Removed = at < 0 && !loss.Unanchored && loss.Entries >= r.Entries
		isExplained := loss.Removed || loss.AcknowledgedBy != ""
		if at < 0 && isExplained {
			verdicts[0].Former = append(verdicts[0].Former, loss)
			continue
		} else if at < 0 {
			at, verdicts = len(verdicts), append(verdicts, auditLogResult{Node: r.origin.Node})
		}
		v := &verdicts[at]
		if listed := slices.IndexFunc(v.Lost, func(one lostAuditLog) bool { return one.Log == r.Log }); listed >= 0 {
			v.Lost[listed] = loss
		} else {
			v.Lost = append(v.Lost, loss)
		}
		if !isExplained && v.err == nil {
			v.Proved, v.err = false, fmt.Errorf("%w: %s, which this machine has seen at %s", errVanished, r.Log, r.Time.Format(time.RFC3339))
		}
	}
	return verdicts
}

var errVanished = errors.New("a log is gone, and no operator has acknowledged that")

// loss returns what the cluster knows of a remembered log that is gone.
func (r rememberedLog) loss(known auditTrustData) lostAuditLog {
	node := r.origin.Node
	anchors := slices.DeleteFunc(slices.Clone(known.anchors[node]), func(a verify.Anchor) bool { return a.Origin != r.origin })
	isUnanchored := len(anchors) == 0
	if isUnanchored { // any acknowledgement counts, because another auditor may have seen fewer entries
		anchors = []verify.Anchor{{Origin: r.origin, Time: r.Time}}
	}
	loss := lostAuditLogs(verify.Losses(verify.Origin{Node: node}, anchors, known.acknowledged[node]))[0]
	loss.Remembered, loss.Unanchored = r.Entries, isUnanchored
	if isUnanchored {
		loss.Entries = r.Entries
	}
	return loss
}
