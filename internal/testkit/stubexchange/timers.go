package stubexchange

import (
	"strconv"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// timerRule says which values an exchange accepts for its cancel-all timer.
type timerRule struct {
	unit             time.Duration
	off, least, most int64
}

// The rules are those of the exchanges' API references. Where these name no largest value, it is that of a 32-bit number.
var (
	binanceTimer       = timerRule{time.Millisecond, 0, 1, 1<<31 - 1}
	bitgetTimer        = timerRule{time.Second, 0, 5, 60}
	gateTimer          = timerRule{time.Second, 0, 5, 1<<31 - 1}
	krakenTimer        = timerRule{time.Second, 0, 1, 86399}
	krakenFuturesTimer = timerRule{time.Second, 0, 1, 1<<31 - 1}
	kucoinTimer        = timerRule{time.Second, -1, 5, 86400}
	okxTimer           = timerRule{time.Second, 0, 10, 120}
)

// set arms or stops the timer for a market and symbol. It returns when the timer ends, which is the year 1970 for a stopped one.
func (rule timerRule) set(a *engine.Account, market, symbol, value string) (time.Time, error) {
	count, err := strconv.ParseInt(value, 10, 64)
	switch {
	case err == nil && count == rule.off:
		a.CancelAfter(market, symbol, 0)
		return time.Unix(0, 0), nil
	case err != nil || count < rule.least || count > rule.most:
		return time.Time{}, engine.ErrInvalid
	}
	return a.CancelAfter(market, symbol, time.Duration(count)*rule.unit), nil
}

func (c binanceCall) setTimer() (any, error) {
	i, err := c.Instrument(c.market, c.params.text("symbol"))
	if err == nil {
		_, err = binanceTimer.set(c.Account, c.market, i.Symbol, c.params.text("countdownTime"))
	}
	return object{"symbol": i.Symbol, "countdownTime": c.params.text("countdownTime")}, err
}

func (c bitgetCall) setTimer() Response {
	if _, err := bitgetTimer.set(c.account, "", "", c.text("countdown")); err != nil {
		return bitgetError("40017", "Parameter verification failed countdown")
	}
	return bitgetData("success")
}

func (c *gateCall) setTimer(symbol, timeout string) (any, error) {
	ends, err := gateTimer.set(c.Account, c.market, symbol, timeout)
	return object{"triggerTime": ends.UnixMilli()}, err
}

// krakenSetTimer returns the result of Kraken's spot and futures APIs, which is the same.
func krakenSetTimer(rule timerRule, a *engine.Account, timeout string) (object, error) {
	ends, err := rule.set(a, "", "", timeout)
	result := object{"currentTime": time.Now().UTC().Format(time.RFC3339), "triggerTime": "0"}
	if ends.Unix() > 0 {
		result["triggerTime"] = ends.UTC().Format(time.RFC3339)
	}
	return result, err
}

func (a kucoinAccount) setTimer(c kucoinCall) (any, error) {
	ends, err := kucoinTimer.set(a.Account, "spot", "", c.text("timeout"))
	return object{"currentTime": time.Now().Unix(), "triggerTime": ends.Unix()}, err
}

func (a okxAccount) setTimer(f fields) (object, error) {
	ends, err := okxTimer.set(a.Account, "", "", f.text("timeOut"))
	if err != nil {
		return nil, okxBadParameter("timeOut")
	}
	return object{"triggerTime": strconv.FormatInt(ends.Unix(), 10), "tag": "", "ts": strconv.FormatInt(time.Now().Unix(), 10)}, nil
}

// hyperliquidVolume returns the dollars that the account has traded. Its timer needs a million.
func hyperliquidVolume(a *engine.Account) string { return a.Setting("volume", "2000000.0") }
