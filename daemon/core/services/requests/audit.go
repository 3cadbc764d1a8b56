package requests

import (
	"context"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/audit"
	"warder/daemon/core/audit/ship"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/base/config"
	"warder/daemon/core/custody/seal"
	"warder/daemon/core/feature"
	"warder/daemon/core/lifecycle/diagnose"
	"warder/daemon/core/requests/rpc"
)

// AuditParts lets operators read and verify the node's audit log, ships its records, has it witnessed, and applies its retention.
func AuditParts(n *feature.Node, self seal.NodeIdentity, archive audit.Archive) (feature.Parts, error) {
	shippers, err := newShippers(n)
	if err != nil {
		return feature.Parts{}, err
	}
	witnesses, err := newAuditWitnesses(n, self)
	if err != nil {
		return feature.Parts{}, err
	}
	lowest := func(index func(*ship.Shipper) uint64) uint64 {
		first := n.Audit.Size()
		for _, s := range shippers {
			first = min(first, max(index(s), n.Audit.Start().Index))
		}
		return first
	}
	needed := func() uint64 {
		first := lowest((*ship.Shipper).Needed)
		for _, c := range witnesses.Clients {
			first = min(first, c.Needed())
		}
		return first
	}
	retention := &auditRetention{node: n, retainer: &audit.Retainer{Log: n.Audit, Anchors: n.Anchors, Needed: needed, Logger: n.Logger}}
	if n.Config.Backup.Destination != "" {
		retention.retainer.Archive = archive
	}
	loops := []func(context.Context) error{retention.run}
	for _, s := range shippers {
		loops = append(loops, s.Run)
	}
	for _, c := range witnesses.Clients {
		loops = append(loops, func(ctx context.Context) error { return c.Run(ctx, n.Config.Audit.AnchorInterval) })
	}
	delays := func() []attention.Condition { return append(retention.warnings(), shippingWarnings(n, shippers)...) }
	counter := func(name, help string, value func() uint64) prometheus.Collector {
		return prometheus.NewCounterFunc(prometheus.CounterOpts{Name: name, Help: help}, func() float64 { return float64(value()) })
	}
	return feature.Parts{
		Name:     "audit log",
		Services: []*rpc.Service{NewAuditService(n.Audit, n.Anchors, witnesses.Set, self, n.Clock)},
		Loops:    loops,
		Jobs:     []feature.Job{{Every: 5 * time.Second, When: n.Current, Run: witnesses.StoreRefusals}},
		Diagnose: func(context.Context) diagnose.Findings {
			free, _, _ := n.Audit.FreeDiskSpace() // the check of the disk reports an error
			usage, rule := n.Audit.Usage(), n.Settings().Audit.Retention
			if len(delays()) > 0 { // the retention may not be able to delete
				rule = config.Retention{}
			}
			return slices.Concat(diagnose.AuditSegments(n.Audit.MissingSegments()), diagnose.FromConditions(warderv1.Check_CHECK_DISK, delays()...), diagnose.AuditGrowth(usage, rule, free))
		},
		Metrics: []prometheus.Collector{
			feature.Gauge("warder_audit_bytes", "Size of the node's audit log.", func() float64 { return float64(n.Audit.Usage().Bytes) }),
			feature.Gauge("warder_audit_unshipped_records", "Audit records that a receiver in audit.ship has not confirmed.", func() float64 {
				first := lowest((*ship.Shipper).Next)
				return float64(n.Audit.Size() - first)
			}),
			feature.Gauge("warder_audit_healthy", "1 while the audit log can be written.", func() float64 { return feature.OneIf(n.Audit.Healthy() == nil) }),
			feature.Gauge("warder_audit_records", "Records in the node's audit log, including deleted ones.", func() float64 { return float64(n.Audit.Size()) }),
			feature.Gauge("warder_audit_lost_logs", "Lost earlier audit logs of this node that no operator has acknowledged.", func() float64 { return float64(len(n.Anchors.LostLogs())) }),
			feature.Gauge("warder_audit_failing_witnesses", "Witnesses that refuse the node's audit log, or do not answer.", witnesses.lacking),
			counter("warder_audit_own_records_total", "Requests that have a separate audit record.", func() uint64 { own, _ := n.Audit.RequestCounts(); return own }),
			counter("warder_audit_unknown_callers_total", "Refused requests of unknown callers. They share audit records.", func() uint64 { _, shared := n.Audit.RequestCounts(); return shared }),
		},
		Attention: attention.Sources{attention.From(attention.Status, func(context.Context) (warnings []attention.Condition) {
			for _, loss := range n.Anchors.LostLogs() {
				warnings = append(warnings, attention.New("run warder audit verify", "an earlier audit log of this node is lost: %s, which had at least %d entries", loss.Last.Origin, loss.Last.Size))
			}
			return append(warnings, delays()...)
		}), {For: attention.Status | attention.Diagnosis | attention.Messages, Find: witnesses.conditions}},
	}, nil
}
