package pkcs11

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"sync"
	"time"

	"warder/hsm"
	"warder/internal/wait"
)

const (
	firstBackoff = 100 * time.Millisecond
	maxBackoff   = 10 * time.Second
)

// childSupervisor keeps one child process running. It starts the child when a call needs it, replaces it when it fails, and waits longer
// after each failure. It never logs in again with a refused PIN.
type childSupervisor struct {
	config   Config
	expected *expectedKeys
	starts   sync.WaitGroup // children that are starting or ending

	mu       sync.Mutex // guards the fields below
	login    loginState
	finalErr error // the host is closed; every later call returns it
	child    *process
	ending   *process // the previous child, or nil; it must exit before the next one starts
	starting *startAttempt
	failures int // number of failures since the last successful call
	retryAt  time.Time
	last     error // why the last child failed
	info     hsm.Info
}

// startAttempt is an attempt to start the child process. Several callers may wait for its result.
type startAttempt struct {
	cancel context.CancelFunc // called by stopWith and discardRefused
	done   chan struct{}
	child  *process
	err    error
}

// runningChild returns the child process and starts it if necessary. It returns an error at once if the last failure was too
// recent.
func (h *childSupervisor) runningChild(ctx context.Context) (*process, error) {
	h.mu.Lock()
	err := h.finalErr
	if err == nil {
		err = h.login.refusal()
	}
	if err != nil {
		defer h.mu.Unlock()
		return nil, err
	}
	if h.child != nil && h.child.alive() {
		defer h.mu.Unlock()
		return h.child, nil
	}
	if h.starting == nil {
		if wait := time.Until(h.retryAt); wait > 0 {
			defer h.mu.Unlock()
			return nil, fmt.Errorf("%w: %s: the module process starts again in %s; it failed with: %w", hsm.ErrUnavailable, h.config.tokenName(), wait.Round(10*time.Millisecond), h.last)
		}
		attempt, cancel := context.WithCancel(context.WithoutCancel(ctx)) // continues even if the caller that triggered it leaves
		h.starting = &startAttempt{cancel: cancel, done: make(chan struct{})}
		pin := bytes.Clone(h.login.pin)
		h.starts.Go(func() { h.start(attempt, h.starting, pin) })
	}
	s := h.starting
	h.mu.Unlock()
	if err := wait.For(ctx, s.done); err != nil {
		return nil, fmt.Errorf("%s: %w", h.config.tokenName(), err)
	}
	return s.child, s.err
}

// start starts a child process for all callers that wait. ctx ends when stopWith is called.
func (h *childSupervisor) start(ctx context.Context, s *startAttempt, pin []byte) {
	defer s.cancel()
	h.mu.Lock()
	hash := sha256.Sum256(pin)
	config := h.config
	if h.info.Serial != "" {
		config.Serial = h.info.Serial // never send the PIN to another token with the same label
	}
	ending := h.ending
	h.mu.Unlock()
	defer clear(pin)
	if ending != nil {
		<-ending.done // while the previous child logs in, another process may find SoftHSM's token incomplete
	}
	child, info, err := startChild(ctx, config, pin, h.expected.encodeForChild())
	h.mu.Lock()
	defer h.mu.Unlock()
	defer close(s.done)
	h.starting = nil
	switch {
	case h.finalErr != nil: // stopWith was called meanwhile
		err = h.finalErr
	case ctx.Err() != nil: // discardRefused was called meanwhile
		err = h.login.refusal()
		if err == nil {
			err = hsm.ErrUnavailable
		}
	case isLoginRefusal(err):
		h.recordRefusal(hash, err)
	case err != nil:
		h.backOff(err)
	}
	if s.err = err; err != nil {
		if child != nil {
			child.kill()
			<-child.done
		}
		return
	}
	child.pin = hash
	maps.DeleteFunc(h.login.refused, func(pin pinHash, _ error) bool { return pin != h.login.hash }) // a refused current PIN is wiped
	s.child, h.child, h.info = child, child, info
	h.config.Logger.Info("hsm module process is ready", "module", h.config.Module, "token", info.Label, "oaep", info.OAEP, "pid", child.cmd.Process.Pid)
}

