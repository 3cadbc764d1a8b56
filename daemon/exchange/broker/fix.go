package broker

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"warder/internal/fixwire"
)

// FIXSession is what Warder knows about one FIX connection of a bot. It converts messages. Its caller adds their headers and sends them.
// It is safe for concurrent use.
//
//	s, err := NewFIXSession(profile, address, logon)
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
type FIXSession struct {
	gateway *fixGateway
	broker  *Profile
	address string // that the bot has asked for
	host    string // of the REST API
	logon   FIXMessage

	secrets atomic.Pointer[[]string] // of the real Logon, the longest first
	pending fixPending
}

// NewFIXSession returns the session that a bot's Logon begins at host:port. It connects to nothing, and verifies nothing.
// The errors are [ErrHost] and [ErrMalformed].
func NewFIXSession(p *Profile, address string, logon FIXMessage) (*FIXSession, error) {
	g, host, err := p.findFIX(address)
	if err != nil {
		return nil, err
	}
	switch {
	case logon.Type() != typeLogon || logon.Get(tagSender) == "" || logon.Get(tagTarget) == "":
		return nil, malformed("the first message must be a Logon (35=A) with SenderCompID (49) and TargetCompID (56)")
	case !slices.Contains(g.Versions, logon.Get(tagBeginString)):
		return nil, malformed("BeginString (8) must be %s", strings.Join(g.Versions, " or "))
	}
	s := &FIXSession{gateway: g, broker: p, address: address, host: host, logon: logon}
	s.secrets.Store(new([]string))
	return s, nil
}

// Profile returns the profile of the session's broker.
func (s *FIXSession) Profile() *Profile { return s.broker }

// Rules returns how the broker numbers messages.
func (s *FIXSession) Rules() FIXRules { return s.gateway.Rules }

// URL names the session in the audit log.
func (s *FIXSession) URL() string { return "fix://" + s.host + "/" + s.gateway.Name }

// ParseLogon is [Profile.Parse] for the bot's Logon, which has the class read. [Call.Verify] checks its signature and its time.
func (s *FIXSession) ParseLogon() (*Call, error) {
	fields := slices.DeleteFunc(slices.Clone(s.logon), func(f FIXField) bool {
		return f.Tag == tagRawDataLength || isSessionTag(f.Tag) && !slices.Contains([]int{tagBeginString, tagMsgSeqNum, tagSender, tagSendingTime, tagTarget}, f.Tag)
	})
	return s.gateway.parse(s.host, fields, &s.gateway.profile.Endpoints[0])
}

// RealLogon returns the verified Logon with the number and the time of the broker's session. reset asks the broker to begin again at 1.
// A broker that does not keep numbers is always asked.
func (s *FIXSession) RealLogon(c LeasedCall, seq int, reset bool, sendingTime time.Time) (LeasedCall, error) {
	fields := appendFIXFields(nil, c.JSON(), 0)
	set := func(tag int, value string) {
		if at := slices.IndexFunc(fields, func(f FIXField) bool { return f.Tag == tag }); at >= 0 {
			fields[at].Value = value
		} else {
			fields = append(fields, FIXField{tag, value})
		}
	}
	set(tagMsgSeqNum, strconv.Itoa(seq))
	set(tagSendingTime, sendingTime.UTC().Format(fixwire.TimeFormat))
	switch rules := s.gateway.Rules; {
	case rules.NoResetFlag:
	case reset || !rules.KeepsNumbers:
		set(tagResetSeqNum, "Y")
	case fields.Get(tagResetSeqNum) != "":
		set(tagResetSeqNum, "N")
	}
	call, err := s.gateway.parse(s.host, slices.DeleteFunc(fields, func(f FIXField) bool { return f.Tag == tagRawDataLength }), &s.gateway.profile.Endpoints[0])
	return LeasedCall{call}, err
}

// Open returns the host:port to which the node connects, and the whole Logon that it sends there. signed is the result of
// [FIXSession.RealLogon], signed. Later messages need the Logon's comp IDs. From then on, [FIXSession.Redact] removes its secrets.
func (s *FIXSession) Open(signed *Signed) (address string, logon FIXMessage, err error) {
	x, err := indexJSON(signed.Body)
	if err != nil {
		return "", nil, err
	}
	fields := appendFIXFields(nil, x, 0)
	if version := fields.Get(tagBeginString); version != s.logon.Get(tagBeginString) {
		return "", nil, malformed("the credential is for %s, so BeginString (8) must be that", version)
	}
	if address = s.address; len(s.gateway.Addresses) == 0 {
		host, _ := x.value("/host")
		port, _ := x.value("/port")
		if address = host + ":" + port; !validFIXAddress(address) || s.address != "" && s.address != address {
			return "", nil, fmt.Errorf("%w: the credential is for the FIX gateway at %s", ErrHost, address)
		}
	}
	secrets := slices.Clone(*s.secrets.Load()) // of an earlier attempt
	for _, secret := range signed.Secrets() {
		secrets = append(secrets, string(secret))
	}
	for _, tag := range []int{tagUsername, tagPassword, tagRawData} { // also if they are short
		if value := fields.Get(tag); value != "" {
			secrets = append(secrets, value)
		}
	}
	slices.SortFunc(secrets, func(a, b string) int { return len(b) - len(a) })
	s.secrets.Store(&secrets)
	for _, tag := range []int{tagBeginString, tagMsgType, tagMsgSeqNum, tagSender, tagSendingTime, tagTarget} {
		logon = append(logon, FIXField{tag, fields.Get(tag)})
	}
	return address, append(logon, slices.DeleteFunc(fields.Body(), func(f FIXField) bool { return f.Tag == tagMsgType })...), nil
}

