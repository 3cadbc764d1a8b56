package audit

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"warder/api/client"
	"warder/api/verify"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

func newAuditVerifyCmd(sess *session.Session) *cobra.Command {
	var file string
	var witnesses []string
	cmd := &cobra.Command{
		Use:   "verify",
		Short: "Check on this machine that no node's audit log was changed or truncated",
		Long: `Check the audit log of every node of the cluster. The command trusts no single node: it reads every entry, hashes it on
this machine, and compares the result with these things.

- The node's signed checkpoint. The signature must match the audit key that the cluster has for this node.

- The anchors: earlier states of the log that the whole cluster stores. The command reads them from every node.

- The checkpoint that the last run has proved. The command keeps it on this machine, so it notices if all nodes were rolled back.

- With --witness, a new cosignature of that witness.

Entries that a retention has deleted are left out, if every node has the record of their deletion.
A log fails if it is shorter than its last anchor or was started again, or if a log that the command has seen is gone. If you know why the earlier log is gone, record the
reason with "warder audit acknowledge". The loss no longer fails the check then, but is still shown.

Exit codes: 0 if all logs are proved; 1 if a log is not proved; 2 if the only problem is that a node or a witness did not answer.`,
		Example: "  warder audit verify",
		RunE: sess.Call(func(c *session.Client) (err error) {
			var own outsideEvidence
			for _, text := range witnesses {
				key, err := verify.ParseWitness(text)
				if err != nil {
					return failure.New("copy the key that the witness publishes", "--witness: %w", err)
				}
				own.witnesses = append(own.witnesses, key)
			}
			if own.memory, err = readMemory(c, file); err != nil {
				return err
			}
			return verifyAllLogs(c, own)
		}),
	}
	cmd.Flags().StringVar(&file, "checkpoints", "", "file in which the command keeps the proved checkpoints (default: ca.audit.json beside ca.pem)")
	cmd.Flags().StringArrayVar(&witnesses, "witness", nil, "key of a witness that must cosign every log, as NAME+ID+KEY; may be repeated")
	return cmd
}

// outsideEvidence is what the auditor does not get from the cluster.
type outsideEvidence struct {
	memory    *memory
	witnesses []verify.Witness
}

// auditLogResult is the result of checking one node's log.
type auditLogResult struct {
	Endpoint string `json:"endpoint"`
	Node     string `json:"node,omitempty"`
	Proved   bool   `json:"proved"`
	Entries  uint64 `json:"entries"`
	Signed   uint64 `json:"signed"`
	Anchors  int    `json:"anchors"`
	Denied   uint64 `json:"denied"`
	Detail   string `json:"detail,omitempty"`
	// Lost lists the earlier audit logs that the node no longer has.
	Lost []lostAuditLog `json:"lost,omitempty"`
	// Deleted is the number of entries that the node's retention has deleted, and Deletion the cluster's record of that.
	Deleted  uint64         `json:"deleted,omitempty"`
	Deletion json.Marshaler `json:"deletion,omitempty"`
	// Log, Key and Root are the log's origin, the node's verifier key, and the root hash of the signed entries.
	Log  string `json:"log,omitempty"`
	Key  string `json:"key,omitempty"`
	Root string `json:"root,omitempty"`
	// Continues is the time of this machine's last checkpoint, if the log is proved to continue it.
	Continues    *time.Time    `json:"continues,omitempty"`
	Cosignatures []cosignature `json:"cosignatures,omitempty"`
	Restore      *restore      `json:"restore,omitempty"`
	// Former lists the logs that this machine has seen of nodes that are no members any more. Only the first result has it.
	Former []lostAuditLog `json:"former,omitempty"`

	deletion         *warderv1.AuditDeletion
	provedCheckpoint *verify.Checkpoint // nil unless the entries match all evidence
	err              error
}

// restore is the restore with which a log began.
type restore struct {
	Backup string    `json:"backup"`
	Time   time.Time `json:"time"`
}

