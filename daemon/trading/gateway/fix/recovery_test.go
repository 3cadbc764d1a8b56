package fix_test

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	protocol "warder/api/gateway"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/gateway/gatewaytest"
	"warder/daemon/trading/risk"
	"warder/keystore"
)

// journaled returns the headers of an agent whose journal ends with this position, and who has passed on the bot's messages up to a number.
func journaled(position protocol.FIXPosition, passed uint32) http.Header {
	return http.Header{protocol.FIXPositionHeader: {position.String()}, protocol.FIXJournalHeader: {fmt.Sprint(passed)}}
}

func inMemory(t *testing.T, test func(*memoryNode, gatewaytest.Lease)) {
	synctest.Test(t, func(t *testing.T) {
		n := newMemoryNode(t)
		test(n, n.Issue(time.Hour))
	})
}

// answerLogon answers the node's Logon with this number, and confirms that the exchange has all the node's numbers.
func (p *peer) answerLogon(fields string, number int) {
	p.t.Helper()
	isFirst := strings.Contains(p.expect("35=A|"+fields), "|34=1|")
	p.next = number
	p.send("35=A|98=0" + quiet)
	if !isFirst {
		p.expect("35=1|112=warder-ready")
		p.send("35=0|112=warder-ready")
	}
}

const fill = "35=8|11=a|37=oa|150=F|39=2"

var yesterday = protocol.FIXPosition{Received: 50, Sent: 40, BotReceived: 30, BotSent: 20}

func TestAFillWaitsAfterTheExchangeHasResetItsNumbers(t *testing.T) {
	for name, c := range map[string]struct {
		previous     protocol.FIXPosition
		number       int
		logon, toBot string
	}{
		"the bot has reset too":              {yesterday, 1, "34=1", "34=1|!141"},
		"yesterday had few messages":         {protocol.FIXPosition{Received: 1, Sent: 1, BotReceived: 1, BotSent: 1}, 1, "34=1", "34=1|!141"},
		"the agent knows nothing":            {protocol.FIXPosition{}, 1, "34=1", "34=1|!141"},
		"the bot has reset, and tried twice": {yesterday, 3, "34=41", "34=1|!141"},
		"the bot goes on":                    {yesterday, 31, "34=41", "34=21|!141"},
	} {
		t.Run(name, func(t *testing.T) {
			inMemory(t, func(n *memoryNode, l gatewaytest.Lease) {
				bot, exchange := n.connect(l, c.number, "", journaled(c.previous, 0))
				exchange.answerLogon(c.logon, 2)
				bot.expect("35=A|" + c.toBot)
				if c.number == 3 {
					bot.expect("35=2|7=1|16=0")
				}
				exchange.expect("35=2|7=1|16=1")
				exchange.send(fill + "|34=1|43=Y")
				bot.expect(fill)
			})
		})
	}
}

func TestABotThatBeginsAgainAloneGetsWhatItHasMissed(t *testing.T) {
	inMemory(t, func(n *memoryNode, l gatewaytest.Lease) {
		bot, exchange := n.connect(l, 1, "", journaled(yesterday, 0))
		exchange.expect("35=A|34=1")
		exchange.send("35=5|34=52|58=invalid Logon")
		exchange.close()
		exchange = n.accept("FIX.4.4", "VENUE", "FIRM")
		exchange.answerLogon("34=41", 53)
		bot.expect("35=A|34=1|!141")
		exchange.expect("35=2|7=51|16=52")
	})
}

func TestWhatTheEngineHasQueuedIsSentOrRejected(t *testing.T) {
	inMemory(t, func(n *memoryNode, l gatewaytest.Lease) {
		ago := func(seconds time.Duration) string { return "|43=Y|122=" + inFIX(time.Now().Add(-seconds*time.Second)) }
		bot, exchange := n.connect(l, 35, "|789=19", journaled(yesterday, 31))
		exchange.answerLogon("34=41", 51)
		bot.expect("35=A|34=21|!141")
		bot.expect("35=4|34=19|43=Y|36=22") // the agent replaces it
		bot.expect("35=2|7=31|16=0")
		bot.send(order("maybe-sent") + "|34=31" + ago(61))
		bot.expect("35=j|379=maybe-sent")
		bot.send(order("old") + "|34=32" + ago(121))
		bot.expect("35=8|11=old|39=8|58~too long")
		bot.send(cancel("a")+"|34=33"+ago(50), order("new")+"|34=34"+ago(1))
		exchange.expect(cancel("a"))
		exchange.expect(order("new") + "|!43")
	})
}

