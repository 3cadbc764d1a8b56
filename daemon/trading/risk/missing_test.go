package risk_test

import (
	"testing"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/trading/risk"
	"warder/internal/testkit/memnet"
)

// openWithFiveOfEightCoins returns an account in which the bot has five coins, and the owner three.
func openWithFiveOfEightCoins(t *testing.T) (*exchange, *risk.Controls) {
	e, n := openWithBalance(t, risk.Limit{}, 30)
	e.trade(n, spot("buy", 50))
	e.setBalance(80)
	e.readFor(n, 3*time.Minute)
	return e, n
}

// withdrawTo lowers the balance, and returns at the reading that takes the missing coins from the bot.
func (e *exchange) withdrawTo(n *risk.Controls, tenths int64) {
	e.t.Helper()
	e.setBalance(tenths)
	for range 3 {
		e.wait(time.Minute)
		if held := e.status(n).Coins; len(held) == 0 || held[0].Qty == e.balances["BTC"] {
			break
		}
	}
	e.want(n, tenths, 0, "have left the account")
}

func TestCoinsThatComeBackAreTheBotsAgain(t *testing.T) {
	for name, c := range map[string]struct {
		pause   time.Duration
		balance string
		isBack  bool
	}{
		"the balance was wrong": {time.Minute, "8", true},
		"a hundredth more":      {time.Minute, "8.05", true},
		"a hundredth less":      {time.Minute, "7.95", true},
		"the owner deposits":    {time.Minute, "8.06", false},
		"only some come back":   {time.Minute, "7.94", false},
		"without the owner's":   {time.Minute, "5", false},
		"after 15 minutes":      {15 * time.Minute, "8", true},
		"a second later":        {15*time.Minute + time.Second, "8", false},
		"much later":            {2 * time.Hour, "8", false},
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				e, n := openWithFiveOfEightCoins(t)
				e.withdrawTo(n, 0)
				e.wait(c.pause)
				e.price, e.balances = 90, map[string]money.Amount{"BTC": amount(t, c.balance)}
				if !c.isBack {
					e.refuse(n, spot("sell", 1), ownCoins)
					e.refuse(n, spot("buy", 1), "have left the account")
					return
				}
				e.refuse(n, spot("sell", 51), ownCoins)
				e.want(n, 50, 50, "are in the account again")
				e.trade(n, spot("sell", 50))
				e.trade(n, spot("buy", 1))
			})
		})
	}
}

func TestTimeForCoinsToComeBackBeginsWhenTheFirstAreMissing(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for pause, refusal := range map[time.Duration]string{15 * time.Minute: "", 16 * time.Minute: ownCoins} {
			e, n := openWithFiveOfEightCoins(t)
			e.withdrawTo(n, 20)
			first := e.now()
			e.withdrawTo(n, 0)
			e.setTime(first.Add(pause))
			e.setBalance(80)
			e.refuse(n, spot("sell", 50), refusal)
		}
	})
}
