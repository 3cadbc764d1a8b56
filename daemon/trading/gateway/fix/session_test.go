package fix_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"warder/api/client"
	protocol "warder/api/gateway"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/risk"
	"warder/internal/testkit/memnet"
)

func TestEachSessionHasItsOwnNumbers(t *testing.T) {
	for setting, version := range map[string]string{"4.2": "FIX.4.2", "4.4": "FIX.4.4", "5.0SP2": "FIXT.1.1"} {
		t.Run(setting, func(t *testing.T) {
			t.Parallel()
			memnet.Test(t, func(t *testing.T) {
				fields := quiet + "|141=Y"
				if version == "FIXT.1.1" {
					fields += "|1137=9"
				}
				bot, exchange := newNodeFor(t, setting, version).logOn(fields)
				bot.send(order("a") + "|9999=unknown")
				bot.expect("35=8|34=2|11=a|39=8|150=8|58~9999")
				bot.send("35=U1|11=x")
				bot.expect("35=j|34=3|45=3|372=U1")
				bot.send("35=j|45=3|380=3", order("b"))
				exchange.expect(order("b") + "|34=2")
				exchange.send("35=3|45=2|58=not for " + realPassword)
				bot.expect("35=3|34=4|45=5|58~not for")

				bot.send(order("c"), "35=5")
				exchange.expect(order("c") + "|34=3")
				exchange.send(accepted("c"))
				exchange.expect("35=5|34=4")
				exchange.send("35=5")
				bot.expect(accepted("c") + "|34=5")
				bot.expect("35=5|34=6|!58")
				bot.expectEnd()
				exchange.expectEnd()
			})
		})
	}
}

func TestResendsNeverRepeatAnOrder(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		bot, exchange := newNode(t).logOn(quiet)
		before := inFIX(time.Now())
		placeOrder(bot, exchange, "a")
		exchange.send("35=2|7=1|16=0")
		exchange.expect("35=4|34=1|43=Y|123=Y|36=3")

		bot.send(order("a") + "|34=2|43=Y|122=" + before)
		bot.expectNothing()
		for _, flag := range []string{"|43=Y|122=" + inFIX(time.Now().Add(time.Second)), "|97=Y"} {
			bot.send(order("a") + flag)
			bot.expect("35=j|379=a|!39|58~may have been executed")
		}
		bot.send(cancel("a") + "|97=Y")
		exchange.expect(cancel("a") + "|!97")

		// The bot leaves out two numbers. It fills one with the old order, and one with an order that it has never sent.
		gap := bot.next
		bot.next += 2
		bot.send(order("c"))
		bot.expect(fmt.Sprintf("35=2|7=%d|16=0", gap))
		bot.send(fmt.Sprintf("%s|34=%d|43=Y|122=%s", order("a"), gap, before))
		bot.expect("35=j|379=a")
		later := inFIX(time.Now().Add(time.Second))
		bot.send(fmt.Sprintf("%s|34=%d|43=Y|122=%s", order("b"), gap+1, later), fmt.Sprintf("%s|34=%d|43=Y|122=%s", order("c"), gap+2, later))
		exchange.expect(order("b") + "|!43|!122")
		exchange.expect(order("c"))
		bot.expectNothing()
		exchange.expectNothing()
	})
}

func TestTheBotGetsItsReportsAgain(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		bot, exchange := newNode(t).logOn(quiet)
		placeOrder(bot, exchange, "a")
		bot.expectNothing()
		bot.send("35=2|7=1|16=0")
		bot.expect("35=4|34=1|123=Y|36=2")
		bot.expect(accepted("a") + "|34=2|43=Y|122~2")
		bot.expect("35=4|34=3|123=Y|36=4")
		exchange.expectNothing()
	})
}

func TestAGapOfTheExchangeIsFilledInOrder(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		bot, exchange := newNode(t).logOn(quiet)
		exchange.next = 4
		exchange.send(accepted("b"))
		exchange.expect("35=2|7=2|16=3")
		exchange.send(accepted("a")+"|34=2|43=Y", accepted("a")+"|34=2|43=Y", "35=4|34=3|43=Y|123=Y|36=5")
		bot.expect(accepted("a") + "|34=2|!43|!97")
		bot.expect(accepted("b") + "|34=3")
		exchange.send(accepted("c") + "|34=2")
		exchange.expect("35=5|58~too low")
		bot.expect("35=5|58~too low")
	})
}