// startChild starts a child process that opens the token. It starts none if ctx has ended, because the PIN may be wiped then.
func startChild(ctx context.Context, c Config, pin, known []byte) (*process, hsm.Info, error) {
	if err := ctx.Err(); err != nil {
		return nil, hsm.Info{}, err
	}
	// The child checks this too, but checking here avoids starting a process for a wrong path.
	if err := checkModule(c.Module); err != nil {
		return nil, hsm.Info{}, err
	}
	p, err := startProcess(c)
	if err != nil {
		return nil, hsm.Info{}, err
	}
	out, err := p.call(ctx, opOpen, openRequest(c, pin, known), SlowFactor*c.Timeout, func() {})
	if err == nil && len(out) != 7 {
		err = fmt.Errorf("%w: %s: the module process runs another version of Warder: restart the node", hsm.ErrUnavailable, c.tokenName())
	}
	if err != nil {
		p.stopGracefully() // the child may still be logging in
		return nil, hsm.Info{}, err
	}
	return p, hsm.Info{
		Module: c.Module, Label: string(out[0]), Serial: string(out[1]), Manufacturer: string(out[5]), Model: string(out[6]),
		OAEP: hsm.Hash(out[2]), CustodyCapable: len(out[3]) == 1 && out[3][0] == 1, Detail: string(out[4]), SmallRootKeys: c.SmallRootKeys,
	}, nil
}

// openRequest returns the fields of the first frame.
func openRequest(c Config, pin, known []byte) [][]byte {
	small := fmt.Append(nil, c.SmallRootKeys)
	var nodeKey []byte
	if c.RequireNodeKey {
		nodeKey = c.NodeKey[:]
	}
	return [][]byte{
		[]byte(c.Module), []byte(c.Label), []byte(c.Serial), []byte(c.Init), pin,
		{byte(c.Sessions)}, //nolint:gosec // the configuration allows fewer than 256
		known, small, []byte(c.Owner), nodeKey,
	}
}

// backOff records a failure and delays the next start. The delay doubles with each failure. The caller holds mu.
func (h *childSupervisor) backOff(err error) {
	h.failures++
	h.last = err
	delay := time.Duration(0) // none after the first failure
	if h.failures > 1 {
		delay = wait.Backoff{First: firstBackoff, Max: maxBackoff}.Delay(h.failures - 2)
	}
	if errors.Is(err, hsm.ErrLockedOut) {
		delay = hsm.LockoutRetry
	}
	h.retryAt = time.Now().Add(delay)
	h.config.Logger.Warn("hsm module process failed", "error", err, "failures", h.failures, "retry_in", delay)
}

// discard stops a failed child process once its running operations have ended. Further calls for the same child do nothing.
func (h *childSupervisor) discard(child *process, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.child != child {
		return
	}
	h.child, h.ending = nil, child
	h.starts.Go(child.stopGracefully)
	h.backOff(err)
}

// recordSuccess resets the restart backoff, because the child has answered. A child that is being replaced does not count.
func (h *childSupervisor) recordSuccess(child *process) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.child == child {
		h.failures = 0
	}
}

// stopWith makes all later calls fail with err, cancels any attempt to start a child process, and wipes the PIN.
func (h *childSupervisor) stopWith(err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.finalErr == nil {
		h.finalErr = err
	}
	if h.starting != nil {
		h.starting.cancel()
	}
	clear(h.login.pin)
}

// close ends the child process and waits until it is gone, which takes at most exitLimit even if the library hangs.
func (h *childSupervisor) close() {
	h.stopWith(fmt.Errorf("%w: %s was closed", hsm.ErrUnavailable, h.config.tokenName()))
	h.mu.Lock()
	child := h.child
	h.child = nil
	h.mu.Unlock()
	if child != nil {
		child.stopGracefully()
	}
	h.starts.Wait()
}