// lostAuditLog describes an earlier audit log that the node no longer has.
type lostAuditLog struct {
	Log            string     `json:"log"`
	Entries        uint64     `json:"entries"`
	LastSeen       time.Time  `json:"last_seen"`
	AcknowledgedBy string     `json:"acknowledged_by,omitempty"`
	AcknowledgedAt *time.Time `json:"acknowledged_at,omitempty"`
	Reason         string     `json:"reason,omitempty"`
	Remembered     uint64     `json:"remembered,omitempty"` // the entries that this machine has seen
	Unanchored     bool       `json:"unanchored,omitempty"` // the cluster knows nothing of the log
	Removed        bool       `json:"removed,omitempty"`    // with its node; that needs no acknowledgement
}

func lostAuditLogs(losses []verify.Loss) (lost []lostAuditLog) {
	for _, loss := range losses {
		one := lostAuditLog{Log: loss.Last.Origin.String(), Entries: loss.Last.Size, LastSeen: loss.Last.Time.UTC()}
		if a := loss.Acknowledged; a != nil {
			one.AcknowledgedBy, one.AcknowledgedAt, one.Reason = a.By, new(a.Time.UTC()), a.Reason
		}
		lost = append(lost, one)
	}
	return lost
}

// auditTrustData contains the public keys and the anchors (sizes and root hashes that the cluster stores) of the nodes' audit logs,
// and the lost logs that operators have acknowledged. The maps' keys are node IDs.
type auditTrustData struct {
	keys         map[string][]ed25519.PublicKey
	anchors      map[string][]verify.Anchor
	acknowledged map[string][]verify.Acknowledgement
	deletions    map[string]*warderv1.AuditDeletion // by origin
}

func verifyAllLogs(first *session.Client, own outsideEvidence) error {
	if len(own.witnesses) > 0 {
		first.Config.AttemptTimeout = first.Config.Timeout // each node waits for its witnesses before it answers
	}
	c, nodes, err := first.DialNodes(first.Context())
	if err != nil {
		return err
	}
	defer c.Close()
	known, err := fetchAuditTrustData(c.Context(), c, nodes)
	if err != nil {
		return err
	}
	var verdicts []auditLogResult
	for _, node := range nodes {
		v := verifyNodeLog(client.At(c.Context(), node.Endpoint), c, node, known, own)
		for again := 0; again < 3 && (errors.Is(v.err, verify.ErrBeginning) || errors.Is(v.err, client.ErrConflict)); again++ { // a retention may have deleted entries meanwhile
			if known, err = fetchAuditTrustData(c.Context(), c, nodes); err != nil {
				return err
			}
			v = verifyNodeLog(client.At(c.Context(), node.Endpoint), c, node, known, own)
		}
		verdicts = append(verdicts, v)
	}
	verdicts = own.memory.addVanished(verdicts, known)
	unsaved := own.memory.save(c, verdicts)
	var faults []string
	next, unanswered := "do not change the node's files; compare them with its backups and with the anchors", true
	for i, v := range verdicts {
		if v.err == nil {
			continue
		}
		verdicts[i].Detail = failure.Summary(v.err)
		faults = append(faults, fmt.Sprintf("%s: %s", strings.TrimSuffix("node "+v.Node+" at "+v.Endpoint, " at "), verdicts[i].Detail))
		_, isRemote := errors.AsType[*client.Error](v.err)
		isSilent := isRemote && client.Reason(v.err) != warderv1.Reason_REASON_INTERNAL // else the node cannot read its log
		unanswered = unanswered && (isSilent || errors.Is(v.err, errWitnessDown))
		switch {
		case errors.Is(v.err, verify.ErrLost):
			next = acknowledgeHint(v.Lost)
		case errors.Is(v.err, errVanished):
			next = "if this is a new cluster, delete " + own.memory.path + "; else " + acknowledgeHint(v.Lost)
		case errors.Is(v.err, verify.ErrRolledBack):
			next = "find out who has changed the node's files; then stop the node, move its folder audit away, start it, and acknowledge the lost log"
		case errors.Is(v.err, errWitness):
			next = "compare the node's audit.witnesses with the witness's key; warder status says what a refusal needs"
		}
	}
	for _, v := range silentEndpoints(first, nodes) {
		verdicts, faults = append(verdicts, v), append(faults, v.Endpoint+": "+v.Detail)
	}
	if err := showAuditLogResults(c, verdicts); err != nil {
		return err
	}
	switch {
	case len(faults) == 0:
		return unsaved
	case unanswered:
		return failure.Refusal("verify again when every node and witness answers", "not proved: %s", strings.Join(faults, "; "))
	}
	return failure.New(next, "not proved: %s", strings.Join(faults, "; "))
}

