package daemon

import (
	"context"
	"errors"
	"net/http"
	"sync"

	"google.golang.org/protobuf/types/known/timestamppb"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/backup"
	"warder/daemon/rpc"
	"warder/daemon/seal"
	"warder/hsm"
)

// noCluster is the state of a new node. The node serves only health probes and its local socket, where an operator tells it to create or join
// a cluster.
type noCluster struct {
	*environment
	handler  http.Handler
	restorer *backup.Restorer
	changing sync.Mutex    // held while the node creates, joins or restores a cluster
	isMember bool          // guarded by changing
	next     chan *member  // receives the member that the node becomes
	ended    chan struct{} // closed when run returns
}

var (
	errNoCluster = errors.New("the node belongs to no cluster yet")
	errChanging  = errors.New("another init, join or restore is running on this node: wait until it ends")
	errStopping  = errors.New("the node is stopping")
)

func newNoCluster(env *environment) *noCluster {
	s := &noCluster{environment: env, restorer: newRestorer(env), next: make(chan *member), ended: make(chan struct{})}
	s.handler = rpc.NewBootstrapHandler(rpc.BootstrapConfig{
		Init: s.initCluster, Join: s.joinCluster, Status: s.status, Examiner: s, Logger: s.logger,
		Restorer: s.restorer, PlanRestore: s.planRestore, ApplyRestore: s.applyRestore,
	})
	return s
}

func (s *noCluster) localHandler() http.Handler { return s.handler }

func (s *noCluster) ready() error { return errNoCluster }

func (s *noCluster) close() error { return nil }

// run waits until the node has created or joined a cluster.
func (s *noCluster) run(ctx context.Context) (next *member, err error) {
	defer close(s.ended)
	stopProbes, err := s.serveProbes(ctx)
	if err != nil {
		return nil, err
	}
	defer stopProbes() // the member listens on the same address
	s.logger.Info("the node belongs to no cluster yet: run `warder operator init` or `warder operator join` on this machine",
		"socket", s.dataPath(socketName))
	select {
	case <-ctx.Done():
		return nil, nil
	case m := <-s.next:
		return m, nil
	}
}

func (s *noCluster) initCluster(ctx context.Context, request *warderv1.InitClusterRequest) (*warderv1.InitClusterResponse, error) {
	token, err := s.beginChangeWithHSM(ctx)
	if err != nil {
		return nil, err
	}
	defer s.changing.Unlock()
	return createCluster(ctx, s.environment, token, request, s.becomeMember)
}

func (s *noCluster) joinCluster(ctx context.Context, request *warderv1.SystemServiceJoinClusterRequest) (*warderv1.SystemServiceJoinClusterResponse, error) {
	token, err := s.beginChangeWithHSM(ctx)
	if err != nil {
		return nil, err
	}
	defer s.changing.Unlock()
	return joinCluster(ctx, s.environment, token, request, s.becomeMember)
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
		return errors.Join(rpc.ErrMember, err)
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

// becomeMember switches the node to the member state m. If the node is stopping, becomeMember closes m and returns an error.
func (s *noCluster) becomeMember(m *member) error {
	select {
	case s.next <- m:
		s.isMember = true
		return nil
	case <-s.ended:
		return errors.Join(errStopping, m.close())
	}
}

// status returns the node's name and the state of its HSM. A node without a cluster has no other status.
func (s *noCluster) status(ctx context.Context) (*warderv1.GetStatusResponse, error) {
	status := &warderv1.GetStatusResponse{
		NodeId: s.cfg.Node, TrustDomain: s.cfg.TrustDomain, Version: s.program.Version, Sealed: true, DevMode: s.cfg.Dev,
		Role: warderv1.NodeRole_NODE_ROLE_LEARNER, StartedAt: timestamppb.New(s.started), Now: timestamppb.Now(),
		Problems: []string{errNoCluster.Error()},
	}
	// A slow HSM may take longer to open than the caller waits. The node continues, so that the next request succeeds.
	token, err := s.hsm.open(context.WithoutCancel(ctx))
	status.Hsm = rpc.HSMStatus(ctx, token, err)
	if err != nil {
		status.Problems = append(status.Problems, "cannot use the HSM: "+err.Error())
	}
	return status, nil
}
