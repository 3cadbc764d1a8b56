package fix_test

import (
	"strings"
	"testing"

	"warder/internal/testkit/memnet"
)

func TestOrdersOfAListAreRefusedOneByOne(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newNode(t)
		n.limitTurnover(25)
		bot, exchange := n.logOn(quiet)
		bot.send("35=E|66=l|394=3|68=4|73=4|11=a|67=1|55=BTC-USD|54=1|152=30|40=1|11=b|67=2|55=BTC-USD|54=1|152=10|40=1" +
			"|11=c|67=3|55=BTC-USD|54=1|152=10|40=1|11=d|67=4|55=BTC-USD|54=1|152=10|40=1")
		const want = "|66=l|394=3|68=2|73=2|11=b|67=1|55=BTC-USD|54=1|152=10|40=1|11=c|67=2|"
		if got := exchange.expect("35=E"); !strings.Contains(got, want) {
			t.Errorf("the exchange got %s, want %s", got, want)
		}
		exchange.send(accepted("b"), accepted("c"))
		bot.expect("35=8|11=a|66=l|39=8|150=8|152=30|58~value")
		bot.expect(accepted("b"))
		bot.expect(accepted("c"))
		bot.expect("35=8|11=d|39=8")
	})
}