// silentEndpoints returns a result for each endpoint that belongs to no known node and does not answer. The other nodes may have left its
// node out of the member list.
func silentEndpoints(c *session.Client, nodes []session.Node) (results []auditLogResult) {
	for _, endpoint := range c.Endpoints() {
		if slices.ContainsFunc(nodes, func(n session.Node) bool { return n.Address() == endpoint }) {
			continue
		}
		if _, err := c.NodeAt(client.At(c.Context(), endpoint)); err != nil {
			results = append(results, auditLogResult{Endpoint: endpoint, Detail: failure.Summary(err)})
		}
	}
	return results
}

// acknowledgeHint returns the command with which an operator acknowledges the next lost audit log.
func acknowledgeHint(lost []lostAuditLog) string {
	for _, one := range lost {
		if one.AcknowledgedBy == "" {
			flags := fmt.Sprint("--entries ", one.Entries)
			if one.Unanchored {
				flags += " --unanchored"
			}
			return fmt.Sprintf("find out why the log is gone; then: warder audit acknowledge %s %s --reason TEXT", one.Log, flags)
		}
	}
	return ""
}

// fetchAuditTrustData reads the members' audit keys, the anchors and the acknowledged losses from every endpoint. The reads are
// linearizable, because a lagging node may lack the newest anchor. Without that anchor, a truncated log could go unnoticed.
// fetchAuditTrustData skips endpoints that do not answer; verifyNodeLog reports them.
func fetchAuditTrustData(ctx context.Context, c *session.Client, nodes []session.Node) (known auditTrustData, err error) {
	known = auditTrustData{map[string][]ed25519.PublicKey{}, map[string][]verify.Anchor{}, map[string][]verify.Acknowledgement{}, nil}
	reported := map[verify.Acknowledgement]int{}
	answered := 0
	for _, node := range nodes {
		at, cancel := context.WithTimeout(client.Linearizable(client.At(ctx, node.Endpoint)), 5*time.Second)
		members, membersErr := c.Cluster.ListMembers(at, &warderv1.ListMembersRequest{})
		kept, anchorsErr := c.Audit.ListAuditAnchors(at, &warderv1.ListAuditAnchorsRequest{})
		cancel()
		if failed := cmp.Or(membersErr, anchorsErr); failed != nil {
			err = failed
			continue
		}
		reportedHere := map[string]*warderv1.AuditDeletion{}
		for _, d := range kept.GetDeletions() {
			reportedHere[d.GetOrigin()] = d
		}
		if answered++; answered == 1 {
			known.deletions = reportedHere
		}
		for origin, d := range known.deletions { // the smallest counts, so that no node can excuse its own loss
			if reportedHere[origin].GetEntries() < d.GetEntries() {
				known.deletions[origin] = reportedHere[origin]
			}
		}
		for _, m := range members.GetMembers() {
			if key := m.GetAuditPublicKey(); len(key) == ed25519.PublicKeySize { // else the member has not reported its key yet
				known.keys[m.GetId()] = append(known.keys[m.GetId()], key)
			}
		}
		if err := addAnchors(known.anchors, kept.GetAnchors()); err != nil {
			return auditTrustData{}, fmt.Errorf("read the audit log anchors from %s: %w", node.Endpoint, err)
		}
		for _, one := range kept.GetAcknowledgements() {
			a, err := toAcknowledgement(one)
			if err != nil {
				return auditTrustData{}, fmt.Errorf("read the acknowledged losses from %s: %w", node.Endpoint, err)
			}
			reported[a]++
		}
	}
	if answered == 0 {
		return auditTrustData{}, cmp.Or(err, errors.New("the cluster lists no members"))
	}
	for member := range known.keys { // one node could have left a member out of its list
		if !slices.ContainsFunc(nodes, func(node session.Node) bool { return node.ID == member }) {
			return auditTrustData{}, failure.Refusal("verify again; if nobody has added or removed a node, run warder diagnose", "the nodes disagree whether %s is a member", member)
		}
	}
	for a, times := range reported {
		if times == answered { // every endpoint must report the acknowledgement, so that no node can excuse its own loss
			known.acknowledged[a.Origin.Node] = append(known.acknowledged[a.Origin.Node], a)
		}
	}
	return known, nil
}

