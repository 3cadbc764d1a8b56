package fix_test

import (
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"warder/daemon/trading/gateway/gatewaytest"
	"warder/daemon/trading/risk"
)

const cancelAll = "35=q|11=all|530=7"

// comeBack logs on with the number 32, so that the node asks for the bot's message 31.
func (n *memoryNode) comeBack(l gatewaytest.Lease, passed uint32) (bot, exchange *peer) {
	bot, exchange = n.connect(l, 32, "", journaled(yesterday, passed))
	exchange.answerLogon("34=41", 51)
	bot.expect("35=A")
	bot.expect("35=2|7=31")
	return bot, exchange
}

func TestOnlyItsNumberProvesAMessageFromBeforeTheLogonNew(t *testing.T) {
	for name, c := range map[string]struct {
		passed   uint32
		madeIn   time.Duration // by the bot's clock
		isMarked bool
	}{
		"a node has had it":        {31, -time.Second, true},
		"the clock was set back":   {31, time.Second, true},
		"the journal is cut short": {0, time.Second, true},
		"the bot does not mark it": {31, 0, false},
		"no node has had it":       {30, -time.Minute, true},
	} {
		for kind, message := range map[string]string{"order": order("a"), "mass cancellation": cancelAll} {
			t.Run(name+"/"+kind, func(t *testing.T) {
				inMemory(t, func(n *memoryNode, l gatewaytest.Lease) {
					bot, exchange := n.comeBack(l, c.passed)
					header := "|34=31"
					if c.isMarked {
						header += "|43=Y|122=" + inFIX(time.Now().Add(c.madeIn))
					}
					bot.send(message + header)
					if c.passed == 30 {
						exchange.expect(message + "|!43")
					} else {
						bot.expect("35=j|58~may have been executed")
						exchange.expectNothing()
					}
				})
			})
		}
	}
}

func TestACancellationBehindAGapIsSent(t *testing.T) {
	for name, end := range map[string]func(bot *peer){
		"the bot never fills it": func(bot *peer) { bot.expect("35=8|11=a|39=8|58~not sent") },
		"the bot logs out":       func(bot *peer) { bot.send("35=5") },
		"the bot leaves":         func(bot *peer) { bot.close() },
	} {
		t.Run(name, func(t *testing.T) {
			inMemory(t, func(n *memoryNode, l gatewaytest.Lease) {
				bot, exchange := n.comeBack(l, 31)
				bot.send(cancel("b"), order("a"), cancelAll)
				end(bot)
				exchange.expect(cancel("b"))
				exchange.expect(cancelAll)
			})
		})
	}
}

func TestAnOrderThatMayBeAnExitHasTwoMinutes(t *testing.T) {
	inMemory(t, func(n *memoryNode, l gatewaytest.Lease) {
		bot, exchange := n.logOn(l)
		time.Sleep(time.Minute)
		bot.behind = time.Minute
		for _, exit := range []string{"35=D|11=stop|55=X|54=2|38=1|40=3|99=90", "35=D|11=cover|55=X|54=1|38=1|40=1"} {
			bot.send(exit)
			exchange.expect(exit + sentAgo(time.Minute))
		}
	})
}

func TestAClockThatIsSetBackMakesNoOrderOld(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, bot, exchange := logOnAtCoinbase(t, "Y", http.Header{})
		bot.behind = 20 * time.Second
		bot.send(order("a"))
		exchange.expect(order("a") + sentAgo(0))

		// After a long silence, the step looks like a delay. The answer to a TestRequest tells them apart.
		bot.behind = 40 * time.Second
		for range 2 {
			time.Sleep(30 * time.Second)
			bot.send("35=0")
		}
		bot.expect("35=1|112=warder-clock")
		bot.send("35=0|112=warder-clock", order("b"))
		exchange.expect(order("b") + sentAgo(0))
	})
}

func TestAHaltHoldsForQueuedOrders(t *testing.T) {
	inMemory(t, func(n *memoryNode, l gatewaytest.Lease) {
		must(n.Risk.Halts.Halt(n.t.Context(), risk.Halt{Reason: "a test"}))
		bot, exchange := n.comeBack(l, 30)
		bot.send(order("a")+"|34=31|43=Y|122="+inFIX(time.Now()), cancel("b"))
		bot.expect("35=8|11=a|39=8|58~halt")
		exchange.expect(cancel("b"))
		exchange.expectNothing()
	})
}