func TestABotWithLastingNumbersReconnects(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newNode(t)
		first, exchange := n.logOn(quiet)
		placeOrder(first, exchange, "a")
		first.close()
		exchange.expectEnd() // without a Logout, so that a cancel on disconnect fires

		bot, wait := n.dial(first.next, quiet, client.FIXSessionRequest{Position: first.position})
		exchange = n.accept()
		exchange.expect("35=A|34=3|!141")
		exchange.send("35=5|34=4|58=MsgSeqNum too low, expecting 7 but received 3")
		exchange.close()
		exchange = n.accept()
		exchange.expect("35=A|34=7|!141")
		exchange.next = 5
		exchange.send("35=A|98=0" + quiet)
		n.await(wait)
		bot.expect("35=A|34=1|141=Y")
		bot.next = 1
		bot.send("35=A|98=0|141=Y"+quiet, order("b")) // QuickFIX for C++ confirms the reset

		exchange.expect("35=1")
		exchange.expect("35=2|7=3|16=4")
		exchange.send("35=8|34=3|43=Y|11=a|150=F|39=2", "35=4|34=4|43=Y|123=Y|36=5", "35=2|7=8|16=0")
		bot.expect("35=8|34=2|11=a|39=2|97=Y")
		exchange.expect("35=4|34=8|36=10") // the order has waited, or this would cover it
		exchange.expect("35=1|112=warder-ready")
		exchange.send("35=0|112=warder-ready")
		exchange.expect(order("b") + "|34=11")
		exchange.send(accepted("b"))
		bot.expect(accepted("b") + "|!97")
		if want := (protocol.FIXPosition{Received: 8, Sent: 11}); bot.position != want {
			t.Errorf("the position is %v, want %v", bot.position, want)
		}
	})
}

func TestAnExchangeThatHangsUpGetsAHigherNumber(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newNode(t)
		bot, wait := n.dial(40, quiet, client.FIXSessionRequest{})
		exchange := n.accept()
		exchange.expect("35=A|34=40")
		exchange.close()
		exchange = n.accept()
		exchange.expect("35=A|34=100040")
		exchange.send("35=A|98=0" + quiet)
		n.await(wait)
		bot.expect("35=A|34=1|141=Y")
		bot.expectNothing() // with the number 41, as from an engine that ignores the reset
	})
}

func expectRefusal(t *testing.T, wait func() error, outcome protocol.Outcome, text string) {
	t.Helper()
	err := wait()
	if refused, ok := errors.AsType[*client.SocketRefusedError](err); !ok || refused.Outcome != outcome || !strings.Contains(refused.Message, text) ||
		strings.Contains(refused.Message, realPassword) {
		t.Errorf("got %#v, want the outcome %s with %q", err, outcome, text)
	}
}

func TestARefusedLogonHasItsReason(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newNode(t)
		for _, c := range []struct{ fields, address, want string }{
			{quiet + "|554=wrong", address, "not signed with the lease"},
			{"|108=0", address, "HeartBtInt"},
			{quiet + "|925=newpassword", address, "925"},
			{quiet, "other.example.com:9000", "the credential is for the FIX gateway at " + address},
		} {
			_, wait := n.dial(1, c.fields, client.FIXSessionRequest{Address: c.address})
			expectRefusal(t, wait, protocol.Refused, c.want)
		}
		if len(n.dialed) > 0 {
			t.Fatal("the node has connected for a refused Logon")
		}
		_, wait := n.dial(1, quiet, client.FIXSessionRequest{})
		exchange := n.accept()
		exchange.expect("35=A")
		exchange.send("35=5|58=" + realPassword + " has expired")
		expectRefusal(t, wait, protocol.Answered, "has expired")
		exchange.expectEnd()
	})
}

