package broker

import (
	"cmp"
	"regexp"
	"strings"
)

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

// signedHostAndPath returns the URL host and path that the signature covers: the broker's, unless the client signed the agent's URL.
func (e *evaluation) signedHostAndPath() hostAndPath {
	return cmp.Or(e.seen, hostAndPath{e.request.host, e.request.path})
}

// origin returns the signed URL without path and query.
func (e *evaluation) origin() string {
	if host := e.signedHostAndPath().host; strings.HasPrefix(host, "http://") {
		return host
	}
	return e.request.scheme + "://" + e.signedHostAndPath().host + e.request.port
}
