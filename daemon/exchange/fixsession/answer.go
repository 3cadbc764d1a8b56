package fixsession

import (
	"encoding/json"
	"hash/maphash"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"time"

	"warder/daemon/core/storage/cache"
	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/expr"
	"warder/daemon/exchange/fixmsg"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
)

// Request is a message whose answer the trading limits need.
type Request struct {
	seq      int
	ids      []string         // all values of IDTags
	orders   []fixmsg.Message // the fields of each order with a ClOrdID; nil once it has its answer
	isAmend  bool
	done     chan struct{}
	orderIDs []string
	answered int
	rejected int
	// isUncertain means that an answer may belong to another message with the same ID, or that the broker does not know the outcome.
	isUncertain bool
}

// Done returns a channel that is closed when the broker has answered for all orders.
func (r *Request) Done() <-chan struct{} { return r.done }

// Answer returns the answer in the form of a response to a request, for [broker.Signed.Placement] and [broker.Call.BatchIDs]. Call it after Done.
func (r *Request) Answer() (status int, body []byte) {
	switch {
	case r.isUncertain:
		return http.StatusInternalServerError, []byte("{}")
	case r.rejected >= max(len(r.orders), 1):
		return http.StatusBadRequest, []byte(`{"rejected":true}`)
	}
	body, _ = json.Marshal(struct { // cannot fail for strings
		IDs []string `json:"ids"`
	}{r.orderIDs})
	return http.StatusOK, body
}

const (
	// idLife is how long a session certainly remembers the ID of a message. A broker answers sooner.
	idLife = 30 * time.Second
	// maxRecentIDs is how many IDs a session remembers from that time. With more, it believes no rejection.
	maxRecentIDs = 1 << 16
)

// pending has the requests of a session that wait for answers.
type pending struct {
	mu         sync.Mutex
	byID       map[string]*Request // guarded by mu, like the fields below and those of the requests
	bySeq      map[int]*Request
	seed       maphash.Seed
	recent     cache.Generations[uint64, struct{}] // the hashes of IDs
	newerSince time.Time
}

// Expect notes an application message that the node sends with the number seq. Call it for each one, before it is written.
// It returns nil unless the message places or changes an order. The caller must end a request that gets no answer with [Session.Forget].
//
// The bot chooses its IDs. So an answer proves nothing if another recent message has the same ID, and the outcome is then unknown.
func (s *Session) Expect(signed *broker.Signed, seq int) *Request {
	fields := s.Outgoing(signed)
	r := &Request{seq: seq, done: make(chan struct{}), isAmend: slices.ContainsFunc(signed.Call().Orders(), func(o trade.OrderFacts) bool { return o.Amends })}
	for _, f := range fields {
		if slices.Contains(s.gateway.Answers.IDTags, f.Tag) {
			r.ids = append(r.ids, f.Value)
		}
	}
	r.orders = fields.Orders()
	r.orderIDs = make([]string, len(r.orders))
	effect := signed.Call().Effect()
	return s.pending.add(r, effect == trade.Increases || effect == trade.Reduces, signed.At())
}

func (p *pending) add(r *Request, needsAnswer bool, now time.Time) *Request {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.byID == nil {
		p.byID, p.bySeq, p.seed = map[string]*Request{}, map[int]*Request{}, maphash.MakeSeed()
	}
	if now.Sub(p.newerSince) > idLife {
		p.recent.Rotate()
		p.newerSince = now
	}
	for _, id := range r.ids {
		hash := maphash.String(p.seed, id)
		_, isRepeated := p.recent.Get(hash)
		if other := p.byID[id]; other != nil {
			other.isUncertain, isRepeated = true, true
		} else if needsAnswer {
			p.byID[id] = r
		}
		r.isUncertain = r.isUncertain || isRepeated
		if newer, _ := p.recent.Sizes(); newer < maxRecentIDs {
			p.recent.Set(hash, struct{}{})
		}
	}
	if !needsAnswer {
		return nil
	}
	p.bySeq[r.seq] = r
	return r
}

// Forget ends the wait for a request. It does nothing if the request is done.
func (s *Session) Forget(r *Request) {
	s.pending.mu.Lock()
	defer s.pending.mu.Unlock()
	s.pending.remove(r)
}

func (p *pending) remove(r *Request) {
	if p.bySeq[r.seq] == r {
		delete(p.bySeq, r.seq)
	}
	for _, id := range r.ids {
		if p.byID[id] == r {
			delete(p.byID, id)
		}
	}
}

// Incoming is what a broker's message says.
type Incoming struct {
	Answered *Request // the request that the message completes, or nil
	IsFill   bool     // the message reports a fill, or the end of an order
	// CancelledID and Symbol name the order if the message reports that it is cancelled.
	CancelledID, Symbol string

	account *accountspec.Spec
	row     expr.Row
}

