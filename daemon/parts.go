package daemon

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/core/requests/socket"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/signin"
	"warder/internal/wait"
)

// registerParts connects the parts of all features to the member. It refuses a feature that has no part in a restore, because a restore
// would undo that feature's revocations without listing them.
func (m *member) registerParts() error {
	n := m.shared
	cfg := rpc.Config{Package: "warder.v1", Access: n.Access, Approvals: n.Approvals, Confirmations: n.Approvals, Observe: m.metrics.observe, Logger: m.logger}
	inRestore := restores(m.program)
	for i, parts := range m.parts {
		if slices.ContainsFunc(m.parts[:i], func(other feature.Parts) bool { return other.Name == parts.Name }) {
			return fmt.Errorf("the feature %q is registered twice", parts.Name)
		}
		if finders := inRestore[parts.Name]; len(finders) == 0 || slices.ContainsFunc(finders, func(find backup.RevocationFinder) bool { return find == nil }) {
			return fmt.Errorf("the feature %q has no part in a restore: give it one, or feature.NothingToList", parts.Name)
		}
		if m.keyKinds[parts.Name] == nil {
			return fmt.Errorf("the feature %q is not in the inventory of keys: list its kinds, or inventory.None", parts.Name)
		}
		if err := m.register(parts); err != nil {
			return fmt.Errorf("feature %q: %w", parts.Name, err)
		}
		cfg.Services, cfg.Judges = append(cfg.Services, parts.Services...), append(cfg.Judges, parts.Judges)
		if parts.Announce != nil {
			cfg.Announce = parts.Announce
		}
	}
	server, err := rpc.New(cfg)
	if err != nil {
		return err
	}
	m.rpcs, m.local, m.remote = server, server.Handler(socket.NewEvidence), server.Handler(signin.RequestEvidence)
	return nil
}

// rpcsFor returns the handler of RPCs for a caller whom a feature has met outside the API.
func (m *member) rpcsFor(evidence access.Evidence) http.Handler {
	return m.rpcs.Handler(func(*http.Request) access.Evidence { return evidence })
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

// leaderEndpoint implements [feature.Node].LeaderEndpoint.
func (m *member) leaderEndpoint(ctx context.Context) string {
	id, _ := m.raft.Leader()
	if id == "" {
		return ""
	}
	leader, found, err := m.keeper.Member(ctx, id)
	if err != nil || !found {
		return ""
	}
	return leader.Endpoint + "#" + id
}

// isStream reports whether a request is a streaming RPC, which may outlast the request timeout.
func isStream(r *http.Request) bool { return rpc.IsStream(r.URL.Path) }

// clockPollInterval is how often periodic work reads the wall clock. Timers alone would miss a clock that was set, or the time for which
// the machine was suspended.
const clockPollInterval = time.Second

// maintenanceInputs returns a value that changes whenever the keyring or the certificates may need maintenance. Some of that falls due
// by the clock, or by the state of the HSM, so the value also changes every 15 seconds.
func (m *member) maintenanceInputs() any {
	return [...]any{m.store.Applied(), m.keeper.Epoch(), m.raft.IsLeader(), m.shared.Current(), m.program.Clock().Unix() / 15}
}

// runJobs runs each job when the node's wall clock says that it is due. Only slow jobs run beside others.
func (m *member) runJobs(ctx context.Context) error {
	var running sync.WaitGroup
	defer running.Wait()
	poll := func(isSlow bool) error {
		var steps []func()
		for _, parts := range m.parts {
			for _, job := range parts.Jobs {
				if job.Slow == isSlow {
					steps = append(steps, m.whenDue(ctx, parts.Name, job, &running))
				}
			}
		}
		return wait.Repeat(ctx, clockPollInterval, nil, func() error {
			for _, step := range steps {
				step()
			}
			return nil
		})
	}
	running.Go(func() { _ = poll(true) }) // no step fails
	return poll(false)
}

// whenDue returns a function that runs a feature's job if it is due, or starts it if it is slow. It logs the job's error.
func (m *member) whenDue(ctx context.Context, name string, job feature.Job, running *sync.WaitGroup) func() {
	var isBusy atomic.Bool
	run := func() {
		defer isBusy.Store(false)
		if err := job.Run(ctx); err != nil && ctx.Err() == nil {
			m.logger.Warn("a periodic job failed; will retry", "feature", name, "error", err)
		}
		if job.AwaitWork != nil {
			job.AwaitWork(ctx)
		}
	}
	lastRun := m.program.Clock()
	return func() {
		now := m.program.Clock().Round(0) // without the monotonic reading, so that Sub compares wall clocks
		if isBusy.Load() || now.Sub(lastRun).Abs() < job.Every || job.When != nil && !job.When() {
			return
		}
		lastRun = now
		isBusy.Store(true)
		if job.Slow {
			running.Go(run)
		} else {
			run()
		}
	}
}

// Seal implements [lifecycle.Member].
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

// resources implements [feature.Node.Resources].
func (m *member) resources(ctx context.Context) policy.ResourceLister {
	return func(kind policy.ResourceType) ([]string, bool) {
		for _, parts := range m.parts {
			if list := parts.Resources[kind]; list != nil {
				ids, err := kvread.View(ctx, m.db, list)
				return ids, err == nil // a damaged record must not keep operators from changing policies
			}
		}
		return nil, false
	}
}

// inventory returns the kinds of keys in the order of their features.
func (m *member) inventory() (all []inventory.Kind) {
	for _, parts := range m.parts {
		all = append(all, m.keyKinds[parts.Name]...)
	}
	return all
}
