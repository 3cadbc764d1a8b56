package transport_test

import (
	"crypto/x509"
	"net/url"
	"strings"
	"testing"

	"warder/cluster/transport"
	"warder/internal/testkit/ruletest"
)

func TestWhichCertificatesNameANode(t *testing.T) {
	parse := func(uris ...string) error {
		var c x509.Certificate
		for _, uri := range uris {
			c.URIs = append(c.URIs, ruletest.Must(url.Parse(uri)))
		}
		_, _, err := transport.NodeID(&c)
		return err
	}
	const folder = "spiffe://example/node/"
	ruletest.Accepted(t, map[string]error{
		"the longest name":   parse(folder + strings.Repeat("a", 63)),
		"the longest domain": parse("spiffe://" + strings.Repeat("a", 255) + "/node/a-1"),
	})
	ruletest.RefusedAs(t, transport.ErrPeer, map[string]error{
		"no URI":              parse(),
		"two":                 parse(folder+"a", folder+"b"),
		"a fragment":          parse(folder + "a#b"),
		"a user":              parse("spiffe://u@example/node/a"),
		"an escape":           parse(folder + "%61"),
		"no domain":           parse("spiffe:///node/a"),
		"a longer domain":     parse("spiffe://" + strings.Repeat("a", 256) + "/node/a"),
		"a longer name":       parse(folder + strings.Repeat("a", 64)),
		"a dash at the start": parse(folder + "-a"),
		"a dash at the end":   parse(folder + "a-"),
		"two dashes":          parse(folder + "a--b"),
	})
}
