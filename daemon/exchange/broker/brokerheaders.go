package broker

import (
	"net/http"
	"path"
	"strings"
)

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

// OrderIDInHeader returns the ID of a new order from the headers of the broker's response, or "".
func (p *Profile) OrderIDInHeader(status int, header http.Header) string {
	address := header.Get(p.OrderIDHeader)
	if id := path.Base(address); address != "" && status/100 == 2 && strings.Trim(id, "0123456789") == "" && len(id) <= maxIdentifier {
		return id
	}
	return ""
}
