package watch

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"warder/daemon/alerts/watch/detect"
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
	// unstoredTime is for how long a leader keeps orders, to pass them on if it cannot store them any more.
	unstoredTime = time.Minute
	// recordsPerBatch keeps a transaction below kv.MaxBatchSize.
	recordsPerBatch = 8

	reportPrefix   = "watch-report"
	baselinePrefix = "watch-baseline"
	ordersPrefix   = "watch-orders"
	startPrefix    = "watch-start"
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
	cfg        AnalystConfig
	reports    int
	unreported []*detect.Activity // while there are some, the collector keeps the later ones

	detector        *detect.Detector // nil unless the node leads
	saved           time.Time
	hasStoredStart  bool
	recentOrders    []*detect.Activity
	unsaved         map[string]*detect.Baseline // nil for a record to delete, as in the next map
	unsavedAccounts map[string]*detect.Account
}

// NewAnalyst returns a node's analyst.
func NewAnalyst(cfg AnalystConfig) *Analyst { return &Analyst{cfg: cfg} }

// Step passes on or analyses what the node has seen. Call it every [ReportInterval]. It can return findings together with an error.
func (a *Analyst) Step(ctx context.Context) ([]detect.Finding, error) {
	if !a.cfg.Leads() {
		a.detector, a.unreported, a.recentOrders = nil, append(a.unreported, a.recentOrders...), nil
		return nil, a.report(ctx)
	}
	if a.detector == nil {
		if err := a.cfg.DB.View(ctx, a.startDetector); err != nil {
			return nil, fmt.Errorf("read the baselines: %w", err)
		}
	}
	others, err := a.takeReports(ctx)
	activities := append(a.takeOwn(), others...)
	a.keepOrders(activities)
	findings := a.detector.Step(a.cfg.Clock(), activities)
	if err == nil {
		err = a.saveAccounts(ctx, false)
	}
	if err == nil && (a.detector.HasNews() || a.cfg.Clock().Sub(a.saved).Abs() >= saveInterval) {
		err = a.saveBaselines(ctx)
	}
	return findings, err
}

// IsAnalysing reports whether the last step has run the detector.
func (a *Analyst) IsAnalysing() bool { return a.detector != nil }

// Undecided returns [detect.Detector.Undecided] after the last step.
func (a *Analyst) Undecided() []string {
	if a.detector == nil {
		return nil
	}
	return a.detector.Undecided()
}

func (a *Analyst) startDetector(tx *kv.Tx) error {
	baselines, err := kvjson.List[*detect.Baseline](tx, kv.K(baselinePrefix))
	if err != nil {
		return err
	}
	accounts, err := kvjson.List[*detect.Account](tx, kv.K(ordersPrefix))
	if err != nil {
		return err
	}
	var start detect.Start
	hasStart, err := kvjson.Find(tx, kv.K(startPrefix), &start)
	if err != nil {
		return err
	}
	a.detector, a.saved, a.hasStoredStart = detect.New(baselines, a.cfg.Clock(), a.cfg.HoldsPosition), a.cfg.Clock(), hasStart
	a.unsaved, a.unsavedAccounts = map[string]*detect.Baseline{}, map[string]*detect.Account{}
	if hasStart {
		a.detector.Continue(start, accounts)
	}
	return nil
}

func (a *Analyst) takeOwn() []*detect.Activity {
	own := append(a.cfg.Collector.Take(), a.unreported...)
	a.unreported = nil
	return own
}

func (a *Analyst) keepOrders(activities []*detect.Activity) {
	a.recentOrders = slices.DeleteFunc(a.recentOrders, func(old *detect.Activity) bool { return a.cfg.Clock().Sub(old.First).Abs() > unstoredTime })
	for _, activity := range activities {
		if orders := activity.OnlyOrders(); orders != nil {
			a.recentOrders = append(a.recentOrders, orders)
		}
	}
}

// NoteRestore tells the watch that a state comes from a backup. Otherwise it would take the later orders of bots for a stranger's.
func NoteRestore(tx *kv.Tx, now time.Time) error {
	var start detect.Start
	if exists, err := kvjson.Find(tx, kv.K(startPrefix), &start); !exists || err != nil {
		return err
	}
	start.Restored = now.UTC()
	return kvjson.Put(tx, kv.K(startPrefix), start)
}

