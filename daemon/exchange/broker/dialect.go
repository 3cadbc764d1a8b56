package broker

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"fmt"
	"mime"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"
)

// dialect says how one broker reads requests. Its fields are keys of a profile.
type dialect struct {
	// Port is a port besides 443 at which the broker accepts requests too. 0 means none.
	Port uint16 `yaml:"port"`
	// MaxBody, if set, raises the body size limit above the default (the constant MaxBody). It counts bytes and can be at most LargestBody.
	MaxBody int `yaml:"max_body"`
	// UntypedBody is the type of a body without Content-Type, or with text/plain: json or form. Without UntypedBody, Warder refuses such a
	// body.
	UntypedBody bodyKind `yaml:"untyped_body"`
	// IgnoresContentType says that the broker reads every body as UntypedBody, whatever its Content-Type is.
	IgnoresContentType bool `yaml:"ignores_content_type"`
	// FormsDeclaredAsJSON says that clients send forms with the Content-Type of JSON. Warder corrects the header.
	FormsDeclaredAsJSON bool `yaml:"forms_declared_as_json"`
	// UntypedJSON lists exceptions to UntypedBody. At these paths, the broker reads an untyped body as JSON.
	UntypedJSON []pathPattern `yaml:"untyped_json"`
	// PayloadHeader is the header from which the broker reads the parameters, as JSON in base64. The broker ignores the body then.
	PayloadHeader string `yaml:"payload_header"`
	// MethodHeader is a header with which a POST asks to be read as a DELETE.
	MethodHeader string `yaml:"method_header"`
	// EscapedSlashes says that clients write %2F for a slash within a path value, such as a file name.
	// Warder accepts such a path only if its escaped and unescaped forms match the same endpoint.
	EscapedSlashes bool `yaml:"escaped_slashes"`
	// BodyInBase64 says that clients can send a JSON body in base64. Expressions read the JSON.
	BodyInBase64 bool `yaml:"body_in_base64"`

	acceptsOther  bool   // an endpoint accepts bodies that are neither forms nor JSON
	accountHeader string // the header that names the account, or ""
}

// compile checks the settings, and sets the default of MaxBody.
func (d *dialect) compile() error {
	if d.MaxBody = max(d.MaxBody, MaxBody); d.MaxBody > LargestBody {
		return fmt.Errorf("max_body must be at most %d", LargestBody)
	}
	if d.UntypedBody != "" && d.UntypedBody != contentJSON && d.UntypedBody != contentForm {
		return fmt.Errorf("untyped_body must be json or form")
	}
	if d.IgnoresContentType && d.UntypedBody == "" {
		return fmt.Errorf("ignores_content_type requires untyped_body, the type of all bodies")
	}
	return nil
}

// parseRequest parses a request in the way that the broker reads it.
func (d *dialect) parseRequest(r Request) (*parsedRequest, error) {
	p := &parsedRequest{base: r.Base}
	if d.BodyInBase64 && len(r.Body) <= MaxBody {
		if decoded, err := base64.StdEncoding.Strict().DecodeString(string(r.Body)); err == nil && len(decoded) > 0 {
			r.Body, p.isBase64 = decoded, true
		}
	}
	if err := cmp.Or(p.setMethod(r.Method), p.setURL(r.URL, d)); err != nil {
		return nil, err
	}
	if r.Base != "" && !agentURL.MatchString(r.Base) {
		return nil, malformed("the base URL must be the agent's address followed by /x/, such as http://127.0.0.1:8450/x/")
	}
	if err := p.setHeader(r.Header); err != nil {
		return nil, err
	}
	if err := cmp.Or(p.checkHeaderSpellings(d.MethodHeader, d.accountHeader), p.readMethodHeader(d.MethodHeader), p.setBody(r.Body, d)); err != nil {
		return nil, err
	}
	return p, p.readPayloadHeader(d.PayloadHeader)
}

// defaultBodyType returns how the broker reads the body of a request that does not declare its type.
func (d *dialect) defaultBodyType(r *parsedRequest) bodyKind {
	if slices.ContainsFunc(d.UntypedJSON, func(pattern pathPattern) bool { return pattern.matches(r.segments) }) {
		return contentJSON
	}
	return d.UntypedBody
}

// readMethodHeader reads a POST as a DELETE if a header says so. header can be "".
func (p *parsedRequest) readMethodHeader(header string) error {
	values, isGiven := p.header[http.CanonicalHeaderKey(header)]
	if !isGiven {
		return nil
	}
	if values[0] != http.MethodDelete || p.method != http.MethodPost && p.method != http.MethodDelete {
		return malformed("the header %s must be DELETE, in a POST", header)
	}
	p.sentMethod, p.method = p.method, http.MethodDelete
	return nil
}

// checkHeaderSpellings refuses another spelling of the headers that choose the method or the account. Many servers do not distinguish _ and -.
func (p *parsedRequest) checkHeaderSpellings(headers ...string) error {
	for _, header := range headers {
		if header == "" {
			continue
		}
		for name := range p.header {
			if !strings.EqualFold(name, header) && strings.EqualFold(strings.ReplaceAll(name, "_", "-"), strings.ReplaceAll(header, "_", "-")) {
				return malformed("write the header %s as %s", name, header)
			}
		}
	}
	return nil
}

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

// hostAndPath holds the URL host and path that a client signs. A client that uses its local agent sends requests to http://AGENT/x/HOST/PATH.
// Most such clients still sign the broker's URL, but some sign the agent's URL.
type hostAndPath struct{ host, path string }

// agentURL matches the agent's base URL, which clients write before the broker's host. It may contain the agent's token.
// A broker's own URL never matches.
var agentURL = regexp.MustCompile(`^http://[a-z0-9.:\[\]-]{1,64}(/[A-Z2-7]{26})?/x/$`)

// agentHostsAndPaths returns the two host and path pairs that a client may have signed if it sent the request through its local agent (a proxy).
func (p *parsedRequest) agentHostsAndPaths() []hostAndPath {
	if p.base == "" {
		return nil
	}
	agent := strings.TrimSuffix(strings.TrimPrefix(p.base, "http://"), "/x/")
	return []hostAndPath{
		{p.base + p.host, p.path},        // the client removes "https://" from the URL, as ccxt does
		{agent, "/x/" + p.host + p.path}, // the client parses the URL
	}
}
