// Package review looks at the accounts at exchanges for what did not come through Warder: orders, withdrawals and transfers, new keys, and
// new rights of the stored key.
//
// The leader calls [Reviewer.ReviewAll]. What it has seen is in one record for each account, so the next leader continues from there. Package
// detect judges the orders, because it knows the IDs of Warder's own.
package review

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"warder/daemon/alerts/watch/detect"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/account"
	"warder/internal/slicesx"
	"warder/internal/wait"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const (
	// Interval is the time between two reviews of an account, unless the rate limit is scarce.
	Interval = accountspec.ReviewRound
	// maxPause is the longest pause between the reviews of two accounts. Accounts share an exchange's rate limit for the node's address.
	maxPause = 10 * time.Second
	// readTimeout bounds one reading of an account.
	readTimeout = 30 * time.Second
	// minFailures is how many reviews in a row must fail before an account counts as unreviewed.
	minFailures = 2
	maxProblem  = 400 // bytes

	recordPrefix = "watch-review"
)

// Account is an account to review.
type Account struct {
	Credential credential.Handle
	Profile    string    // its name
	KeyStored  time.Time // when the credential's active version was created
	Symbols    []string  // for exchanges that list one symbol at a time
	Peers      int       // the number of reviewed accounts with that profile
}

// Config configures a Reviewer. Every field is required.
type Config struct {
	DB    *kv.DB
	Leads func() bool
	Clock func() time.Time
	// SteadyClock decides when the records of Warder's own transfers are deleted.
	SteadyClock func() time.Time
	Open        func(context.Context, credential.Handle) (account.Client, error)
	// Worth returns the value of an order's quantity at the last price.
	Worth func(context.Context, credential.Handle, trade.OrderFacts) (money.Amount, error)
	// Collector gets the orders that the exchanges list.
	Collector *detect.Collector
	// CheckReadings returns why the limits cannot follow the account, or nil.
	CheckReadings func(context.Context, credential.Handle, account.Client) error
	// Raise stores a finding.
	Raise func(context.Context, detect.Finding) error
}

// Reviewer reviews accounts. It is safe for concurrent use.
type Reviewer struct {
	cfg    Config
	rounds atomic.Int64
	busy   sync.Map // by credential, a channel that is full during a review
}

// New returns a node's reviewer.
func New(cfg Config) *Reviewer { return &Reviewer{cfg: cfg} }

// record is what the reviews have seen of an account. Its key is watch-review/<namespace>/<credential>.
type record struct {
	Credential credential.Handle `json:"credential"`
	Began      time.Time         `json:"began"` // nothing earlier is judged

	// The times of the last complete readings.
	OrdersRead   time.Time `json:"orders_read,omitzero"`
	OutflowsRead time.Time `json:"outflows_read,omitzero"`
	KeysRead     time.Time `json:"keys_read,omitzero"`

	// Outflows has, by asset and ID, the latest time from which a reading can list an outflow again.
	Outflows map[string]time.Time `json:"outflows,omitempty"`
	Keys     []string             `json:"keys,omitempty"` // see [trade.ListedKey.ID]
	// Rights are those of the key that was stored at KeyStored.
	Rights    trade.KeyRights `json:"rights,omitzero"`
	KeyStored time.Time       `json:"key_stored,omitzero"`

	Failures int    `json:"failures,omitempty"` // in a row
	Problem  string `json:"problem,omitempty"`  // of the last failure
}

func recordKey(h credential.Handle) kv.Key {
	return kv.K(recordPrefix, h.Namespace.String(), h.Name.String())
}