func TestSubIDsAppearOnceInEachMessage(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newNode(t)
		bot, wait := n.dial(1, quiet+"|50=desk", client.FIXSessionRequest{})
		exchange := n.accept()
		exchange.expect("35=A|50=desk")
		exchange.send("35=A|57=desk|98=0"+quiet, "35=1|112=a", "35=B|57=desk|50=news|148=hello")
		n.await(wait)
		for _, text := range []string{bot.expect("35=A"), bot.expect("35=B|50=news")} {
			if strings.Count(text, "|57=desk|") != 1 {
				t.Errorf("the bot has got %s", text)
			}
		}
		exchange.expect("35=0|50=desk")
	})
}

func TestABotThatDoesNotReadLosesItsSession(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		_, exchange := newNode(t).logOn(quiet)
		news := "35=B|148=" + strings.Repeat("x", 500_000)
		for sent := 0; exchange.write(exchange.encode(news)) == nil; sent++ {
			if sent > 200 { // more than the buffers of the sockets
				t.Fatal("the node goes on reading")
			}
		}
	})
}

func TestTheAgentsTokenStaysAwayFromTheExchange(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newNode(t)
		bot, wait := n.dial(1, quiet+"|57=TOKEN", client.FIXSessionRequest{HasToken: true})
		exchange := n.accept()
		exchange.expect("35=A|!57")
		exchange.send("35=A|98=0" + quiet)
		n.await(wait)
		bot.expect("35=A|50=TOKEN")
		bot.send(order("a") + "|57=TOKEN")
		exchange.expect(order("a") + "|!57")
	})
}

func TestASlowOrderHoldsUpOnlyWhatDependsOnIt(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newNode(t)
		n.limitTurnover(1000)
		bot, exchange := n.logOn(quiet)
		n.prices.Lock()
		bot.send(order("slow"), cancel("slow"), "35=q|11=all|530=7", cancel("old"))
		exchange.expect(cancel("old"))
		bot.expectNothing()
		exchange.expectNothing()
		n.prices.Unlock()
		exchange.expect(order("slow"))
		exchange.expect(cancel("slow"))
		exchange.expect("35=q")
	})
}

//suite:race
func TestAFullQueueRefusesOrdersButNoCancellation(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newNode(t)
		n.limitTurnover(1000)
		bot, exchange := n.logOn(quiet)
		n.prices.Lock()
		defer n.prices.Unlock()
		for i := range 40 {
			bot.send(order(fmt.Sprint(i)) + "|58=" + strings.Repeat("x", 1+60_000*min(i, 1)))
		}
		bot.expect("35=8|39=8|58~too many messages")
		bot.send(cancel("old"))
		exchange.expect(cancel("old"))
		exchange.close()
	})
}

func TestAnOrderWithoutAnAnswerCounts(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newNode(t)
		n.limitTurnover(15)
		bot, exchange := n.logOn(quiet)
		bot.send(order("a"))
		exchange.expect(order("a"))
		exchange.close()
		bot.expect("35=5|58~check your orders") // and no refusal before it
		bot.expectEnd()

		bot, exchange = n.logOn(quiet)
		bot.send(order("b"))
		bot.expect("35=8|11=b|39=8|58~limit")
		exchange.expectNothing()
		var outcomes []string
		for _, record := range n.access.AuditRecords(t) {
			outcomes = append(outcomes, fmt.Sprintf("%+v", record))
		}
		if all := strings.Join(outcomes, "\n"); !strings.Contains(all, "/"+address+":D") || !strings.Contains(all, string(protocol.Unknown)) {
			t.Errorf("the audit log lacks the order or its outcome:\n%s", all)
		}
	})
}

func TestAHaltKeepsTheSessionOpenForCancellations(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newNode(t)
		bot, exchange := n.logOn(quiet)
		placeOrder(bot, exchange, "a")
		must(n.risk.Halts.Halt(t.Context(), risk.Halt{Reason: "a test"}))
		bot.send("35=E|66=list|394=3|68=2|73=2|11=b|55=BTC-USD|54=1|152=10|40=1|11=c|55=BTC-USD|54=2|152=10|40=1")
		bot.expect("35=8|11=b|39=8|58~halt")
		bot.expect("35=8|11=c|39=8|58~halt")
		bot.send(cancel("a"))
		exchange.expect(cancel("a"))
		if users := n.relay.Users(); len(users) != 1 || users[0].Credential != n.credential {
			t.Errorf("the users are %v", users)
		}
	})
}

