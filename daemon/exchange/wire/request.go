// Package wire parses and edits requests to brokers, and reads their JSON answers. A request keeps the bytes that its caller wrote, and
// one that two servers could read differently is refused. Begin with [Dialect.ParseRequest].
package wire

import (
	"cmp"
	"crypto/hmac"
	"encoding/base64"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"golang.org/x/net/http/httpguts"

	"warder/daemon/core/base/problem"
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

// Malformedf returns an error that wraps ErrMalformed.
func Malformedf(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrMalformed, fmt.Sprintf(format, args...))
}

// ErrAbsent means that the request does not have a value that an expression reads. Optional expressions ignore it.
var ErrAbsent = problem.Internal("the request lacks a value that the signature needs")

// BodyKind is the type of a request's body.
type BodyKind string

const (
	ContentNone BodyKind = "none" // no body
	ContentForm BodyKind = "form"
	ContentJSON BodyKind = "json"
	// ContentOther is a body that is neither a form nor JSON, such as a file. Only endpoints that list it accept it.
	ContentOther BodyKind = "other"
)

// Parsed is a request to a broker. Policies decide on it, and the same value is then signed.
type Parsed struct {
	Method, Scheme, Host, Path string
	sentMethod                 string   // set if a header says to read the request with another method
	Port                       string   // such as ":8443"; usually empty
	Base                       string   // see Request; empty for most requests
	Segments                   []string // the parts of the path between slashes
	hasQuery                   bool     // the URL has a "?"
	Query                      Params
	Header                     http.Header
	Content                    BodyKind
	Form                       Params // empty if the body is not a form
	JSON                       *JSON  // nil if the body is not JSON
	otherBody                  []byte // the body if it is neither a form nor JSON
	OtherReason                error  // why the body could not be parsed as a form or JSON
	// unreadBody is the request's body if the broker ignores it and reads the parameters from a header. json then has those parameters.
	unreadBody []byte
	hasPayload bool // the broker ignores the body
	isBase64   bool // the caller sent the JSON body in base64

	MessageName string // of a message on a WebSocket or in a FIX session
	Memory      Memory // of that WebSocket, or nil
}

// Memory has values from the broker's earlier frames, to which a message can refer.
type Memory interface {
	Recall(key, name string) (text string, ok bool)
}

// IsRefusedHeader reports whether a header could make the broker read the request differently from Warder.
func IsRefusedHeader(name string) bool {
	name = http.CanonicalHeaderKey(strings.ReplaceAll(name, "_", "-")) // many servers do not distinguish the two characters
	switch name {
	case "X-Http-Method", "X-Http-Method-Override", "X-Method-Override", "X-Original-Url", "X-Rewrite-Url",
		"Transfer-Encoding", "Content-Encoding", "Connection", "Upgrade", "Te", "Trailer", "Expect":
		return true
	}
	return strings.HasPrefix(name, "Proxy-")
}

// IsDroppedHeader reports whether Warder removes a header, because it describes the connection between the caller and Warder.
func IsDroppedHeader(name string) bool {
	switch http.CanonicalHeaderKey(strings.ReplaceAll(name, "_", "-")) {
	case "Origin", "Host", "Content-Length", "Forwarded", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto":
		return true
	}
	return false
}

func (p *Parsed) SetMethod(method string) error {
	switch method {
	case "GET", "POST", "PUT", "PATCH", "DELETE", "WS":
		p.Method = method
		return nil
	}
	return Malformedf("the method must be GET, POST, PUT, PATCH, DELETE or WS")
}

// setURL parses scheme "://" host path [ "?" query ]. It refuses a URL with a port, user or fragment, and paths that two servers
// could read differently. d says which port is allowed, and whether the path can contain %2F.
func (p *Parsed) setURL(raw string, d *Dialect) error {
	if len(raw) > MaxURL {
		return Malformedf("the URL is longer than %d bytes", MaxURL)
	}
	if !utf8.ValidString(raw) || strings.ContainsFunc(raw, func(r rune) bool { return r < ' ' || r == 0x7f || r == '#' || r == '\\' }) {
		return Malformedf("the URL must be UTF-8 without control characters, backslashes and a fragment")
	}
	scheme, rest, ok := strings.Cut(raw, "://")
	want := "https"
	if p.Method == "WS" {
		want = "wss"
	}
	if !ok || scheme != want {
		return Malformedf("the URL must begin with %s://", want)
	}
	slash := strings.IndexByte(rest, '/')
	if slash < 0 {
		return Malformedf("the URL has no path")
	}
	p.Scheme, p.Host = scheme, rest[:slash]
	if port := ":" + strconv.Itoa(int(d.Port)); d.Port != 0 && strings.HasSuffix(p.Host, port) {
		p.Host, p.Port = strings.TrimSuffix(p.Host, port), port
	}
	if !ValidHost(p.Host) {
		return Malformedf("the host must be a name in lower case, without user and port")
	}
	var query string
	p.Path, query, p.hasQuery = strings.Cut(rest[slash:], "?")
	readable := p.Path
	if d.EscapedSlashes {
		readable = p.PathWithUnescapedSlashes()
	}
	if err := CheckPath(readable); err != nil {
		return err
	}
	p.Segments = strings.Split(p.Path[1:], "/")
	var err error
	p.Query, err = ParseParams(query)
	return err
}

