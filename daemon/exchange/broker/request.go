package broker

import (
	"cmp"
	"crypto/hmac"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"golang.org/x/net/http/httpguts"

	"warder/daemon/core/problem"
)

// Request is an HTTP request to a broker, or a WebSocket message. For a message, Method is "WS", URL is the URL of the
// connection, and Body is the message.
type Request struct {
	Method string
	URL    string
	Header http.Header
	Body   []byte
	// Base is the local agent's base URL, if the caller wrote it in place of https://. Some clients sign the agent's URL instead of the broker's.
	Base string
}

// Limits of a request. They are checked before the request is parsed.
const (
	MaxURL         = 8 << 10   // bytes
	MaxBody        = 256 << 10 // bytes; a profile can allow more
	LargestBody    = 8 << 20   // bytes that a profile can allow
	MaxHeaders     = 64
	MaxHeaderBytes = 8 << 10 // bytes in the value of one header
)

// ErrMalformed means that a request or a message is invalid. Its messages contain names of parameters, but never values.
var ErrMalformed = problem.Public(problem.InvalidArgument, "invalid request")

// ErrLease means that a request does not have the signature or the values of its lease.
var ErrLease = problem.Public(problem.LeaseInvalid, "the request is not signed with the lease")

// malformed returns an error that wraps ErrMalformed.
func malformed(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrMalformed, fmt.Sprintf(format, args...))
}

// errAbsent means that the request does not have a value that an expression reads. Optional expressions ignore it.
var errAbsent = errors.New("the request lacks a value that the signature needs")

// bodyKind is the type of a request's body.
type bodyKind string

const (
	contentNone bodyKind = "none" // no body
	contentForm bodyKind = "form"
	contentJSON bodyKind = "json"
	// contentOther is a body that is neither a form nor JSON, such as a file. Only endpoints that list it accept it.
	contentOther bodyKind = "other"
)

// parsedRequest is a request to a broker. Policies decide on it, and the same parsedRequest is then signed.
type parsedRequest struct {
	method, scheme, host, path string
	sentMethod                 string   // set if a header says to read the request with another method
	port                       string   // such as ":8443"; usually empty
	base                       string   // see Request; empty for most requests
	segments                   []string // the parts of the path between slashes
	hasQuery                   bool     // the URL has a "?"
	query                      paramList
	header                     http.Header
	content                    bodyKind
	form                       paramList  // empty if the body is not a form
	json                       *jsonIndex // nil if the body is not JSON
	otherBody                  []byte     // the body if it is neither a form nor JSON
	otherReason                error      // why the body could not be parsed as a form or JSON
	// unreadBody is the request's body if the broker ignores it and reads the parameters from a header. json then has those parameters.
	unreadBody []byte
	hasPayload bool // the broker ignores the body
	isBase64   bool // the caller sent the JSON body in base64

	messageName string           // of a message on a WebSocket or in a FIX session
	memory      connectionMemory // of that WebSocket, or nil
}

// connectionMemory has values from the broker's earlier frames, to which a message can refer.
type connectionMemory interface {
	recall(key, name string) (text string, ok bool)
}

// isRefusedHeader reports whether a header could make the broker read the request differently from Warder.
func isRefusedHeader(name string) bool {
	name = http.CanonicalHeaderKey(strings.ReplaceAll(name, "_", "-")) // many servers do not distinguish the two characters
	switch name {
	case "X-Http-Method", "X-Http-Method-Override", "X-Method-Override", "X-Original-Url", "X-Rewrite-Url",
		"Transfer-Encoding", "Content-Encoding", "Connection", "Upgrade", "Te", "Trailer", "Expect":
		return true
	}
	return strings.HasPrefix(name, "Proxy-")
}

// isDroppedHeader reports whether Warder removes a header, because it describes the connection between the caller and Warder.
func isDroppedHeader(name string) bool {
	switch http.CanonicalHeaderKey(strings.ReplaceAll(name, "_", "-")) {
	case "Origin", "Host", "Content-Length", "Forwarded", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto":
		return true
	}
	return false
}

func (p *parsedRequest) setMethod(method string) error {
	switch method {
	case "GET", "POST", "PUT", "PATCH", "DELETE", "WS":
		p.method = method
		return nil
	}
	return malformed("the method must be GET, POST, PUT, PATCH, DELETE or WS")
}

// setURL parses scheme "://" host path [ "?" query ]. It refuses a URL with a port, user or fragment, and paths that two servers
// could read differently. d says which port is allowed, and whether the path can contain %2F.
func (p *parsedRequest) setURL(raw string, d *dialect) error {
	if len(raw) > MaxURL {
		return malformed("the URL is longer than %d bytes", MaxURL)
	}
	if !utf8.ValidString(raw) || strings.ContainsFunc(raw, func(r rune) bool { return r < ' ' || r == 0x7f || r == '#' || r == '\\' }) {
		return malformed("the URL must be UTF-8 without control characters, backslashes and a fragment")
	}
	scheme, rest, ok := strings.Cut(raw, "://")
	want := "https"
	if p.method == "WS" {
		want = "wss"
	}
	if !ok || scheme != want {
		return malformed("the URL must begin with %s://", want)
	}
	slash := strings.IndexByte(rest, '/')
	if slash < 0 {
		return malformed("the URL has no path")
	}
	p.scheme, p.host = scheme, rest[:slash]
	if port := ":" + strconv.Itoa(int(d.Port)); d.Port != 0 && strings.HasSuffix(p.host, port) {
		p.host, p.port = strings.TrimSuffix(p.host, port), port
	}
	if !validHost(p.host) {
		return malformed("the host must be a name in lower case, without user and port")
	}
	var query string
	p.path, query, p.hasQuery = strings.Cut(rest[slash:], "?")
	readable := p.path
	if d.EscapedSlashes {
		readable = p.pathWithUnescapedSlashes()
	}
	if err := checkPath(readable); err != nil {
		return err
	}
	p.segments = strings.Split(p.path[1:], "/")
	var err error
	p.query, err = parseParams(query)
	return err
}

