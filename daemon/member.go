package daemon

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"os"
	"runtime/debug"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"warder/api/verify"
	"warder/cluster"
	"warder/daemon/core"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/base/config"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/custody/seal"
	"warder/daemon/core/feature"
	"warder/daemon/core/lifecycle/upgrade"
	"warder/daemon/core/requests/listener"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/core/storage/steadyclock"
	"warder/daemon/signin"
	"warder/internal/version"
	"warder/internal/wait"
	"warder/keystore/keyring"
	"warder/keystore/kv"
)

// member is the state of a node that belongs to a cluster.
type member struct {
	*storage
	holder *keyring.Holder // holds the open keyring while the node is unsealed
	db     *kv.DB
	keeper *seal.Keeper
	steady *steadyclock.Clock

	metrics  *metrics
	shared   *core.Node // what the features get
	upgrades *upgrade.Manager
	parts    []feature.Parts
	keyKinds inventory.Kinds
	routes   []feature.Route
	rpcs     *rpc.Server
	local    http.Handler // serves RPCs on the local socket
	remote   http.Handler // serves RPCs over TLS

	quorumRecoveryBegun chan struct{} // see BeginQuorumRecovery; capacity 1

	stoppedJobs atomic.Pointer[attention.Condition] // set while no node can run the cluster's jobs, see watchFitness

	opened atomic.Bool // openMember has set all fields above
	// stopping ends before the member closes its storage. Its cause wraps errStopping and the member's error.
	stopping context.Context //nolint:containedctx // it only signals the stop
	stop     context.CancelCauseFunc
	// fullDisk ends when the member leaves the cluster because its disk is full.
	fullDisk     context.Context //nolint:containedctx // it only signals that
	noteFullDisk context.CancelCauseFunc
}

// openMember opens a member's storage and its features. Nothing runs yet. saved is the content of node.json. bootstrap creates a new cluster.
func openMember(env *environment, saved seal.NodeIdentity, bootstrap bool) (*member, error) {
	identity, err := newIdentityFile(env.cfg.DataDir, saved)
	if err != nil {
		return nil, err
	}
	if err := os.RemoveAll(env.dataPath(restoreFolder)); err != nil {
		return nil, fmt.Errorf("delete the files of a restore: %w", err)
	}
	m := &member{storage: &storage{environment: env, identity: identity}, holder: &keyring.Holder{}, metrics: newMetrics(), quorumRecoveryBegun: make(chan struct{}, 1)}
	m.stopping, m.stop = context.WithCancelCause(context.Background())
	m.fullDisk, m.noteFullDisk = context.WithCancelCause(context.Background())
	prover := peerProver{env.peerKey, identity}
	raft := cluster.Config{
		Bootstrap: bootstrap, ContinueAlone: saved.RecoveringQuorum, Observer: m.metrics, HandleQuery: m.answerQuery, Describe: m.describe,
		IsFit: isFit, TLS: cluster.TLS{Admit: m.authorizePeer, Prover: prover},
	}
	if err := m.openStorage(raft); err != nil {
		return nil, errors.Join(err, m.close())
	}
	log := upgrade.GuardLog(m.raft, m.store, m.holder, version.Current())
	if m.program.WrapLog != nil {
		log = m.program.WrapLog(log)
	}
	m.db, m.steady = kv.New(m.store, log, m.holder), m.openSteadyClock()
	m.keeper = seal.NewKeeper(seal.Config{
		NodeIdentity: saved, Store: m.store, DB: m.db, Holder: m.holder, Cluster: voterLister{m.raft}, OpenToken: m.hsm.takeOwnership, Clock: m.program.Clock, Logger: m.logger,
		AuditRotation: m.auditDataKeyRotation, CheckInterval: m.cfg.HSM.CheckInterval, MaintenanceInterval: m.program.MaintenanceInterval,
		Endorse: prover.endorse, Inputs: m.maintenanceInputs, SteadyClock: m.steady.Now, RequestBackup: backup.Request,
	})
	if err = m.wire(saved); err == nil {
		err = m.registerParts()
	}
	if err != nil {
		return nil, errors.Join(err, m.close())
	}
	m.opened.Store(true)
	return m, nil
}

