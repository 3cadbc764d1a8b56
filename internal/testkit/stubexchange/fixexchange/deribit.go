package fixexchange

import (
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"regexp"
	"strconv"
	"strings"

	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// deribit imitates orders and mass quotes (docs.deribit.com/fix-api/production).
func deribit() *dialect {
	return &dialect{
		account: "deribit", domains: []string{"deribit.com"}, versions: []string{fix44}, compID: "DERIBITSERVER",
		checkLogon: func(key stubexchange.Key, m Message) error {
			_, nonce, _ := strings.Cut(m.Get(96), ".")
			random, err := base64.StdEncoding.DecodeString(nonce)
			password := sha256.Sum256([]byte(m.Get(96) + key.Secret))
			switch {
			case err != nil, len(random) == 0, len(random) > 512:
				return errors.New("invalid_nonce_format")
			case m.Get(553) != key.ID, m.Get(554) != base64.StdEncoding.EncodeToString(password[:]):
				return errors.New("invalid_credentials")
			}
			return nil
		},
		nonce: func(logon Message) int64 {
			timestamp, _, _ := strings.Cut(logon.Get(96), ".")
			number, _ := strconv.ParseInt(timestamp, 10, 64) // 0 is refused
			return number
		},
		resets:             func(Message) (client, server bool) { return true, true },
		answerLogon:        func(logon Message) Message { return logon.only(95, 96, 553, 554, 9001) },
		cancelOnDisconnect: func(logon Message) (session, account bool) { return logon.Get(9001) == "Y", false },
		clientID:           regexp.MustCompile(`^.{1,64}$`), complete: completeDeribitOrder, reportsAccount: true, finishReport: finishDeribitReport,
		handlers: map[string]func(*session, Message){
			"D": func(s *session, m Message) { s.newOrder(m.With(40, cmp.Or(m.Get(40), "2"))) },
			"F": func(s *session, m Message) { s.cancel(withStandardIDs(m)) },
			"G": func(s *session, m Message) {
				s.amend(withStandardIDs(m), func(o *engine.Order) { o.Qty, o.Price = deribitAmount(o.Instrument, m), cmp.Or(m.number(44), o.Price) })
			},
			"q": (*session).cancelAll, "i": (*session).massQuote,
		},
	}
}

// withStandardIDs translates a request in which OrigClOrdID is Deribit's ID of the order, and ClOrdID the client's.
func withStandardIDs(m Message) Message {
	if m.Get(41) != "" {
		return m.With(37, m.Get(41)).With(41, "")
	}
	return m.With(41, m.Get(11))
}

// contractSize is that of the REST simulator: dollars for an inverse future, and else coins.
func contractSize(i engine.Instrument) float64 {
	if i.Kind == engine.Inverse {
		return 10
	}
	return 0.001
}

// deribitAmount returns OrderQty in units. It counts contracts, unless QtyType is 0.
func deribitAmount(i engine.Instrument, m Message) float64 {
	if m.Get(854) == "0" {
		return m.number(38)
	}
	return m.number(38) * contractSize(i)
}

func completeDeribitOrder(a *engine.Account, m Message, o *engine.Order) (err error) {
	if o.Instrument, err = a.Instrument("all", m.Get(55)); err != nil {
		return err
	}
	o.Qty, o.Money, o.ReduceOnly = deribitAmount(o.Instrument, m), 0, strings.Contains(m.Get(18), "E")
	if strings.Contains(m.Get(18), "6") {
		o.TimeInForce = engine.PostOnly
	}
	switch m.Get(40) {
	case "1", "2", "4":
	case "S":
		o.Trigger, o.When = m.price(99), engine.StopLoss(o.Side)
	default:
		return errors.New("unsupported OrdType")
	}
	return nil
}

// finishDeribitReport puts Deribit's ID into ClOrdID, and the client's into OrigClOrdID. Quantities are in contracts.
func finishDeribitReport(o engine.Order, m Message) Message {
	if o.ID == 0 {
		return m.With(41, m.Get(11))
	}
	for _, tag := range []int{14, 32, 38, 151} {
		if m.Get(tag) != "" {
			m = m.With(tag, engine.Format(m.number(tag)/contractSize(o.Instrument)))
		}
	}
	return m.With(11, m.Get(37)).With(41, o.ClientID).With(150, "I").With(231, engine.Format(contractSize(o.Instrument)))
}
