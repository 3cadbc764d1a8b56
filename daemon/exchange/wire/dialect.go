package wire

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"mime"
	"net/http"
	"slices"
	"strings"
	"unicode/utf8"

	"warder/internal/lazy"
)

// Dialect says how one broker reads requests. Its fields are keys of a profile.
type Dialect struct {
	// Port is a port besides 443 at which the broker accepts requests too. 0 means none.
	Port uint16 `yaml:"port"`
	// MaxBody, if set, raises the body size limit above the default (the constant MaxBody). It counts bytes and can be at most LargestBody.
	MaxBody int `yaml:"max_body"`
	// UntypedBody is the type of a body without Content-Type, or with text/plain: json or form. Without UntypedBody, Warder refuses such a
	// body.
	UntypedBody BodyKind `yaml:"untyped_body"`
	// IgnoresContentType says that the broker reads every body as UntypedBody, whatever its Content-Type is.
	IgnoresContentType bool `yaml:"ignores_content_type"`
	// FormsDeclaredAsJSON says that clients send forms with the Content-Type of JSON. Warder corrects the header.
	FormsDeclaredAsJSON bool `yaml:"forms_declared_as_json"`
	// UntypedJSON lists exceptions to UntypedBody. At these paths, the broker reads an untyped body as JSON.
	UntypedJSON []PathPattern `yaml:"untyped_json"`
	// PayloadHeader is the header from which the broker reads the parameters, as JSON in base64. The broker ignores the body then.
	PayloadHeader string `yaml:"payload_header"`
	// MethodHeader is a header with which a POST asks to be read as a DELETE.
	MethodHeader string `yaml:"method_header"`
	// EscapedSlashes says that clients write %2F for a slash within a path value, such as a file name.
	// Warder accepts such a path only if its escaped and unescaped forms match the same endpoint.
	EscapedSlashes bool `yaml:"escaped_slashes"`
	// BodyInBase64 says that clients can send a JSON body in base64. Expressions read the JSON.
	BodyInBase64 bool `yaml:"body_in_base64"`

	AcceptsOther  bool   `yaml:"-"` // an endpoint accepts bodies that are neither forms nor JSON
	AccountHeader string `yaml:"-"` // the header that names the account, or ""
}

// Compile checks the settings, and sets the default of MaxBody.
func (d *Dialect) Compile() error {
	if d.MaxBody = max(d.MaxBody, MaxBody); d.MaxBody > LargestBody {
		return fmt.Errorf("max_body must be at most %d", LargestBody)
	}
	if d.UntypedBody != "" && d.UntypedBody != ContentJSON && d.UntypedBody != ContentForm {
		return fmt.Errorf("untyped_body must be json or form")
	}
	if d.IgnoresContentType && d.UntypedBody == "" {
		return fmt.Errorf("ignores_content_type requires untyped_body, the type of all bodies")
	}
	return nil
}

// ParseRequest parses a request in the way that the broker reads it.
func (d *Dialect) ParseRequest(r Request) (*Parsed, error) {
	p := &Parsed{Base: r.Base}
	if d.BodyInBase64 && len(r.Body) <= MaxBody {
		if decoded, err := base64.StdEncoding.Strict().DecodeString(string(r.Body)); err == nil && len(decoded) > 0 {
			r.Body, p.isBase64 = decoded, true
		}
	}
	if err := p.SetMethod(r.Method); err != nil {
		return nil, err
	}
	if err := p.setURL(r.URL, d); err != nil {
		return nil, err
	}
	if r.Base != "" && !agentURL().MatchString(r.Base) {
		return nil, Malformedf("the base URL must be the agent's address followed by /x/, such as http://127.0.0.1:8450/x/")
	}
	if err := p.setHeader(r.Header); err != nil {
		return nil, err
	}
	if err := p.checkHeaderSpellings(d.MethodHeader, d.AccountHeader); err != nil {
		return nil, err
	}
	if err := p.readMethodHeader(d.MethodHeader); err != nil {
		return nil, err
	}
	if err := p.setBody(r.Body, d); err != nil {
		return nil, err
	}
	return p, p.readPayloadHeader(d.PayloadHeader)
}

// defaultBodyType returns how the broker reads the body of a request that does not declare its type.
func (d *Dialect) defaultBodyType(r *Parsed) BodyKind {
	if slices.ContainsFunc(d.UntypedJSON, func(pattern PathPattern) bool { return pattern.Matches(r.Segments) }) {
		return ContentJSON
	}
	return d.UntypedBody
}

// readMethodHeader reads a POST as a DELETE if a header says so. header can be "".
func (p *Parsed) readMethodHeader(header string) error {
	values, isGiven := p.Header[http.CanonicalHeaderKey(header)]
	if !isGiven {
		return nil
	}
	if values[0] != http.MethodDelete || p.Method != http.MethodPost && p.Method != http.MethodDelete {
		return Malformedf("the header %s must be DELETE, in a POST", header)
	}
	p.sentMethod, p.Method = p.Method, http.MethodDelete
	return nil
}