// ownParts returns the parts that keep the node a working member of its cluster.
func (m *member) ownParts(n *feature.Node, loops ...func(context.Context) error) feature.Parts {
	return feature.Parts{
		Name: "node",
		Loops: append(loops,
			m.runStore, m.resumeAfterFullDisk, m.anchorAudit, m.maintainCertificates, m.savePeersLoop, m.runJobs, m.recoverQuorum, m.watchFitness,
		),
		Jobs: []feature.Job{
			{Every: time.Hour, Run: func(context.Context) error { return m.store.RunGC() }},
			{Every: time.Second, Run: m.keepBallast},
			{Every: time.Minute, Run: func(context.Context) error { m.saveSteadyClock(); return nil }},
			n.CleanUp(time.Hour, m.keeper.DeleteExpiredJoinTokens),
		},
		Close:   m.saveSteadyClock,
		Metrics: m.gauges(), Attention: attention.Sources{attention.From(attention.Status, m.warnings), {For: attention.Messages, Find: m.troubles}},
	}
}

func (m *member) localHandler() http.Handler { return m.local }

// errNewAuditLog stops the member so that it starts again with a new audit log.
var errNewAuditLog = errors.New("the audit log does not match the cluster's record of it, so this node started a new log")

// run answers callers and takes part in the cluster, until ctx ends or a service fails. If the member had to move its audit log away, the
// node reopens the member, which creates a new log. It also reopens the member to recover from a lost quorum or a full disk.
func (m *member) run(ctx context.Context) (next *member, err error) {
	err = m.runServices(ctx)
	if !errors.Is(err, errNewAuditLog) && !errors.Is(err, errQuorumRecovery) && !errors.Is(err, errDiskFreed) {
		return nil, err
	}
	if token, err := m.keeper.Token(); err == nil {
		m.hsm.takeBack(token)
	}
	return openMember(m.environment, *m.identity.saved.Load(), false)
}

// anchorAudit stores anchors (signed checkpoints) of the audit log in the cluster while the member runs. If the log is shorter than an earlier
// anchor says, or its contents have changed, anchorAudit moves the log away and the node continues with a new one. The node
// reports the loss until an operator acknowledges it.
func (m *member) anchorAudit(ctx context.Context) error {
	err := m.shared.Anchors.Run(ctx, m.audit, m.cfg.Audit.AnchorInterval, m.logger)
	if !errors.Is(err, verify.ErrTruncated) && !errors.Is(err, verify.ErrRewritten) {
		return err
	}
	if err := m.quarantineFolder(auditFolder, err); err != nil {
		return err
	}
	m.keeper.KeepTokenOpen()
	return fmt.Errorf("%w: %w", errNewAuditLog, err)
}

// runServices runs the member's listeners, services and Raft node until ctx ends or one of them fails. Then it stops and closes them all.
func (m *member) runServices(ctx context.Context) error {
	defer m.holder.Clear()
	listeners, err := listener.Open(listener.Config{
		Network:   m.program.Network,
		Addresses: m.cfg.API.Listen, ConnContext: signin.ConnContext, Untrusted: m.identity.hasUntrustedIssuer, Clock: m.raft.Now,
		Certificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return m.identity.certificate.Load(), nil },
		MinVersion:  minTLSVersion(m.cfg.TLS.MinVersion), MetricsAddress: m.cfg.Metrics.Listen, MetricsHandler: m.metrics.handler(),
		HSMWorks: m.hsmWorks,
		Live:     m.audit.Healthy, Ready: m.ready, Limits: withinMemoryLimit(m.cfg.Limits), Logger: m.logger,
		Handler: http.HandlerFunc(m.serveTLS), Stream: func(r *http.Request) bool { return isStream(r) || m.rpcs.IsLongPoll(r.URL.Path) },
	})
	if err != nil {
		m.stop(errors.Join(errStopping, err))
		return errors.Join(err, m.close())
	}
	// The keeper stops after the services, because they need the keyring to store what only this node knows.
	keeping, stopKeeper := context.WithCancel(context.WithoutCancel(ctx))
	defer stopKeeper()
	keeperEnd := make(chan error, 1)
	go func() { keeperEnd <- m.keeper.Run(keeping) }()
	// When ctx ends, the services stop only after the listeners, because the last requests still need the keyring and the HSM.
	serving, stopServices := context.WithCancel(context.WithoutCancel(ctx))
	defer stopServices()
	services, servicesCtx := errgroup.WithContext(serving)
	services.Go(func() error {
		defer stopServices()
		listening, stopListening := context.WithCancel(servicesCtx)
		defer stopListening()
		defer context.AfterFunc(ctx, stopListening)()
		return listeners.Run(listening)
	})
	for _, parts := range m.parts {
		for _, run := range slices.Concat(parts.Loops, parts.LocalLoops) {
			services.Go(func() error { return ignoreContextError(serving, run(servicesCtx)) })
		}
	}
	// The cluster layer stops after the services, because they may still propose changes.
	raftCtx, stopRaft := context.WithCancel(context.WithoutCancel(ctx))
	defer stopRaft()
	defer context.AfterFunc(m.fullDisk, stopRaft)()
	raftEnd := make(chan error, 1)
	go func() { raftEnd <- m.raft.Run(raftCtx) }()
	services.Go(func() error {
		select {
		case <-servicesCtx.Done():
			return nil
		case err := <-raftEnd:
			if raftEnd <- err; m.outlasts(err) {
				return nil
			}
			return fmt.Errorf("the cluster layer stopped: %w", err)
		}
	})
	m.logger.Info("the node runs", "cluster", m.identity.saved.Load().ClusterName, "api", fmt.Sprint(listeners.Addresses()), "cluster_address", m.cfg.Cluster.Advertise)
	err = services.Wait()
	stopKeeper()
	err = errors.Join(err, <-keeperEnd)
	m.closeFeatures()
	m.stop(errors.Join(errStopping, err))
	stopRaft()
	return errors.Join(err, <-raftEnd, m.closeFiles()) // Raft's Run has closed the Raft log
}

