package fix

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"slices"
	"strings"
	"time"

	protocol "warder/api/gateway"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/fixmsg"
	"warder/daemon/exchange/fixsession"
	"warder/daemon/exchange/wire"
	"warder/daemon/trading/gateway"
	"warder/internal/fixwire"
	"warder/internal/lazy"
)

const (
	// logonTimeout is how long the node tries to log on. The agent waits longer.
	logonTimeout = 12 * time.Second
	// maxInterval is the longest heartbeat interval in seconds.
	maxInterval = 3600
	// numberLeap is by how much the node raises a number that the exchange may have found too low. A gap fill covers the rest.
	numberLeap = 100_000
	// maxFirstNumber is the number of a Logon above which the node asks the exchange to begin again at 1.
	maxFirstNumber = 900_000_000
)

// ServeHTTP implements http.Handler.
func (r *Relay) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	r.Links.Serve(w, request, protocol.MaxFIXBotMessage, func(l *gateway.Link) gateway.Opening {
		return &opening{session: r.newSession(l, request), previous: protocol.ParseFIXPosition(request.Header.Get(protocol.FIXPositionHeader))}
	})
}

// Open implements [gateway.Opening].
func (o *opening) Open(request *http.Request) (result gateway.Result, isOpen bool, _ []byte) {
	result = o.logOn(request)
	if isOpen = o.answer.Type() == typeLogon; !isOpen && result.Outcome == protocol.Answered {
		result.Message = o.refusal
	}
	return result, isOpen, nil
}

// Accepted implements [gateway.Opening].
func (o *opening) Accepted() gateway.Relayed {
	o.checkRecalled()
	o.startExchangeSide()
	o.startBotSide()
	return o.session
}

// Abandon implements [gateway.Opening].
func (o *opening) Abandon() { o.hangUp() }

// opening is a bot's Logon on the order path. It implements [gateway.Message].
type opening struct {
	*session
	address    string
	logon      received
	previous   protocol.FIXPosition // of the bot's last session
	hasJournal bool
	passed     uint32       // as in [protocol.FIXJournalHeader]
	recalled   endedSession // if previous is from the node's memory

	// These fields describe the current attempt.
	number    uint32 // of the node's Logon; 0 until the profile is known
	resets    bool
	realLogon fixmsg.Message
	answer    received // empty if there is none
	refusal   string   // for the bot, unless the answer is a Logon
	hasHungUp bool     // the exchange has closed the connection without an answer
}

// logOn takes the Logon along the order path. It tries a second time if the exchange expects a higher number.
func (o *opening) logOn(request *http.Request) (result gateway.Result) {
	ctx, cancel := context.WithTimeout(request.Context(), logonTimeout)
	defer cancel()
	if err := o.readRequest(request.Header); err != nil {
		return o.entry.Refuse(ctx, o.NewRequest(o.ID, nil), err)
	}
	o.Session, result = o.entry.Open(ctx, o.NewRequest(o.ID, o))
	if result.Outcome != protocol.Answered || o.answer.Type() == typeLogon || o.resets || !o.fix.Rules().KeepsNumbers {
		return result
	}
	next := nextAttempt(max(o.number, o.previous.Sent), o.answer.Get(tagText), o.hasHungUp)
	if next == 0 && o.number <= o.previous.Sent { // the bot has begun again, and the exchange may not have
		next = o.numberAfterPrevious()
	}
	if next != 0 {
		_ = o.conn.SetDeadline(time.Now().Add(time.Second)) // an error shows in the next call
		_, _ = o.fromExchange.Next()                        // the exchange takes no second connection before it has closed the first
		o.hangUp()
		o.number, o.answer, o.hasHungUp = next, received{}, false
		o.Session, result = o.entry.Open(ctx, o.NewRequest(o.ID, o))
	}
	return result
}

func (o *opening) numberAfterPrevious() uint32 { return min(o.previous.Sent, maxFirstNumber) + 1 }

func (o *opening) readRequest(header http.Header) (err error) {
	address, isFIX := strings.CutPrefix(header.Get(protocol.URLHeader), "fix://")
	data, err := base64.StdEncoding.DecodeString(header.Get(protocol.LoginHeader))
	if !isFIX || address == "" || err != nil || len(data) > 2*protocol.MaxFIXLogon || !strings.EqualFold(header.Get("Upgrade"), "websocket") {
		return fmt.Errorf("%w: the request does not open a FIX session", wire.ErrMalformed)
	}
	if o.logon, err = parse(data); err != nil {
		return err
	}
	seconds := numberOf(o.logon.Get(tagHeartBtInt))
	if seconds == 0 || seconds > maxInterval {
		return fmt.Errorf("%w: HeartBtInt (108) must be 1 to %d", wire.ErrMalformed, maxInterval)
	}
	o.address, o.bot.interval = address, time.Duration(seconds)*time.Second
	o.botClock = newBotClock(timeOf(o.logon.Get(tagSendingTime)))
	journal := header.Get(protocol.FIXJournalHeader)
	o.hasJournal, o.passed = journal != "", numberOf(journal)
	o.SetURL("fix://host/" + url.PathEscape(address))
	return nil
}

