package broker

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"fmt"
	"maps"
	"mime"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"golang.org/x/net/http/httpguts"
)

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

// malformed returns an error that wraps ErrMalformed.
func malformed(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrMalformed, fmt.Sprintf(format, args...))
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

// checkPath refuses a path that two servers could read differently: one with dot segments, empty segments or path parameters, or
// with escapes of separators or of characters that need no escape.
func checkPath(path string) error {
	for i, segment := range strings.Split(path[1:], "/") {
		last := i == strings.Count(path, "/")-1
		if segment == "." || segment == ".." || segment == "" && !last {
			return malformed("the path must not have empty segments, \".\" or \"..\"")
		}
	}
	for i := 0; i < len(path); i++ {
		c := path[i]
		switch {
		case c == '%':
			if i+2 >= len(path) || !isHarmlessEscape(path[i+1:i+3]) {
				return malformed("the path has an invalid percent escape, or one for a letter, digit, dot or separator")
			}
			i += 2
		case c >= 'a' && c <= 'z', c >= 'A' && c <= 'Z', c >= '0' && c <= '9', c >= utf8.RuneSelf, strings.IndexByte("/-._~:@!$&'()*+,=", c) >= 0:
		default:
			return malformed("the path has a character that must be percent-encoded")
		}
	}
	return nil
}

// isHarmlessEscape reports whether a percent escape in a path, given by its two digits, means the same to every server. That is not so for
// separators, and for characters that need no escape.
func isHarmlessEscape(hex string) bool {
	var c byte
	for i := range 2 {
		digit := strings.IndexByte("0123456789ABCDEF", hex[i])
		if digit < 0 {
			return false
		}
		c = c<<4 | byte(digit)
	}
	switch {
	case c < ' ', c == 0x7f, c >= '0' && c <= '9', c >= 'A' && c <= 'Z', c >= 'a' && c <= 'z':
		return false
	}
	return strings.IndexByte("/\\%.-_~;?#", c) < 0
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

func (p *parsedRequest) setBody(body []byte, d *dialect) error {
	p.content = contentNone
	if limit := max(d.MaxBody, MaxBody); len(body) > limit {
		return malformed("the body is longer than %d bytes", limit)
	}
	if len(body) == 0 {
		return nil
	}
	err := p.parseBody(body, d)
	if err == nil || !d.acceptsOther {
		return err
	}
	p.content, p.json, p.form = contentOther, nil, paramList{}
	p.otherBody, p.otherReason = slices.Clone(body), err
	return nil
}

// parseBody parses a body that is a form or JSON.
func (p *parsedRequest) parseBody(body []byte, d *dialect) error {
	kind, err := p.bodyType(d)
	if err != nil {
		return err
	}
	if kind == contentJSON && d.FormsDeclaredAsJSON && p.method != "WS" && body[0] >= 'a' && body[0] <= 'z' {
		kind = contentForm
		p.header.Set("Content-Type", "application/x-www-form-urlencoded") // so that the broker reads what Warder has read
	}
	p.content = kind
	if kind == contentJSON {
		p.json, err = indexJSON(slices.Clone(body))
		return err
	}
	if !utf8.Valid(body) || bytes.ContainsFunc(body, isControl) {
		return malformed("the form must be UTF-8 without control characters")
	}
	p.form, err = parseParams(string(body))
	return err
}

// bodyType returns the type of the body, as the header Content-Type declares it. If the header is missing or says text/plain, as many
// HTTP clients write by default, the profile says what the type is.
func (p *parsedRequest) bodyType(d *dialect) (bodyKind, error) {
	if p.method == "WS" {
		return contentJSON, nil
	}
	declared, untyped := p.header.Get("Content-Type"), d.defaultBodyType(p)
	if untyped != "" && (declared == "" || d.IgnoresContentType) {
		return untyped, nil
	}
	media, args, err := mime.ParseMediaType(declared)
	if err != nil {
		return "", malformed("a request with a body needs the header Content-Type")
	}
	if charset := args["charset"]; charset != "" && !strings.EqualFold(charset, "utf-8") {
		return "", malformed("the body must be in UTF-8")
	}
	if media == "text/plain" && untyped != "" {
		return untyped, nil
	}
	switch media {
	case "application/json":
		return contentJSON, nil
	case "application/x-www-form-urlencoded":
		return contentForm, nil
	}
	return "", malformed("the body must be a form or JSON")
}

// readPayloadHeader reads the parameters from a header that holds base64-encoded JSON. The broker ignores the body, but many clients send one.
// The body may only repeat parameters from the header, with the same values.
func (p *parsedRequest) readPayloadHeader(header string) error {
	written := p.header.Get(header)
	if header == "" || written == "" {
		return nil
	}
	text, err := base64.StdEncoding.Strict().DecodeString(written)
	if err != nil {
		return malformed("the header %s must be in standard base64 with padding", header)
	}
	payload, err := indexJSON(text)
	if err != nil {
		return fmt.Errorf("the header %s: %w", header, err)
	}
	repeated := p.json
	if repeated == nil {
		repeated = &jsonIndex{}
	}
	for pointer, i := range repeated.byPointer {
		j, ok := payload.byPointer[pointer]
		if pointer != "" && (!ok || payload.raw(j) != repeated.raw(i)) {
			return malformed("the body has parameters that differ from those in the header %s", header)
		}
	}
	if p.content == contentForm || p.content == contentOther {
		return malformed("the body must be empty or JSON; the exchange ignores it, and reads the parameters from the header %s", header)
	}
	p.unreadBody, p.hasPayload = p.body(), true
	p.json, p.content = payload, contentJSON
	return nil
}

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
