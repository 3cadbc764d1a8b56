package fix_test

import (
	"fmt"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	protocol "warder/api/gateway"
	"warder/daemon/trading/gateway/gatewaytest"
)

const missedNews = "35=B|148=Warder: reports may be missing|33=1|58~ask for the status"

// withoutJournal returns the headers of an agent that has no journal yet, as with a new directory.
func withoutJournal() http.Header { return journaled(protocol.FIXPosition{}, 0) }

// tradeAndLeave has the bot send the messages 1 and 2, and get 1 and 2. The exchange's message 3 comes after the bot has left.
func (n *memoryNode) tradeAndLeave(l gatewaytest.Lease) {
	bot, exchange := n.connect(l, 1, "", withoutJournal())
	exchange.answerLogon("34=1", 1)
	bot.expect("35=A")
	bot.send(order("a"))
	exchange.expect(order("a"))
	synctest.Wait() // the node counts the order as handled after it has sent it, and the next report carries that count
	exchange.send(accepted("other"))
	bot.expect(accepted("other"))
	bot.close()
	time.Sleep(time.Second)
	exchange.send(accepted("a"))
	exchange.expectEnd()
	time.Sleep(time.Minute)
}

func TestANewLeaseContinuesTheSession(t *testing.T) {
	inMemory(t, func(n *memoryNode, l gatewaytest.Lease) {
		n.tradeAndLeave(l)
		bot, exchange := n.connect(n.Issue(time.Hour), 4, "", withoutJournal())
		exchange.answerLogon("34=3", 5)
		bot.expect("35=A|!141")
		bot.expect("35=2|7=3")
		exchange.expect("35=2|7=3|16=4")
		exchange.send(accepted("a")+"|34=3|43=Y", fill+"|34=4|43=Y")
		bot.expect(accepted("a") + "|97=Y")
		bot.expect(fill + "|97=Y")

		bot.send(order("b") + "|34=3|43=Y|122=" + inFIX(time.Now()))
		bot.expect("35=j|379=b|58~may have been executed")
		bot.send("35=2|7=2|16=2")
		bot.expect(accepted("other") + "|34=2|43=Y")
		exchange.expectNothing()
	})
}

func TestTheBotIsToldIfNobodyKnowsWhatItHasMissed(t *testing.T) {
	for name, c := range map[string]struct {
		number      int
		hasBeenHere bool
	}{"the node is new too": {3, false}, "the bot begins again": {1, false}, "another node was between": {3, true}} {
		t.Run(name, func(t *testing.T) {
			inMemory(t, func(n *memoryNode, l gatewaytest.Lease) {
				if c.hasBeenHere {
					n.tradeAndLeave(l)
				}
				bot, exchange := n.connect(l, c.number, "", withoutJournal())
				exchange.expect("35=A")
				exchange.send("35=5|58=MsgSeqNum too low, expecting 44")
				exchange.close()
				exchange = n.accept("FIX.4.4", "VENUE", "FIRM")
				exchange.answerLogon("34=44", 51)
				bot.expect("35=A|34=1")
				bot.expect(missedNews)
				exchange.expectNothing() // the bot would get fills that it has counted
			})
		})
	}
}

func TestTheBotIsToldIfOnlyTheLostJournalHadItsReports(t *testing.T) {
	inMemory(t, func(n *memoryNode, l gatewaytest.Lease) {
		bot, exchange := n.connect(l, 31, "", journaled(yesterday, 30))
		exchange.answerLogon("34=41", 51)
		bot.expect("35=A|34=21")
		bot.close()
		exchange.expectEnd()
		time.Sleep(time.Second)

		bot, exchange = n.connect(l, 32, "", withoutJournal())
		exchange.answerLogon("34=43", 53)
		bot.expect("35=A|!141")
		bot.send("35=2|7=20|16=0")
		bot.expect("35=4|34=20")
		bot.expect(missedNews)
	})
}

