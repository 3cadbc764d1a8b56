package broker

import (
	"errors"
	"fmt"
	"iter"
	"net/http"
	"slices"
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

// classify returns the call for a message that was sent to an address. The call owns the message from then on.
func (s *socket) classify(message *parsedRequest, address string) (*Call, error) {
	row := s.profile.findEndpoint(message)
	if row == nil {
		return nil, fmt.Errorf("%w: the message %s at %s", ErrUnclassified, nameForError(message.messageName), address)
	}
	return s.profile.readCall(&Call{profile: s.profile, request: message, endpoint: row})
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

// namingMember returns the first member of a message that names a listed message, or else its first member. The params of that message
// decide whether it may have the others.
func (s *socket) namingMember(x *jsonIndex) (first string) {
	for _, i := range x.children(0) {
		name := x.nodes[i].name
		if slices.ContainsFunc(s.Messages, func(row endpoint) bool { return slices.Contains(row.RPCMethods, name) }) {
			return name
		}
		if first == "" && "/"+name != s.ID {
			first = name
		}
	}
	return first
}

// Outgoing returns the frame that the broker gets for the bot's frame. From then on, [Stream.Redact] removes the secrets in it.
func (s *Stream) Outgoing(original Frame, signed *Signed) (Frame, error) {
	if err := s.secrets.add(signed); err != nil {
		return Frame{}, err
	}
	return s.framing.write(original, signed.Body)
}

// MessageName returns the name of a WebSocket message, such as "order.create", or "".
func (c *Call) MessageName() string { return c.request.messageName }

// isUnsigned reports whether the call is a WebSocket message, or an opening request, that needs no signature.
func (c *Call) isUnsigned() bool {
	p := c.profile
	return p.socket != nil && !slices.ContainsFunc(p.Schemes, func(s scheme) bool { return s.Match.matches(p, c.request) })
}

// LogsIn reports whether a call on a WebSocket has a signature or a token.
func (c LeasedCall) LogsIn() bool {
	return len(c.tokens) > 0 || slices.ContainsFunc(c.profile.Schemes, func(s scheme) bool { return s.logsIn() && s.Match.matches(c.profile, c.request) })
}

// WithID returns a WebSocket message with another ID, which consists of digits. previous is the bot's ID as it is written, without quotes; it is
// "0" if the message has none.
func (c LeasedCall) WithID(digits string) (_ LeasedCall, previous string, err error) {
	s := c.profile.socket
	x, isNumber := c.request.json, s.NumericID
	previous = "0"
	if i, hasID := x.byPointer[s.ID]; hasID && !x.isNull(i) {
		if previous = x.raw(i); x.nodes[i].kind > jsonString || len(previous) > maxIdentifier {
			return c, "", malformed("the message's ID must be a number, or a text of at most %d bytes", maxIdentifier)
		}
		if isNumber = x.nodes[i].kind != jsonString; !isNumber {
			previous = previous[1 : len(previous)-1]
		}
	}
	changed := *c.Call
	changed.request = c.request.clone()
	if !isNumber {
		digits = quoteJSON(digits)
	}
	err = changed.request.putJSON(s.ID, digits)
	return LeasedCall{&changed}, previous, err
}
