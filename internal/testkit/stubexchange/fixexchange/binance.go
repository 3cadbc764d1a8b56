package fixexchange

import (
	"cmp"
	"crypto/ed25519"
	"encoding/base64"
	"errors"
	"regexp"
	"strconv"
	"time"

	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// binance imitates the sessions for order entry (github.com/binance/binance-spot-api-docs, fix-api.md).
func binance() *dialect {
	return &dialect{
		account: "binance", domains: []string{"binance.com", "binance.vision"}, versions: []string{fix44}, compID: "SPOT",
		checkLogon: checkBinanceLogon, refusesResends: true,
		answerLogon: func(Message) Message { return Messagef("25037=00000000-0000-4000-8000-000000000000") },
		clientID:    regexp.MustCompile(`^[a-zA-Z0-9_-]{1,36}$`), complete: completeBinanceOrder, reportsAccount: true,
		handlers: map[string]func(*session, Message){
			"D": (*session).newOrder, "F": (*session).cancel, "q": (*session).cancelAll, "E": binanceList, "XCN": binanceCancelAndNew, "XAK": binanceLowerQuantity,
			"XLQ": func(s *session, m Message) { s.send(Messagef("35=XLR|6136=%s|25003=0", m.Get(6136))) },
		},
		finishReport: func(o engine.Order, m Message) Message {
			if m.Get(150) == "8" {
				return m.With(17, "").With(37, "").With(25016, "-2010")
			}
			return m.With(6, "").With(25017, engine.Format(o.Cost)).With(32, cmp.Or(m.Get(32), "0"))
		},
	}
}

func checkBinanceLogon(key stubexchange.Key, m Message) error {
	private := decodedSecret(key)
	signature, err := base64.StdEncoding.DecodeString(m.Get(96))
	isSigned := err == nil && len(private) == ed25519.PrivateKeySize && ed25519.Verify(private[ed25519.SeedSize:], []byte(m.values("\x01", 35, 49, 56, 34, 52)), signature)
	switch {
	case !regexp.MustCompile(`^[a-zA-Z0-9_-]{1,8}$`).MatchString(m.Get(49)):
		return errors.New("invalid SenderCompID")
	case m.Get(141) != "Y", m.Get(34) != "1":
		return errors.New("ResetSeqNumFlag must be Y, and MsgSeqNum 1")
	case m.Get(98) != "0", m.number(108) < 5, m.number(108) > 60:
		return errors.New("invalid EncryptMethod or HeartBtInt")
	case m.Get(25035) != "1" && m.Get(25035) != "2":
		return errors.New("MessageHandling is required")
	case m.only(95, 96).join() != Messagef("95=%d|96=%s", len(m.Get(96)), m.Get(96)).join():
		return errors.New("RawDataLength must come before RawData")
	case !m.wasSentWithin(time.Duration(cmp.Or(m.number(25000), 5000))*time.Millisecond, anyPrecision):
		return errors.New("SendingTime is outside of RecvWindow")
	case m.Get(553) != key.ID, !isSigned:
		return errors.New("invalid API key or signature")
	}
	return nil
}

func completeBinanceOrder(a *engine.Account, m Message, o *engine.Order) (err error) {
	if o.Instrument, err = a.Instrument("spot", m.Get(55)); err != nil {
		return err
	}
	o.LocksFunds, o.RefusePassed = true, true
	if m.Get(18) == "6" {
		o.TimeInForce = engine.PostOnly
	}
	switch m.Get(40) {
	case "1", "2":
	case "P":
		o.Price = a.Price(o.Instrument)
	case "3", "4":
		o.Trigger, o.Trail = m.number(1102), a.Price(o.Instrument)*m.number(25009)/10000
		if o.When = map[string]engine.Direction{"U": engine.Rises, "D": engine.Falls}[m.Get(1109)]; o.Trail == 0 && (o.Trigger == 0 || o.When == engine.Reached) {
			return errors.New("TriggerPrice and TriggerPriceDirection are required")
		}
	default:
		return errors.New("invalid OrdType")
	}
	return require(o.Money == 0 || m.Get(40) == "1", "CashOrderQty is only for market orders")
}

// binanceList places two orders that cancel each other, or an order whose fill releases the others.
func binanceList(s *session, m Message) {
	status := Messagef("35=N|25014=%s|1385=%s|55=%s", m.Get(25014), m.Get(1385), m.Get(55))
	placed, err := placeBinanceList(s, m)
	if err != nil {
		s.send(append(status, Messagef("429=2|431=7|25016=-2010|58=%v", err)...))
		return
	}
	status = append(status, Messagef("66=%d|429=4|431=3|73=%d", placed[0].ID, len(placed))...)
	for _, o := range placed {
		status = append(status, Messagef("55=%s|37=%d|11=%s", o.Symbol, o.ID, o.ClientID)...)
	}
	s.send(status)
}

func placeBinanceList(s *session, m Message) ([]engine.Order, error) {
	var orders []engine.Order
	for _, entry := range m.Group(73) {
		o, err := s.readOrder(entry)
		if err != nil {
			return nil, err
		}
		if orders = append(orders, o); o.Symbol != orders[0].Symbol {
			return nil, errors.New("the orders of a list must have one symbol")
		}
	}
	switch count := len(orders); {
	case m.Get(73) != strconv.Itoa(count):
	case m.Get(1385) == "1" && count == 2 && orders[0].Side == orders[1].Side && orders[0].Qty == orders[1].Qty:
		return s.place(orders...)
	case m.Get(1385) == "2" && (count == 2 || count == 3) && orders[0].Price > 0 && orders[0].Trigger == 0:
		orders[0].Then = orders[1:]
		return s.place(orders[0])
	}
	return nil, errors.New("unsupported type of list")
}

func binanceCancelAndNew(s *session, m Message) {
	if _, err := s.readOrder(m); err != nil {
		s.rejectOrder(m, err)
	} else if s.tryCancel(m.With(11, m.Get(25034))) || m.Get(25033) == "2" {
		s.newOrder(m)
	} else {
		s.rejectOrder(m, errors.New("not attempted, because the cancellation has failed"))
	}
}

func binanceLowerQuantity(s *session, m Message) {
	if o, err := s.find(m); err != nil || !o.IsOpen() || m.number(38) >= o.Qty {
		s.send(append(Messagef("35=XAR|25016=-2038|58=unknown order, or the quantity is not lower"), m.only(11, 37, 38, 41, 55)...))
		return
	}
	s.replace(m.only(11, 37, 38, 41, 55))
}
