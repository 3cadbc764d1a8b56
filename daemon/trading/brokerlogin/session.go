package brokerlogin

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"sync"
	"time"

	"warder/daemon/core/base/problem"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/secretfield"
	"warder/daemon/exchange/wire"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/exchangekey"
	"warder/internal/wait"
	"warder/keystore/kv"
)

// The errors of this package contain no token.
var (
	ErrLoggedOut = problem.Public(problem.IllegalState, "not logged in at the exchange")
	ErrRefused   = problem.Public(problem.IllegalState, "the exchange has refused the login",
		problem.Hint("check the credential's fields and environment, and log in again; a code from a browser works once, and only briefly"))
	ErrUnavailable = problem.Public(problem.Overloaded, "the login at the exchange cannot be renewed at the moment")
	ErrInvalid     = problem.Public(problem.InvalidArgument, "cannot log in")
)

const (
	// maxWait is how long a request waits for new tokens.
	maxWait = 10 * time.Second
	// rejectionPause is the shortest time between two renewals because of the status 401. A bot can provoke that status.
	rejectionPause = time.Minute
)

// Session has what one request needs of a login.
type Session struct {
	Fields *secretfield.Fields // the credential's, with the tokens
	// Public has the values of the broker's answer that bots may see.
	Public map[string]json.RawMessage
	stored *record // nil if the request uses no stored login
}

func environmentOf(call *broker.Call, p *broker.Profile) *wire.Environment {
	if reached := call.Environments(); len(reached) > 0 {
		return reached[0]
	}
	return p.DefaultEnvironment()
}

// readFor returns the credential's key, and the login that a request needs. The login is nil if the request needs none.
func (k *Keeper) readFor(ctx context.Context, of credential.Handle, call *broker.Call) (key exchangekey.Key, l *login, err error) {
	err = k.cfg.DB.View(ctx, func(tx *kv.Tx) (err error) {
		if key, err = k.cfg.Credentials.ActiveKey(tx, of); err != nil {
			return err
		}
		recipe, in := call.Login(key.Fields), key.Environment
		if recipe == nil {
			return nil
		}
		if in == nil {
			in = environmentOf(call, key.Profile)
		}
		l, err = readLogin(tx, of, key, recipe, in)
		return err
	})
	return key, l, err
}

// Session returns the stored tokens for a request. If they have expired, it waits some seconds for the cluster's renewal.
// Its errors include [ErrLoggedOut], [ErrRefused] and [ErrUnavailable].
func (k *Keeper) Session(ctx context.Context, of credential.Handle, call *broker.Call) (*Session, error) {
	var changes *kv.Watcher
	for began := time.Now(); ; {
		key, l, err := k.readFor(ctx, of, call)
		if err != nil || l == nil {
			return &Session{Fields: key.Fields}, err
		}
		now := k.cfg.Clock()
		isComing := time.Since(began) < maxWait && (l.isDue(now) || l.Claim != nil && !l.isStuck(now))
		if l.works(now) && !(l.IsRejected && isComing) {
			return &Session{Fields: key.Fields.WithTokens(l.Tokens), Public: l.Public, stored: &l.record}, nil
		}
		if changes == nil {
			changes = k.cfg.DB.Watch(prefixOf(of))
			defer changes.Close()
			k.catchUp(ctx)
			continue
		}
		if !isComing {
			return nil, l.whyNot(now)
		}
		k.want(l)
		select {
		case <-ctx.Done():
			return nil, fmt.Errorf("%w: the request ended while it waited for new tokens", ErrUnavailable)
		case <-changes.C():
		case <-time.After(time.Second):
		}
	}
}

// SessionUnlessRefused is [Keeper.Session] for a request that no caller waits for. It never repeats a login that the broker has refused.
func (k *Keeper) SessionUnlessRefused(ctx context.Context, of credential.Handle, call *broker.Call) (*Session, error) {
	_, l, err := k.readFor(ctx, of, call)
	if now := k.cfg.Clock(); err == nil && l != nil && l.IsRefused && !l.works(now) {
		return nil, l.whyNot(now)
	}
	return k.Session(ctx, of, call)
}

