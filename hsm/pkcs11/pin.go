package pkcs11

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"time"

	"warder/hsm"
)

const (
	// pinReadInterval is the shortest time between two reads of the PIN while the token works.
	pinReadInterval = time.Second
	// maxRefusedPINs is the number of wrong PINs in a row after which each further login needs an operator. Many tokens lock at three.
	maxRefusedPINs = 2
)

// errLastAttempt is a refusal for which the token has not seen the PIN.
var errLastAttempt = fmt.Errorf("%w", hsm.ErrPINRefused)

type pinHash [sha256.Size]byte

// loginState decides whether the token may get the PIN.
type loginState struct {
	pin     []byte // wiped when it is refused or replaced, and by close
	hash    pinHash
	readAt  time.Time
	readErr error
	refused map[pinHash]error // since the last successful login
	stopped error             // why the next login needs an operator
}

// refusal returns why no login may be tried, or nil.
func (l *loginState) refusal() error {
	err := l.refused[l.hash]
	if err == nil {
		err = l.stopped
	}
	if err != nil && l.readErr != nil {
		return fmt.Errorf("%w; reading the PIN again failed: %w", err, l.readErr)
	}
	return err
}

func isLoginRefusal(err error) bool {
	return errors.Is(err, hsm.ErrPINRefused) || errors.Is(err, hsm.ErrPINLocked)
}

// recordRefusal records that a login with a PIN has failed. The caller holds mu.
func (h *childSupervisor) recordRefusal(pin pinHash, err error) {
	h.config.Logger.Error("hsm login refused; Warder does not try this PIN again", "error", err)
	l := &h.login
	isWrong := errors.Is(err, hsm.ErrPINRefused) && !errors.Is(err, errLastAttempt)
	if isWrong {
		l.refused[pin] = err
	}
	if isWrong && pin == l.hash {
		clear(l.pin)
	}
	if !isWrong || len(l.refused) >= maxRefusedPINs {
		l.stopped = err
	}
}

// discardRefused ends a child that could not log in again.
func (h *childSupervisor) discardRefused(child *process, err error) {
	defer child.kill()
	h.mu.Lock()
	defer h.mu.Unlock()
	h.recordRefusal(child.pin, err)
	if h.starting != nil && h.login.refusal() != nil {
		h.starting.cancel()
	}
	if h.child == child {
		h.child, h.ending = nil, child
		h.starts.Go(func() { <-child.done })
	}
}

// readPIN reads the PIN's source again, if that is due before op. It returns the hash of the current PIN.
func (h *childSupervisor) readPIN(ctx context.Context, op operation) pinHash {
	h.mu.Lock()
	l := &h.login
	hash, isDue := l.hash, op == opCheck || h.child == nil || time.Since(l.readAt) >= pinReadInterval
	h.mu.Unlock()
	if !isDue || h.config.CurrentPIN == nil {
		return hash
	}
	pin, err := h.config.CurrentPIN(ctx)
	h.mu.Lock()
	defer h.mu.Unlock()
	l.readAt, l.readErr = time.Now(), err
	if err == nil {
		clear(l.pin)
		l.pin, l.hash = pin, sha256.Sum256(pin)
	}
	if h.finalErr != nil || l.refused[l.hash] != nil {
		clear(l.pin)
	}
	return l.hash
}

// AllowLogin permits another login after the token was locked, or has refused several PINs. A refused PIN is still not sent again.
func (t *token) AllowLogin() {
	t.host.mu.Lock()
	defer t.host.mu.Unlock()
	t.host.login.stopped, t.host.login.readAt, t.host.retryAt = nil, time.Time{}, time.Time{}
}

// forgetPIN keeps the child from sending an outdated PIN. Its login stays. When it needs another, the parent replaces the child.
func (e *engine) forgetPIN() {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.refused == nil {
		e.refused = e.errorf(hsm.ErrUnavailable, "the PIN has changed, so the module process starts again")
	}
	clear(e.pin)
}
