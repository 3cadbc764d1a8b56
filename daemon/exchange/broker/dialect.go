package broker

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"slices"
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
