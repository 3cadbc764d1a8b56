// Package reader gives a node one reader for each account at an exchange. The reader keeps what later callers may rely on, and lets
// callers share a read.
//
//	r := readers.Of(credential)
//	opened, err := r.Open(ctx)
//	orders, err := opened.OpenOrders(ctx, filter)
//
// An opened [Account] asks the exchange for each call, because the order of a caller's reads can be a safety rule. A caller that accepts an
// earlier answer says so with [Reader.Share]. A read is urgent if its context comes from [market.ForExit].
//
// The package starts no goroutine, and judges ages only by [Config.Clock].
package reader

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"warder/daemon/core/storage/cache"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/account"
)

// Source reads one account from its exchange. [account.Client] has these methods.
type Source interface {
	OpenOrders(context.Context, account.Filter) ([]trade.ListedOrder, error)
	Positions(context.Context, account.Filter) ([]trade.Position, error)
	LookUp(ctx context.Context, list, symbol, id string) (trade.ListedOrder, error)
	Recent(ctx context.Context, list, symbol string, since time.Time) ([]trade.ListedOrder, error)
	SearchRecent(ctx context.Context, list, symbol string, since time.Time, isWanted func(id string) bool) []trade.ListedOrder
	Equity(context.Context, account.Filter) (trade.Equity, error)
	Flows(ctx context.Context, filter account.Filter, since time.Time) ([]trade.Flow, error)
	Funds(ctx context.Context, assets []string) (map[string]trade.Balance, error)
	Splits(ctx context.Context, since time.Time) ([]trade.Split, error)
	Modes(context.Context) ([]string, error)
	Market(name string) *trade.Market
}

// FillSource is a [Source] that also lists the ended orders of all markets.
type FillSource interface {
	RecentFills(ctx context.Context, f account.Filter, since time.Time) ([]trade.ListedOrder, error)
}

// Config configures Readers. Every field is required.
type Config struct {
	// Open returns a credential's account, and the profile of its exchange.
	Open func(context.Context, credential.Handle) (Source, *broker.Profile, error)
	// Revision changes whenever the credential gets another key. It asks no exchange.
	Revision func(context.Context, credential.Handle) (uint64, error)
	Modes    ModeStore
	// SawOpenOrders gets each list of open orders. It must neither block nor keep them.
	SawOpenOrders func(credential.Handle, []trade.ListedOrder)
	// ExitContext bounds the wait of an exit that can go on without the answer.
	ExitContext func(context.Context) (context.Context, context.CancelFunc)
	Clock       func() time.Time
	Logger      *slog.Logger
}

// Readers has the readers of a node. It is safe for concurrent use.
type Readers struct {
	cfg Config
	all sync.Map // of *Reader, by credential
}

// New returns a node's readers.
func New(cfg Config) *Readers { return &Readers{cfg: cfg} }

// Of returns the reader of a credential's account.
func (s *Readers) Of(of credential.Handle) *Reader {
	r, ok := s.all.Load(of)
	if !ok {
		r, _ = s.all.LoadOrStore(of, &Reader{cfg: &s.cfg, of: of, answers: new(answers)})
	}
	return r.(*Reader)
}

// Credentials returns those that have a reader.
func (s *Readers) Credentials() (all []credential.Handle) {
	for of := range s.all.Range {
		all = append(all, of.(credential.Handle))
	}
	return all
}

// Forget drops the reader of a deleted credential.
func (s *Readers) Forget(of credential.Handle) { s.all.Delete(of) }

// keptEntries is how many entries each of a reader's caches certainly keeps.
const keptEntries = 1024

// Reader reads one account. It is safe for concurrent use.
type Reader struct {
	cfg *Config
	of  credential.Handle

	mu      sync.Mutex // guards the fields below, and the maps and queues of all answers
	answers *answers
	// What the node knows about orders only lets it recognize them. So it outlasts a new key, and need not be stored.
	entered   cache.Generations[position, time.Time]      // when the node last sent a futures entry
	presumed  cache.Generations[position, time.Time]      // see [Reader.HasPresumedFill]
	unnamed   cache.Generations[string, time.Time]        // by symbol; see [Reader.LastUnnamedExit]
	lists     cache.Generations[string, string]           // by ID; see [Reader.ListOf]
	postponed cache.Generations[position, time.Time]      // see [Reader.NotePostponed]
	exits     cache.Generations[string, trade.OrderFacts] // by ID; also the spot sales
	exitIDs   cache.Generations[orderName, string]
	entryIDs  cache.Generations[orderName, string] // apart, so that many entries push out no exit
	stops     []Stop                               // the oldest first
}

// answers is what the exchange has answered to one key. A read that began with an earlier key ends in that key's answers.
type answers struct {
	revision  uint64
	modes     account.ModeCache
	positions map[string]readPositions                            // by symbol
	funds     cache.Generations[string, map[string]trade.Balance] // by question; see [Reader.Funds]
	queues    cache.Generations[question, *queue]
}

// current returns the answers to the credential's present key.
func (r *Reader) current(ctx context.Context) *answers {
	revision, err := r.cfg.Revision(ctx, r.of)
	r.mu.Lock()
	defer r.mu.Unlock()
	if err == nil && revision != r.answers.revision || errors.Is(err, credential.ErrNotFound) {
		r.answers = &answers{revision: revision}
	}
	return r.answers
}

// Account is an account that is open for one reading. The reader learns from its answers.
type Account struct {
	Source
	Profile *broker.Profile
	reader  *Reader
	answers *answers
}

// Open opens the account for one reading.
func (r *Reader) Open(ctx context.Context) (Account, error) {
	answers := r.current(ctx)
	source, profile, err := r.cfg.Open(ctx, r.of)
	return Account{source, profile, r, answers}.WithModesUpTo(0), err
}

// WithModesUpTo lets the reading rely on modes that are younger than maxAge. The modes decide which requests it sends.
func (a Account) WithModesUpTo(maxAge time.Duration) Account {
	if client, ok := a.Source.(account.Client); ok {
		a.Source = client.WithModes(&a.answers.modes, maxAge)
	}
	return a
}

// Attach is [Reader.Open] with [Account.WithModesUpTo], for a job that needs all methods of a client or has a sender of its own.
func (r *Reader) Attach(ctx context.Context, client account.Client, modesAge time.Duration) account.Client {
	return client.WithModes(&r.current(ctx).modes, modesAge)
}

// OpenOrders is [account.Client.OpenOrders].
func (a Account) OpenOrders(ctx context.Context, f account.Filter) ([]trade.ListedOrder, error) {
	open, err := a.Source.OpenOrders(ctx, f)
	if err != nil {
		return open, err
	}
	a.reader.cfg.SawOpenOrders(a.reader.of, open)
	a.reader.mu.Lock()
	defer a.reader.mu.Unlock()
	for i := range open {
		a.reader.lists.Put(open[i].ID, open[i].List, keptEntries)
	}
	a.reader.noteListedStops(f, open)
	return open, nil
}

// ListOf returns the list in which the exchange has shown an open order to this node, or "".
func (r *Reader) ListOf(id string) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	list, _ := r.lists.Get(id)
	return list
}
