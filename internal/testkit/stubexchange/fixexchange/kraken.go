package fixexchange

import (
	"cmp"
	"crypto/sha256"
	"crypto/sha512"
	"errors"
	"regexp"
	"strings"
	"time"

	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// kraken imitates the sessions for spot trading (docs.kraken.com/api/docs/fix-api).
func kraken() *dialect {
	nonce := func(logon Message) int64 { return int64(logon.number(5025)) }
	return &dialect{
		account: "kraken", domains: []string{"kraken.com"}, versions: []string{fix44}, compID: "KRAKEN-TRD", nonce: nonce,
		checkLogon: func(key stubexchange.Key, m Message) error {
			digest := sha256.Sum256([]byte(Messagef("35=A|34=%s|49=%s|56=%s|553=%s", m.Get(34), m.Get(49), m.Get(56), m.Get(553)).join() + m.Get(5025)))
			switch {
			case time.Since(time.UnixMilli(nonce(m))).Abs() > 5*time.Second:
				return errors.New("the nonce must be within 5 seconds of the present")
			case m.Get(553) != key.ID, m.Get(554) != base64MAC(sha512.New, decodedSecret(key), string(digest[:])):
				return errors.New("invalid API key or password")
			}
			return nil
		},
		cancelOnDisconnect: func(logon Message) (session, account bool) { return logon.Get(8674) != "1", false },
		clientID:           regexp.MustCompile(`^([0-9]{1,18}|` + uuid + `)$`), complete: completeKrakenOrder,
		handlers: map[string]func(*session, Message){
			"D": (*session).newOrder, "G": (*session).replace, "F": (*session).cancel, "q": (*session).cancelAll, "H": (*session).status,
		},
		finishReport: func(o engine.Order, m Message) Message {
			if o.ID == 0 {
				return m
			}
			return m.With(55, o.Base+"/"+o.Quote)
		},
	}
}

func completeKrakenOrder(a *engine.Account, m Message, o *engine.Order) (err error) {
	market, has := "spot", func(instruction string) bool { return strings.Contains(m.Get(18), instruction) }
	if cmp.Or(m.Get(5001), "0") != "0" { // the pair's highest leverage
		market, o.Borrow, o.Leverage, o.ReduceOnly = "margin", true, 5, has("E")
	}
	if has("v") {
		o.Qty, o.Money = 0, o.Qty
	}
	if has("P") {
		o.TimeInForce = engine.PostOnly
	}
	kind := map[string]string{"1": "market", "2": "limit", "3": "stop-loss", "4": "stop-loss-limit", "R": "take-profit", "T": "take-profit-limit"}[m.Get(40)]
	if strings.HasPrefix(kind, "take-profit") {
		o.Trigger, o.When = m.price(99), engine.TakeProfit(o.Side)
	}
	if strings.HasSuffix(kind, "limit") {
		o.Price = m.price(44)
	}
	o.Extra, o.LocksFunds, o.FeeInQuote = map[string]string{"ordertype": kind}, true, !has("f")
	base, quote, isPair := strings.Cut(strings.ReplaceAll(m.Get(55), "BTC", "XBT"), "/")
	if kind == "" || !isPair {
		return errors.New("unsupported OrdType, or the symbol is not BASE/QUOTE")
	}
	o.Instrument, err = a.Instrument(market, base+quote)
	return err
}
