package broker_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
)

// describeFIXOrder writes the facts that the limits read.
func describeFIXOrder(o trade.OrderFacts) string {
	words := []string{o.Side, o.Symbol}
	add := func(holds bool, word string) {
		if holds {
			words = append(words, word)
		}
	}
	add(!o.Qty.IsZero(), "qty="+o.Qty.String())
	add(!o.Price.IsZero(), "at="+o.Price.String())
	add(!o.Notional.IsZero(), "value="+o.Notional.String())
	add(o.AtMarket, "market")
	add(o.Trigger != "", "trigger="+o.Trigger+string(o.TriggerWhen))
	if o.Market != nil {
		words = append(words, "in="+o.Market.Name)
	}
	add(o.List != "", "list="+o.List)
	add(o.NoValue, "novalue")
	add(o.Borrows, "borrows")
	add(o.Amends, "amends")
	add(o.Replaces != "", "replaces="+o.Replaces)
	for _, other := range o.Alternatives {
		words = append(words, "or("+describeFIXOrder(other)+")")
	}
	for _, other := range o.Attached {
		words = append(words, "then("+describeFIXOrder(other)+")")
	}
	return strings.Join(strings.Fields(strings.Join(words, " ")), " ")
}

// fixOrders lists a profile, a message, and its class, effect and orders.
func fixOrders() [][3]string {
	const working, stop = "11=a|55=X|54=1|38=1|40=2|44=10|", "40=3|1100=4|1101=1|1102=8|1107=2|1109=D"
	return [][3]string{
		{"binance", "35=D|11=a|38=5|40=2|44=10|54=1|55=LTCBNB|59=4", "trade increases: buy LTCBNB qty=5 at=10 value=50 in=spot list=spot"},
		{"binance", "35=D|25000=5000|11=a|152=70|40=1|44=1|54=1|55=X", "trade increases: buy X value=70 market in=spot list=spot"},
		{"binance", "35=D|11=a|38=1|54=2|55=X|" + stop, "trade increases: sell X qty=1 market trigger=8falls in=spot list=spot"},
		{"binance", "35=D|11=a|38=1|54=1|55=X|40=3|25009=100", "trade increases: buy X qty=1 market trigger=trailingunknown in=spot list=spot novalue"},
		{"binance", "35=D|11=a|38=1|54=1|55=X|40=P|44=1|1094=4|25032=Y", "trade increases: buy X qty=1 in=spot"},
		{"binance", "35=XCN|" + working + "37=8|25033=1|25002=1", "trade increases: buy X qty=1 at=10 value=10 in=spot list=spot replaces=8"},
		{"binance", "35=XCN|" + working + "37=8|25033=2|25002=1", "trade increases: buy X qty=1 at=10 value=10 in=spot list=spot"},
		{"binance", "35=XAK|11=a|37=8|55=X|38=1", "trade stops: X qty=1 in=spot"},
		{
			"binance", "35=E|73=2|11=w|55=LTCBNB|54=2|38=1|40=2|44=0.25|59=1|11=p|55=LTCBNB|54=2|38=1|40=1|25010=1|25011=3|25012=0|25013=1|1385=2|25014=l",
			"trade increases: sell LTCBNB qty=1 at=0.25 value=0.25 in=spot; sell LTCBNB qty=1 market trigger=0.25rises in=spot",
		},
		{
			"binance", "35=E|25014=l|1385=1|73=2|11=a|55=X|54=2|38=1|" + stop + "|25010=1|25011=2|25012=1|25013=2|11=b|55=X|54=2|38=1|40=2|44=12|25010=1|25011=1|25012=0|25013=2",
			"trade increases: sell X qty=1 market trigger=8falls in=spot list=spot or(sell X qty=1 at=12 value=12 in=spot)",
		},
		{
			"binance", "35=E|25014=l|1385=2|73=3|" + working + "11=b|55=X|54=2|38=1|" + stop + "|11=c|55=X|54=2|38=1|40=2|44=12",
			"trade increases: buy X qty=1 at=10 value=10 in=spot; sell X qty=1 market trigger=8falls in=spot or(sell X qty=1 at=12 value=12 trigger=10falls in=spot)",
		},
		{
			"binance", "35=E|25014=l|1385=2|25046=Y|73=3|" + working + "11=b|55=X|54=2|" + stop + "|11=c|55=X|54=2|40=2|44=12",
			"trade increases: buy X qty=1 at=10 value=10 in=spot then(sell X market trigger=8falls in=spot) then(sell X at=12 trigger=10falls in=spot)",
		},
		{"binance", "35=F|11=a|37=2|55=X", "cancel stops: X"},
		{"binance", "35=XLQ|6136=a", "read :"},

		{"coinbase-exchange", "35=D|1128=9|" + working + "59=1", "trade increases: buy X qty=1 at=10 value=10 in=spot"},
		{
			"coinbase-exchange", "35=D|11=a|55=X|54=2|38=1|40=O|44=12|99=8|3040=7",
			"trade increases: sell X qty=1 at=12 value=12 in=spot or(sell X qty=1 at=7 value=7 trigger=8unknown in=spot)",
		},
		{
			"coinbase-exchange", "35=U6|73=2|" + working + "11=b|55=X|54=2|152=5|40=1|8014=l",
			"trade increases: buy X qty=1 at=10 value=10 in=spot; sell X value=5 market in=spot",
		},
		{"coinbase-exchange", "35=G|37=o|41=z|" + working + "60=now", "trade increases: X qty=1 at=10 value=10 in=spot amends"},
		{
			"coinbase-exchange", "35=S|131=r|117=q|55=X|132=9|133=11|134=2|135=3",
			"trade increases: buy X qty=2 at=9 value=18 in=spot; sell X qty=3 at=11 value=33 in=spot",
		},
		{"coinbase-exchange", "35=S|131=r|117=q|55=X|133=11|135=3", "trade increases: sell X qty=3 at=11 value=33 in=spot"},
		{"coinbase-exchange", "35=U4|8014=l|73=2|11=a|41=y|55=X|11=b|41=z|55=X", "cancel stops: X; X"},

		{"coinbase-prime", "35=D|1=p|" + working + "847=V", "trade increases: buy X qty=1 at=10 value=10 in=spot"},
		{"coinbase-prime", "35=D|1=p|11=a|55=X|54=1|38=1|40=1|44=1|847=M", "trade increases: buy X qty=1 market in=spot"},
		{"coinbase-prime", "35=D|1=p|11=a|55=X|54=2|38=1|40=D|44=10|847=R|117=q", "trade increases: sell X qty=1 at=10 value=10 in=spot"},

		{"kraken", "35=D|" + working + "18=P f", "trade increases: buy X qty=1 at=10 value=10 in=spot list=orders"},
		{"kraken", "35=D|11=a|55=X|54=1|38=70|40=1|18=v", "trade increases: buy X value=70 market in=spot list=orders"},
		{"kraken", "35=D|11=a|55=X|54=2|38=1|40=R|99=12|18=E|5001=1", "trade reduces: sell X qty=1 market trigger=12rises in=margin list=orders borrows"},
		{"kraken", "35=D|" + working + "18=E", "trade increases: buy X qty=1 at=10 value=10 in=spot list=orders"},
		{"kraken", "35=D|11=a|55=X|54=1|38=1|40=V|44=1|99=1", "trade increases: buy X qty=1 trigger=relativerises in=spot list=orders"},
		{"kraken", "35=G|" + working + "37=o|41=z", "trade increases: qty=1 at=10 in=spot borrows amends"},
		{"kraken", "35=q|11=a|530=7", "cancel stops:"},

		{"deribit", "35=D|11=a|55=BTC-PERPETUAL|54=1|38=3|44=10", "trade increases: buy BTC-PERPETUAL qty=30 at=10 in=all"},
		{"deribit", "35=D|11=a|55=BTC-PERPETUAL|54=2|38=30|854=0|40=1|18=E", "trade reduces: sell BTC-PERPETUAL qty=30 market in=all"},
		{"deribit", "35=D|11=a|55=BTC_USDC-PERPETUAL|54=1|38=3|44=10", "trade increases: buy BTC_USDC-PERPETUAL at=10 in=all"},
		{"deribit", "35=D|11=a|55=BTC_USDC|54=1|38=3|44=10|854=0|18=E", "trade increases: buy BTC_USDC qty=3 at=10 value=30 in=all"},
		{
			"deribit", "35=i|117=q|9019=g|296=2|302=s|295=2|299=1|55=BTC-PERPETUAL|132=9|133=11|134=1|135=2|299=2|55=ETH-PERPETUAL|133=5|135=4|302=t|295=1|299=3|55=BTC-29DEC23|134=1|133=7",
			"trade increases: buy BTC-PERPETUAL qty=10 at=9 in=all; sell BTC-PERPETUAL qty=20 at=11 in=all; sell ETH-PERPETUAL qty=4 at=5 in=all; " +
				"buy BTC-29DEC23 qty=10 in=all; sell BTC-29DEC23 at=7 in=all",
		},
		{"deribit", "35=G|41=o|55=BTC-PERPETUAL|54=1|38=3|44=10", "trade increases: at=10 novalue amends"},

		{"fix", "35=D|50=desk|" + working + "453=1|448=me|452=3|58=a \"quoted\" é", "trade increases: buy X qty=1 at=10"},
		{"fix", "35=D|11=a|55=EURUSD|54=5|38=1|15=USD|40=P", "trade increases: sell EURUSD novalue borrows"},
		{"fix", "35=E|66=l|68=2|73=2|" + working + "67=1|11=b|55=Y|54=2|152=5|40=1", "trade increases: buy X qty=1 at=10; sell Y value=5 market"},
		{"fix", "35=i|117=q|296=1|302=s|295=1|299=1|55=X|132=9|133=11|134=1|135=2", "trade increases: buy X qty=1 at=9; sell X qty=2 at=11"},
		{"fix", "35=S|117=q|55=ETH/BTC|15=BTC|132=9|133=11|134=1|135=2", "trade increases: buy ETH/BTC at=9; sell ETH/BTC at=11"},
		{"fix", "35=S|117=q|55=ETH/BTC|15=ETH|132=9|133=11|134=1|135=2", "trade increases: buy ETH/BTC qty=1 at=9; sell ETH/BTC qty=2 at=11"},
		{"fix", "35=i|117=q|296=1|302=s|295=1|299=1|55=ETH/BTC|15=BTC|132=9|133=11|134=1|135=2", "trade increases: buy ETH/BTC at=9; sell ETH/BTC at=11"},
		{"fix", "35=D|11=a|55=BTC/USD|54=1|152=5|15=BTC|40=1", "trade increases: buy BTC/USD market"},
		{"fix", "35=D|11=a|55=BTC/USD|54=1|152=5|15=USD|40=1", "trade increases: buy BTC/USD value=5 market"},
		{"fix", "35=V|262=a|263=1|264=0|267=2|269=0|269=1|146=1|55=X", "read :"},
	}
}

