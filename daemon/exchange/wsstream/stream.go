// Package wsstream follows one WebSocket of a bot: it parses the bot's messages, and reads and redacts the broker's. Begin with [New].
package wsstream

import (
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/expr"
	"warder/daemon/exchange/framing"
	"warder/daemon/exchange/wire"
)

// Stream is what Warder knows about one WebSocket of a bot. One goroutine may read the broker's frames while others parse the bot's.
type Stream struct {
	socket  *broker.Socket
	broker  *broker.Profile
	address string // the broker's host, with the port if the URL has one
	api     broker.RestAPI
	target  string // the URL's path and query
	path    string // without a stand-in

	codec   framing.Codec
	memory  broker.StreamMemory
	secrets broker.StreamSecrets
}

// New returns the stream for a URL such as wss://stream.bybit.com/v5/private. It connects to nothing.
// The error is [broker.ErrUnclassified] if no profile lists the URL.
func New(url string, profiles iter.Seq[*broker.Profile]) (*Stream, error) {
	rest, isSecure := strings.CutPrefix(url, "wss://")
	if !isSecure || len(url) > wire.MaxURL {
		return nil, wire.Malformedf("the URL must begin with wss:// and have at most %d bytes", wire.MaxURL)
	}
	address, target := splitAddress(rest)
	host, port, _ := strings.Cut(address, ":")
	path, _, _ := strings.Cut(target, "?")
	for p := range profiles {
		if s := p.FindSocket(host, port, path); s != nil {
			return &Stream{
				socket: s, broker: p, address: address, api: s.APIs[host], target: target,
				path:  broker.StandInPattern().ReplaceAllString(path, "TOKEN"),
				codec: s.Framing.NewCodec(),
			}, nil
		}
	}
	return nil, fmt.Errorf("%w: no profile has a private WebSocket at this URL; see docs/guides/websockets.md", broker.ErrUnclassified)
}

// HostOf returns the host of a URL that [New] accepts.
func HostOf(url string) string {
	address, _ := splitAddress(strings.TrimPrefix(url, "wss://"))
	host, _, _ := strings.Cut(address, ":")
	return host
}

// splitAddress splits a URL without its scheme into the host with its port, and the path with its query.
func splitAddress(url string) (address, target string) {
	if end := strings.IndexAny(url, "/?"); end >= 0 {
		return url[:end], "/" + strings.TrimPrefix(url[end:], "/")
	}
	return url, "/"
}

// Profile returns the profile of the stream's broker.
func (s *Stream) Profile() *broker.Profile { return s.broker }

// Share sets the memory that the stream has in common with others of its credential. Call it before the first frame.
func (s *Stream) Share(memory *broker.StreamMemory) { s.memory.Shared = memory }

// Path returns the URL's path, without tokens.
func (s *Stream) Path() string { return s.path }

// ParseOpening parses the request that opens the connection. It has the class read. Call it before the other methods.
func (s *Stream) ParseOpening(given http.Header) (*broker.Call, error) {
	header := s.environmentHeader()
	for _, name := range s.socket.Headers {
		if values := given.Values(name); len(values) > 0 {
			header[http.CanonicalHeaderKey(name)] = values
		}
	}
	return s.socket.Profile.Parse(wire.Request{Method: "WS", URL: "wss://" + s.api.Host + s.target, Header: header})
}

func (s *Stream) environmentHeader() http.Header {
	return wire.WithHeaders(http.Header{}, s.api.Headers)
}

// Opening returns the URL and the headers with which the node connects to the broker. signed is the result of [Stream.ParseOpening], signed.
func (s *Stream) Opening(signed *broker.Signed) (url string, header http.Header, err error) {
	header = wire.WithHeaders(signed.Header.Clone(), s.socket.AddHeaders)
	return "wss://" + s.address + strings.TrimPrefix(signed.URL, "wss://"+s.api.Host), header, s.secrets.Add(signed)
}

// IsKeepAlive reports whether a frame only keeps the connection open, so that it needs no decision.
func (s *Stream) IsKeepAlive(f framing.Frame) bool {
	return !f.IsBinary && slices.Contains(s.socket.KeepAlives, string(f.Data))
}

// Parse is [broker.Profile.Parse] for a bot's message.
func (s *Stream) Parse(f framing.Frame) (*broker.Call, error) {
	request, err := s.readMessage(f)
	if err != nil {
		return nil, err
	}
	return s.socket.Classify(request, s.address)
}

// readMessage parses a bot's message, and finds its name.
func (s *Stream) readMessage(f framing.Frame) (*wire.Parsed, error) {
	if len(f.Data) > wire.MaxBody {
		return nil, wire.Malformedf("the message is longer than %d bytes", wire.MaxBody)
	}
	body, err := s.codec.ReadOutgoing(f)
	if err != nil {
		return nil, err
	}
	if len(body) == 0 {
		return nil, wire.Malformedf("the message is empty")
	}
	request, err := s.socket.Profile.ParseRequest(wire.Request{Method: "WS", URL: "wss://" + s.api.Host + s.path, Header: s.environmentHeader(), Body: body})
	if err != nil {
		return nil, err
	}
	request.Memory = &s.memory
	if x := &s.socket.MessageName; x.Evaluate != nil {
		name, err := x.Evaluate(&expr.Evaluation{Request: request, TimeUnit: s.socket.Profile.Clock.Unit})
		if err != nil && !errors.Is(err, wire.ErrAbsent) {
			return nil, err
		}
		request.MessageName = string(name.Bytes)
	}
	if s.socket.NameIsMember && request.JSON != nil {
		request.MessageName = s.socket.NamingMember(request.JSON)
	}
	return request, nil
}