func toAcknowledgement(one *warderv1.AuditAcknowledgement) (verify.Acknowledgement, error) {
	origin, err := verify.ParseOrigin(one.GetOrigin())
	return verify.Acknowledgement{
		Origin: origin, Entries: one.GetEntries(), Time: one.GetAcknowledgedAt().AsTime(), By: output.Principal(one.GetAcknowledgedBy()), Reason: one.GetReason(),
	}, err
}

// addAnchors parses each element of kept and adds it to the anchors map, keyed by node ID.
func addAnchors(anchors map[string][]verify.Anchor, kept []*warderv1.AuditAnchor) error {
	for _, one := range kept {
		origin, err := verify.ParseOrigin(one.GetOrigin())
		if err != nil {
			return fmt.Errorf("anchor of node %s: %w", one.GetNodeId(), err)
		}
		if len(one.GetRootHash()) != len(verify.Hash{}) {
			return fmt.Errorf("anchor of node %s: the root hash has the wrong length (%d bytes)", one.GetNodeId(), len(one.GetRootHash()))
		}
		anchors[one.GetNodeId()] = append(anchors[one.GetNodeId()], verify.Anchor{
			Origin: origin, Size: one.GetSize(), Root: verify.Hash(one.GetRootHash()), Time: one.GetAnchoredAt().AsTime(), Note: one.GetCheckpoint(),
		})
	}
	return nil
}

