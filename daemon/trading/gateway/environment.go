package gateway

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/wire"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/account"
	"warder/daemon/trading/exchangekey"
)

const (
	// maxKnownEnvironments is the largest number of credentials whose environment a node remembers.
	maxKnownEnvironments = 4096
	// keyCheckTimeout is how long a node waits for an environment to accept a key.
	keyCheckTimeout = 3 * time.Second
	// searchPause is how long readings do not search again after no environment has accepted a key.
	searchPause = 30 * time.Second
)

// environments remembers where the keys work whose credentials state no environment. It is safe for concurrent use.
type environments struct {
	mu    sync.RWMutex
	known map[credential.Handle]knownEnvironment // guarded by mu
}

// knownEnvironment is what a node knows about one revision of a credential.
type knownEnvironment struct {
	revision uint64
	// confirmed has accepted the key: for an order, or for the node's own check.
	confirmed *wire.Environment
	// suggested is another environment, where a bot's request has succeeded since. That proves nothing, because public endpoints accept any
	// key. If the node believed it, a bot could direct the cancellations of a halt to an empty account.
	suggested *wire.Environment
	failedAt  time.Time // when the last search found nothing
}

func (k knownEnvironment) bestGuess(profile *broker.Profile) *wire.Environment {
	return cmp.Or(k.confirmed, k.suggested, profile.DefaultEnvironment())
}

func (m *environments) get(of credential.Handle, revision uint64) knownEnvironment {
	m.mu.RLock()
	defer m.mu.RUnlock()
	if known := m.known[of]; known.revision == revision {
		return known
	}
	return knownEnvironment{revision: revision}
}

func (m *environments) update(of credential.Handle, revision uint64, change func(*knownEnvironment)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	known, exists := m.known[of]
	if known.revision > revision {
		return
	}
	if known.revision < revision {
		known = knownEnvironment{revision: revision}
	}
	if m.known == nil || !exists && len(m.known) >= maxKnownEnvironments {
		m.known = map[credential.Handle]knownEnvironment{}
	}
	change(&known)
	m.known[of] = known
}

// accountEnvironment returns the environment of a bot's account. A suggested one does not count: where reads are public, a bot could direct
// them to an account on a test network.
func (o *order) accountEnvironment() *wire.Environment {
	return cmp.Or(o.destination.Environment, o.environments.get(o.credential, o.destination.Revision).confirmed, o.profile.DefaultEnvironment())
}

// noteEnvironment remembers the environment in which a bot's request has succeeded.
func (o *order) noteEnvironment(response *Response) {
	d := o.destination
	if d.Profile == nil || d.Environment != nil || len(d.Profile.Environments) < 2 { // the node's own requests have no destination
		return
	}
	known, isPlaced := o.environments.get(o.credential, d.Revision), o.settlement.OrderID != "" && !o.settlement.Rejected
	if known.confirmed != nil && o.call.IsIn(known.confirmed) || !isPlaced && known.suggested != nil && o.call.IsIn(known.suggested) {
		return
	}
	reached := o.call.Environments()
	if len(reached) != 1 || !o.call.Succeeded(response.Status, response.Body) {
		return
	}
	o.environments.update(o.credential, d.Revision, func(known *knownEnvironment) {
		if known.suggested = reached[0]; isPlaced {
			known.confirmed, known.suggested = reached[0], nil
		}
	})
}

// environmentOf returns the environment for the node's own requests with a credential. If no environment accepts the key, it returns the
// most likely one, so that the caller gets the broker's error. Unless isUrgent, it does not search again soon after such a failure.
func (p *Path) environmentOf(
	ctx context.Context, of credential.Handle, d exchangekey.Destination, client account.Client, isUrgent bool,
) *wire.Environment {
	if d.Environment != nil || len(d.Profile.Environments) < 2 {
		return cmp.Or(d.Environment, d.Profile.DefaultEnvironment())
	}
	known := p.environments.get(of, d.Revision)
	if known.confirmed != nil && known.suggested == nil || !isUrgent && p.cfg.Clock().Sub(known.failedAt).Abs() < searchPause {
		return known.bestGuess(d.Profile)
	}
	found := findEnvironment(ctx, client, cmp.Or(known.suggested, d.Profile.DefaultEnvironment()), known.confirmed)
	p.environments.update(of, d.Revision, func(current *knownEnvironment) {
		switch {
		case current.confirmed != known.confirmed: // an order was placed meanwhile
		case found != nil:
			current.confirmed, current.suggested = found, nil
		case !isUrgent:
			current.failedAt = p.cfg.Clock()
		}
		known = *current
	})
	return known.bestGuess(d.Profile)
}

// findEnvironment returns an environment that accepts the client's key, or nil. It tries first, and then falls back to an environment that is
// already confirmed. Without one, it tries all others, and first again.
func findEnvironment(ctx context.Context, client account.Client, first, confirmed *wire.Environment) *wire.Environment {
	check := func(e *wire.Environment) error {
		ctx, cancel := context.WithTimeout(ctx, keyCheckTimeout)
		defer cancel()
		there := client
		there.Environment = e
		_, err := there.CheckKey(ctx)
		return err
	}
	switch err := check(first); {
	case err == nil, confirmed == nil && errors.Is(err, account.ErrUnsupported):
		return first
	case confirmed != nil:
		return confirmed
	}
	all := client.Profile.Environments
	accepts := make([]bool, len(all))
	ctx, cancel := context.WithTimeout(ctx, keyCheckTimeout)
	defer cancel()
	var checking sync.WaitGroup
	firstAccepts := false
	checking.Go(func() { // its answer may have been lost, and another environment that accepts the key may show only a part of the account
		for attempt := 0; attempt < 2 && !firstAccepts; attempt++ {
			firstAccepts = check(first) == nil
		}
	})
	for i := range all {
		checking.Go(func() { accepts[i] = &all[i] != first && check(&all[i]) == nil })
	}
	if checking.Wait(); firstAccepts {
		return first
	}
	if i := slices.Index(accepts, true); i >= 0 {
		return &all[i]
	}
	return nil
}
