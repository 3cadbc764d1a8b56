package brokerlogin

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"net/http"
	"sync"
	"time"

	"warder/daemon/core/storage/kvread"
	"warder/daemon/exchange/wire"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/exchangekey"
	"warder/internal/wait"
	"warder/keystore"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const (
	exchangeTimeout = 20 * time.Second // for one request for tokens
	claimTimeout    = 30 * time.Second // after which a node that has claimed a login is probably down
	// leaderDelay is how long the leader waits for a follower to claim a fragile login.
	leaderDelay = 5 * time.Second
	// stopDelay is how long a node that stops may take to finish a renewal.
	stopDelay = 10 * time.Second
	// maxPause bounds the pauses of [Keeper.Run], because the wall clock can jump.
	maxPause   = time.Minute
	retryPause = 250 * time.Millisecond
)

// Response is a broker's response.
type Response struct {
	Status int
	Header http.Header
	Body   []byte
}

// Config configures a Keeper. Every field is required.
type Config struct {
	DB          *kv.DB
	Credentials *exchangekey.Store
	Node        string
	// Send sends a request at most once. After an error, isSent is false if the broker has certainly not received it.
	Send func(context.Context, wire.Request) (response Response, isSent bool, err error)
	// Audit writes the audit record of a step that the node takes by itself.
	Audit func(ctx context.Context, of credential.Handle, step string, facts map[string]any) error
	// IsCurrent reports whether the node may act on expiry times.
	IsCurrent func() bool
	// LeadsOthers reports whether the node is the leader of a cluster with more members.
	LeadsOthers func(context.Context) bool
	// DeriveKey returns the same secret key on every node.
	DeriveKey func() ([32]byte, error)
	Clock     func() time.Time
	Logger    *slog.Logger
}

// Keeper is one node's part in keeping the cluster's logins. It is safe for concurrent use.
type Keeper struct {
	cfg  Config
	wake chan struct{}

	mu      sync.Mutex
	wanted  map[loginID]record // guarded by mu, like the fields below; logins without a person that requests wait for
	running map[loginID]bool
	trials  map[trialID]*trial
}

// New returns a keeper. Call [Keeper.Run].
func New(cfg Config) *Keeper {
	return &Keeper{cfg: cfg, wake: make(chan struct{}, 1), wanted: map[loginID]record{}, running: map[loginID]bool{}, trials: map[trialID]*trial{}}
}

// Run renews logins before their tokens expire, whether bots use them or not. It returns ctx's error when ctx ends.
func (k *Keeper) Run(ctx context.Context) error {
	changes := k.cfg.DB.Watch(kv.K(prefix), keystore.Prefix(credential.Kind))
	defer changes.Close()
	work, stopWork := context.WithCancel(context.WithoutCancel(ctx))
	defer stopWork()
	s := scheduler{Keeper: k}
	for {
		pause := s.startDue(ctx, work)
		k.forgetTrials(k.cfg.Clock())
		select {
		case <-ctx.Done():
			deadline := time.AfterFunc(stopDelay, stopWork)
			s.jobs.Wait()
			deadline.Stop()
			return ctx.Err()
		case <-changes.C():
		case <-k.wake:
		case <-time.After(pause):
		}
	}
}

// scheduler is the state of [Keeper.Run].
type scheduler struct {
	*Keeper
	jobs     sync.WaitGroup
	dueSince map[loginID]time.Time // of the logins that the leader leaves to the followers
}

