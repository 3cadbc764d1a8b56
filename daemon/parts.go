package daemon

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"warder/daemon/core/backup"
	"warder/daemon/core/feature"
	"warder/daemon/core/feature/builtin"
	"warder/daemon/core/migrate"
	"warder/daemon/core/rpc"
	"warder/daemon/core/socket"
	"warder/daemon/core/upgrade"
	"warder/internal/version"
)

// checkFeatures returns an error if two features have the same name, or if one has no part in a restore. A restore would undo that
// feature's revocations without listing them.
func checkFeatures(list []feature.Feature) error {
	for i, f := range list {
		if slices.ContainsFunc(list[:i], func(other feature.Feature) bool { return other.Name == f.Name }) {
			return fmt.Errorf("the feature %q is registered twice", f.Name)
		}
		if len(f.Restore) == 0 || slices.ContainsFunc(f.Restore, func(find backup.RevocationFinder) bool { return find == nil }) {
			return fmt.Errorf("the feature %q has no part in a restore: give it one, or feature.NothingToList", f.Name)
		}
	}
	return nil
}

// namedParts are the parts of a feature, or of the member itself.
type namedParts struct {
	name string
	feature.Parts
}

// openFeatures opens all features, and connects their parts to the member.
func (m *member) openFeatures() (err error) {
	reverts := map[string]upgrade.Revert{}
	for _, f := range features(m.program) {
		parts, err := f.Open(m.shared)
		if err != nil {
			return err
		}
		m.parts = append(m.parts, namedParts{f.Name, parts})
		for name, revert := range parts.Reverts {
			if reverts[name] != nil {
				return fmt.Errorf("the revert of %s is registered twice", name)
			}
			reverts[name] = revert
		}
	}
	migration := migrate.NewRecords(migrate.Config{
		Dir: m.cfg.DataDir, Migrated: m.identity.saved.Load().Migrated, DB: m.db, Clock: m.program.Clock, Logger: m.logger, Reload: m.shared.Access.Reload,
	})
	m.parts = append(m.parts, namedParts{"migration", feature.Parts{Loops: []func(context.Context) error{migration.Run}}})
	m.upgrades, err = upgrade.New(upgrade.Config{DB: m.db, Cluster: m.raft, Build: version.Current(), Reverts: reverts, CheckMigrated: migration.Check, Logger: m.logger})
	if err != nil {
		return err
	}
	m.parts = slices.Insert(m.parts, 0, namedParts{"node", m.ownParts()})
	var services []*rpc.Service
	for _, parts := range m.parts {
		if err := m.register(parts.Parts); err != nil {
			return fmt.Errorf("feature %q: %w", parts.name, err)
		}
		services = append(services, parts.Services...)
	}
	server, err := rpc.New(rpc.Config{Services: services, Package: "warder.v1", Access: m.shared.Access, Approvals: m.shared.Approvals, Observe: m.metrics.observe, Logger: m.logger})
	if err != nil {
		return err
	}
	m.local, m.remote = server.Handler(socket.NewEvidence), server.Handler(builtin.RequestEvidence)
	return nil
}

// register adds a feature's authenticators, metrics and routes. It refuses a name that is registered twice.
func (m *member) register(parts feature.Parts) (err error) {
	for _, authenticator := range parts.Authenticators {
		err = errors.Join(err, m.shared.Access.Register(authenticator))
	}
	for _, metric := range parts.Metrics {
		err = errors.Join(err, m.metrics.registry.Register(metric))
	}
	for _, route := range parts.Routes {
		if route.Path == "/" || strings.HasPrefix(route.Path, "/warder.") {
			return fmt.Errorf("the route %s would hide RPCs", route.Path)
		}
		if slices.ContainsFunc(m.routes, func(other feature.Route) bool { return serves(other, route.Path) || serves(route, other.Path) }) {
			return fmt.Errorf("the route %s is registered twice", route.Path)
		}
		m.routes = append(m.routes, route)
	}
	return err
}

func serves(route feature.Route, path string) bool {
	return path == route.Path || strings.HasSuffix(route.Path, "/") && strings.HasPrefix(path, route.Path)
}

// serveTLS serves a request on the API's address. Requests that belong to no feature's route are RPCs.
func (m *member) serveTLS(w http.ResponseWriter, r *http.Request) {
	handler := m.remote
	if i := slices.IndexFunc(m.routes, func(route feature.Route) bool { return serves(route, r.URL.Path) }); i >= 0 {
		handler = m.routes[i].Handler
	}
	handler.ServeHTTP(w, r)
}

// isStream reports whether a request is a streaming RPC, which may outlast the request timeout.
func isStream(r *http.Request) bool { return rpc.IsStream(r.URL.Path) }

// clockPollInterval is how often periodic work reads the wall clock. Timers alone would miss a clock that was set, or the time for which
// the machine was suspended.
const clockPollInterval = time.Second

// runJobs runs each job when the node's wall clock says that it is due.
func (m *member) runJobs(ctx context.Context) error {
	var lastRun [][]time.Time
	for _, parts := range m.parts {
		lastRun = append(lastRun, slices.Repeat([]time.Time{m.program.Clock()}, len(parts.Jobs)))
	}
	return repeat(ctx, clockPollInterval, nil, func() error {
		for i, parts := range m.parts {
			for j, job := range parts.Jobs {
				now := m.program.Clock().Round(0) // without the monotonic reading, so that Sub compares wall clocks
				if now.Sub(lastRun[i][j]).Abs() < job.Every || job.When != nil && !job.When() {
					continue
				}
				lastRun[i][j] = now
				if err := job.Run(ctx); err != nil && ctx.Err() == nil {
					m.logger.Warn("a periodic job failed; will retry", "feature", parts.name, "error", err)
				}
			}
		}
		return nil
	})
}

// repeat calls step now, after each interval, and after each signal on changes, until ctx ends or step fails. changes may be nil.
func repeat(ctx context.Context, interval time.Duration, changes <-chan struct{}, step func() error) error {
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for {
		if err := step(); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return nil
		case <-changes:
		case <-tick.C:
		}
	}
}

// Seal implements [rpc.Node].
func (m *member) Seal() {
	m.keeper.Seal()
	for _, parts := range m.parts {
		if parts.Seal != nil {
			parts.Seal()
		}
	}
}

func (m *member) closeFeatures() {
	for _, parts := range slices.Backward(m.parts) {
		if parts.Close != nil {
			parts.Close()
		}
	}
}
