package broker

import (
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"net/http"
	"slices"
	"strconv"
	"strings"
)

// Stream is what Warder knows about one WebSocket of a bot. One goroutine may read the broker's frames while another one parses the bot's.
type Stream struct {
	socket  *socket
	broker  *Profile
	address string // the broker's host, with the port if the URL has one
	api     restAPI
	target  string // the URL's path and query
	path    string // without a stand-in

	framing framing
	memory  streamMemory
	secrets streamSecrets
}

// NewStream returns the stream for a URL such as wss://stream.bybit.com/v5/private. It connects to nothing.
// The error is [ErrUnclassified] if no profile lists the URL.
func NewStream(url string, profiles iter.Seq[*Profile]) (*Stream, error) {
	rest, isSecure := strings.CutPrefix(url, "wss://")
	if !isSecure || len(url) > MaxURL {
		return nil, malformed("the URL must begin with wss:// and have at most %d bytes", MaxURL)
	}
	address, target := rest, "/"
	if end := strings.IndexAny(rest, "/?"); end >= 0 {
		address, target = rest[:end], "/"+strings.TrimPrefix(rest[end:], "/")
	}
	host, port, _ := strings.Cut(address, ":")
	path, _, _ := strings.Cut(target, "?")
	for p := range profiles {
		if s := p.findSocket(host, port, path); s != nil {
			return &Stream{
				socket: s, broker: p, address: address, api: s.apis[host], target: target, path: standInPattern.ReplaceAllString(path, "TOKEN"),
				framing: s.Framing.newFraming(),
			}, nil
		}
	}
	return nil, fmt.Errorf("%w: no profile has a private WebSocket at this URL; see docs/guides/websockets.md", ErrUnclassified)
}

// Profile returns the profile of the stream's broker.
func (s *Stream) Profile() *Profile { return s.broker }

// Path returns the URL's path, without tokens.
func (s *Stream) Path() string { return s.path }

// ParseOpening parses the request that opens the connection. It has the class read. Call it before the other methods.
func (s *Stream) ParseOpening(given http.Header) (*Call, error) {
	header := s.environmentHeader()
	for _, name := range s.socket.Headers {
		if values := given.Values(name); len(values) > 0 {
			header[http.CanonicalHeaderKey(name)] = values
		}
	}
	return s.socket.profile.Parse(Request{Method: "WS", URL: "wss://" + s.api.host + s.target, Header: header})
}

func (s *Stream) environmentHeader() http.Header {
	header := http.Header{}
	for name, value := range s.api.headers {
		header.Set(name, value)
	}
	return header
}

// Opening returns the URL and the headers with which the node connects to the broker. signed is the result of [Stream.ParseOpening], signed.
func (s *Stream) Opening(signed *Signed) (url string, header http.Header, err error) {
	header = signed.Header.Clone()
	for name, value := range s.socket.AddHeaders {
		header.Set(name, value)
	}
	return "wss://" + s.address + strings.TrimPrefix(signed.URL, "wss://"+s.api.host), header, s.secrets.add(signed)
}

// IsKeepAlive reports whether a frame only keeps the connection open, so that it needs no decision.
func (s *Stream) IsKeepAlive(f Frame) bool {
	return !f.IsBinary && slices.Contains(s.socket.KeepAlives, string(f.Data))
}

// Parse is [Profile.Parse] for a bot's message.
func (s *Stream) Parse(f Frame) (*Call, error) {
	request, err := s.readMessage(f)
	if err != nil {
		return nil, err
	}
	return s.socket.classify(request, s.address)
}

// readMessage parses a bot's message, and finds its name.
func (s *Stream) readMessage(f Frame) (*parsedRequest, error) {
	if len(f.Data) > MaxBody {
		return nil, malformed("the message is longer than %d bytes", MaxBody)
	}
	body, err := s.framing.readOutgoing(f)
	if err != nil {
		return nil, err
	}
	if len(body) == 0 {
		return nil, malformed("the message is empty")
	}
	request, err := s.socket.profile.parseRequest(Request{Method: "WS", URL: "wss://" + s.api.host + s.path, Header: s.environmentHeader(), Body: body})
	if err != nil {
		return nil, err
	}
	request.memory = &s.memory
	if x := &s.socket.MessageName; x.evaluate != nil {
		name, err := x.evaluate(&evaluation{request: request, timeUnit: s.socket.profile.Clock.Unit})
		if err != nil && !errors.Is(err, errAbsent) {
			return nil, err
		}
		request.messageName = string(name.bytes)
	}
	if s.socket.NameIsMember && request.json != nil {
		request.messageName = s.socket.namingMember(request.json)
	}
	return request, nil
}

// Outgoing returns the frame that the broker gets for the bot's frame. From then on, [Stream.Redact] removes the secrets in it.
func (s *Stream) Outgoing(original Frame, signed *Signed) (Frame, error) {
	if err := s.secrets.add(signed); err != nil {
		return Frame{}, err
	}
	return s.framing.write(original, signed.Body)
}

// IsEventStream reports whether the broker serves the stream as server-sent events, and not as a WebSocket.
func (s *Stream) IsEventStream() bool { return s.socket.Framing == framingEvents }

