package botproxy

import (
	"errors"
	"net"
	"net/url"
	"strings"
)

// brokerTarget is where a bot wants to send a request.
type brokerTarget struct {
	host string // without the port, in lower case
	url  string // in exactly the bytes that the bot signed
	base bool   // the bot uses the agent as its base URL: /x/HOST/PATH
}

var errTarget = errors.New("the path does not contain an exchange's host; write /https://HOST/PATH or /x/HOST/PATH, for example /x/api.example.com/v1/account")

// isHostAndPort reports whether authority is a host name with an optional port.
func isHostAndPort(authority string) bool {
	const digits, letters = "0123456789", "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
	host, port, hasPort := strings.Cut(authority, ":")
	if hasPort && (port == "" || len(port) > 5 || strings.Trim(port, digits) != "") {
		return false
	}
	return host != "" && len(host) <= 253 && strings.Trim(host, ".-") == host && strings.Trim(host, letters+digits+".-") == ""
}

// parseTarget parses the target of a request to the agent itself: /https://HOST/PATH, which may be percent-encoded as a whole, or
// /x/HOST/PATH. An HTTP client that uses the agent as a proxy may also send https://HOST/PATH. A WebSocket can have wss instead of https.
func parseTarget(requestURI string) (brokerTarget, error) {
	if rest, found := strings.CutPrefix(requestURI, "/x/"); found {
		wanted, err := newTarget(rest)
		wanted.base = true
		return wanted, err
	}
	text := strings.TrimPrefix(requestURI, "/")
	if rest, found := strings.CutPrefix(text, "wss://"); found {
		return newTarget(rest)
	}
	rest, found := strings.CutPrefix(text, "https://")
	if !found { // ccxt encodes URLs that have a query
		decoded, err := url.PathUnescape(text)
		if rest, found = strings.CutPrefix(decoded, "https://"); err != nil || !found {
			return brokerTarget{}, errTarget
		}
	}
	return newTarget(rest)
}

// newTarget returns the target for a URL without its scheme.
func newTarget(text string) (brokerTarget, error) {
	authority := text
	if end := strings.IndexAny(text, "/?"); end >= 0 {
		authority = text[:end]
	}
	invalid := func(r rune) bool { return r <= ' ' || r == 0x7f || r == '#' }
	if !isHostAndPort(authority) || strings.ContainsFunc(text, invalid) {
		return brokerTarget{}, errTarget
	}
	return brokerTarget{host: hostOf(authority), url: "https://" + text}, nil
}

// hostOf returns the host without its port, in lower case.
func hostOf(authority string) string {
	if host, _, err := net.SplitHostPort(authority); err == nil {
		authority = host
	}
	return strings.ToLower(authority)
}
