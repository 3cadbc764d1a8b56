package daemon

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"warder/daemon/core/base/config"
	"warder/daemon/core/custody/seal"
	"warder/daemon/core/lifecycle/migrate"
	"warder/daemon/core/requests/listener"
	"warder/daemon/core/requests/rpc"
	"warder/hsm/pkcs11"
)

// node is a running daemon. Its life has these states:
//
//	            ┌── operator init ──► creating ──┐
//	no cluster ─┼── backup restore ─► restoring ─┼──► member ──► stopped
//	            └── operator join ──► joining ───┘
//
// A member remains a member after a restart. The files nocluster.go, createcluster.go, restoring.go, joining.go
// and member.go hold one state each.
type node struct {
	*environment
	current atomic.Pointer[lifecycleState]
}

// lifecycleState is a stage in a node's life: *noCluster or *member.
type lifecycleState interface {
	// localHandler answers the requests on the local socket.
	localHandler() http.Handler
	// ready returns why the node cannot answer callers, or nil.
	ready() error
	// run blocks until the state ends, and returns the next state. If next is nil, the node stops.
	run(ctx context.Context) (next *member, err error)
	// close releases what the state has opened. It is called instead of run.
	close() error
}

// keyGenerationTimeout returns the shortest time limit for requests on the local socket. Creating a cluster opens the HSM and generates
// four keys, and each of these steps may take [pkcs11.SlowFactor] times hsm.timeout.
func keyGenerationTimeout(cfg config.HSM) time.Duration {
	return time.Minute + 5*pkcs11.SlowFactor*max(cfg.Timeout, 10*time.Second)
}

// Run runs the node that the configuration describes until ctx ends.
func Run(ctx context.Context, cfg config.Config, program Program) error {
	env, err := newEnvironment(cfg, program)
	if err != nil {
		return err
	}
	return (&node{environment: env}).run(ctx, nil)
}

// run runs the node until ctx ends or a part of it fails. If started is not nil, run calls it when the local socket is open.
func (n *node) run(ctx context.Context, started func(context.Context) error) error {
	running, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	n.stopNode = stop
	first, err := n.firstState()
	if err != nil {
		return err
	}
	n.current.Store(&first)
	limits := n.cfg.Limits
	limits.RequestTimeout = max(limits.RequestTimeout, keyGenerationTimeout(n.cfg.HSM))
	limits.BodyBytes = max(limits.BodyBytes, rpc.MaxMessage) // for the files of a restore
	socket, err := listener.Open(listener.Config{
		Network: n.program.Network,
		Socket:  n.dataPath(socketName), SocketHandler: http.HandlerFunc(n.serveLocalSocket), Ready: func() error { return n.state().ready() },
		HSMWorks: func() bool {
			m, isMember := n.state().(*member)
			return !isMember || m.hsmWorks()
		},
		Stream: isStream, Limits: limits, Logger: n.logger,
	})
	if err != nil {
		return errors.Join(err, first.close())
	}
	group, groupCtx := errgroup.WithContext(running)
	group.Go(func() error { return socket.Run(groupCtx) })
	group.Go(func() error { return n.runLifecycle(groupCtx, first) })
	group.Go(func() error { return n.reloadOnRequest(groupCtx) })
	if started != nil {
		group.Go(func() error { return started(groupCtx) })
	}
	err = group.Wait()
	if cause := context.Cause(running); cause != nil && cause != context.Cause(ctx) { //nolint:errorlint // stopNode has set the cause, which may wrap that of ctx
		err = cause
	}
	return errors.Join(err, n.hsm.close())
}

// firstState returns the state in which the node starts: member if the data directory has a node.json, otherwise no cluster.
func (n *node) firstState() (lifecycleState, error) {
	if err := os.MkdirAll(n.cfg.DataDir, 0o700); err != nil {
		return nil, fmt.Errorf("create the data directory: %w", err)
	}
	if err := migrate.Files(n.cfg.DataDir, n.cfg.Node, n.logger); err != nil {
		return nil, err
	}
	saved, err := seal.LoadNodeIdentity(n.cfg.DataDir)
	if errors.Is(err, seal.ErrNoNodeIdentity) {
		return newNoCluster(n.environment), nil
	}
	if err != nil {
		return nil, err
	}
	if saved.Node != n.cfg.Node {
		return nil, fmt.Errorf("the data directory %s belongs to node %q, but the configuration is for node %q", n.cfg.DataDir, saved.Node, n.cfg.Node)
	}
	if err := n.removeUnfinishedMark(); err != nil {
		return nil, err
	}
	return openMember(n.environment, saved, false)
}

// runLifecycle runs each lifecycle state in turn until the node stops.
func (n *node) runLifecycle(ctx context.Context, first lifecycleState) error {
	next, err := first.run(ctx)
	for err == nil && next != nil {
		current := lifecycleState(next)
		n.current.Store(&current)
		next, err = current.run(ctx)
	}
	return err
}

func (n *node) state() lifecycleState { return *n.current.Load() }

func (n *node) serveLocalSocket(w http.ResponseWriter, r *http.Request) {
	n.state().localHandler().ServeHTTP(w, r)
}
