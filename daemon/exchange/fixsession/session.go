// Package fixsession follows one FIX connection of a bot, and matches the broker's answers to its orders. [Session] shows the steps.
package fixsession

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/expr"
	"warder/daemon/exchange/fixmsg"
	"warder/daemon/exchange/secretfield"
	"warder/daemon/exchange/syntax"
	"warder/daemon/exchange/wire"
	"warder/internal/fixwire"
	"warder/internal/redact"
)

// Session is what Warder knows about one FIX connection of a bot. It converts messages. Its caller adds their headers and sends them.
// It is safe for concurrent use.
//
//	s, err := New(profile, address, logon)
//	call, err := s.ParseLogon()                       // the order path verifies the lease
//	leased, err = s.RealLogon(leased, seq, reset, now) // the order path signs it
//	address, logon, err := s.Open(signed)
//
//	call, err := s.Parse(message)                     // the order path decides, and signs
//	request := s.Expect(signed, seq)
//	toExchange(s.Outgoing(signed))
//
//	s.Read(report)                                    // completes the request
//	toBot(s.Redact(report.Body()))
type Session struct {
	gateway *broker.FIXGateway
	broker  *broker.Profile
	address string // that the bot has asked for
	host    string // of the REST API
	logon   fixmsg.Message

	secrets atomic.Pointer[logonSecrets]
	pending pending
	states  states
}

// logonSecrets are the secrets of the real Logon.
type logonSecrets struct {
	texts []string // the longest first
	set   redact.Set
}

// New returns the session that a bot's Logon begins at host:port. It connects to nothing, and verifies nothing.
// The errors are [broker.ErrHost] and [wire.ErrMalformed].
func New(p *broker.Profile, address string, logon fixmsg.Message) (*Session, error) {
	g, host, err := p.FindFIX(address)
	if err != nil {
		return nil, err
	}
	switch {
	case logon.Type() != broker.TypeLogon || logon.Get(fixmsg.TagSender) == "" || logon.Get(fixmsg.TagTarget) == "":
		return nil, wire.Malformedf("the first message must be a Logon (35=A) with SenderCompID (49) and TargetCompID (56)")
	case !slices.Contains(g.Versions, logon.Get(fixmsg.TagBeginString)):
		return nil, wire.Malformedf("BeginString (8) must be %s", strings.Join(g.Versions, " or "))
	}
	s := &Session{gateway: g, broker: p, address: address, host: host, logon: logon}
	s.secrets.Store(&logonSecrets{})
	return s, nil
}

// Profile returns the profile of the session's broker.
func (s *Session) Profile() *broker.Profile { return s.broker }

// Rules returns how the broker numbers messages.
func (s *Session) Rules() broker.FIXRules { return s.gateway.Rules }

// ParseLogon is [broker.Profile.Parse] for the bot's Logon, which has the class read. [broker.Call.Verify] checks its signature and its time.
func (s *Session) ParseLogon() (*broker.Call, error) {
	fields := slices.DeleteFunc(slices.Clone(s.logon), func(f fixmsg.Field) bool {
		return f.Tag == fixmsg.TagRawDataLength || fixmsg.IsSessionTag(f.Tag) && !slices.Contains([]int{fixmsg.TagBeginString, fixmsg.TagMsgSeqNum, fixmsg.TagSender, fixmsg.TagSendingTime, fixmsg.TagTarget}, f.Tag)
	})
	return s.gateway.Parse(s.host, fields, &s.gateway.Profile.Endpoints[0])
}

// RealLogon returns the verified Logon with the number and the time of the broker's session. reset asks the broker to begin again at 1.
// A broker that neither keeps numbers nor resumes is always asked.
func (s *Session) RealLogon(c broker.LeasedCall, seq int, reset bool, sendingTime time.Time) (broker.LeasedCall, error) {
	fields := fixmsg.AppendFields(nil, c.JSON(), 0)
	set := func(tag int, value string) {
		if at := slices.IndexFunc(fields, func(f fixmsg.Field) bool { return f.Tag == tag }); at >= 0 {
			fields[at].Value = value
		} else {
			fields = append(fields, fixmsg.Field{Tag: tag, Value: value})
		}
	}
	set(fixmsg.TagMsgSeqNum, strconv.Itoa(seq))
	set(fixmsg.TagSendingTime, sendingTime.UTC().Format(fixwire.TimeFormat))
	switch rules := s.gateway.Rules; {
	case rules.NoResetFlag:
	case reset || !rules.KeepsNumbers && !rules.Resumes:
		set(fixmsg.TagResetSeqNum, "Y")
	case fields.Get(fixmsg.TagResetSeqNum) != "":
		set(fixmsg.TagResetSeqNum, "N")
	}
	call, err := s.gateway.Parse(s.host, slices.DeleteFunc(fields, func(f fixmsg.Field) bool { return f.Tag == fixmsg.TagRawDataLength }), &s.gateway.Profile.Endpoints[0])
	return broker.LeasedCall{Call: call}, err
}