// pathWithUnescapedSlashes returns the path with a slash instead of each %2F.
func (p *parsedRequest) pathWithUnescapedSlashes() string {
	return strings.ReplaceAll(p.path, "%2F", "/")
}

func validHost(host string) bool {
	if host == "" || len(host) > 253 {
		return false
	}
	for label := range strings.SplitSeq(host, ".") {
		if label == "" || strings.Trim(label, "abcdefghijklmnopqrstuvwxyz0123456789-") != "" {
			return false
		}
	}
	return true
}

func (p *parsedRequest) setHeader(given http.Header) error {
	if len(given) > MaxHeaders {
		return malformed("the request has more than %d headers", MaxHeaders)
	}
	p.header = make(http.Header, len(given))
	for name, values := range given {
		key := http.CanonicalHeaderKey(name)
		if !validHeader(name, values) {
			return malformed("a header has an invalid name or value")
		}
		if isRefusedHeader(key) {
			return malformed("the header %s is not allowed", key)
		}
		if _, twice := p.header[key]; twice || len(values) != 1 {
			return malformed("the header %s must be given exactly once", key)
		}
		if !isDroppedHeader(key) {
			p.header[key] = slices.Clone(values)
		}
	}
	return nil
}

func validHeader(name string, values []string) bool {
	if len(name) > 128 || !httpguts.ValidHeaderFieldName(name) {
		return false
	}
	for _, v := range values {
		if len(v) > MaxHeaderBytes || strings.ContainsFunc(v, isControl) {
			return false
		}
	}
	return true
}

// isControl reports whether r is a control character (RFC 9110 section 5.5) or invalid UTF-8.
func isControl(r rune) bool { return r < ' ' || r == 0x7f || r == utf8.RuneError }

// param returns a parameter of the query or the form. It refuses a parameter that is given twice, because servers differ in which
// one they use.
func (p *parsedRequest) param(name string) (string, error) {
	if p.query.count(name)+p.form.count(name) > 1 {
		return "", malformed("the parameter %s is given twice", name)
	}
	if v, ok := p.query.get(name); ok {
		return v, nil
	}
	if v, ok := p.form.get(name); ok {
		return v, nil
	}
	return "", errAbsent
}

// jsonText returns the string or literal at a pointer in the JSON body, or "".
func (p *parsedRequest) jsonText(pointer string) string {
	if p.json == nil {
		return ""
	}
	v, _ := p.json.value(pointer)
	return v
}

// rpcMethod returns the name of the RPC method in the body, or "". at is a JSON pointer, or the name of a form's parameter.
func (p *parsedRequest) rpcMethod(at string) string {
	if p.memory != nil {
		return p.messageName
	}
	if strings.HasPrefix(at, "/") {
		return p.jsonText(at)
	}
	if p.form.count(at) != 1 {
		return ""
	}
	v, _ := p.form.get(at)
	return v
}

func (p *parsedRequest) body() []byte {
	switch p.content {
	case contentJSON:
		return p.json.text
	case contentForm:
		return []byte(p.form.String())
	case contentOther:
		return p.otherBody
	}
	return nil
}

func (p *parsedRequest) url() string {
	query, separator := p.query.String(), ""
	if query != "" || p.hasQuery {
		separator = "?"
	}
	return p.scheme + "://" + p.host + p.port + p.path + separator + query
}

// clone returns a copy that can be signed without changing p. Both share the header values, because signing only replaces them.
func (p *parsedRequest) clone() *parsedRequest {
	c := *p
	c.query.pairs, c.form.pairs, c.header = slices.Clone(p.query.pairs), slices.Clone(p.form.pairs), maps.Clone(p.header)
	return &c
}

func (p *parsedRequest) toRequest() Request {
	body := slices.Clone(p.body())
	if p.hasPayload {
		body = slices.Clone(p.unreadBody)
	}
	if p.isBase64 {
		body = base64.StdEncoding.AppendEncode(nil, body)
	}
	return Request{Method: cmp.Or(p.sentMethod, p.method), URL: p.url(), Header: p.header, Body: body}
}

// equals reports whether two requests are the same. It takes the same time wherever they differ, so that nobody can guess a signature
// byte by byte.
func (p *parsedRequest) equals(q *parsedRequest) bool {
	equal := hmac.Equal([]byte(p.url()), []byte(q.url())) && hmac.Equal(p.body(), q.body()) && len(p.header) == len(q.header)
	for name, values := range p.header {
		equal = hmac.Equal([]byte(values[0]), []byte(q.header.Get(name))) && equal
	}
	return equal
}

// queryCanMoveToBody reports whether somebody could move the end of the query into the body without making the signature invalid. Most
// exchanges sign query and body as one text. Some also read the body of a DELETE, but only if it is JSON.
func (p *parsedRequest) queryCanMoveToBody() bool {
	switch p.method {
	case "GET":
		return false
	case "DELETE":
		return strings.Contains(p.query.decoded(), "{")
	}
	return len(p.query.pairs) > 0
}