// PathWithUnescapedSlashes returns the path with a slash instead of each %2F.
func (p *Parsed) PathWithUnescapedSlashes() string {
	return strings.ReplaceAll(p.Path, "%2F", "/")
}

func ValidHost(host string) bool {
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

func (p *Parsed) setHeader(given http.Header) error {
	if len(given) > MaxHeaders {
		return Malformedf("the request has more than %d headers", MaxHeaders)
	}
	p.Header = make(http.Header, len(given))
	for name, values := range given {
		key := http.CanonicalHeaderKey(name)
		if !ValidHeader(name, values) {
			return Malformedf("a header has an invalid name or value")
		}
		if IsRefusedHeader(key) {
			return Malformedf("the header %s is not allowed", key)
		}
		if _, twice := p.Header[key]; twice || len(values) != 1 {
			return Malformedf("the header %s must be given exactly once", key)
		}
		if !IsDroppedHeader(key) {
			p.Header[key] = slices.Clone(values)
		}
	}
	return nil
}

func ValidHeader(name string, values []string) bool {
	isInvalid := func(v string) bool { return len(v) > MaxHeaderBytes || strings.ContainsFunc(v, IsControl) }
	return len(name) <= 128 && httpguts.ValidHeaderFieldName(name) && !slices.ContainsFunc(values, isInvalid)
}

// IsControl reports whether r is a control character (RFC 9110 section 5.5) or invalid UTF-8.
func IsControl(r rune) bool { return r < ' ' || r == 0x7f || r == utf8.RuneError }

// Param returns a parameter of the query or the form. It refuses a parameter that is given twice, because servers differ in which
// one they use.
func (p *Parsed) Param(name string) (string, error) {
	if p.Query.count(name)+p.Form.count(name) > 1 {
		return "", Malformedf("the parameter %s is given twice", name)
	}
	if v, ok := p.Query.Get(name); ok {
		return v, nil
	}
	if v, ok := p.Form.Get(name); ok {
		return v, nil
	}
	return "", ErrAbsent
}

// JSONText returns the string or literal at a pointer in the JSON body, or "".
func (p *Parsed) JSONText(pointer string) string {
	if p.JSON == nil {
		return ""
	}
	v, _ := p.JSON.Value(pointer)
	return v
}

// RPCMethod returns the name of the RPC method in the body, or "". at is a JSON pointer, or the name of a form's parameter.
func (p *Parsed) RPCMethod(at string) string {
	if p.Memory != nil {
		return p.MessageName
	}
	if strings.HasPrefix(at, "/") {
		return p.JSONText(at)
	}
	if p.Form.count(at) != 1 {
		return ""
	}
	v, _ := p.Form.Get(at)
	return v
}

func (p *Parsed) Body() []byte {
	switch p.Content {
	case ContentJSON:
		return p.JSON.Text
	case ContentForm:
		return []byte(p.Form.String())
	case ContentOther:
		return p.otherBody
	}
	return nil
}

func (p *Parsed) url() string {
	query, separator := p.Query.String(), ""
	if query != "" || p.hasQuery {
		separator = "?"
	}
	return p.Scheme + "://" + p.Host + p.Port + p.Path + separator + query
}

// Clone returns a copy that can be signed without changing p. Both share the header values, because signing only replaces them.
func (p *Parsed) Clone() *Parsed {
	c := *p
	c.Query.Pairs, c.Form.Pairs, c.Header = slices.Clone(p.Query.Pairs), slices.Clone(p.Form.Pairs), maps.Clone(p.Header)
	return &c
}

func (p *Parsed) ToRequest() Request {
	body := slices.Clone(p.Body())
	if p.hasPayload {
		body = slices.Clone(p.unreadBody)
	}
	if p.isBase64 {
		body = base64.StdEncoding.AppendEncode(nil, body)
	}
	return Request{Method: cmp.Or(p.sentMethod, p.Method), URL: p.url(), Header: p.Header, Body: body}
}

// Equals reports whether two requests are the same. It takes the same time wherever they differ, so that nobody can guess a signature
// byte by byte.
func (p *Parsed) Equals(q *Parsed) bool {
	equal := hmac.Equal([]byte(p.url()), []byte(q.url())) && hmac.Equal(p.Body(), q.Body()) && len(p.Header) == len(q.Header)
	for name, values := range p.Header {
		equal = hmac.Equal([]byte(values[0]), []byte(q.Header.Get(name))) && equal
	}
	return equal
}

// QueryCanMoveToBody reports whether somebody could move the end of the query into the body without making the signature invalid. Most
// exchanges sign query and body as one text. Some also read the body of a DELETE, but only if it is JSON.
func (p *Parsed) QueryCanMoveToBody() bool {
	switch p.Method {
	case "GET":
		return false
	case "DELETE":
		return strings.Contains(p.Query.Decoded(), "{")
	}
	return len(p.Query.Pairs) > 0
}

// WithHeaders sets the headers of a profile's lists in header, and returns it. A later list overrides an earlier one.
func WithHeaders(header http.Header, lists ...map[string]string) http.Header {
	for _, list := range lists {
		for name, value := range list {
			header.Set(name, value)
		}
	}
	return header
}