// Open returns the host:port to which the node connects, and the whole Logon that it sends there. signed is the result of
// [Session.RealLogon], signed. Later messages need the Logon's comp IDs. From then on, [Session.Redact] removes its secrets.
func (s *Session) Open(signed *broker.Signed) (address string, logon fixmsg.Message, err error) {
	x, err := wire.ParseJSON(signed.Body)
	if err != nil {
		return "", nil, err
	}
	fields := fixmsg.AppendFields(nil, x, 0)
	if version := fields.Get(fixmsg.TagBeginString); version != s.logon.Get(fixmsg.TagBeginString) {
		return "", nil, wire.Malformedf("the credential is for %s, so BeginString (8) must be that", version)
	}
	if address = s.address; len(s.gateway.Addresses) == 0 {
		host, _ := x.Value("/host")
		port, _ := x.Value("/port")
		if address = host + ":" + port; !broker.ValidFIXAddress(address) || s.address != "" && s.address != address {
			return "", nil, fmt.Errorf("%w: the credential is for the FIX gateway at %s", broker.ErrHost, address)
		}
	}
	secrets := slices.Concat(s.secrets.Load().texts, signed.Secrets())                     // with those of an earlier attempt
	for _, tag := range []int{fixmsg.TagUsername, fixmsg.TagPassword, fixmsg.TagRawData} { // also if they are short
		if value := fields.Get(tag); value != "" {
			secrets = append(secrets, value)
		}
	}
	slices.SortFunc(secrets, func(a, b string) int { return len(b) - len(a) })
	known := &logonSecrets{texts: secrets}
	for _, text := range secrets {
		known.set.Add(secretfield.ToRedact(text))
	}
	s.secrets.Store(known)
	for _, tag := range []int{fixmsg.TagBeginString, fixmsg.TagMsgType, fixmsg.TagMsgSeqNum, fixmsg.TagSender, fixmsg.TagSendingTime, fixmsg.TagTarget} {
		logon = append(logon, fixmsg.Field{Tag: tag, Value: fields.Get(tag)})
	}
	return address, append(logon, slices.DeleteFunc(fields.Body(), func(f fixmsg.Field) bool { return f.Tag == fixmsg.TagMsgType })...), nil
}

// Parse is [broker.Profile.Parse] for a bot's application message. The errors are [wire.ErrMalformed] and [broker.ErrUnclassified].
func (s *Session) Parse(m fixmsg.Message) (*broker.Call, error) {
	rows, msgType := s.gateway.Profile.Endpoints[1:], m.Type()
	at := slices.IndexFunc(rows, func(row broker.Endpoint) bool { return slices.Contains(row.RPCMethods, msgType) })
	if at < 0 {
		return nil, fmt.Errorf("%w: the FIX message type %s at %s", broker.ErrUnclassified, wire.NameForError(msgType), s.broker.Title)
	}
	const fix50SP2 = "9"
	fields := slices.DeleteFunc(m.Body(), func(f fixmsg.Field) bool { return f == fixmsg.Field{Tag: fixmsg.TagApplVerID, Value: fix50SP2} })
	call, err := s.gateway.Parse(s.host, fields, &rows[at])
	if err == nil && call.Class() == broker.ClassTrade && rows[at].Attributes.Expressions != nil && len(call.Orders()) == 0 {
		return nil, wire.Malformedf("the message has no order")
	}
	return call, err
}

// Outgoing returns the type and the body that the broker gets for a signed application message.
func (s *Session) Outgoing(signed *broker.Signed) fixmsg.Message {
	x := signed.Call().JSON()
	if !bytes.Equal(x.Text, signed.Body) {
		x, _ = wire.ParseJSON(signed.Body) // cannot fail, because signing has indexed it
	}
	return fixmsg.AppendFields(make(fixmsg.Message, 0, len(x.Nodes)), x, 0)
}

// Logout returns the type and the body of the Logout that the broker gets for the bot's.
func (s *Session) Logout(fromBot fixmsg.Message) fixmsg.Message {
	m := fixmsg.Message{{Tag: fixmsg.TagMsgType, Value: "5"}}
	for _, tag := range s.gateway.Logout {
		if value := fromBot.Get(tag); value == "Y" || value == "N" {
			m = append(m, fixmsg.Field{Tag: tag, Value: value})
		}
	}
	return m
}