func TestTheNodeLogsOutOnBothSides(t *testing.T) {
	for want, cause := range map[string]func(*node){
		"no policy permits": func(n *node) { n.access.PutPolicy(n.t, "default", `forbid (principal, action, resource);`) },
		"has changed": func(n *node) {
			values := credentialValues("4.4")
			values["api_key"] = values["target_comp_id"]
			must(n.credentials.Rotate(n.t.Context(), n.credential, values, 0, time.Now()))
		},
		"is stopping": func(n *node) { n.stop() },
		"credential not found": func(n *node) {
			if _, err := n.credentials.Delete(n.t.Context(), n.credential, credential.Deletion{}, time.Now()); err != nil {
				n.t.Error(err)
			}
		},
	} {
		t.Run(want, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				n := newNode(t)
				bot, exchange := n.logOn(quiet)
				cause(n)
				exchange.expect("35=5")
				exchange.send("35=5")
				bot.expect("35=5|58~" + want)
				bot.expectEnd()
				exchange.expectEnd()
			})
		})
	}
}

func TestASessionKeepsAReplacedKeyForItsGracePeriod(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const grace = 10 * time.Second
		n := newNode(t)
		bot, exchange := n.logOn(quiet)
		values := credentialValues("4.4")
		values["api_key"] = values["target_comp_id"]
		must(n.credentials.Rotate(t.Context(), n.credential, values, grace, time.Now()))
		time.Sleep(grace - time.Second)
		bot.send(order("a"))
		exchange.expect(order("a"))
		exchange.send(accepted("a"))
		bot.expect(accepted("a"))

		exchange.expect("35=5")
		exchange.send("35=5")
		bot.expect("35=5|58~has changed")
	})
}

func TestAFaultEndsOnlyItsSession(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newNode(t)
		other, otherExchange := n.logOn(quiet)
		for want, message := range map[string]func(*peer) []byte{
			"the limit":   func(*peer) []byte { return []byte("8=FIX.4.4\x019=65537\x01") },
			"BeginString": func(*peer) []byte { return []byte("8=FIX.4.1\x01") },
			"too low":     func(p *peer) []byte { return p.encode(order("a") + "|34=1") },
			"MsgSeqNum":   func(p *peer) []byte { return p.encode(order("a") + "|34=99999999999") },
		} {
			bot, exchange := n.logOn(quiet)
			if err := bot.write(message(bot)); err != nil {
				t.Fatal(err)
			}
			exchange.expect("35=5")
			exchange.close()
			bot.expect("35=5|58~" + want)
			bot.expectEnd()
		}
		bot, exchange := n.logOn(quiet)
		if err := exchange.write([]byte("8=FIX.4.4\x019=9999999\x01")); err != nil {
			t.Fatal(err)
		}
		bot.expect("35=5|58~from the exchange")
		placeOrder(other, otherExchange, "a")
	})
}

func TestTheExchangesLogoutReachesTheBot(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		bot, exchange := newNode(t).logOn(quiet)
		exchange.send("35=5|58=maintenance for " + realUser)
		exchange.expect("35=5")
		bot.expect("35=5|58~maintenance")
		bot.expectEnd()
	})
}

func TestBothSidesGetHeartbeats(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		bot, exchange := newNode(t).logOn("|108=1")
		for _, p := range []*peer{bot, exchange} {
			if text := p.expect("34=2"); !strings.Contains(text, "|35=0|") && !strings.Contains(text, "|35=1|") { // the latter on a slow machine
				t.Errorf("%s has got %s", p.sender, text)
			}
		}
	})
}

func TestAnIdentityHasFewSessions(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newNode(t)
		for range 32 {
			n.logOn(quiet)
		}
		_, wait := n.dial(1, quiet, client.FIXSessionRequest{})
		expectRefusal(t, wait, protocol.Refused, "32 open FIX sessions")
	})
}