// ReplaceIDs returns a broker's frame after replace has changed the IDs of messages in it.
func (s *Stream) ReplaceIDs(f Frame, replace func([]byte) []byte) Frame {
	if s.socket.Framing == framingSBE && f.IsBinary {
		return replaceIDInSBE(f, replace)
	}
	return Frame{replace(f.Data), f.IsBinary}
}

// Refusal returns the frames with which the broker would refuse a bot's frame. The frame can be one that [Stream.Parse] does not accept.
// cause is as in [Profile.RefusalResponse]. mayRetry means that the same message can succeed later.
func (s *Stream) Refusal(refused Frame, cause error, mayRetry bool, message string) []Frame {
	rows := s.socket.Refusals
	row, name := &rows[len(rows)-1], ""
	if request, err := s.readMessage(refused); err == nil {
		name = request.messageName
		if at := slices.IndexFunc(rows, func(r socketRefusal) bool {
			return (r.When == "" || r.When == whenRateLimit && mayRetry || r.When == whenClock && errors.Is(cause, ErrClock)) && r.matches(s.socket.profile, request)
		}); at >= 0 {
			row = &rows[at]
		}
	}
	text, _ := s.framing.readOutgoing(refused) // without a text, the values are null
	body := row.bodyFor(DecodeAnswer(text), name, message)
	if row.Before != "" {
		return []Frame{{Data: []byte(row.Before)}, {Data: body, IsBinary: true}}
	}
	frame, err := s.framing.write(refused, body)
	if err != nil || string(frame.Data) == string(body) { // brokers send plain JSON as text
		frame = Frame{Data: body}
	}
	return []Frame{frame}
}

// Redact returns a broker's frame without the connection's keys and signatures, and with stand-ins for its tokens.
func (s *Stream) Redact(f Frame) Frame {
	return Frame{s.socket.profile.redactFields(s.secrets.remove(f)), f.IsBinary}
}

// Incoming is what a broker's frame says. The zero value is a frame that Warder need not know.
type Incoming struct {
	AnswerTo           string // the ID of the message that the frame answers, or ""
	IsGreeting, IsFill bool
	IsReady            bool
	Login              LoginAnswer

	spec *incomingSpec
	row  Row
	text []byte
}

// Read reads the broker's next frame. Call it for each frame, before [Stream.Redact].
func (s *Stream) Read(f Frame) Incoming {
	spec, text := &s.socket.Incoming, s.framing.readIncoming(f)
	if len(text) == 0 || len(text) > maxIncoming {
		return Incoming{}
	}
	root := DecodeAnswer(text)
	if root == nil {
		return Incoming{}
	}
	row := (&answer{status: http.StatusOK, root: root, path: s.path, host: s.api.host}).whole()
	for i := range spec.Remember {
		spec.Remember[i].apply(row, &s.memory)
	}
	r := row.reader()
	return Incoming{
		AnswerTo: r.text(&spec.ID), IsGreeting: r.isTrue(&spec.Greeting), IsFill: r.isTrue(&spec.Fill), spec: spec, row: row, text: text,
		IsReady: r.isTrue(&spec.Ready), Login: readLogin(&spec.Login, r),
	}
}

// Answer returns the answer to a message in the form of a response to a request. Call it only if AnswerTo is set.
func (in Incoming) Answer() (status int, body []byte) {
	status = http.StatusOK
	if text := in.row.reader().text(&in.spec.Status); text != "" {
		var err error
		if status, err = strconv.Atoi(text); err != nil || http.StatusText(status) == "" {
			status = http.StatusInternalServerError
		}
	}
	for _, pointer := range in.spec.Body {
		if part, _ := ValueAt(in.row.fields, pointer); part != nil {
			body, _ = json.Marshal(part) // cannot fail for decoded JSON
			return status, body
		}
	}
	return status, in.text
}

// LoginAnswer is what a broker says about a session.
type LoginAnswer uint8

// The answers to a login.
const (
	LoginUnanswered LoginAnswer = iota
	LoginAccepted
	LoginRefused
)

func readLogin(s *loginSpec, r *rowReader) LoginAnswer {
	switch {
	case r.isTrue(&s.Refused):
		return LoginRefused
	case r.isTrue(&s.Accepted):
		return LoginAccepted
	}
	return LoginUnanswered
}

// LoginAtOpening returns what the answer to an opening request with a login says. status counts only if the connection is not open.
func (s *Stream) LoginAtOpening(isOpen bool, status int) LoginAnswer {
	switch refusals := s.socket.Incoming.Login.RefusedStatus; {
	case isOpen && len(refusals) > 0:
		return LoginAccepted
	case slices.Contains(refusals, status):
		return LoginRefused
	}
	return LoginUnanswered
}

// RefusesLoginByClosing reports whether the broker closes the connection if the session has ended.
func (s *Stream) RefusesLoginByClosing() bool { return s.socket.Incoming.Login.RefusedByClosing }

// NeedsReadyFrame reports whether the broker takes messages only after a frame with [Incoming.IsReady].
func (s *Stream) NeedsReadyFrame() bool { return s.socket.Incoming.Ready.source != "" }