func TestFactsOfFIXMessages(t *testing.T) {
	for _, row := range fixOrders() {
		r := openFIX(t, row[0])
		call, signed, err := r.sign(fixOf("8=FIX.4.4|" + strings.Replace(row[1], "|", "|34=2|49=BOT|52="+fixTime+"|56=AGENT|", 1)))
		if err != nil {
			t.Errorf("%s %s: %v", row[0], row[1], err)
			continue
		}
		var orders []string
		for _, o := range call.Orders() {
			orders = append(orders, describeFIXOrder(o))
		}
		if got := strings.TrimSpace(fmt.Sprintf("%s %s: %s", call.Class(), call.Effect(), strings.Join(orders, "; "))); got != row[2] {
			t.Errorf("%s %s:\n got %s\nwant %s", row[0], row[1], got, row[2])
		}
		if got := fixText(r.Outgoing(signed)); got != strings.Replace(row[1], "|1128=9", "", 1) {
			t.Errorf("%s %s: the exchange gets %s", row[0], row[1], got)
		}
	}
}

func TestUnclearFIXMessagesAreRefused(t *testing.T) {
	const order = "11=a|55=X|54=1|38=1|40=2|44=10"
	for _, row := range [][3]string{
		{"binance", "35=G|" + order, "type G"},
		{"binance", "35=A|553=x", "type A"},
		{"binance", "35=D|" + order + "|38=9", "38 is given twice"},
		{"binance", "35=D|" + order + "|35=F", "35 is given twice"},
		{"binance", "35=F|11=a|35=D|55=X", "35 is given twice"},
		{"binance", "35=D|" + order + "|152=9", "only one of"},
		{"binance", "35=D|" + order + "|115=other", "115 is not allowed"},
		{"binance", "35=D|" + order + "|1128=7", "1128 is not allowed"},
		{"binance", "35=D|" + order + "|59=", "not empty"},
		{"binance", "35=D|" + order + "|59=1\x0138=9", "control characters"},
		{"binance", "35=D|" + order + "|1102=9", "a trigger needs"},
		{"binance", "35=D|11=a|55=X|54=01|38=1|40=1", "buy or sell"},
		{"binance", "35=D|11=a|55=X|54=1|38=1e3|40=1", "plain decimal"},
		{"binance", "35=D|11=a|55=X|54=1|38=-1|40=1", "plain decimal"},
		{"binance", "35=D|11=a|55=X|54=1|38=1|40=01|44=1", "OrdType"},
		{"binance", "35=E|25014=l|1385=1", "no order"},
		{"binance", "35=E|1385=1|73=1|" + order, "a second order"},
		{"binance", "35=E|1385=1|73=3|" + order + "|" + order + "|" + order, "has two orders"},
		{"binance", "35=E|1385=2|73=4|" + order + "|" + order + "|" + order + "|" + order, "at most 3"},
		{"binance", "35=E|1385=1|73=2|" + order + "|25010=1|25011=2|25012=1|25013=2|11=b|55=Y|54=1|38=1|40=1|25010=1|25011=1|25012=0|25013=2", "the same symbol"},
		{"binance", "35=E|1385=1|73=2|" + order + "|" + order + "|25010=1|25011=3|25012=0|25013=1", "must name the other"},
		{"binance", "35=E|1385=2|25046=Y|73=3|" + order + "|11=b|55=X|54=2|40=1|11=c|55=X|54=1|38=99|40=1", "no quantity"},
		{"coinbase-exchange", "35=U6|73=1|" + order + "|" + order, "must count"},
		{"coinbase-exchange", "35=U6|73=3|" + order + "|" + order, "must count"},
		{"coinbase-exchange", "35=U6|73=01|" + order, "must count"},
		{"coinbase-exchange", "35=U6|73=1|38=9|11=a|55=X|54=1|40=1", "must count"},
		{"coinbase-exchange", "35=U6|73=1|" + order + "|8014=l|" + order, "11 is not allowed"},
		{"coinbase-exchange", "35=U6|73=1|" + order + "|38=9", "38 is given twice"},
		{"coinbase-exchange", "35=S|117=q|55=X|134=9|133=1|135=1", "needs BidPx"},
		{"coinbase-prime", "35=D|" + order + "|847=M", "TargetStrategy"},
		{"kraken", "35=D|" + order + "|18=v", "only for market orders"},
		{"kraken", "35=D|" + order + "|18=e|5001=1", "ExecInst"},
		{"kraken", "35=D|" + order + "|78=1|79=other", "78 is not allowed"},
		{"deribit", "35=D|" + order + "|18=e", "ExecInst"},
		{"deribit", "35=BE|923=a|924=3|553=x", "requires"},
		{"fix", "35=D|" + order + "|48=OTHER", "48 is not allowed"},
		{"fix", "35=BE|553=bob|925=new", "type BE"},
	} {
		_, _, err := openFIX(t, row[0]).sign(fixOf(row[1]))
		if !errors.Is(err, wire.ErrMalformed) && !errors.Is(err, broker.ErrUnclassified) || !strings.Contains(err.Error(), row[2]) {
			t.Errorf("%s %s: got %v, want %q", row[0], row[1], err, row[2])
		}
	}
}

