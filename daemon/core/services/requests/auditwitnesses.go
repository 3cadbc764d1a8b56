package requests

import (
	"context"
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"sync"

	"warder/api/verify"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/custody/seal"
	"warder/daemon/core/custody/witness"
	"warder/daemon/core/feature"
)

// auditWitnesses are those in audit.witnesses.
type auditWitnesses struct{ witness.Set }

func newAuditWitnesses(n *feature.Node, self seal.NodeIdentity) (auditWitnesses, error) {
	all := auditWitnesses{witness.Set{DB: n.DB, Node: self.Node}}
	for _, one := range n.Config.Audit.Witnesses {
		key, err := verify.ParseWitness(one.Key)
		if err != nil {
			return all, err
		}
		logKey, err := verify.VerifierKey(self.Node, self.AuditPublicKey())
		if err != nil {
			return all, err
		}
		hash := sha256.Sum256([]byte(one.Key))
		file := filepath.Join(n.Config.DataDir, "audit-cursors", fmt.Sprintf("witness-%x", hash[:8]))
		all.Clients = append(all.Clients, witness.New(witness.Config{
			URL: one.URL, Key: key, Log: n.Audit, LogKey: logKey, File: file, Logger: n.Logger, Network: n.Network,
		}))
	}
	return all, nil
}

// submit asks all witnesses for new cosignatures, and waits for them.
func (w auditWitnesses) submit(ctx context.Context) {
	var asking sync.WaitGroup
	for _, c := range w.Clients {
		asking.Go(func() { c.Submit(ctx) })
	}
	asking.Wait()
}

func (w auditWitnesses) messages() (all []*warderv1.AuditWitness) {
	for _, c := range w.Clients {
		state := c.State()
		refusal := attention.Condition{Problem: state.Refusal.Problem, Remedy: state.Refusal.Remedy}
		all = append(all, &warderv1.AuditWitness{Name: c.Key.Name(), Checkpoint: state.Cosigned, Refusal: refusal.Warning(), Outage: state.Outage})
	}
	return all
}

// lacking returns how many witnesses have not cosigned this node's last submission.
func (w auditWitnesses) lacking() (count float64) {
	for _, one := range w.messages() {
		count += feature.OneIf(one.GetRefusal() != "" || one.GetOutage() != "")
	}
	return count
}

// conditions returns the refusals of all nodes' logs, and the outages that this node sees. Only a refusal causes a message.
func (w auditWitnesses) conditions(ctx context.Context) (found []attention.Condition, err error) {
	err = w.EachRefusal(ctx, func(node, name string, refusal witness.Refusal) {
		title := fmt.Sprintf("the witness %s refuses the audit log of node %s", name, node)
		found = append(found, attention.Condition{
			Kind: attention.WitnessRefuses, Subject: fmt.Sprintln(node, name, refusal.Remedy),
			Title: title, Namespace: policy.SystemNamespace(),
			Problem: title + ", because " + refusal.Problem, Remedy: refusal.Remedy, IsFault: true,
		})
	})
	for _, c := range w.Clients {
		if outage := c.State().Outage; outage != "" {
			found = append(found, attention.Condition{
				Problem: fmt.Sprintf("the witness %s does not answer node %s (%s)", c.Key.Name(), w.Node, outage), Remedy: "repair it; nothing waits for it",
			})
		}
	}
	return found, err
}
