package fixexchange

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"regexp"
	"slices"
	"strconv"
	"time"

	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// coinbaseExchange imitates order entry with FIX 5.0 (docs.cdp.coinbase.com/exchange/fix-api).
func coinbaseExchange() *dialect {
	return &dialect{
		account: "coinbase-exchange", domains: []string{"exchange.coinbase.com"}, versions: []string{fixt}, compID: "Coinbase", hasOneConnection: true,
		checkLogon: func(key stubexchange.Key, m Message) error {
			signature := base64MAC(sha256.New, decodedSecret(key), m.values("\x01", 52, 35, 34, 49, 56, 554))
			switch {
			case m.Get(34) != "1":
				return errors.New("MsgSeqNum must be 1")
			case m.number(108) > 30:
				return errors.New("invalid HeartBtInt")
			case m.Get(95) != strconv.Itoa(len(m.Get(96))):
				return errors.New("invalid RawDataLength")
			case !m.wasSentWithin(5*time.Minute, TimeFormat):
				return errors.New("SendingTime must be the present, with milliseconds")
			case m.Get(49) != key.ID, m.Get(553) != key.ID, m.Get(554) != key.Passphrase, m.Get(96) != signature:
				return errors.New("invalid API key or signature")
			}
			return nil
		},
		resets:             func(logon Message) (client, server bool) { return true, logon.Get(141) != "N" },
		cancelOnDisconnect: func(logon Message) (session, account bool) { return logon.Get(8013) == "S", logon.Get(8013) == "Y" },
		clientID:           regexp.MustCompile(`^` + uuid + `$`), complete: completeCoinbaseOrder,
		handlers: map[string]func(*session, Message){
			"D": (*session).newOrder, "G": (*session).replace, "F": (*session).cancel, "q": (*session).cancelAll, "H": (*session).status, "U6": coinbaseBatch,
			"U4": func(s *session, m Message) {
				for _, entry := range m.Group(73) {
					s.cancel(entry)
				}
			},
		},
	}
}

func completeCoinbaseOrder(a *engine.Account, m Message, o *engine.Order) error {
	if m.Get(18) == "A" {
		o.TimeInForce = engine.PostOnly
	}
	if o.Trigger > 0 {
		o.When = cmp.Or(map[string]engine.Direction{"U": engine.Rises, "D": engine.Falls}[m.Get(1109)], o.When)
	}
	if err := completeSpot(a, m, o); err != nil {
		return err
	}
	return require(slices.Contains([]string{"1", "2", "4"}, m.Get(40)), "unsupported OrdType")
}

func coinbaseBatch(s *session, m Message) {
	entries := m.Group(73)
	if len(entries) > 15 || m.Get(73) != strconv.Itoa(len(entries)) || slices.ContainsFunc(entries, func(e Message) bool { return e.Get(55) != m.Get(55) }) {
		s.send(Messagef("35=U7|8014=%s|58=a batch has at most 15 orders, all for one symbol", m.Get(8014)))
		return
	}
	s.newOrders(m)
}

// coinbasePrime imitates market and limit orders (docs.cdp.coinbase.com/prime/fix-api). It accepts any service account and portfolio.
func coinbasePrime() *dialect {
	return &dialect{
		account: "coinbase-prime", domains: []string{"prime.coinbase.com"}, versions: []string{fix42}, compID: "COIN", hasOneConnection: true,
		checkLogon: func(key stubexchange.Key, m Message) error {
			signature := base64MAC(sha256.New, []byte(key.Secret), m.values("", 52, 35, 34, 9407, 56, 554))
			switch {
			case !m.wasSentWithin(5*time.Second, anyPrecision):
				return errors.New("SendingTime must be within 5 seconds")
			case m.Get(9407) != key.ID, m.Get(554) != key.Passphrase, m.Get(96) != signature:
				return errors.New("invalid API key or signature")
			}
			return nil
		},
		clientID: regexp.MustCompile(`.`), reportsAccount: true,
		complete: func(a *engine.Account, m Message, o *engine.Order) error {
			if strategy := m.values("", 847, 40); m.Get(1) == "" || strategy != "L2" && strategy != "M1" {
				return errors.New("an order needs Account, and the TargetStrategy L or M with its OrdType")
			}
			return completeSpot(a, m, o)
		},
		handlers: map[string]func(*session, Message){"D": (*session).newOrder, "F": (*session).cancel, "H": (*session).status},
	}
}