// startDue starts the work that is due, and returns how long no more will be. The work uses the context work.
func (s *scheduler) startDue(ctx, work context.Context) (pause time.Duration) {
	s.mu.Lock()
	wanted, running := s.wanted, maps.Clone(s.running)
	s.wanted = map[loginID]record{}
	s.mu.Unlock()
	current, obsolete, err := s.readAll(ctx, wanted)
	if err != nil || len(current)+len(obsolete) > 0 && !s.cfg.IsCurrent() {
		return time.Second
	}
	for _, r := range obsolete {
		s.start(r.loginID, func() error { return s.forget(work, &r) })
	}
	now, dueSince := s.cfg.Clock(), s.dueSince
	pause, s.dueSince = maxPause, map[loginID]time.Time{}
	for _, l := range current {
		at, ok := l.nextAttempt()
		_, isWanted := wanted[l.loginID]
		switch {
		case running[l.loginID]:
			continue
		case l.Claim != nil && l.Claim.Node == s.cfg.Node:
			s.start(l.loginID, func() error { return s.giveUpClaim(work, &l.record) })
			continue
		case !ok, l.IsRefused && !l.NeedsPerson && !isWanted: // brokers lock accounts after some wrong passwords
			continue
		case !now.Before(at) && l.isFragile() && s.cfg.LeadsOthers(ctx):
			if s.dueSince[l.loginID] = dueSince[l.loginID]; dueSince[l.loginID].IsZero() {
				s.dueSince[l.loginID] = now
			}
			at = s.dueSince[l.loginID].Add(leaderDelay)
		}
		if now.Before(at) {
			pause = min(pause, at.Sub(now))
		} else {
			s.start(l.loginID, func() error { return s.renew(work, &l.record) })
		}
	}
	return pause
}

// start runs a job, unless this node is already working on the login.
func (s *scheduler) start(id loginID, job func() error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.running[id] {
		return
	}
	s.running[id] = true
	s.jobs.Go(func() {
		if err := job(); err != nil {
			s.cfg.Logger.Warn("cannot store a login at an exchange", "credential", id.Credential, "error", err)
			time.Sleep(retryPause)
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.running, id)
		wait.Wake(s.wake)
	})
}

// readAll returns the stored logins and the wanted ones. Obsolete records belong to a key that no longer exists.
func (k *Keeper) readAll(ctx context.Context, wanted map[loginID]record) (current []*login, obsolete []record, err error) {
	records, err := kvread.List[record](ctx, k.cfg.DB, kv.K(prefix))
	all := map[loginID]record{}
	for _, r := range records {
		all[r.loginID] = r
	}
	maps.Copy(all, wanted)
	for id, r := range all {
		l, err := kvread.View(ctx, k.cfg.DB, func(tx *kv.Tx) (*login, error) { return k.reread(tx, &r) })
		_, isWanted := wanted[id]
		if errors.Is(err, errObsolete) {
			obsolete = append(obsolete, r)
		} else if err == nil && (l.isStored || isWanted) { // one unreadable credential must not stop the other logins
			current = append(current, l)
		}
	}
	return current, obsolete, err
}

// forget deletes a record if it is obsolete.
func (k *Keeper) forget(ctx context.Context, obsolete *record) error {
	return k.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		var stored record
		found, err := kvjson.Find(tx, obsolete.key(), &stored)
		if !found {
			return err
		}
		if _, err := k.reread(tx, &stored); !errors.Is(err, errObsolete) {
			return err
		}
		tx.Delete(stored.key())
		return nil
	})
}

// change changes a login if edit returns true, and returns the login as edit has last seen it. That is nil if the login is obsolete.
func (k *Keeper) change(ctx context.Context, r *record, edit func(*login) bool) (l *login, err error) {
	err = k.cfg.DB.Update(ctx, func(tx *kv.Tx) (err error) {
		if l, err = k.reread(tx, r); errors.Is(err, errObsolete) {
			return nil
		} else if err != nil || !edit(l) {
			return err
		}
		return kvjson.Put(tx, l.record.key(), l.record)
	})
	return l, err
}

// insist repeats [Keeper.change] until its outcome is known or ctx ends. edit must recognize its own earlier change.
func (k *Keeper) insist(ctx context.Context, r *record, edit func(*login) bool) (*login, error) {
	for {
		attempt, cancel := context.WithTimeout(ctx, claimTimeout)
		l, err := k.change(attempt, r, edit)
		cancel()
		if err == nil {
			return l, nil
		}
		if wait.Sleep(ctx, retryPause) != nil {
			return nil, err
		}
	}
}