// Outgoing returns the frame that the broker gets for the bot's frame. From then on, [Stream.Redact] removes the secrets in it.
func (s *Stream) Outgoing(original framing.Frame, signed *broker.Signed) (framing.Frame, error) {
	if err := s.secrets.Add(signed); err != nil {
		return framing.Frame{}, err
	}
	return s.codec.Write(original, signed.Body)
}

// IsEventStream reports whether the broker serves the stream as server-sent events, and not as a WebSocket.
func (s *Stream) IsEventStream() bool { return s.socket.Framing == framing.Events }

// ReplaceIDs returns a broker's frame after replace has changed the IDs of messages in it.
func (s *Stream) ReplaceIDs(f framing.Frame, replace func([]byte) []byte) framing.Frame {
	if s.socket.Framing == framing.SBE && f.IsBinary {
		return framing.ReplaceIDInSBE(f, replace)
	}
	return framing.Frame{Data: replace(f.Data), IsBinary: f.IsBinary}
}

// Refusal returns the frames with which the broker would refuse a bot's frame. The frame can be one that [Stream.Parse] does not accept.
// cause is as in [broker.Profile.RefusalResponse]. mayRetry means that the same message can succeed later.
func (s *Stream) Refusal(refused framing.Frame, cause error, mayRetry bool, message string) []framing.Frame {
	rows := s.socket.Refusals
	row, name := &rows[len(rows)-1], ""
	if request, err := s.readMessage(refused); err == nil {
		name = request.MessageName
		if at := slices.IndexFunc(rows, func(r broker.SocketRefusal) bool {
			return (r.When == "" || r.When == broker.WhenRateLimit && mayRetry || r.When == broker.WhenClock && errors.Is(cause, broker.ErrClock)) && r.Matches(s.socket.Profile, request)
		}); at >= 0 {
			row = &rows[at]
		}
	}
	text, _ := s.codec.ReadOutgoing(refused) // without a text, the values are null
	body := row.BodyFor(wire.DecodeAnswer(text), name, message)
	if row.Before != "" {
		return []framing.Frame{{Data: []byte(row.Before)}, {Data: body, IsBinary: true}}
	}
	frames := []framing.Frame{{Data: body}}
	if row.Then != "" {
		second := broker.SocketRefusal{Body: row.Then, TimeUnit: row.TimeUnit}
		frames = append(frames, framing.Frame{Data: second.BodyFor(wire.DecodeAnswer(text), name, message)})
	}
	for i, plain := range frames {
		if frame, err := s.codec.Write(refused, plain.Data); err == nil && string(frame.Data) != string(plain.Data) { // brokers send plain JSON as text
			frames[i] = frame
		}
	}
	return frames
}

// Redact returns a broker's frame without the connection's keys and signatures, and with stand-ins for its tokens.
func (s *Stream) Redact(f framing.Frame) framing.Frame {
	return framing.Frame{Data: s.socket.Profile.RedactFields(s.secrets.Remove(f)), IsBinary: f.IsBinary}
}

// Incoming is what a broker's frame says. The zero value is a frame that Warder need not know.
type Incoming struct {
	AnswerTo           string // the ID of the message that the frame answers, or ""
	IsGreeting, IsFill bool
	IsReady            bool
	Login              LoginAnswer

	spec *broker.IncomingSpec
	row  expr.Row
	text []byte
}

// Read reads the broker's next frame. Call it for each frame, before [Stream.Redact].
func (s *Stream) Read(f framing.Frame) Incoming {
	spec, text := &s.socket.Incoming, s.codec.ReadIncoming(f)
	if len(text) == 0 || len(text) > framing.MaxIncoming {
		return Incoming{}
	}
	root := wire.DecodeAnswer(text)
	if root == nil {
		return Incoming{}
	}
	row := (&expr.Answer{Status: http.StatusOK, Root: root, Path: s.path, Host: s.api.Host}).Whole()
	for i := range spec.Remember {
		spec.Remember[i].Apply(row, &s.memory)
	}
	r := row.Reader()
	return Incoming{
		AnswerTo: r.Text(&spec.ID), IsGreeting: r.IsTrue(&spec.Greeting), IsFill: r.IsTrue(&spec.Fill), spec: spec, row: row, text: text,
		IsReady: r.IsTrue(&spec.Ready), Login: readLogin(&spec.Login, r),
	}
}

// Answer returns the answer to a message in the form of a response to a request. Call it only if AnswerTo is set.
func (in Incoming) Answer() (status int, body []byte) {
	status = http.StatusOK
	if text := in.row.Reader().Text(&in.spec.Status); text != "" {
		var err error
		if status, err = strconv.Atoi(text); err != nil || http.StatusText(status) == "" {
			status = http.StatusInternalServerError
		}
	}
	for _, pointer := range in.spec.Body {
		if part, _ := wire.ValueAt(in.row.Fields, pointer); part != nil {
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

func readLogin(s *broker.LoginSpec, r *expr.RowReader) LoginAnswer {
	switch {
	case r.IsTrue(&s.Refused):
		return LoginRefused
	case r.IsTrue(&s.Accepted):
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
func (s *Stream) NeedsReadyFrame() bool { return s.socket.Incoming.Ready.Source != "" }