// Redact returns a copy of a broker's message without the real key, passphrase and signature. A field that names the key gets the bot's value.
func (s *Session) Redact(m fixmsg.Message) fixmsg.Message {
	const accessKey, encodedText = 9407, 355
	secrets, cleaned := s.secrets.Load(), make(fixmsg.Message, 0, len(m))
	for _, f := range m {
		switch f.Tag {
		case fixmsg.TagPassword, fixmsg.TagNewPassword:
			continue
		case fixmsg.TagRawData, fixmsg.TagRawDataLength:
			if m.Type() == broker.TypeLogon {
				continue
			}
		case fixmsg.TagUsername, accessKey:
			if f.Value = s.logon.Get(f.Tag); f.Value != "" {
				cleaned = append(cleaned, f)
			}
			continue
		}
		if value := []byte(f.Value); secrets.set.Contains(value) {
			f.Value = string(secrets.set.Replace(value))
		}
		for _, secret := range secrets.texts {
			if len(secret) < secretfield.MinHidden && (f.Tag == fixmsg.TagText || f.Tag == encodedText) { // a short one would also match prices and IDs
				f.Value = strings.ReplaceAll(f.Value, secret, secretfield.Removed)
			}
		}
		if last := len(cleaned) - 1; last >= 0 && fixmsg.DataTagOf(cleaned[last].Tag) == f.Tag {
			cleaned[last].Value = strconv.Itoa(len(f.Value))
		}
		cleaned = append(cleaned, f)
	}
	return cleaned
}

// maxRefusedOrders is the largest number of reports for one list. A longer list gets the refusal of other messages.
const maxRefusedOrders = 100

// Refusal returns the types and bodies of the messages with which the broker would refuse a bot's whole message. That message can be one
// that [Session.Parse] does not accept. If it says that it may be a repetition, the result says nothing about the state of its orders.
// An OrderCancelReject states the order's last known status, so it is used only if the session knows one.
func (s *Session) Refusal(refused fixmsg.Message, message string, now time.Time) (messages []fixmsg.Message) {
	orders := refused.Orders()
	state, isKnown := s.states.find(refused)
	row := s.gateway.Refusals[slices.IndexFunc(s.gateway.Refusals, func(r fixmsg.Refusal) bool {
		fits := !refused.MayBeRepeated() && (r.EachOrder == "" || len(orders) > 0 && len(orders) <= maxRefusedOrders) && (isKnown || !statesStatus(r))
		return syntax.EmptyOrContains(r.Versions, s.logon.Get(fixmsg.TagBeginString)) && (len(r.Types) == 0 || fits && slices.Contains(r.Types, refused.Type()))
	})]
	message = strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' {
			return ' '
		}
		return r
	}, message)
	const listID = 66
	list := fixmsg.Field{Tag: listID, Value: refused.Get(listID)}
	for i := 0; i < len(orders) && row.EachOrder != ""; i++ {
		messages = append(messages, fillTemplate(row.EachOrder, append(slices.Clip(orders[i]), list), message, now))
	}
	if row.Once != "" {
		messages = append(messages, fillTemplate(row.Once, refused, message, now))
	}
	if isKnown && statesStatus(row) {
		state.writeInto(messages[len(messages)-1])
	}
	return messages
}

// TryAgain is [Session.Refusal] for a message that can pass later.
func (s *Session) TryAgain(refused fixmsg.Message, message string, now time.Time) []fixmsg.Message {
	messages := s.Refusal(refused, message, now)
	for _, m := range messages {
		for i, f := range m {
			if value, differs := s.gateway.TryAgain[f.Tag]; differs {
				m[i].Value = strings.ReplaceAll(value, syntax.MessagePlaceholder, f.Value)
			}
		}
	}
	return messages
}

func fillTemplate(template string, refused fixmsg.Message, message string, now time.Time) (m fixmsg.Message) {
	copyOf := func(tag int) string {
		if value := refused.Get(tag); len(value) <= wire.MaxIdentifier && !strings.ContainsFunc(value, wire.IsControl) {
			return value
		}
		return ""
	}
	for word := range strings.FieldsSeq(template) {
		tag, copies, value := fixmsg.CutTemplate(word)
		switch other, isTag := fixmsg.Number(strings.Trim(value, "{}")); {
		case value == syntax.MessagePlaceholder:
			value = message
		case value == "{uuid}":
			value = expr.NewUUID()
		case value == "{now}":
			value = now.UTC().Format(fixwire.TimeFormat)
		case isTag && value[0] == '{':
			value = copyOf(other)
		}
		if copies {
			value = cmp.Or(copyOf(tag), value)
		}
		if value != "" {
			m = append(m, fixmsg.Field{Tag: tag, Value: value})
		}
	}
	return m
}