func TestANewLeaseContinuesAfterRefusedLogons(t *testing.T) {
	inMemory(t, func(n *memoryNode, l gatewaytest.Lease) {
		n.tradeAndLeave(l)
		bot, exchange := n.connect(n.Issue(time.Hour), 9, "", withoutJournal()) // the engine has counted three Logouts, and answered them
		exchange.answerLogon("34=3", 4)
		bot.expect("35=A|34=11|!141")
		bot.expect("35=2|7=3")
		bot.send("35=2|7=6|16=0")
		bot.expect("35=4|34=6")
		bot.expect(missedNews)
		exchange.expect("35=2|7=3|16=3")
		exchange.send(fill + "|34=3|43=Y")
		bot.expect(fill)
	})
}

func TestAnotherNameContinuesNoSession(t *testing.T) {
	inMemory(t, func(n *memoryNode, l gatewaytest.Lease) {
		n.tradeAndLeave(l)
		bot, exchange := n.connect(l, 7, "|50=desk", withoutJournal())
		exchange.answerLogon("34=7", 1)
		bot.expect("35=A|34=1")
	})
}

func TestTheBotIsToldOfAResetThatItHasNotAskedFor(t *testing.T) {
	inMemory(t, func(n *memoryNode, l gatewaytest.Lease) {
		bot, exchange := n.connect(l, 31, "", journaled(yesterday, 30))
		exchange.expect("35=A|34=41")
		exchange.send("35=A|98=0|141=Y" + quiet)
		bot.expect("35=A|34=21")
		bot.expect(missedNews)
	})
}

func TestReportsBehindAGapThatStaysReachTheBot(t *testing.T) {
	inMemory(t, func(n *memoryNode, l gatewaytest.Lease) {
		bot, exchange := n.logOn(l)
		exchange.send(accepted("b")+"|34=3", fill+"|34=5")
		exchange.expect("35=2|7=2|16=2")
		time.Sleep(11 * time.Second)
		exchange.expect("35=1")
		exchange.next = 6
		exchange.send("35=0|112=TEST")
		exchange.expect("35=2|7=2|16=5")
		bot.expect(missedNews)
		bot.expect(accepted("b"))
		bot.expect(fill)

		for range 2 {
			exchange.send(accepted("a")+"|34=2|43=Y", accepted("b")+"|34=3|43=Y", "35=4|34=4|43=Y|123=Y|36=5", fill+"|34=5|43=Y")
		}
		if bot.expect(accepted("a") + "|97=Y"); bot.position.Received != 6 {
			t.Errorf("the next connection would begin after %d", bot.position.Received)
		}
		placeOrder(bot, exchange, "c")
	})
}

func TestTheNextConnectionAsksForAGapThatASilentExchangeHasLeft(t *testing.T) {
	inMemory(t, func(n *memoryNode, l gatewaytest.Lease) {
		bot, exchange := n.logOn(l)
		exchange.send(fill + "|34=3")
		exchange.expect("35=2|7=2|16=2")
		time.Sleep(15 * time.Second)
		exchange.close()
		if bot.expect("35=5"); bot.position.Received != 1 {
			t.Errorf("the next connection would begin after %d", bot.position.Received)
		}
	})
}

func TestReportsBehindAGapReachTheBotIfNoConnectionCanAskAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, bot, exchange := logOnAtCoinbase(t, "Y", http.Header{})
		exchange.send(fill + "|34=3")
		exchange.expect("35=2|7=2|16=2")
		exchange.close()
		bot.expect(missedNews)
		bot.expect(fill)
		bot.expect("35=5")
	})
}

func TestAQueuedEntryKeepsItsAge(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, bot, exchange := logOnAtCoinbase(t, "Y", http.Header{})
		time.Sleep(55 * time.Second)
		bot.send("35=0|34=5")
		bot.expect("35=2|7=2")
		const exit = "35=D|11=exit|55=BTC-USD|54=2|38=1|40=1"
		queued := func(number int, age time.Duration) string {
			return fmt.Sprintf("|34=%d|43=Y|122=%s", number, inFIX(time.Now().Add(-age)))
		}
		bot.send(order("old")+queued(2, 50*time.Second), exit+queued(3, 40*time.Second), order("a")+queued(4, 10*time.Second))
		bot.expect("35=8|11=old|39=8|58~too long")
		exchange.expect(exit + sentAgo(0)) // as the engine has written it
		exchange.expect(order("a") + sentAgo(10*time.Second))
	})
}