func TestNoQueuedOrderIsSentIfAnotherConnectionWasBetween(t *testing.T) {
	inMemory(t, func(n *memoryNode, l gatewaytest.Lease) {
		bot, exchange := n.connect(l, 32, "", journaled(yesterday, 30))
		exchange.expect("35=A|34=41")
		exchange.send("35=5|58=MsgSeqNum too low, expecting 44 but received 41")
		exchange.close()
		n.accept("FIX.4.4", "VENUE", "FIRM").answerLogon("34=44", 51)
		bot.expect("35=A")
		bot.expect("35=2|7=31")
		bot.send(order("a") + "|34=31|43=Y|122=" + inFIX(time.Now().Add(-3*time.Second)))
		bot.expect("35=j|379=a")
	})
}

func TestTheNextConnectionAsksForACancellationThatMayBeLost(t *testing.T) {
	inMemory(t, func(n *memoryNode, l gatewaytest.Lease) {
		bot, exchange := n.connect(l, 1, "", journaled(protocol.FIXPosition{}, 0))
		exchange.answerLogon("34=1", 1)
		bot.expect("35=A")
		placeOrder(bot, exchange, "a")
		bot.send(cancel("a"))
		exchange.expect(cancel("a"))
		exchange.close()
		bot.expect("35=5")
		if want := (protocol.FIXPosition{Received: 2, Sent: 3, BotReceived: 2, BotSent: 3}); bot.position != want {
			t.Errorf("the position is %v, want %v", bot.position, want)
		}
	})
}

// logOnAtCoinbase returns both peers after a Logon with this ResetSeqNumFlag.
func logOnAtCoinbase(t *testing.T, reset string, header http.Header) (n *memoryNode, bot, exchange *peer) {
	values := credential.Values{}
	for name, value := range map[string]string{"api_key": realUser, "secret": "c2VjcmV0IG9mIHRoZSBhY2NvdW50", "passphrase": realPassword} {
		values[name] = keystore.NewSecret([]byte(value))
	}
	n = newMemoryNodeFor(t, "coinbase-exchange", values)
	l := n.Issue(time.Hour)
	mac := hmac.New(sha256.New, must(base64.StdEncoding.DecodeString(l.Secret)))
	mac.Write([]byte(strings.Join([]string{inFIX(time.Now()), "A", "1", l.Key, "Coinbase", l.Passphrase}, "\x01")))
	bot = &peer{t: t, version: "FIXT.1.1", sender: l.Key, target: "Coinbase", next: 1}
	n.open(bot, "fix-ord.exchange.coinbase.com:6121", l,
		"35=A|98=0|1137=9|141="+reset+"|553="+l.Key+"|554="+l.Passphrase+"|95=44|96="+base64.StdEncoding.EncodeToString(mac.Sum(nil))+quiet, header)
	exchange = n.accept("FIXT.1.1", "Coinbase", realUser)
	exchange.answerLogon("34=1|141="+reset, 1)
	bot.expect("35=A|34=1")
	return n, bot, exchange
}

func TestCoinbaseResumesASession(t *testing.T) {
	for name, c := range map[string]struct {
		previous    protocol.FIXPosition
		first, next int
	}{
		"after the last report": {yesterday, 51, 52},
		"that it has reset":     {yesterday, 2, 3},
		"that is unknown":       {protocol.FIXPosition{}, 2, 3},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				_, bot, exchange := logOnAtCoinbase(t, "N", journaled(c.previous, 0))
				if c.previous.BotSent != 0 {
					bot.expect("35=4|34=2|!43|123=Y|36=21")
				}
				exchange.send(fmt.Sprint("35=4|123=Y|36=", c.next))
				exchange.expect(fmt.Sprintf("35=2|34=2|7=%d|16=%[1]d", c.first))
				exchange.next = c.next
				exchange.send(fmt.Sprint(fill, "|43=Y|34=", c.first), accepted("b"))
				bot.expect(fmt.Sprint(fill, "|97=Y|34=", max(c.previous.BotSent, 1)+1))
				bot.expect(accepted("b") + "|!97")
			})
		})
	}
}