// withinMemoryLimit gives requests at most a quarter of the process's memory limit, but as much as one address may use.
func withinMemoryLimit(limits config.Limits) config.Limits {
	limits.Memory = max(min(limits.Memory, debug.SetMemoryLimit(-1)/4), limits.MemoryPerAddress)
	return limits
}

// ignoreContextError returns nil if err only reports that ctx has ended, and err otherwise.
func ignoreContextError(ctx context.Context, err error) error {
	if ctx.Err() != nil && errors.Is(err, ctx.Err()) {
		return nil
	}
	return err
}

// close releases the resources of a member that was opened but never started.
func (m *member) close() error {
	m.closeFeatures()
	var err error
	if m.raft != nil {
		err = m.raft.Close()
	}
	m.holder.Clear()
	return errors.Join(err, m.closeFiles())
}

// withCancelOnStop returns a context that ends when the member stops. Its cause is then that of m.stopping.
func (m *member) withCancelOnStop(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	release := context.AfterFunc(m.stopping, func() { cancel(context.Cause(m.stopping)) })
	return ctx, func() { release(); cancel(nil) }
}

// awaitReady waits until a new member can answer callers, for at most awaitTimeout.
func (m *member) awaitReady(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, awaitTimeout)
	defer cancel()
	if err := m.pollUntil(ctx, "wait for the open keyring", func() bool { return m.keeper.Epoch() > 0 }); err != nil {
		return err
	}
	isClockConfirmed := func() bool { return m.raft.CheckClock() == nil }
	if err := m.pollUntil(ctx, "wait until the other members confirm the node's clock", isClockConfirmed); err != nil {
		return errors.Join(m.raft.CheckClock(), err)
	}
	if err := m.db.Barrier(ctx); err != nil { // the node refuses all requests until it has confirmed that it is up to date
		return err
	}
	return m.shared.Access.Reload(ctx)
}

// awaitTimeout bounds each wait for a new member, beyond the delay of its first election. It is shorter than the time limit of the
// requests that wait.
const awaitTimeout = 20 * time.Second

// pollUntil polls until done reports true. what describes the wait in the error.
func (e *environment) pollUntil(ctx context.Context, what string, done func() bool) error {
	firstElection := cluster.Timing{RoundTrip: e.cfg.Cluster.RoundTrip}.LongestElectionDelay()
	ctx, cancel := context.WithTimeout(ctx, firstElection+awaitTimeout)
	defer cancel()
	for !done() {
		if wait.Sleep(ctx, 10*time.Millisecond) != nil {
			return fmt.Errorf("%s: %w", what, context.Cause(ctx))
		}
	}
	return nil
}

// voterLister adds the method Voters to a cluster node, for [seal.Keeper].
type voterLister struct{ *cluster.Node }

// Voters returns the ids of the members that vote.
func (v voterLister) Voters(ctx context.Context) ([]string, error) {
	members, err := v.Members(ctx)
	var ids []string
	for _, member := range members {
		if member.Voter {
			ids = append(ids, member.ID)
		}
	}
	return ids, err
}

// minTLSVersion returns the lowest TLS version that the configuration accepts.
func minTLSVersion(text string) uint16 {
	if text == "1.3" {
		return tls.VersionTLS13
	}
	return tls.VersionTLS12
}
