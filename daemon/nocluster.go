package daemon

import (
	"context"
	"errors"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/custody/seal"
	"warder/daemon/core/requests/listener"
	"warder/daemon/core/services/lifecycle"
	"warder/hsm"
	"warder/keystore/keyring"
)

// noCluster is the state of a new node. The node serves only health probes and its local socket, where an operator tells it to create or join
// a cluster.
type noCluster struct {
	*environment
	handler   http.Handler
	restorer  *backup.Restorer
	changing  changeLock    // held while the node creates, joins or restores a cluster
	isMember  bool          // guarded by changing
	next      chan *member  // receives the member that the node becomes
	ended     chan struct{} // closed when run returns
	hsmDetail atomic.Value  // of the last status, so that a lasting failure is logged once
}

// changeLock is a lock whose state a status request can read without taking it.
type changeLock struct{ isHeld atomic.Bool }

func (l *changeLock) TryLock() bool { return l.isHeld.CompareAndSwap(false, true) }
func (l *changeLock) Unlock()       { l.isHeld.Store(false) }

var (
	errNoCluster = errors.New("the node belongs to no cluster yet")
	errChanging  = errors.New("another init, join or restore is running on this node: wait until it ends")
	errStopping  = errors.New("the node is stopping")
)

func newNoCluster(env *environment) *noCluster {
	s := &noCluster{environment: env, restorer: newRestorer(env), next: make(chan *member), ended: make(chan struct{})}
	s.handler = lifecycle.NewBootstrapHandler(lifecycle.BootstrapConfig{
		Init: s.initCluster, Join: s.joinCluster, Status: s.status, Examiner: s, Logger: s.logger,
		Backup: s.cfg.Backup, Restorer: s.restorer, PlanRestore: s.planRestore, ApplyRestore: s.applyRestore,
	})
	return s
}

func (s *noCluster) localHandler() http.Handler { return s.handler }

func (s *noCluster) ready() error { return errNoCluster }

func (s *noCluster) close() error { return nil }

// run waits until the node has created, joined or restored a cluster.
func (s *noCluster) run(ctx context.Context) (next *member, err error) {
	defer close(s.ended)
	s.logger.Info("the node belongs to no cluster yet: run `warder setup --cluster` on your own machine, "+
		"or `warder operator init` or `warder operator join` on this one", "socket", s.dataPath(socketName))
	probing, stopProbes := context.WithCancel(ctx)
	var probes sync.WaitGroup
	probes.Go(func() {
		if err := s.serveProbes(probing); err != nil {
			s.stopNode(err)
		}
	})
	defer probes.Wait() // the member listens on the same address
	defer stopProbes()
	select {
	case <-ctx.Done():
		return nil, nil
	case m := <-s.next:
		return m, nil
	}
}

// serveProbes answers /healthz and /readyz on the metrics address, if the node has one. Without these answers, Kubernetes would
// restart a node that waits for its operator. The API's address cannot serve them: the node has no certificate yet.
func (s *noCluster) serveProbes(ctx context.Context) error {
	if s.cfg.Metrics.Listen == "" {
		return nil
	}
	limits := s.cfg.Limits
	limits.ShutdownTimeout = 100 * time.Millisecond // the member needs the port next
	probes, err := listener.Open(listener.Config{
		Network:        s.program.Network,
		MetricsAddress: s.cfg.Metrics.Listen, Ready: s.ready, Limits: limits, Logger: s.logger,
		MetricsHandler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			http.Error(w, errNoCluster.Error(), http.StatusServiceUnavailable)
		}),
	})
	if err != nil {
		return err
	}
	return probes.Run(ctx)
}

// beginChange returns nil if the node can create, join or restore a cluster now. The caller must then unlock s.changing.
func (s *noCluster) beginChange() (err error) {
	if !s.changing.TryLock() {
		return errChanging
	}
	defer func() {
		if err != nil {
			s.changing.Unlock()
		}
	}()
	if _, err := seal.LoadNodeIdentity(s.cfg.DataDir); s.isMember || !errors.Is(err, seal.ErrNoNodeIdentity) {
		return errors.Join(lifecycle.ErrMember, err)
	}
	return s.removeUnfinishedCluster()
}

// beginChangeWithHSM is beginChange, and also returns the node's open HSM. The caller owns the HSM.
func (s *noCluster) beginChangeWithHSM(ctx context.Context) (hsm.Token, error) {
	if err := s.beginChange(); err != nil {
		return nil, err
	}
	token, err := s.hsm.takeOwnership(ctx)
	if err != nil {
		s.changing.Unlock()
	}
	return token, err
}

// becomeMember opens the member that saved describes, and hands it to the node, which runs it. newKeyring is nil unless the member
// creates its cluster. After an error, the caller still owns hardware.
func (s *noCluster) becomeMember(saved seal.NodeIdentity, hardware hsm.Token, newKeyring *keyring.Keyring) (*member, error) {
	m, err := openMember(s.environment, saved, newKeyring != nil)
	if err != nil {
		return nil, err
	}
	m.keeper.SetHSMToken(hardware)
	if newKeyring != nil {
		m.holder.Set(newKeyring)
	}
	select {
	case s.next <- m:
		s.isMember = true
		return m, nil
	case <-s.ended:
		return nil, errors.Join(errStopping, m.close())
	}
}

// status returns the node's name and the state of its HSM. A node without a cluster has no other status.
func (s *noCluster) status(ctx context.Context) (*warderv1.GetStatusResponse, error) {
	status := &warderv1.GetStatusResponse{
		NodeId: s.cfg.Node, TrustDomain: s.cfg.TrustDomain, Version: s.program.Version, Sealed: true, DevMode: s.cfg.Dev,
		Role: warderv1.NodeRole_NODE_ROLE_LEARNER, StartedAt: timestamppb.New(s.started), Now: timestamppb.Now(),
		Problems: []string{errNoCluster.Error()}, Local: s.localStatus(),
	}
	status.Local.BecomingMember = s.changing.isHeld.Load()
	// A slow HSM may take longer to open than the caller waits. The node continues, so that the next request succeeds.
	token, err := s.hsm.open(context.WithoutCancel(ctx))
	status.Hsm = lifecycle.HSMStatus(ctx, token, err)
	detail := status.GetHsm().GetDetail()
	if s.hsmDetail.Swap(detail) != detail && !status.GetHsm().GetHealthy() {
		s.logger.Warn("cannot use the HSM", "error", detail)
	}
	if !status.GetHsm().GetHealthy() {
		status.Problems = append(status.Problems, "cannot use the HSM: "+detail)
	}
	return status, nil
}