// ReviewAll reviews the accounts, and forgets all others. It spreads the reviews over a part of [Interval]. An exchange's failure is no error:
// see [Reviewer.Unreviewed].
func (r *Reviewer) ReviewAll(ctx context.Context, accounts []Account) error {
	errs, isWanted := make([]error, len(accounts)), map[credential.Handle]bool{}
	round, atExchange, places := int(r.rounds.Add(1)-1), map[string]int{}, make([]int, len(accounts))
	for i, a := range accounts {
		isWanted[a.Credential], places[i] = true, atExchange[a.Profile]
		atExchange[a.Profile]++
	}
	var reviews sync.WaitGroup
	for i, a := range accounts {
		if i > 0 && wait.Sleep(ctx, min(maxPause, Interval*3/4/time.Duration(len(accounts)))) != nil || !r.cfg.Leads() {
			break
		}
		reviews.Go(func() { errs[i] = r.review(ctx, &review{Reviewer: r, account: a, round: round + 2*places[i]}) })
	}
	reviews.Wait()
	reviewErr := slicesx.First(errs, func(err error) bool { return err != nil })
	return errors.Join(reviewErr, r.deleteOldTransfers(ctx), r.cfg.DB.DeleteIf(ctx, kv.K(recordPrefix), func(value []byte) bool {
		known, err := kvjson.Decode[record](value)
		return err != nil || !isWanted[known.Credential]
	}))
}

// ReviewNow reviews an account between two rounds. An exchange's failure is left to the next round.
func (r *Reviewer) ReviewNow(ctx context.Context, a Account) error {
	return r.review(ctx, &review{Reviewer: r, account: a, isExtra: true})
}

// review is one review of an account.
type review struct {
	*Reviewer
	account  Account
	client   account.Client
	now      time.Time
	known    record
	isExtra  bool // it is part of no round
	round    int  // the accounts at an exchange are two rounds apart, so they have their turns one after the other
	pace     accountspec.ReviewPace
	complete detect.Reconciliation
	findings []detect.Finding
}

func (r *Reviewer) review(ctx context.Context, v *review) error {
	a := v.account
	busy, _ := r.busy.LoadOrStore(a.Credential, make(chan struct{}, 1))
	select {
	case busy.(chan struct{}) <- struct{}{}:
		defer func() { <-busy.(chan struct{}) }()
	case <-ctx.Done():
		return ctx.Err()
	}
	v.now = r.cfg.Clock().UTC()
	err := r.cfg.DB.View(ctx, func(tx *kv.Tx) error {
		v.known = record{Credential: a.Credential, Began: latest(a.KeyStored, v.now.Add(-detect.MaxReviewGap)).UTC().Truncate(time.Second)} // some exchanges state only whole seconds
		_, err := kvjson.Find(tx, recordKey(a.Credential), &v.known)
		return err
	})
	if err != nil {
		return err
	}
	if failure := v.read(ctx); errors.Is(failure, errNotDue) {
		return nil
	} else if failure == nil {
		v.known.Failures, v.known.Problem = 0, ""
	} else if !v.isExtra {
		text := failure.Error()
		v.known.Failures, v.known.Problem = v.known.Failures+1, strings.ToValidUTF8(text[:min(len(text), maxProblem)], "")
		if v.known.Failures == minFailures {
			v.reportFailures(ctx)
		}
	}
	if !r.cfg.Leads() {
		return nil
	}
	if err := v.raiseFindings(ctx); err != nil { // before the record, so that the next leader finds again what this one could not store
		return err
	}
	return r.cfg.DB.Update(ctx, func(tx *kv.Tx) error { return kvjson.Put(tx, recordKey(a.Credential), v.known) })
}

func (v *review) reportFailures(ctx context.Context) {
	if err := v.CheckKey(ctx, v.account.Credential); errors.Is(err, accountspec.ErrKeyRejected) {
		v.findings = append(v.findings, DeadKey(v.account.Credential, err.Error(), v.now))
		return
	}
	v.report(detect.Blind, "Warder cannot review the account of %s, so a takeover can go unnoticed. "+
		"Check the key's right to read, and the leader's connection to the exchange. It has failed to %s", v.account.Credential, v.known.Problem)
}

func (v *review) raiseFindings(ctx context.Context) error {
	for _, f := range v.findings {
		if err := v.cfg.Raise(ctx, f); err != nil {
			return err
		}
	}
	return nil
}

var errNotDue = errors.New("the account is reviewed in a later round")

// isDue reports whether something that was last read at a time is read in this round. A new leader counts the rounds from 0.
func (v *review) isDue(rounds int, lastRead time.Time) bool {
	return v.isExtra || v.round%rounds == 0 || lastRead.IsZero() || v.now.Sub(lastRead).Abs() >= time.Duration(rounds)*Interval+Interval/2
}