// checkHeaderSpellings refuses another spelling of the headers that choose the method or the account. Many servers do not distinguish _ and -.
func (p *Parsed) checkHeaderSpellings(headers ...string) error {
	for _, header := range headers {
		if header == "" {
			continue
		}
		for name := range p.Header {
			if !strings.EqualFold(name, header) && strings.EqualFold(strings.ReplaceAll(name, "_", "-"), strings.ReplaceAll(header, "_", "-")) {
				return Malformedf("write the header %s as %s", name, header)
			}
		}
	}
	return nil
}

func (p *Parsed) setBody(body []byte, d *Dialect) error {
	p.Content = ContentNone
	if limit := max(d.MaxBody, MaxBody); len(body) > limit {
		return Malformedf("the body is longer than %d bytes", limit)
	}
	if len(body) == 0 {
		return nil
	}
	err := p.parseBody(body, d)
	if err == nil || !d.AcceptsOther {
		return err
	}
	p.Content, p.JSON, p.Form = ContentOther, nil, Params{}
	p.otherBody, p.OtherReason = slices.Clone(body), err
	return nil
}

// parseBody parses a body that is a form or JSON.
func (p *Parsed) parseBody(body []byte, d *Dialect) error {
	kind, err := p.bodyType(d)
	if err != nil {
		return err
	}
	if kind == ContentJSON && d.FormsDeclaredAsJSON && p.Method != "WS" && body[0] >= 'a' && body[0] <= 'z' {
		kind = ContentForm
		p.Header.Set("Content-Type", "application/x-www-form-urlencoded") // so that the broker reads what Warder has read
	}
	p.Content = kind
	if kind == ContentJSON {
		p.JSON, err = ParseJSON(slices.Clone(body))
		return err
	}
	if !utf8.Valid(body) || bytes.ContainsFunc(body, IsControl) {
		return Malformedf("the form must be UTF-8 without control characters")
	}
	p.Form, err = ParseParams(string(body))
	return err
}

// bodyType returns the type of the body, as the header Content-Type declares it. If the header is missing or says text/plain, as many
// HTTP clients write by default, the profile says what the type is.
func (p *Parsed) bodyType(d *Dialect) (BodyKind, error) {
	if p.Method == "WS" {
		return ContentJSON, nil
	}
	declared, untyped := p.Header.Get("Content-Type"), d.defaultBodyType(p)
	if untyped != "" && (declared == "" || d.IgnoresContentType) {
		return untyped, nil
	}
	media, args, err := mime.ParseMediaType(declared)
	if err != nil {
		return "", Malformedf("a request with a body needs the header Content-Type")
	}
	if charset := args["charset"]; charset != "" && !strings.EqualFold(charset, "utf-8") {
		return "", Malformedf("the body must be in UTF-8")
	}
	switch {
	case media == "text/plain" && untyped != "":
		return untyped, nil
	case media == "application/json":
		return ContentJSON, nil
	case media == "application/x-www-form-urlencoded":
		return ContentForm, nil
	}
	return "", Malformedf("the body must be a form or JSON")
}

// readPayloadHeader reads the parameters from a header that holds base64-encoded JSON. The broker ignores the body, but many clients send one.
// The body may only repeat parameters from the header, with the same values.
func (p *Parsed) readPayloadHeader(header string) error {
	written := p.Header.Get(header)
	if header == "" || written == "" {
		return nil
	}
	text, err := base64.StdEncoding.Strict().DecodeString(written)
	if err != nil {
		return Malformedf("the header %s must be in standard base64 with padding", header)
	}
	payload, err := ParseJSON(text)
	if err != nil {
		return fmt.Errorf("the header %s: %w", header, err)
	}
	repeated := p.JSON
	if repeated == nil {
		repeated = &JSON{}
	}
	for pointer, i := range repeated.ByPointer {
		j, ok := payload.ByPointer[pointer]
		if pointer != "" && (!ok || payload.Raw(j) != repeated.Raw(i)) {
			return Malformedf("the body has parameters that differ from those in the header %s", header)
		}
	}
	if p.Content == ContentForm || p.Content == ContentOther {
		return Malformedf("the body must be empty or JSON; the exchange ignores it, and reads the parameters from the header %s", header)
	}
	p.unreadBody, p.hasPayload = p.Body(), true
	p.JSON, p.Content = payload, ContentJSON
	return nil
}

// HostAndPath holds the URL host and path that a client signs. A client that uses its local agent sends requests to http://AGENT/x/HOST/PATH.
// Most such clients still sign the broker's URL, but some sign the agent's URL.
type HostAndPath struct{ Host, Path string }

// agentURL matches the agent's base URL, which clients write before the broker's host. It may contain the agent's token.
// A broker's own URL never matches.
var agentURL = lazy.Regexp(`^http://[a-z0-9.:\[\]-]{1,64}(/[A-Z2-7]{26})?/x/$`)

// AgentHostsAndPaths returns the two host and path pairs that a client may have signed if it sent the request through its local agent (a proxy).
func (p *Parsed) AgentHostsAndPaths() []HostAndPath {
	if p.Base == "" {
		return nil
	}
	agent := strings.TrimSuffix(strings.TrimPrefix(p.Base, "http://"), "/x/")
	return []HostAndPath{
		{p.Base + p.Host, p.Path},        // the client removes "https://" from the URL, as ccxt does
		{agent, "/x/" + p.Host + p.Path}, // the client parses the URL
	}
}