func verifyNodeLog(ctx context.Context, c *session.Client, node session.Node, known auditTrustData, own outsideEvidence) auditLogResult {
	v := auditLogResult{Endpoint: node.Address(), Node: node.ID}
	reply, err := c.Audit.GetAuditCheckpoint(ctx, &warderv1.GetAuditCheckpointRequest{Cosign: len(own.witnesses) > 0})
	if err != nil {
		v.err = err
		return v
	}
	trusted, err := verifierKeys(v.Node, known.keys[v.Node])
	if err != nil {
		v.err = err
		return v
	}
	held := verify.Evidence{Checkpoint: reply.GetCheckpoint(), Keys: trusted, Anchors: known.anchors[v.Node], Acknowledged: known.acknowledged[v.Node]}
	var unwitnessed error
	checkpoint, err := verify.OpenCheckpoint(held.Checkpoint, trusted...)
	if err == nil { // verify.Log reports the error
		v.Log, v.Key, v.Root = checkpoint.Origin.String(), trusted[0], checkpoint.Root.String()
		v.Cosignatures, unwitnessed = checkWitnesses(own.witnesses, reply.GetWitnesses(), checkpoint, &held)
	}
	earlier := own.memory.find(v.Log)
	if earlier != nil {
		held.Saved = append(held.Saved, earlier.saved())
	}
	if err == nil && reply.GetFirstIndex() > 0 {
		v.Deleted, v.deletion = reply.GetFirstIndex(), known.deletions[checkpoint.Origin.String()]
		held.First, held.Deleted = v.Deleted, v.deletion.GetEntries()
		for _, hash := range reply.GetStartHashes() {
			if len(hash) == len(verify.Hash{}) {
				held.StartHashes = append(held.StartHashes, verify.Hash(hash))
			}
		}
	}
	if v.deletion != nil {
		v.Deletion = output.MessageJSON(v.deletion)
	}
	report, err := verify.Log(auditEntries(ctx, c, v.Node, held.First, held.Size()), held)
	v.Lost = lostAuditLogs(report.Lost)
	v.Entries, v.Signed, v.Anchors, v.Denied = report.Entries, report.Checkpoint.Size, report.Anchors, report.Denied
	if r := report.Restore; r != nil {
		v.Restore = &restore{r.Resource.Name, r.Time.UTC()}
	}
	if err == nil || errors.Is(err, verify.ErrLost) {
		v.provedCheckpoint = &checkpoint
		if earlier != nil && earlier.Entries >= held.First {
			v.Continues = &earlier.Time
		}
	} else {
		v.Cosignatures = nil
	}
	v.err = cmp.Or(err, unwitnessed)
	v.Proved = v.err == nil
	return v
}

// verifierKeys returns each key once, because a verifier refuses duplicates.
func verifierKeys(node string, keys []ed25519.PublicKey) (texts []string, err error) {
	if len(keys) == 0 {
		return nil, fmt.Errorf("the cluster knows no audit key of node %s", node)
	}
	for _, key := range keys {
		text, err := verify.VerifierKey(node, key)
		if err != nil {
			return nil, fmt.Errorf("audit key of node %s: %w", node, err)
		}
		texts = append(texts, text)
	}
	return input.Unique(texts), nil
}

// entriesPerPage limits one read, so that the response stays below the client's size limit.
const entriesPerPage = 1000

// auditEntries reads a log from its start. Each read adds a record to the log, so the log never ends. The iterator therefore stops at the
// size that the log had at the first read, or after the required number of entries if that is larger.
func auditEntries(ctx context.Context, c *session.Client, node string, start, required uint64) iter.Seq2[verify.Entry, error] {
	return func(yield func(verify.Entry, error) bool) {
		end := required
		for next, first := start, true; first || next < end; first = false {
			reply, err := c.Audit.ListAuditEntries(ctx, &warderv1.ListAuditEntriesRequest{Start: next, Count: entriesPerPage})
			if err != nil {
				yield(verify.Entry{}, err)
				return
			}
			if first {
				end = max(end, reply.GetSize())
			}
			for i, leaf := range reply.GetLeaves() {
				if !yield(verify.Entry{Index: reply.GetStart() + uint64(i), Leaf: leaf}, nil) {
					return
				}
			}
			if len(reply.GetLeaves()) == 0 {
				return
			}
			next = reply.GetStart() + uint64(len(reply.GetLeaves()))
			if end > entriesPerPage {
				c.Logf("node %s: %d of %d entries", output.Safe(node), min(next, end), end)
			}
		}
	}
}

func showAuditLogResults(c *session.Client, verdicts []auditLogResult) error {
	return c.Show(verdicts, func(t *output.Table) {
		t.Row("ENDPOINT", "NODE", "VERDICT", "ENTRIES", "SIGNED", "ANCHORS", "DENIED", "DETAIL")
		for _, v := range verdicts {
			word := "proved"
			if !v.Proved {
				word = "NOT PROVED"
			}
			t.Row(v.Endpoint, v.Node, word, v.Entries, v.Signed, v.Anchors, v.Denied, v.Detail)
		}
		for _, v := range verdicts {
			for _, line := range v.history() {
				t.AppendText(output.Safe(line) + "\n")
			}
		}
	})
}

