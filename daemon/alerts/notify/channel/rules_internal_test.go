package channel

import (
	"net/netip"
	"net/url"
	"strings"
	"testing"

	"warder/internal/testkit/ruletest"
)

func TestWhereAMessageMayGo(t *testing.T) {
	sender := Sender{PrivateNetworks: []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")}}
	check := func(scheme, address string) error {
		return sender.checkResolved(&Channel{server: &url.URL{Scheme: scheme}}, address)
	}
	ruletest.Accepted(t, map[string]error{
		"a listed network, in plain text": check("http", "10.0.0.1:80"),
		"the internet, with TLS":          check("https", "93.184.216.34:443"),
	})
	ruletest.RefusedAs(t, errPrivate, map[string]error{"another private network": check("https", "192.168.0.1:443")})
	ruletest.RefusedAs(t, errPlainText, map[string]error{"the internet, in plain text": check("http", "93.184.216.34:80")})
}

func TestAtMost20UsersMaySendCommands(t *testing.T) {
	ruletest.Accepted(t, map[string]error{"20": ruletest.Err(parseUsers(strings.Repeat("1,", 19) + "1"))})
	ruletest.Refused(t, map[string]error{"21": ruletest.Err(parseUsers(strings.Repeat("1,", 20) + "1"))})
}

func TestARefusalQuotesNoSecret(t *testing.T) {
	fields := Fields{"username": "ann", "password": "pw"}
	ruletest.Equal(t, "the login in base64", fields.hideIn("bad YW5uOnB3"), "bad ...")
	ruletest.Equal(t, "a long word", fields.hideIn("bad "+strings.Repeat("a", 41)), "bad ...")
	ruletest.Equal(t, "a word of 40", fields.hideIn(strings.Repeat("a", 40)), strings.Repeat("a", 40))
}
