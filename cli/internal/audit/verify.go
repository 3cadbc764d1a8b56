package audit

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"warder/api/client"
	"warder/api/verify"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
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

Entries deleted after the retention period are skipped, if every node has the record of their deletion.
A log fails if it is shorter than its last anchor or was started again, or if a log that the command has seen is gone.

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
	v.err = err
	if v.err == nil {
		v.err = unwitnessed
	}
	v.Proved = v.err == nil
	return v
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