// catchUp waits briefly for changes that this node has not applied yet, such as a person's login. Without a leader, the node uses what it has.
func (k *Keeper) catchUp(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	_ = k.cfg.DB.Barrier(ctx)
}

// want asks [Keeper.Run] to look at a login, which need not be stored yet.
func (k *Keeper) want(l *login) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if !l.NeedsPerson {
		k.wanted[l.loginID] = record{loginID: l.loginID, Environment: l.Environment, KeyID: l.KeyID}
	}
	wait.Wake(k.wake)
}

// whyNot returns why a login has no tokens that work.
func (l *login) whyNot(now time.Time) error {
	switch s := l.status(now); {
	case s.State == LoggedOut:
		return fmt.Errorf("%w: %s", ErrLoggedOut, s.Trouble.Warning())
	case l.IsRefused:
		return fmt.Errorf("%w: %s", ErrRefused, s.Trouble.Warning())
	case l.Problem != "":
		return fmt.Errorf("%w: %s", ErrUnavailable, l.Problem)
	}
	return fmt.Errorf("%w: no node has stored new tokens within %s", ErrUnavailable, maxWait)
}

// NoteRejection notes that the broker has answered 401 to a session's tokens. The cluster then renews them once, and later requests wait for that.
func (k *Keeper) NoteRejection(ctx context.Context, s *Session) {
	if s.stored == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second) // the bot waits for the broker's response
	defer cancel()
	now := k.cfg.Clock()
	_, err := k.change(ctx, s.stored, func(l *login) bool {
		if l.Serial != s.stored.Serial || l.IsRejected || now.Sub(l.Rejected) < rejectionPause {
			return false
		}
		l.IsRejected, l.Rejected = true, now
		return true
	})
	if err != nil {
		k.cfg.Logger.Warn("cannot note that an exchange has rejected a token", "credential", s.stored.Credential, "error", err)
	}
}

// trial is a login with a key that is not stored. The requests of one check share it, also if it fails: brokers count wrong passwords.
type trial struct {
	run  func() attempt
	ends time.Time
}

type trialID struct {
	key          *secretfield.Fields
	recipe, host string
}

// Try is [Keeper.Session] for a key that is not stored. It logs in for this key alone, and stores nothing.
func (k *Keeper) Try(ctx context.Context, of credential.Handle, p *broker.Profile, key *secretfield.Fields, call *broker.Call) (*Session, error) {
	recipe, in := call.Login(key), environmentOf(call, p)
	if recipe == nil {
		return &Session{Fields: key}, nil
	}
	if recipe.NeedsPerson() {
		return nil, fmt.Errorf("%w: store the key, and then run warder credential login %s", ErrLoggedOut, of)
	}
	id := trialID{key, recipe.Name, recipe.HostIn(in)}
	k.mu.Lock()
	t := k.trials[id]
	if t == nil {
		t = &trial{ends: k.cfg.Clock().Add(min(recipe.TokenLifetime, maxPause)), run: sync.OnceValue(func() attempt {
			a := k.exchange(ctx, of, stepLogIn, recipe.Begin(in, key, nil))
			k.recordOutcome(ctx, of, stepLogIn, a)
			return a
		})}
		k.trials[id] = t
	}
	k.mu.Unlock()
	a := t.run()
	return &Session{Fields: key.WithTokens(a.Tokens)}, a.err()
}

func (a attempt) err() error {
	switch a.outcome {
	case succeeded:
		return nil
	case refused:
		return fmt.Errorf("%w: %s", ErrRefused, a.problem)
	case unsent, unknown:
	}
	return fmt.Errorf("%w: %s", errFailed, a.problem)
}

// errFailed is no reason for a client to repeat a call by itself, because the broker may have used up the authorization code.
var errFailed = problem.Public(problem.IllegalState, "the login at the exchange has failed", problem.Hint("log in again"))

func (k *Keeper) forgetTrials(now time.Time) {
	k.mu.Lock()
	defer k.mu.Unlock()
	maps.DeleteFunc(k.trials, func(_ trialID, t *trial) bool { return !now.Before(t.ends) })
}

// ClearCache removes tokens from memory. Sealing the node must call it.
func (k *Keeper) ClearCache() {
	k.mu.Lock()
	defer k.mu.Unlock()
	clear(k.trials)
}