// history returns the lines below the table: what the log was compared with, and what has happened to the node's records.
func (v auditLogResult) history() (lines []string) {
	add := func(format string, args ...any) { lines = append(lines, fmt.Sprintf(format, args...)) }
	if v.provedCheckpoint != nil {
		compared := "this machine has no checkpoint of these entries"
		if v.Continues != nil {
			compared = "continues this machine's checkpoint of " + v.Continues.Format(time.RFC3339)
		}
		add("checkpoint: %s, %d entries, root %s; %s", v.Log, v.Signed, v.Root, compared)
	}
	for _, one := range v.Cosignatures {
		add("cosigned: %s, %d entries, by %s at %s", v.Log, one.Entries, one.Witness, one.Time.Format(time.RFC3339))
	}
	if r := v.Restore; r != nil {
		add("restored: %s began with the restore of backup %s at %s, which has ended all earlier logs", v.Log, r.Backup, r.Time.Format(time.RFC3339))
	}
	if d := v.deletion; d != nil {
		add("deleted: %s, %d entries until %s, by its retention (%s); archived: %s",
			d.GetOrigin(), d.GetEntries(), output.Time(d.GetUntil()), d.GetRetention(), output.YesNo(d.GetArchived()))
	}
	for _, one := range slices.Concat(v.Lost, v.Former) {
		label, why := "lost", "not acknowledged"
		if one.AcknowledgedBy != "" {
			why = fmt.Sprintf("acknowledged by %s at %s: %s", one.AcknowledgedBy, one.AcknowledgedAt.Format(time.RFC3339), one.Reason)
		} else if one.Removed {
			label, why = "removed", "its node is no member any more"
		}
		add("%s: %s, %d entries, last seen %s, %s", label, one.Log, one.Entries, one.LastSeen.Format(time.RFC3339), why)
		if one.Remembered > one.Entries {
			add("seen: %s, %d entries, by this machine", one.Log, one.Remembered)
		}
	}
	return lines
}

func newAuditAcknowledgeCmd(sess *session.Session) *cobra.Command {
	request := &warderv1.AcknowledgeAuditLossRequest{}
	cmd := &cobra.Command{
		Use:   "acknowledge LOG",
		Short: "Record that a node's earlier audit log is gone",
		Long: `Record why a node's earlier audit log is gone, for example because its disk was replaced, or because the node was removed and
joined again. "warder audit verify" shows the name of the lost log (LOG) and its number of entries.

From then on, "warder audit verify" no longer fails because of this loss. It still shows the loss, your name and your reason.
You cannot undo an acknowledgement.`,
		Example: `  warder audit acknowledge warder/audit/n2/0123456789abcdef --entries 5120 \
      --reason "disk replaced, ticket 42"`,
		RunE: sess.Call(func(c *session.Client) error {
			request.Origin = c.Args[0]
			reply, err := c.Audit.AcknowledgeAuditLoss(c.Context(), request)
			one := reply.GetAcknowledgement()
			return c.ShowResponse(reply, err, func(t *output.Table) {
				t.Row("log", one.GetOrigin())
				t.Row("entries", one.GetEntries())
				t.Row("acknowledged by", output.Principal(one.GetAcknowledgedBy()))
				t.Row("reason", one.GetReason())
			})
		}),
	}
	cmd.Flags().Uint64Var(&request.Entries, "entries", 0, "number of entries in the lost log, as shown by warder audit verify")
	cmd.Flags().StringVar(&request.Reason, "reason", "", "why the log is gone")
	cmd.Flags().BoolVar(&request.Unanchored, "unanchored", false, "the cluster has no anchor of the log, for example because it was restored from an older backup")
	return command.Require(cmd, "entries", "reason")
}