// Parse is [Profile.Parse] for a bot's application message. The errors are [ErrMalformed] and [ErrUnclassified].
func (s *FIXSession) Parse(m FIXMessage) (*Call, error) {
	rows, msgType := s.gateway.profile.Endpoints[1:], m.Type()
	at := slices.IndexFunc(rows, func(row endpoint) bool { return slices.Contains(row.RPCMethods, msgType) })
	if at < 0 {
		return nil, fmt.Errorf("%w: the FIX message type %s at %s", ErrUnclassified, nameForError(msgType), s.broker.Title)
	}
	const fix50SP2 = "9"
	fields := slices.DeleteFunc(m.Body(), func(f FIXField) bool { return f == FIXField{tagApplVerID, fix50SP2} })
	call, err := s.gateway.parse(s.host, fields, &rows[at])
	if err == nil && call.Class() == ClassTrade && rows[at].Attributes.expressions != nil && len(call.Orders()) == 0 {
		return nil, malformed("the message has no order")
	}
	return call, err
}

// Outgoing returns the type and the body that the broker gets for a signed application message.
func (s *FIXSession) Outgoing(signed *Signed) FIXMessage {
	x := signed.Call().JSON()
	if !bytes.Equal(x.text, signed.Body) {
		x, _ = indexJSON(signed.Body) // cannot fail, because signing has indexed it
	}
	return appendFIXFields(make(FIXMessage, 0, len(x.nodes)), x, 0)
}

// Logout returns the type and the body of the Logout that the broker gets for the bot's.
func (s *FIXSession) Logout(fromBot FIXMessage) FIXMessage {
	m := FIXMessage{{tagMsgType, "5"}}
	for _, tag := range s.gateway.Logout {
		if value := fromBot.Get(tag); value == "Y" || value == "N" {
			m = append(m, FIXField{tag, value})
		}
	}
	return m
}

// Redact returns a copy of a broker's message without the real key, passphrase and signature. A field that names the key gets the bot's value.
func (s *FIXSession) Redact(m FIXMessage) FIXMessage {
	const accessKey, encodedText = 9407, 355
	secrets, cleaned := *s.secrets.Load(), make(FIXMessage, 0, len(m))
	for _, f := range m {
		switch f.Tag {
		case tagPassword, tagNewPassword:
			continue
		case tagRawData, tagRawDataLength:
			if m.Type() == typeLogon {
				continue
			}
		case tagUsername, accessKey:
			if f.Value = s.logon.Get(f.Tag); f.Value != "" {
				cleaned = append(cleaned, f)
			}
			continue
		}
		for _, secret := range secrets {
			if len(secret) >= minHidden || f.Tag == tagText || f.Tag == encodedText { // a short one would also match prices and IDs
				f.Value = strings.ReplaceAll(f.Value, secret, removed)
			}
		}
		if last := len(cleaned) - 1; last >= 0 && dataTagOf(cleaned[last].Tag) == f.Tag {
			cleaned[last].Value = strconv.Itoa(len(f.Value))
		}
		cleaned = append(cleaned, f)
	}
	return cleaned
}

// maxRefusedOrders is the largest number of reports for one list. A longer list gets the refusal of other messages.
const maxRefusedOrders = 100

// Refusal returns the types and bodies of the messages with which the broker would refuse a bot's whole message. That message can be one
// that [FIXSession.Parse] does not accept. If it says that it may be a repetition, the result says nothing about the state of its orders.
func (s *FIXSession) Refusal(refused FIXMessage, message string, now time.Time) (messages []FIXMessage) {
	orders := refused.orders()
	row := s.gateway.Refusals[slices.IndexFunc(s.gateway.Refusals, func(r fixRefusal) bool {
		fits := !refused.mayBeRepeated() && (r.EachOrder == "" || len(orders) > 0 && len(orders) <= maxRefusedOrders)
		return emptyOrContains(r.Versions, s.logon.Get(tagBeginString)) && (len(r.Types) == 0 || fits && slices.Contains(r.Types, refused.Type()))
	})]
	message = strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' {
			return ' '
		}
		return r
	}, message)
	const listID = 66
	list := FIXField{listID, refused.Get(listID)}
	for i := 0; i < len(orders) && row.EachOrder != ""; i++ {
		messages = append(messages, fillFIXTemplate(row.EachOrder, append(slices.Clip(orders[i]), list), message, now))
	}
	if row.Once != "" {
		messages = append(messages, fillFIXTemplate(row.Once, refused, message, now))
	}
	return messages
}

func fillFIXTemplate(template string, refused FIXMessage, message string, now time.Time) (m FIXMessage) {
	copyOf := func(tag int) string {
		if value := refused.Get(tag); len(value) <= maxIdentifier && !strings.ContainsFunc(value, isControl) {
			return value
		}
		return ""
	}
	for word := range strings.FieldsSeq(template) {
		tag, copies, value := cutFIXTemplate(word)
		switch other, isTag := fixNumber(strings.Trim(value, "{}")); {
		case value == messagePlaceholder:
			value = message
		case value == "{uuid}":
			value = newUUID()
		case value == "{now}":
			value = now.UTC().Format(fixwire.TimeFormat)
		case isTag && value[0] == '{':
			value = copyOf(other)
		}
		if copies {
			value = cmp.Or(copyOf(tag), value)
		}
		if value != "" {
			m = append(m, FIXField{tag, value})
		}
	}
	return m
}