// Stop stores what only this node knows. It returns the last findings.
func (a *Analyst) Stop(ctx context.Context) ([]detect.Finding, error) {
	if a.detector == nil || !a.cfg.Leads() {
		return nil, a.report(ctx)
	}
	findings := a.detector.Step(a.cfg.Clock(), a.takeOwn())
	return findings, errors.Join(a.saveAccounts(ctx, true), a.saveBaselines(ctx))
}

// report keeps what it cannot store. Otherwise the exits that a node sends without quorum would look like a stranger's.
func (a *Analyst) report(ctx context.Context) error {
	if err := a.storeUnreported(ctx); err != nil {
		return err
	}
	a.unreported = a.cfg.Collector.Take()
	return a.storeUnreported(ctx)
}

func (a *Analyst) storeUnreported(ctx context.Context) error {
	for len(a.unreported) > 0 {
		var part []json.RawMessage
		for size := 0; size < maxReportSize && len(part) < len(a.unreported); {
			text, err := json.Marshal(a.unreported[len(part)])
			if err != nil {
				a.unreported = slices.Delete(a.unreported, len(part), len(part)+1)
				return err
			}
			part, size = append(part, text), size+len(text)
		}
		key := kv.K(reportPrefix, a.cfg.Node, strconv.Itoa((a.reports+1)%maxReports))
		if err := a.cfg.DB.Update(ctx, func(tx *kv.Tx) error { return kvjson.Put(tx, key, part) }); err != nil {
			return fmt.Errorf("report activities to the leader: %w", err)
		}
		a.reports, a.unreported = a.reports+1, a.unreported[len(part):]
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

func (a *Analyst) saveBaselines(ctx context.Context) error {
	changed, forgotten := a.detector.Changes()
	for _, identity := range forgotten {
		a.unsaved[identity] = nil
	}
	for _, b := range changed {
		a.unsaved[b.Identity] = b
	}
	if err := saveAll(ctx, a.cfg.DB, a.unsaved, func(identity string) kv.Key { return kv.K(baselinePrefix, identity) }); err != nil {
		return fmt.Errorf("store the baselines: %w", err)
	}
	a.saved = a.cfg.Clock()
	return nil
}

func (a *Analyst) saveAccounts(ctx context.Context, isLast bool) error {
	changed, forgotten := a.detector.AccountChanges(a.cfg.Clock(), isLast)
	for _, credential := range forgotten {
		a.unsavedAccounts[credential] = nil
	}
	for _, account := range changed {
		a.unsavedAccounts[account.Credential] = account
	}
	err := saveAll(ctx, a.cfg.DB, a.unsavedAccounts, func(credential string) kv.Key {
		namespace, name, _ := strings.Cut(credential, "/")
		return kv.K(ordersPrefix, namespace, name)
	})
	if err == nil && !a.hasStoredStart && (isLast || len(changed) > 0) {
		err = a.cfg.DB.Update(ctx, func(tx *kv.Tx) error { return kvjson.Put(tx, kv.K(startPrefix), a.detector.Start()) })
		a.hasStoredStart = err == nil
	}
	if err != nil {
		return fmt.Errorf("store the IDs of orders: %w", err)
	}
	return nil
}

// saveAll stores records, or deletes those that are nil. It removes from the map what it has done.
func saveAll[T any](ctx context.Context, db *kv.DB, records map[string]*T, key func(name string) kv.Key) error {
	for batch := range slices.Chunk(slices.Collect(maps.Keys(records)), recordsPerBatch) {
		err := db.Update(ctx, func(tx *kv.Tx) (err error) {
			for _, name := range batch {
				if record := records[name]; record == nil {
					tx.Delete(key(name))
				} else {
					err = errors.Join(err, kvjson.Put(tx, key(name), record))
				}
			}
			return err
		})
		if err != nil {
			return err
		}
		for _, name := range batch {
			delete(records, name)
		}
	}
	return nil
}