var (
	expectedNumber = lazy.Regexp(`(?i)expect(?:ing|ed)\D{0,20}(\d+)`)
	aboutNumbers   = lazy.Regexp(`(?i)seq_?num|sequence`)
)

// nextAttempt returns the number for a second Logon after the exchange has refused one with this text, or 0.
func nextAttempt(number uint32, text string, hasHungUp bool) uint32 {
	if !hasHungUp && !aboutNumbers().MatchString(text) {
		return 0
	}
	if match := expectedNumber().FindStringSubmatch(text); match != nil && numberOf(match[1]) != 0 {
		return numberOf(match[1])
	}
	return number + numberLeap
}

// Parse implements [gateway.Message].
func (o *opening) Parse(p *broker.Profile) (_ *broker.Call, err error) {
	if o.fix == nil {
		logon := slices.DeleteFunc(o.withoutToken(slices.Clone(o.logon.Message)), func(f fixmsg.Field) bool { return f.Tag == tagNextExpected })
		if o.fix, err = fixsession.New(p, o.address, logon); err != nil {
			return nil, err
		}
	}
	if p != o.fix.Profile() {
		return nil, gateway.ErrCredentialChanged
	}
	return o.fix.ParseLogon()
}

// Prepare implements [gateway.Message].
func (o *opening) Prepare(v gateway.Verified) (broker.LeasedCall, error) {
	if err := o.Links.Reserve(o.Link, v.Principal); err != nil {
		return v.Call, err
	}
	if o.number == 0 {
		o.recall(v)
		if o.number = o.logon.number; o.number > 1 && o.previous.Sent != 0 { // with 1, the bot expects the exchange to have begun a new day
			o.number = o.numberAfterPrevious()
		}
	}
	keeps := o.fix.Rules().KeepsNumbers
	if o.resets = o.logon.Get(tagResetSeqNum) == "Y" || !keeps && !o.resumes() || o.number > maxFirstNumber; o.resets || !keeps {
		o.number = 1
	}
	o.exchange.peerClock = v.Clock
	return o.fix.RealLogon(v.Call, int(o.number), o.resets, v.Clock())
}

// resumes reports whether the bot asks for the numbers of its last connection, at an exchange that otherwise begins again.
func (o *opening) resumes() bool { return o.fix.Rules().Resumes && o.logon.Get(tagResetSeqNum) == "N" }

// Send implements [gateway.Transport]. Another node may try if this one cannot connect.
func (o *opening) Send(ctx context.Context, signed *broker.Signed, _ netip.Prefix) (gateway.Response, error) {
	address, logon, err := o.fix.Open(signed)
	if err != nil {
		return gateway.Response{}, &gateway.RefusalError{Cause: err}
	}
	if o.conn, err = o.cfg.Brokers.DialStream(ctx, address); err != nil {
		return gateway.Response{}, fmt.Errorf("%w: %w", gateway.ErrNotSent, err)
	}
	conn := o.conn
	stop := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Now()) })
	o.realLogon, o.fromExchange = logon, fixwire.NewReader(conn, protocol.MaxFIXExchangeMessage)
	if _, err = conn.Write(logon.Encode()); err == nil {
		o.answer, err = readMessage(o.fromExchange)
	}
	status := http.StatusBadGateway
	switch {
	case !stop() || errors.Is(err, os.ErrDeadlineExceeded):
		o.answer, o.refusal = received{}, address+" has not answered the Logon in time"
	case errors.Is(err, fixwire.ErrGarbled) || errors.Is(err, wire.ErrMalformed):
		o.refusal = address + " has not answered the Logon with a valid FIX message"
	case err != nil:
		o.hasHungUp = true
		o.refusal = address + " has closed the connection without an answer; check the key and the comp IDs, and that no other session uses them"
	case o.answer.Type() != typeLogon:
		status, o.refusal = http.StatusUnauthorized, address+" has refused the Logon: "+o.textOf(o.answer)
	default:
		status = http.StatusOK
	}
	return gateway.Response{Status: status}, nil
}

func (s *session) hangUp() {
	if s.conn != nil {
		closeNow(s.conn)
	}
}

// closeNow closes a connection. TLS would first wait until the peer takes its closing alert.
func closeNow(conn net.Conn) {
	if secure, ok := conn.(interface{ NetConn() net.Conn }); ok {
		conn = secure.NetConn()
	}
	_ = conn.Close() // it may be closed already
}
