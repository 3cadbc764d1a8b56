package stubexchange

import (
	"cmp"
	"slices"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// fundingWallet is a wallet that no market trades from.
const fundingWallet = "funding"

// Withdraw withdraws an amount as if someone had used the exchange's website. The exchange must keep books, see [Server.Account].
func (s *Server) Withdraw(name, asset string, amount float64) {
	e := s.exchanges[slices.IndexFunc(s.exchanges, func(e exchange) bool { return e.name == name })]
	s.Account(name).Deposit(cmp.Or(e.withdrawsFrom, e.instruments[0].Wallet), asset, -amount)
}

// OpenOptionSpread adds an open order with several legs at Alpaca, as if someone had used the website. Its row has no symbol and no side.
func (s *Server) OpenOptionSpread() {
	s.Account("alpaca").Rest(engine.Order{Market: alpacaSpreads, Qty: 1, Price: 0.5})
}

// withdrawals returns what has left a wallet since a time, oldest first and with positive amounts.
func withdrawals(a *engine.Account, wallet string, since time.Time) (entries []engine.Entry) {
	for _, e := range a.Ledger(wallet, since) {
		if e.Type == engine.Transfer && e.Cause == "" && e.Amount < 0 {
			e.Amount = -e.Amount
			entries = append(entries, e)
		}
	}
	return entries
}

// addedKey is a further API key of an account. The exchange lists it, but does not accept it.
type addedKey struct {
	number         int
	exchange, name string
	created        time.Time
}

// AddKey creates an API key as if someone had used the exchange's website. Only Gate and Hyperliquid list keys.
func (s *Server) AddKey(exchange, name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.addedKeys = append(s.addedKeys, addedKey{len(s.addedKeys) + 1, exchange, name, time.Now()})
}

func (s *Server) keysAddedAt(exchange string) []addedKey {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(s.addedKeys), func(k addedKey) bool { return k.exchange != exchange })
}