func TestFIXMessagesThatNameTheKeyGetTheRealOne(t *testing.T) {
	for profile, message := range map[string]string{"coinbase-prime": "35=H|11=a|9407=lease-api-key", "deribit": "35=BE|923=a|924=4|553=lease-api-key"} {
		r := openFIX(t, profile)
		_, signed, err := r.sign(fixOf(message))
		if err != nil {
			t.Fatal(err)
		}
		if sent := r.Outgoing(signed); fixText(sent) != strings.Replace(message, "lease", "real", 1) || fixText(r.Redact(sent)) != message {
			t.Errorf("the exchange gets %s, and the bot %s", fixText(sent), fixText(r.Redact(sent)))
		}
	}
}

func TestFIXRefusals(t *testing.T) {
	const order = "11=a|55=X|54=2|38=1|40=2|44=10"
	for _, row := range [][3]string{ // want has some fields of each message
		{"fix", "35=D|" + order, "35=8|11=a|37=NONE|39=8|150=8|55=X|54=2|38=1|151=0|14=0|6=0|20=|58=no  way"},
		{"fix 4.2", "35=D|" + order, "35=8|20=0|39=8|150=8"},
		{"fix", "35=E|66=l|73=9|" + order + "|11=b|55=Y|54=1", "35=8|11=a|66=l|55=X|39=8 ; 35=8|11=b|66=l|55=Y|54=1|38="},
		{"fix", "35=G|41=z|" + order, "35=j|379=a|372=G|39=|58=no  way"},
		{"fix", "35=F|11=a|41=z|37=7", "35=j|379=a|372=F|39="},
		{"fix", "35=q|11=a|530=1", "35=r|530=1|531=0"},
		{"fix", "35=i|117=q", "35=b|117=q|297=5"},
		{"fix", "35=ZZ|34=7", "35=j|45=7|372=ZZ|58=no  way"},
		{"fix", "35=D|34=7|55=X", "35=j|45=7"},
		{"fix", "35=D|34=7|97=Y|" + order, "35=j|45=7|379=a|39="},
		{"binance", "35=XCN|" + order, "35=8|11=a|39=8|150=8|32=0|25016=-2010|37=|6="},
		{"binance", "35=E|25014=l|73=2|" + order + "|11=b|55=X", "35=8|11=a ; 35=8|11=b ; 35=N|25014=l|431=7"},
		{"binance", "35=XAK|" + order, "35=XAR|11=a"},
		{"binance", "35=G|34=7", "35=3|45=7"},
		{"coinbase-exchange", "35=U6|8014=l|73=2|" + order + "|11=b", "35=8|11=a|39=8 ; 35=8|11=b|39=8"},
		{"coinbase-exchange", "35=S|131=r|117=q|55=X", "35=AI|131=r|117=q|297=5"},
		{"deribit", "35=D|" + order, "35=8|41=a|39=8"},
	} {
		got, want := openFIX(t, row[0]).Refusal(fixOf(row[1]), "no\x01\nway", fixNow), strings.Split(row[2], " ; ")
		if len(got) != len(want) {
			t.Fatalf("%s %s: got %d messages", row[0], row[1], len(got))
		}
		for i := range want {
			for _, f := range fixOf(want[i]) {
				if got[i].Get(f.Tag) != f.Value {
					t.Errorf("%s %s: got %s, want %d=%s", row[0], row[1], fixText(got[i]), f.Tag, f.Value)
				}
			}
		}
	}
}
