package engine

import "time"

// timer cancels the open orders of a market and symbol when it ends.
type timer struct {
	*time.Timer
	ends time.Time
}

type timerKey struct{ market, symbol string }

// CancelAfter cancels the open orders of a market and symbol after the timeout, unless it is called again for them. An empty market or
// symbol selects all. A timeout of 0 stops the timer. CancelAfter returns when the timer ends, or the zero time.
func (a *Account) CancelAfter(market, symbol string, timeout time.Duration) time.Time {
	defer a.lock()()
	key := timerKey{market, symbol}
	if old, exists := a.timers[key]; exists {
		old.Stop()
		delete(a.timers, key)
	}
	if timeout > 0 {
		a.timers[key] = timer{time.AfterFunc(timeout, func() { a.Cancel(Filter{Market: market, Symbol: symbol}) }), time.Now().Add(timeout)}
	}
	return a.timers[key].ends
}

// ArmedTimers returns how many timers of [Account.CancelAfter] are running.
func (a *Account) ArmedTimers() (count int) {
	defer a.lock()()
	for _, t := range a.timers {
		if time.Now().Before(t.ends) {
			count++
		}
	}
	return count
}