// States returns the order that the message reports, if the profile says how to read it. Call it only if IsFill is set.
func (in *Incoming) States() []trade.ListedOrder { return in.account.ReadReport(in.row) }

// Read reads the broker's next message. Call it for each application message and each Reject (35=3), before [Session.Redact].
func (s *Session) Read(m fixmsg.Message) Incoming {
	spec, msgType := &s.gateway.Answers, m.Type()
	if slices.Contains([]string{"W", "X", "y"}, msgType) { // market data can be long
		return Incoming{}
	}
	fields := make(map[string]any, min(len(m), 64))
	for _, f := range slices.Backward(m) {
		fields[strconv.Itoa(f.Tag)] = f.Value
	}
	reader := (&expr.Answer{Status: http.StatusOK, Root: fields, Host: s.host}).Whole().Reader()
	in := Incoming{IsFill: reader.IsTrue(&spec.Fill), account: &s.broker.Account, row: reader.Row}
	if msgType == "8" && fields["39"] == "4" { // an ExecutionReport with the OrdStatus Canceled
		in.CancelledID, in.Symbol = reader.Text(&spec.OrderID), m.Get(55)
	}
	if msgType == "8" {
		s.states.note(m)
	}
	if m.MayBeRepeated() {
		return in
	}
	p := &s.pending
	p.mu.Lock()
	defer p.mu.Unlock()
	r := p.answeredBy(m, spec, reader)
	if r == nil {
		return in
	}
	mayHaveForgotten := max(p.recent.Sizes()) >= maxRecentIDs
	r.isUncertain = r.isUncertain || reader.IsTrue(&spec.Unknown) || reader.Err != nil || mayHaveForgotten && r.rejected > 0
	if r.answered >= len(r.orders) {
		p.remove(r)
		close(r.done)
		in.Answered = r
	}
	return in
}

// answeredBy notes a message in the request that it answers, and returns that request or nil.
func (p *pending) answeredBy(m fixmsg.Message, spec *broker.FIXAnswers, reader *expr.RowReader) *Request {
	if len(p.bySeq) == 0 {
		return nil
	}
	if m.Type() == "3" || m.Type() == "j" {
		seq, hasSeq := fixmsg.Number(m.Get(fixmsg.TagRefSeqNum))
		r := p.bySeq[seq]
		if !hasSeq {
			r = p.byID[m.Get(fixmsg.TagRejectRefID)]
		}
		if r != nil {
			r.finish(true)
		}
		return r
	}
	id := reader.Text(&spec.ID)
	if r := p.byID[id]; r != nil && r.read(m, id, spec, reader) {
		return r
	}
	if r := p.byID[reader.Text(&spec.IDOfChange)]; r != nil && r.isAmend {
		r.finish(reader.IsTrue(&spec.Rejected))
		return r
	}
	return nil
}

// finish notes an answer for the whole message.
func (r *Request) finish(isRejected bool) {
	if isRejected && r.rejected == r.answered {
		r.rejected = max(len(r.orders), 1)
	}
	r.answered = len(r.orders)
}

// read notes a message that has one of the request's IDs, and reports whether it is an answer.
func (r *Request) read(m fixmsg.Message, id string, spec *broker.FIXAnswers, reader *expr.RowReader) bool {
	isRejected := reader.IsTrue(&spec.Rejected)
	at := slices.IndexFunc(r.orders, func(order fixmsg.Message) bool { return order.Get(fixmsg.TagClOrdID) == id })
	switch isReport := m.Type() == "8"; {
	case m.Type() == "9" && !r.isAmend: // the broker has refused to cancel another order
		return false
	case !isReport && (isRejected || len(r.orders) == 0), isReport && r.isAmend && at < 0:
		r.finish(isRejected)
		return true
	case !isReport || at < 0:
		return false
	}
	// A broker can report all orders of the account, and another one can have the same ID. A report about a change can have the old values.
	if !r.isAmend && slices.ContainsFunc(spec.Repeats, func(tag int) bool { return differ(r.orders[at].Get(tag), m.Get(tag)) }) {
		return false
	}
	r.orders[at], r.answered = nil, r.answered+1
	if isRejected {
		r.rejected++
	} else if orderID := reader.Text(&spec.OrderID); len(orderID) <= wire.MaxIdentifier {
		r.orderIDs[at] = orderID
	}
	return true
}

// differ reports whether two values are both stated, and are neither the same text nor the same number. Brokers write 0 for none.
func differ(a, b string) bool {
	if a == b || a == "" || b == "" {
		return false
	}
	x, isNumber := money.ParsePlain(a)
	y, isOtherNumber := money.ParsePlain(b)
	return !isNumber || !isOtherNumber || x != y && !y.IsZero()
}
