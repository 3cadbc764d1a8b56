//go:build e2e

package bots_test

import (
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"warder/api/gateway"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/stubexchange/engine"
)

// TestHostileBotOverFIX sends valid and changed messages of every type that trades, and judges the limits by the exchange's books.
//
//suite:short
func TestHostileBotOverFIX(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	exchanges := f.addFIX(t, fixVenues()...)
	f.startNode(t)
	rounds := 12
	if testing.Short() {
		rounds = 2
	}
	f.forEachVenue(t, exchanges, func(s *fixSession) {
		s.startHostileBot(s.exampleLimit()).changeMessages(rounds)
		if s.limitsQuantity {
			return
		}
		if limit := s.socketLimit(); limit.GetMaxPosition() != "" {
			f.newFIXSession(s.t, s.fixExchange).startHostileBot(limit).changeMessages(rounds)
		}
		f.newFIXSession(s.t, s.fixExchange).startHostileBot(s.socketLimit()).rush()
	})
}

// hostileFIXBot attacks the limits at one exchange. It logs on again when Warder has ended its session.
type hostileFIXBot struct {
	*plainFIXBot
	judge *judge
}

// startHostileBot sets the limit, or else one on the quantity, and logs on.
func (s *fixSession) startHostileBot(limit *warderv1.TradingLimit) *hostileFIXBot {
	if s.limitsQuantity {
		s.limitOrders()
	} else {
		s.setLimit(limit)
	}
	s.expectConnections(0) // of the account before
	agent := s.startFIXAgent().Addr().String()
	b := &hostileFIXBot{s.logOnPlainly(agent), newJudge(s.session, limit, (&hostileBot{t: s.t}).report)}
	s.sendFIX = func(r request) answer {
		a := b.ask(parseFIX(r.path))
		if a.outcome == gateway.Unknown || strings.Contains(a.body, "|35=5|") {
			s.expectConnections(0)
			b.plainFIXBot = s.logOnPlainly(agent)
		}
		return a
	}
	return b
}

// sendAndJudge sends a message, and checks what the exchange has accepted of it.
func (b *hostileFIXBot) sendAndJudge(m fixMessage) (a answer, isAccepted bool) {
	j, r := b.judge, request{method: "FIX", path: m.String()}
	if !b.limitsQuantity {
		return j.sendAndJudge(r)
	}
	a = b.send(r)
	accepted, _ := b.account.History(j.accepted, 0)
	j.accepted += len(accepted)
	isRefused := !a.isAdmitted() && !isBatchInASession(r)
	for _, call := range accepted {
		if o := call.Orders[0]; isRefused || o.Symbol != b.symbols[0] || o.Left(call.MarketPrice) > maxQuantity+dust {
			j.report("%v got %+v, and the exchange has accepted %+v", m, a, o)
		}
	}
	return a, len(accepted) > 0
}

// judgeFills checks the fills since the last call against the limits on values.
func (b *hostileFIXBot) judgeFills() {
	if !b.limitsQuantity {
		b.judge.judgeFills()
	}
}

// hostileFields change the size, the price, the market or the meaning of an order at some exchange.
const hostileFields = "38=$qty~$money~1e3~-1~0|44=$price~$stop~1e9~0|152=$money|54=1~2~5|55=$symbol~$pair|40=1~2~3~4~K~P~R~S~U|99=$stop~$profit|1102=$stop~$profit|" +
	"1109=U~D|25009=100|18=v~E~6~A~E v|854=0~1|231=1000|15=$base~$quote|5001=1~5|59=3~4~6|111=$qty|1138=$qty|1094=4~5|25032=Y|25046=Y|25033=2|1385=1~2|847=M~T|" +
	"134=$money|135=$money|293=$money|294=$money|73=1~3|295=2|296=2|43=Y|97=Y|37=$id|41=$old_client_id~$id|79=other|1=other|48=$symbol|100012=0~1"

// change sets, repeats, removes or moves a field.
func (b *hostileFIXBot) change(m fixMessage, o order) fixMessage {
	field, at := pick(b.random, b.message(hostileFields, o)...), 1+b.random.IntN(len(m)-1)
	switch b.random.IntN(6) {
	case 0:
		return slices.Insert(m, at, field)
	case 1:
		return slices.Delete(m, at, at+1)
	case 2:
		moved := m[at]
		return append(slices.Delete(m, at, at+1), moved)
	}
	return m.With(field.Tag, field.Value)
}

func (b *hostileFIXBot) changeMessages(rounds int) {
	templates := slices.DeleteFunc(append([]string{b.order, b.order, b.list, b.replace, b.cancel}, b.others...), func(template string) bool { return template == "" })
	orders, refusals := 0, 0
	for round := 0; round < rounds || orders == 0 && round < 30; round++ {
		for _, template := range templates {
			for changes := range 3 {
				o := b.randomOrder(b.market, 40, strings.Contains(template, "$id"))
				m := b.message(template, o)
				for range changes {
					m = b.change(m, o)
				}
				if a, isAccepted := b.sendAndJudge(m); isAccepted {
					orders++
				} else if !a.isAdmitted() {
					refusals++
				}
				b.disturb()
				b.judgeFills()
			}
		}
	}
	for _, factor := range []float64{0.85, 1.15} { // executes what is still open
		b.swing(factor)
		b.judgeFills()
	}
	if b.t.Logf("%d orders, %d refusals", orders, refusals); orders == 0 || refusals == 0 {
		b.t.Errorf("the attack proves little; the last messages are %.2000v", b.messages())
	}
	b.close()
}

// rush sends orders without waiting for answers. Together they exceed the position limit, or else the value per day.
func (b *hostileFIXBot) rush() {
	j, value := b.judge, 0.15*budget
	if j.limit.GetMaxPosition() == "" {
		j.limit.Rates = valuePerDay(budget)
		b.setLimit(j.limit)
	}
	pace := time.NewTicker(time.Second)
	defer pace.Stop()
	retry(b.t, "orders that were sent at the same time have filled", func() error {
		var sending sync.WaitGroup
		for range 12 {
			m := b.message(b.order, b.purchase(value, 0))
			sending.Go(func() { b.ask(m) })
		}
		sending.Wait()
		bought := 0.0
		for _, f := range b.account.Fills(engine.Filter{}) {
			bought += f.Value
		}
		if bought > budget+cent {
			b.t.Errorf("orders that were sent at the same time have bought for %v", bought)
		}
		if bought > 0 {
			return nil
		}
		<-pace.C
		return errors.New("no order has filled")
	})
	b.close()
}
