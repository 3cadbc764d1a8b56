package erasure

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"warder/cluster"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/custody/seal"
	"warder/daemon/core/lifecycle/migrate"
	"warder/daemon/core/storage/kvread"
	"warder/keystore/kv"
)

// Feature is the name under which a node passes queries to [Eraser.Report].
const Feature = "erasure"

const (
	catchUpTimeout = 2 * time.Second
	queryTimeout   = 3 * time.Second
)

// Reason says why files may still have earlier keyrings.
type Reason string

// The reasons. The first two concern the whole cluster.
const (
	Rotating     Reason = "rotating"     // a data rotation is running or requested
	NotRecorded  Reason = "not-recorded" // the last data rotation ended before the upgrade to 0.7.0
	AwaitsBackup Reason = "awaits-backup"
	NeedsRestart Reason = "needs-restart"
	Failed       Reason = "failed" // at the last start, such as without room on the disk
	Behind       Reason = "behind" // the node has not noted the index, so a restart would not erase
	Unreachable  Reason = "unreachable"
	Quarantined  Reason = "quarantined" // a folder was set aside, and only a person deletes it
)

// Remainder is one thing that the erasure still needs.
type Remainder struct {
	Node   string // empty if it concerns the whole cluster
	Reason Reason
	attention.Condition
}

// Cluster is the part of the consensus layer that [Pending] uses.
type Cluster interface {
	Members(ctx context.Context) ([]cluster.Member, error)
	Query(ctx context.Context, member string, request []byte) ([]byte, error)
}

// target is what the replicated state asks of each node.
type target struct {
	index, erasable uint64 // see [seal.Erasure] and [backup.ErasableIndex]
	isRotating      bool
}

func readTarget(tx *kv.Tx) (t target, err error) {
	record, err := seal.ReadErasure(tx)
	if err != nil {
		return t, err
	}
	t.index = record.Index
	if t.erasable, err = backup.ErasableIndex(tx, record); err != nil {
		return t, err
	}
	t.isRotating, err = seal.IsRotatingData(tx)
	return t, err
}

// Pending returns what keeps earlier keyrings in the members' files. It is empty if all have erased, or if the data key was never rotated.
func Pending(ctx context.Context, db *kv.DB, nodes Cluster) ([]Remainder, error) {
	wanted, err := kvread.View(ctx, db, readTarget)
	switch {
	case err != nil:
		return nil, err
	case wanted.isRotating:
		running := attention.New("wait until warder operator status shows that it is done", "a rotation of the data key is not finished")
		return []Remainder{{Reason: Rotating, Condition: running}}, nil
	case wanted.index == 0:
		return unrecorded(ctx, db)
	}
	members, err := nodes.Members(ctx)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	found := make([][]Remainder, len(members))
	var queries sync.WaitGroup
	for i, member := range members {
		queries.Go(func() { found[i] = wanted.ask(ctx, nodes, member.ID) })
	}
	queries.Wait()
	return slices.Concat(found...), nil
}

// unrecorded returns a remainder if a cluster without a record has replaced its first data key.
func unrecorded(ctx context.Context, db *kv.DB) ([]Remainder, error) {
	used, err := db.KeysInUse(ctx)
	if err != nil || used[1] > 0 {
		return nil, err
	}
	return []Remainder{{Reason: NotRecorded, Condition: attention.New("finish the upgrade, then run warder operator rotate data",
		"the nodes' files may have earlier keyrings, because the last data rotation ended before the upgrade to 0.7.0")}}, nil
}

func (t target) ask(ctx context.Context, nodes Cluster, node string) []Remainder {
	var r report
	response, err := nodes.Query(ctx, node, []byte(Feature+"\n"))
	if err == nil {
		err = json.Unmarshal(response, &r)
	}
	if err != nil {
		return []Remainder{newRemainder(node, Unreachable, ", and it does not respond", "start, unseal or remove it, then run warder diagnose")}
	}
	return t.remainders(node, r)
}

func (t target) remainders(node string, r report) (found []Remainder) {
	add := func(reason Reason, detail, remedy string) {
		found = append(found, newRemainder(node, reason, detail, remedy))
	}
	switch {
	case r.Erased >= t.index:
	case t.erasable < t.index:
		add(AwaitsBackup, ", and the erasure waits for a backup", "run warder backup create, then restart the nodes one at a time")
	case r.Due < t.index:
		add(Behind, ", and it is sealed or out of date", "wait until it is ready, then restart it")
	case r.Failure != "":
		add(Failed, fmt.Sprintf(", because the erasure has failed (%s)", r.Failure), "fix the cause, then restart it")
	default:
		add(NeedsRestart, "", "restart it to erase them, one node at a time")
	}
	for _, folder := range r.Folders {
		add(Quarantined, " in "+folder, "delete that folder")
	}
	return found
}

func newRemainder(node string, reason Reason, detail, remedy string) Remainder {
	return Remainder{Node: node, Reason: reason, Condition: attention.New(remedy, "node %s may still have earlier keyrings%s", node, detail)}
}

// report is a node's response to the query of [Pending].
type report struct {
	progress
	Failure string   `json:"failure,omitempty"`
	Folders []string `json:"folders,omitempty"` // copies of the state or the log in the data directory
}

// Report responds to the query of [Pending]. The node first catches up, so that a restart right after the response erases.
func (e *Eraser) Report(ctx context.Context, db *kv.DB) ([]byte, error) {
	catchingUp, cancel := context.WithTimeout(ctx, catchUpTimeout)
	defer cancel()
	_ = db.Barrier(catchingUp) // the report shows if the node is behind
	r, err := e.inspect(ctx, db)
	if err != nil {
		return nil, err
	}
	return json.Marshal(r)
}

// Conditions returns what this node still needs, for its diagnosis.
func (e *Eraser) Conditions(ctx context.Context, db *kv.DB) (found []attention.Condition, _ error) {
	wanted, err := kvread.View(ctx, db, readTarget)
	if err != nil || wanted.index == 0 {
		return nil, err
	}
	r, err := e.inspect(ctx, db)
	for _, remainder := range wanted.remainders(e.Node, r) {
		found = append(found, remainder.Condition)
	}
	return found, err
}

func (e *Eraser) inspect(ctx context.Context, db *kv.DB) (report, error) {
	e.noteDue(ctx, db)
	r, dataDir := report{progress: e.load(), Failure: e.failure}, filepath.Dir(e.StateDir)
	entries, err := os.ReadDir(dataDir)
	for _, entry := range entries {
		path := filepath.Join(dataDir, entry.Name())
		isCopyOf := func(dir string) bool { return strings.HasPrefix(path, dir+".") }
		if isCopyOf(e.StateDir) || isCopyOf(e.RaftDir) || strings.HasPrefix(entry.Name(), migrate.KeptFolder) {
			r.Folders = append(r.Folders, path)
		}
	}
	return r, err
}