func sentAgo(age time.Duration) string { return "|52=" + inFIX(time.Now().Add(-age)) }

func TestTheExchangeSeesTheAgeOfAnOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, bot, exchange := logOnAtCoinbase(t, "Y", http.Header{})
		const exit = "35=D|11=exit|55=BTC-USD|54=2|38=1|40=1"
		time.Sleep(3 * time.Second)
		bot.behind = 3 * time.Second // as after a pause of the node
		bot.send(order("a"))
		exchange.expect(order("a") + sentAgo(3*time.Second))
		time.Sleep(17 * time.Second)
		bot.behind = 20 * time.Second
		bot.send(order("b"), exit)
		bot.expect("35=8|11=b|39=8|58~too long")
		exchange.expect(exit + sentAgo(20*time.Second))
		bot.behind = time.Hour
		bot.send(cancel("a"))
		exchange.expect(cancel("a") + sentAgo(0))
		exchange.behind = 5 * time.Second
		exchange.send(accepted("a"))
		bot.expect(accepted("a") + sentAgo(5*time.Second))
	})
}

func TestTheTimeInsideTheNodeAgesOnlyEntries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, bot, exchange := logOnAtCoinbase(t, "Y", http.Header{})
		n.slowDownOrders()
		bot.send(order("a"), "35=D|11=exit|55=BTC-USD|54=2|152=10|40=1")
		for _, age := range []time.Duration{4 * time.Second, 0} {
			if got := exchange.expect("35=D"); !strings.Contains(got, sentAgo(age)) {
				t.Errorf("the exchange has got %s, want %s", got, sentAgo(age))
			}
		}
	})
}

func TestAWrongClockMakesNoOrderOld(t *testing.T) {
	for name, behind := range map[string][2]time.Duration{"slow": {time.Minute, time.Minute}, "fast, and corrected": {-4 * time.Second, 0}} {
		t.Run(name, func(t *testing.T) {
			inMemory(t, func(n *memoryNode, l gatewaytest.Lease) {
				bot := &peer{t: n.t, version: "FIX.4.4", sender: "BOT", target: "WARDER", next: 1, behind: behind[0]}
				n.open(bot, address, l, "35=A|98=0|553="+l.Key+"|554="+l.Secret+quiet, http.Header{})
				exchange := n.accept("FIX.4.4", "VENUE", "FIRM")
				exchange.answerLogon("34=1", 1)
				bot.expect("35=A")
				bot.behind = behind[1]
				bot.send(order("a"))
				exchange.expect(order("a") + sentAgo(0))
			})
		})
	}
}

func TestARefusedChangeStatesTheOrdersStatus(t *testing.T) {
	inMemory(t, func(n *memoryNode, l gatewaytest.Lease) {
		bot, exchange := n.logOn(l)
		placeOrder(bot, exchange, "a")
		exchange.send("35=8|11=a|37=oa|150=F|39=1", "35=8|11=a|37=NONE|150=8|39=8")
		bot.expect("39=1")
		bot.expect("39=8") // for another order with the same ID
		must(n.Risk.Halts.Halt(n.t.Context(), risk.Halt{Reason: "a test"}))
		const change = "35=G|11=b|55=BTC-USD|54=1|152=20|40=1|"
		bot.send(change+"37=oa", change+"41=unknown")
		bot.expect("35=9|11=b|37=oa|39=1|434=2|58~halt")
		bot.expect("35=j|379=b|372=G|!39|58~halt")
		exchange.send(accepted("c"))
		bot.expect(accepted("c"))
		bot.send(cancel("c") + "|9999=x")
		bot.expect("35=9|41=c|37=oc|39=0|434=1")
	})
}

func TestACancellationCanRepeatWhatDescribesItsOrder(t *testing.T) {
	inMemory(t, func(n *memoryNode, l gatewaytest.Lease) {
		bot, exchange := n.logOn(l)
		for _, message := range []string{cancel("a") + "|526=s", cancel("a") + "|48=X|22=8", "35=q|11=q|530=1|48=X|22=8", "35=H|11=a|526=s|48=X|22=8"} {
			bot.send(message)
			exchange.expect(message)
		}
	})
}