// read tries all readings, and returns the first failure. A reading that the exchange does not offer is none.
func (v *review) read(ctx context.Context) error {
	err := try(ctx, "the credential", func(ctx context.Context) (err error) {
		v.client, err = v.cfg.Open(ctx, v.account.Credential)
		return err
	})
	if err != nil {
		return err
	}
	v.pace = v.client.Profile.Account.ReviewPaceAmong(v.account.Peers)
	if v.known.Failures == 0 && !v.isDue(v.pace.Stride, v.known.OrdersRead) {
		return errNotDue
	}
	openErr := try(ctx, "the open orders", v.readOpenOrders) // first, so that no order is missed that is filled meanwhile
	endedErr := v.catchUp(ctx, "the ended orders", &v.known.OrdersRead, orderOverlap, v.readEndedOrders)
	if v.complete.Time = v.now; v.known.OrdersRead.Equal(v.now) {
		v.cfg.Collector.EndReview(v.account.Credential.String(), v.complete)
	}
	results := []error{
		openErr, endedErr,
		v.reviewOutflows(ctx),
		try(ctx, "the list of keys", v.readKeys),
		try(ctx, "the key's rights", v.readRights),
		try(ctx, "the account for its limits", func(ctx context.Context) error { return v.cfg.CheckReadings(ctx, v.account.Credential, v.client) }),
	}
	return slicesx.First(results, func(err error) bool { return err != nil })
}

func try(ctx context.Context, what string, read func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	if err := read(ctx); err != nil && !errors.Is(err, account.ErrUnsupported) {
		return fmt.Errorf("read %s: %w", what, err)
	}
	return nil
}

// startOf returns from when a reading looks. Its overlap with the last one covers the difference between clocks, and entries that the exchange lists late.
func (v *review) startOf(overlap time.Duration, lastRead time.Time) time.Time {
	return latest(v.known.Began, lastRead.Add(-overlap), v.now.Add(-detect.MaxReviewGap))
}

// catchUp reads what is new since the last complete reading. After failures, that can be more than the exchange lists. If only the usual
// period can be read, this review fails and the next one continues from here.
func (v *review) catchUp(ctx context.Context, what string, lastRead *time.Time, overlap time.Duration, read func(context.Context, time.Time) error) error {
	readSince := func(since time.Time) error {
		err := try(ctx, what, func(ctx context.Context) error {
			err := read(ctx, since)
			if err == nil && !lastRead.IsZero() && lastRead.Before(since) {
				v.report(detect.Blind, "Warder has not reviewed %s of %s from %s to %s. Look at that time in the exchange's own history.",
					what, v.account.Credential, lastRead.Format(time.RFC3339), since.Format(time.RFC3339))
				v.findings[len(v.findings)-1].Event = what + " " + lastRead.Format(time.RFC3339)
			}
			return err
		})
		if err == nil {
			*lastRead = v.now
		}
		return err
	}
	since, usual := v.startOf(overlap, *lastRead), v.startOf(overlap, v.now.Add(-Interval))
	err := readSince(since)
	if err != nil && v.known.Failures > 0 && usual.Sub(since) > Interval/2 {
		_ = readSince(usual) // err stays the review's failure
	}
	return err
}

func (v *review) report(kind detect.Kind, format string, args ...any) {
	v.findings = append(v.findings, detect.Finding{Kind: kind, Credential: v.account.Credential.String(), Time: v.now, Summary: fmt.Sprintf(format, args...)})
}

func latest(times ...time.Time) time.Time { return slices.MaxFunc(times, time.Time.Compare) }

// Failure says why an account is not reviewed.
type Failure struct {
	Credential credential.Handle
	Problem    string
}

// Unreviewed returns the accounts whose last two reviews have failed. Any node can call it.
func (r *Reviewer) Unreviewed(ctx context.Context) (failures []Failure, err error) {
	all, err := kvread.View(ctx, r.cfg.DB, func(tx *kv.Tx) ([]record, error) { return kvjson.List[record](tx, kv.K(recordPrefix)) })
	for i := range all {
		if all[i].Failures >= minFailures {
			failures = append(failures, Failure{all[i].Credential, all[i].Problem})
		}
	}
	return failures, err
}
