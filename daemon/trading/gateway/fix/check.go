package fix

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"warder/daemon/exchange/fixmsg"
	"warder/daemon/exchange/wire"
	"warder/internal/fixwire"
)

const (
	// maxLatency is how far a SendingTime can be from the present. The standard suggests two minutes.
	maxLatency = 2 * time.Minute
	// maxOrigAhead is how far an OrigSendingTime can be after the SendingTime, if the bot's clock was set back between them.
	maxOrigAhead = 5 * time.Second
	// lastStandardTag is the highest tag of FIX 4.4.
	lastStandardTag = 956
)

// timeOf returns a UTCTimestamp, or zero.
func timeOf(text string) time.Time {
	t, _ := time.Parse("20060102-15:04:05", text) // it also accepts a fraction of a second
	return t
}

// checkSession sets the times of a bot's message. It returns a fault that ends the session, or nil.
func (s *session) checkSession(m *received) *fixmsg.Fault {
	written := timeOf(m.Get(tagSendingTime))
	m.arrived = time.Now()
	age := s.botClock.age(m, written, s.exchange.peerClock())
	m.madeAt = m.arrived.Add(-max(0, age))
	switch sender, target := m.Get(tagSender), m.Get(tagTarget); {
	case sender != "" && sender != s.botSender, target != "" && target != s.botTarget:
		return &fixmsg.Fault{Reason: fixmsg.WrongCompID}
	case cancels(m.Type()):
		return nil
	case age.Abs() > maxLatency, m.Get(tagPossDup) == "Y" && timeOf(m.Get(tagOrigSendingTime)).Sub(written) > maxOrigAhead:
		return &fixmsg.Fault{Reason: fixmsg.WrongTime}
	}
	return nil
}

// cancels reports whether a type cancels orders or quotes.
func cancels(kind string) bool { return cancelsNamedOrders(kind) || kind == "q" || kind == "Z" }

func isHeader(tag int) bool {
	switch tag {
	case 8, 34, 35, 43, 49, 50, 52, 56, 57, 90, 91, 97, 115, 116, 122, 128, 129, 142, 143, 144, 145, 212, 213, 347, 369, 627, 628, 629, 630,
		1128, 1129, 1156, 25000: // the last one is Binance's RecvWindow
		return true
	}
	return false
}

// checkForm returns the fault for which the standard rejects a bot's message, or nil. It leaves to the exchange what needs its dictionary.
// No cancellation, and no message that repairs or ends the session, fails for its form.
func (s *session) checkForm(m received) *fixmsg.Fault {
	kind := m.Type()
	switch kind {
	case typeResendRequest, typeReject, typeSequenceReset, typeLogout, typeLogon, typeBusinessReject:
		return nil
	}
	if cancels(kind) {
		return nil
	}
	if kind == "" || strings.ContainsFunc(kind, func(r rune) bool { return !isCapitalOrDigit(r) && (r < 'a' || r > 'z') }) {
		return &fixmsg.Fault{Reason: fixmsg.InvalidType}
	}
	hasSender, isInBody, misplaced := false, false, 0
	for _, f := range m.Message {
		if fault := s.checkField(kind, f); fault != nil {
			return fault
		}
		if isInBody = isInBody || !isHeader(f.Tag); isInBody && isHeader(f.Tag) && misplaced == 0 {
			misplaced = f.Tag
		}
		hasSender = hasSender || f.Tag == tagSender && !isInBody
	}
	if misplaced != 0 && !hasSender { // exchanges accept single fields of the header in the body
		return fixmsg.FaultAt(fixmsg.MisplacedTag, misplaced)
	}
	for tag, isRequired := range []bool{tagClOrdID: kind == "D", tagSender: true, tagSendingTime: true, tagTarget: true, tagOrigSendingTime: m.Get(tagPossDup) == "Y"} {
		if isRequired && m.Get(tag) == "" {
			return fixmsg.FaultAt(fixmsg.MissingTag, tag)
		}
	}
	return nil
}

func isCapitalOrDigit(r rune) bool { return r >= '0' && r <= '9' || r >= 'A' && r <= 'Z' }

func (s *session) checkField(kind string, f fixmsg.Field) *fixmsg.Fault {
	const orderQty, price, expireTime, effectiveTime = 38, 44, 126, 168
	// Many bots add the fields of their Logon to all session messages.
	isForeign := kind == typeHeartbeat && !isHeader(f.Tag) && f.Tag != tagTestReqID && f.Tag != tagText && !slices.Contains(s.logonTags, f.Tag)
	switch {
	case f.Value == "":
		return fixmsg.FaultAt(fixmsg.EmptyValue, f.Tag)
	case isForeign && f.Tag > lastStandardTag:
		return fixmsg.FaultAt(fixmsg.InvalidTag, f.Tag)
	case isForeign:
		return fixmsg.FaultAt(fixmsg.ForeignTag, f.Tag)
	case (f.Tag == orderQty || f.Tag == price) && f.Value[0] == '+', (f.Tag == expireTime || f.Tag == effectiveTime) && !strings.Contains(f.Value, ":"):
		return fixmsg.FaultAt(fixmsg.WrongFormat, f.Tag)
	}
	return nil
}

// faultOfRefused returns the fault against the standard in a message that the order path has refused, or nil.
func faultOfRefused(m received, cause error) *fixmsg.Fault {
	if fault, ok := errors.AsType[*fixmsg.Fault](cause); ok {
		return fault
	}
	// Some exchanges have further types of orders, so such a value alone refuses nothing.
	const ordType = 40
	if errors.Is(cause, wire.ErrMalformed) && strings.ContainsFunc(m.Get(ordType), func(r rune) bool { return !isCapitalOrDigit(r) }) {
		return fixmsg.FaultAt(fixmsg.WrongValue, ordType)
	}
	return nil
}

// reject sends a Reject. It goes back on the route that the message names.
func (s *side) reject(m received, fault *fixmsg.Fault) error {
	const refTagID, refMsgType, reason, lastReasonOf42 = 371, 372, 373, fixmsg.InvalidType
	var content []byte
	for _, tags := range [][2]int{{115, 128}, {116, 129}, {128, 115}, {129, 116}, {144, 145}, {145, 144}} {
		content = fixwire.AppendField(content, tags[0], fixwire.Text(m.Get(tags[1])))
	}
	content = fixwire.AppendField(appendNumber(content, tagRefSeqNum, m.number), tagText, fault.Reason.String())
	content = fixwire.AppendField(fixwire.AppendField(content, refTagID, fault.Tag), refMsgType, fixwire.Text(m.Type()))
	if s.version != "FIX.4.2" || fault.Reason <= lastReasonOf42 {
		content = fixwire.AppendField(content, reason, strconv.Itoa(int(fault.Reason)))
	}
	if err := s.send(typeReject, content); !errors.Is(err, errClosed) {
		return err
	}
	return nil
}
