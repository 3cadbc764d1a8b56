package watch

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"warder/daemon/alerts/watch/detect"
	"warder/daemon/core/kvread"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const (
	// ReportInterval is how often a node passes on what it has seen.
	ReportInterval = 5 * time.Second
	// saveInterval is how often the leader stores the baselines that have changed.
	saveInterval = 5 * time.Minute
	// maxReports is how many reports of one node wait for a leader. A further one replaces the oldest.
	maxReports = 64
	// maxReportSize is the size at which a report is split, in bytes. One activity has less than half of it.
	maxReportSize = kv.MaxValueSize / 2
	// baselinesPerBatch keeps a transaction below kv.MaxBatchSize.
	baselinesPerBatch = 32

	reportPrefix   = "watch-report"
	baselinePrefix = "watch-baseline"
)

// AnalystConfig configures an Analyst. Every field is required.
type AnalystConfig struct {
	DB        *kv.DB
	Node      string
	Collector *detect.Collector
	Leads     func() bool
	// HoldsPosition reports whether a bot holds a position in a credential's account.
	HoldsPosition func(identity, credential string) bool
	Clock         func() time.Time
}

// Analyst is one node's part in watching. A follower stores its activities as a report. The leader takes all reports, and runs the detector.
// It is not safe for concurrent use.
type Analyst struct {
	cfg      AnalystConfig
	reports  int
	detector *detect.Detector // nil unless the node leads
	saved    time.Time
	unsaved  map[string]*detect.Baseline // nil for a baseline to delete
}

// NewAnalyst returns a node's analyst.
func NewAnalyst(cfg AnalystConfig) *Analyst { return &Analyst{cfg: cfg} }

// Step passes on or analyses what the node has seen. Call it every [ReportInterval]. It can return findings together with an error.
func (a *Analyst) Step(ctx context.Context) ([]detect.Finding, error) {
	own := a.cfg.Collector.Take()
	if err := a.cfg.DB.View(ctx, RequireFeature); errors.Is(err, ErrFeatureOff) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	if !a.cfg.Leads() {
		a.detector = nil
		return nil, a.report(ctx, own)
	}
	if a.detector == nil {
		baselines, err := kvread.View(ctx, a.cfg.DB, func(tx *kv.Tx) ([]*detect.Baseline, error) {
			return kvjson.List[*detect.Baseline](tx, kv.K(baselinePrefix))
		})
		if err != nil {
			return nil, fmt.Errorf("read the baselines: %w", err)
		}
		a.detector, a.saved, a.unsaved = detect.New(baselines, a.cfg.Clock(), a.cfg.HoldsPosition), a.cfg.Clock(), map[string]*detect.Baseline{}
	}
	others, err := a.takeReports(ctx)
	findings := a.detector.Step(a.cfg.Clock(), append(own, others...))
	if err == nil && a.cfg.Clock().Sub(a.saved).Abs() >= saveInterval {
		err = a.save(ctx)
	}
	return findings, err
}

// IsAnalysing reports whether the last step has run the detector.
func (a *Analyst) IsAnalysing() bool { return a.detector != nil }

// Stop stores what only this node knows.
func (a *Analyst) Stop(ctx context.Context) error {
	if err := a.cfg.DB.View(ctx, RequireFeature); err != nil {
		return err
	}
	if a.detector != nil {
		if err := a.save(ctx); err != nil {
			return err
		}
	}
	return a.report(ctx, a.cfg.Collector.Take())
}

func (a *Analyst) report(ctx context.Context, activities []*detect.Activity) error {
	var part []json.RawMessage
	size := 0
	for i, activity := range activities {
		text, err := json.Marshal(activity)
		if err != nil {
			return err
		}
		if part, size = append(part, text), size+len(text); size < maxReportSize && i < len(activities)-1 {
			continue
		}
		a.reports++
		key := kv.K(reportPrefix, a.cfg.Node, strconv.Itoa(a.reports%maxReports))
		if err := a.cfg.DB.Update(ctx, func(tx *kv.Tx) error { return kvjson.Put(tx, key, part) }); err != nil {
			return fmt.Errorf("report activities to the leader: %w", err)
		}
		part, size = nil, 0
	}
	return nil
}

// takeReports deletes the reports that it returns, so that no activity counts twice.
func (a *Analyst) takeReports(ctx context.Context) (activities []*detect.Activity, err error) {
	err = a.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		activities = nil
		for item, err := range tx.Scan(kv.K(reportPrefix)) {
			if err != nil {
				return err
			}
			part, _ := kvjson.Decode[[]*detect.Activity](item.Value) // an unreadable report must not block the others
			activities = append(activities, part...)
			tx.Delete(item.Key)
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("take the reports of other nodes: %w", err)
	}
	return activities, nil
}

func (a *Analyst) save(ctx context.Context) error {
	changed, forgotten := a.detector.Changes()
	for _, identity := range forgotten {
		a.unsaved[identity] = nil
	}
	for _, b := range changed {
		a.unsaved[b.Identity] = b
	}
	var identities []string
	for identity := range a.unsaved {
		identities = append(identities, identity)
	}
	for batch := range slices.Chunk(identities, baselinesPerBatch) {
		err := a.cfg.DB.Update(ctx, func(tx *kv.Tx) (err error) {
			for _, identity := range batch {
				if b := a.unsaved[identity]; b == nil {
					tx.Delete(kv.K(baselinePrefix, identity))
				} else {
					err = errors.Join(err, kvjson.Put(tx, kv.K(baselinePrefix, identity), b))
				}
			}
			return err
		})
		if err != nil {
			return fmt.Errorf("store the baselines: %w", err)
		}
		for _, identity := range batch {
			delete(a.unsaved, identity)
		}
	}
	a.saved = a.cfg.Clock()
	return nil
}
