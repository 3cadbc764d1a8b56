package broker

import (
	"bytes"
	"cmp"
	"net/url"
	"slices"
	"strings"

	"warder/daemon/exchange/secretfield"
	"warder/daemon/exchange/wire"
	"warder/internal/lazy"
)

// StandIns converts between a broker's tokens, such as listen keys, and the stand-ins that the holder of one lease gets for them.
type StandIns interface {
	// For returns the stand-in for a token: the lease's text, the digit 0, and base32 digits.
	For(token string) string
	// Token returns the token for a stand-in.
	Token(standIn string) (string, error)
}

var StandInPattern = lazy.Regexp(`WARDERLEASE[A-Z2-7]+0[A-Z2-7]+`)

func isStandIn(text string) bool { return text != "" && StandInPattern().FindString(text) == text }

// pathSeparator follows a token from a URL, before that URL's path. The path can tell policies the type of account, and the broker may not
// compare it with the token.
const pathSeparator = "\x00"

// token is a broker's token in a request or a response.
type token struct {
	at            wire.Place // zero in the path, and in a response
	standIn, real string
	isInList      bool // the place has other text too
}

// AsRelayed returns the request as the gateway sends it. A request for a token has the class read if the bot gets only a stand-in,
// because Warder decides about each use of a stand-in.
func (c *Call) AsRelayed() *Call {
	if len(c.endpoint.StandIns) == 0 {
		return c
	}
	relayed, row := *c, *c.endpoint
	row.Class, relayed.endpoint = ClassRead, &row
	return &relayed
}

// GetsSocketToken reports whether a REST request asks for the token of a WebSocket, or extends it.
func (c *Call) GetsSocketToken() bool {
	return len(c.endpoint.StandIns) > 0 && len(c.profile.Sockets) > 0
}

// WithStandIns returns a request that [LeasedCall.Resign] signs with the tokens instead of their stand-ins. The tokens in its response
// are replaced by stand-ins. Only the places that the profile lists count: the broker could store any other value, and show it to the bot.
func (c LeasedCall) WithStandIns(standIns StandIns) (LeasedCall, error) {
	socket := c.profile.socket
	if len(c.profile.Tokens) == 0 && len(c.endpoint.StandIns) == 0 && (socket == nil || !socket.TokenInPath && len(socket.TokenLists) == 0) {
		return c, nil
	}
	changed := *c.Call
	changed.standIns = standIns
	if socket != nil {
		changed.tokens = socket.listedTokens(c.request)
	}
	for _, at := range c.profile.Tokens {
		text, found, err := c.request.Clone().Remove(at)
		switch {
		case err != nil:
			return c, err
		case isStandIn(text):
			changed.tokens = append(changed.tokens, token{at: at, standIn: text})
		case found && socket != nil: // the token of another account would make the limits count that account's orders
			return c, wire.Malformedf("%s must be a token that the bot has requested through Warder with its lease", at.Name)
		}
	}
	for i := range changed.tokens {
		content, err := standIns.Token(changed.tokens[i].standIn)
		if err != nil {
			return c, err
		}
		text, path, isForOnePath := strings.Cut(content, pathSeparator)
		if isForOnePath && path != c.request.Path {
			return c, wire.Malformedf("the token is only for the URL with which the exchange has issued it")
		}
		changed.tokens[i].real = text
	}
	return LeasedCall{&changed}, nil
}

// listedTokens returns the stand-ins that stand among other names, in the path and in the lists.
func (s *Socket) listedTokens(request *wire.Parsed) (tokens []token) {
	for _, segment := range request.Segments {
		if s.TokenInPath && isStandIn(segment) {
			tokens = append(tokens, token{standIn: segment})
		}
	}
	add := func(at wire.Place, element string) {
		if name, _, _ := strings.Cut(element, "@"); isStandIn(name) {
			tokens = append(tokens, token{at: at, standIn: name, isInList: true})
		}
	}
	for _, at := range s.TokenLists {
		if !request.Has(at) {
			continue
		}
		if at.Kind == wire.InJSON {
			for _, i := range request.JSON.Children(request.JSON.ByPointer[at.Name]) {
				add(wire.Place{Kind: wire.InJSON, Name: request.JSON.Nodes[i].Pointer}, request.JSON.Nodes[i].Value)
			}
			continue
		}
		list, _ := request.Param(at.Name) // an unreadable list has no stand-in
		for element := range strings.SplitSeq(list, "/") {
			add(at, element)
		}
	}
	return tokens
}

// putTokens replaces the stand-ins in a request.
func putTokens(p *wire.Parsed, tokens []token) error {
	for _, t := range tokens {
		text := t.real
		switch t.at.Kind {
		case "":
			p.Path = strings.Replace(p.Path, t.standIn, url.PathEscape(t.real), 1)
			continue
		case wire.InQuery, wire.InForm, wire.InParam:
			text = url.QueryEscape(t.real)
		case wire.InHeader, wire.InJSON:
		}
		if t.isInList {
			list, _, err := p.Clone().Remove(t.at)
			if err != nil {
				return err
			}
			text = strings.Replace(list, t.standIn, text, 1)
		}
		if err := p.Put(t.at, text); err != nil {
			return err
		}
	}
	return nil
}

// FindTokens notes the tokens in the response to a request for them. Call it before the response is redacted.
func (s *Signed) FindTokens(body []byte) {
	if s.call == nil || s.call.standIns == nil || len(s.call.endpoint.StandIns) == 0 {
		return
	}
	root := wire.DecodeAnswer(body)
	for _, at := range s.call.endpoint.StandIns {
		pointer, param, isInURL := strings.Cut(at, "?")
		text := wire.TextAt(root, pointer)
		validAt := ""
		if address, err := url.Parse(text); isInURL && err == nil {
			text, validAt = address.Query().Get(param), pathSeparator+cmp.Or(address.EscapedPath(), "/")
		}
		if len(text) >= secretfield.MinHidden {
			s.addToken(token{standIn: s.call.standIns.For(text + validAt), real: text})
			s.hasFoundToken = true
		}
	}
}

func (s *Signed) addToken(t token) {
	quoted := wire.QuoteJSON(t.real)
	for _, form := range []string{t.real, url.QueryEscape(t.real), strings.ReplaceAll(t.real, "/", `\/`), quoted[1 : len(quoted)-1]} {
		if len(form) >= secretfield.MinHidden && !slices.ContainsFunc(s.tokens, func(known token) bool { return known.real == form }) {
			s.tokens = append(s.tokens, token{standIn: t.standIn, real: form})
		}
	}
	s.addSecretToRedact(t.real) // for other ways to escape it
	s.addSecretToRedact(longestAlphanumericRun(t.real))
}

// mayContainUnknownToken reports whether the response can contain a token that FindTokens has not found.
func (s *Signed) mayContainUnknownToken() bool {
	return s.Class == ClassToken || s.call != nil && len(s.call.endpoint.StandIns) > 0 && !s.hasFoundToken
}

// putStandIns replaces the tokens in a response. If the bot uses the agent as its base URL, the WebSockets that the response names move there too.
func (s *Signed) putStandIns(text []byte) []byte {
	for _, t := range s.tokens {
		text = bytes.ReplaceAll(text, []byte(t.real), []byte(t.standIn))
	}
	if s.hasFoundToken && s.call.request.Base != "" {
		base := "ws" + strings.TrimPrefix(s.call.request.Base, "http")
		text = []byte(strings.NewReplacer("wss://", base, `wss:\/\/`, base).Replace(string(text)))
	}
	return text
}
