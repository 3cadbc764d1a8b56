package bots_test

import (
	"fmt"
	"testing"
	"time"

	"warder/daemon/exchange/wire"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange"
)

func newIQOptionBot(t *testing.T) *stakeBot {
	e := &exchange{name: "iq-option"}
	e.loadProfile(t)
	f := newFixture(t, e)
	f.startNode(t)
	f.newUser(t, stubexchange.Key{Secret: "unused"}).run("policy delete bots --yes") // it permits real accounts
	return newStakeBot(t, f, e, iqOption())
}

//suite:slow
func TestABotSellsItsOptionsAtIQOption(t *testing.T) {
	t.Parallel()
	memnet.Test(t, func(t *testing.T) {
		b := newIQOptionBot(t)
		b.user.run("bot add other --out DIR/a --credential iq-option --symbols 1 --budget 100", `global_value.SSID = "WARDERLEASE`)
		s := b.mustLogIn(true)
		s.ask(`{"name":"subscribeMessage","msg":{"name":"portfolio.position-changed"}}`, "subscription")
		var ids [3]string
		for i := range ids {
			s.ask(b.order(b.symbol, 5, true), "position-changed")
			ids[i] = wire.TextAt(wire.DecodeAnswer([]byte(s.next(""))), "/msg/id")
		}
		s.ask(iqCall("sell-options", fmt.Sprintf(`"options_ids":[%s,%s]`, ids[0], ids[1])), b.placed)

		must(t, s.conn.CloseNow())
		s = b.mustLogIn(true)
		s.ask(iqCall("sell-options", `"options_ids":[`+ids[2]+`]`), b.placed)
		sales := []string{
			iqCall("digital-options.close-position", `"position_id":`+ids[2]), iqCall("digital-options.close-position-batch", `"position_ids":[[`+ids[2]+`]]`),
		}
		for _, sale := range sales {
			s.ask(sale, `"position-closed"`, b.placed)
		}
		b.user.run("halt iq-option")
		for _, sale := range sales {
			sent := time.Now()
			s.ask(sale, `"name":"result"`, `"success":false`)
			if took := time.Since(sent); took < 50*time.Millisecond { // of virtual time
				t.Errorf("iqoptionapi can lose a refusal that arrives after %s", took)
			}
			s.ask("", `"position-closed"`, "halted")
		}
		time.Sleep(3 * time.Second)
		b.user.run("status", "warder resume trading/iq-option --exits-only", "at the exchange", "!warder close")
		b.user.run("resume trading/iq-option --exits-only")
		b.mustLogIn(true).ask(sales[0], b.placed)
		b.user.run("identity disable workload:trading/iq-option --yes")
		b.user.run("bot list", "at the exchange", "!warder close")
	})
}
