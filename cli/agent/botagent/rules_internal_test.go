package botagent

import (
	"slices"
	"testing"

	"warder/internal/testkit/ruletest"
)

func TestWhichRoutesForFIXAreValid(t *testing.T) {
	parse := func(value string) error { return ruletest.Err(ParseFIXRoutes([]string{value})) }
	ruletest.Accepted(t, map[string]error{
		"a host, with TLS":    parse("tls://127.0.0.1:9000=FIX.example:443"),
		"an address, without": parse("127.0.0.1:9000=192.0.2.1:443"),
	})
	ruletest.Refused(t, map[string]error{
		"port 0":               parse("127.0.0.1:9000=fix.example:0"),
		"no local address":     parse("=fix.example:443"),
		"no host":              parse("127.0.0.1:9000=:443"),
		"a pattern":            parse("127.0.0.1:9000=*.example:443"),
		"an address, with TLS": parse("tls://127.0.0.1:9000=192.0.2.1:443"),
	})
}

func TestABotInheritsNoneOfTheAgentsVariables(t *testing.T) {
	got := botEnvironment([]string{"HOME=/home/bot", "NOTIFY_SOCKET=/run/notify", "WARDER_TOKEN=t"}, "127.0.0.1:1", "word", "ca", "bundle")
	ruletest.True(t, map[string]bool{
		"its home":  slices.Contains(got, "HOME=/home/bot"),
		"the token": slices.Contains(got, "HTTPS_PROXY=http://bot:word@127.0.0.1:1"),
	})
	ruletest.False(t, map[string]bool{
		"systemd's socket": slices.Contains(got, "NOTIFY_SOCKET=/run/notify"),
		"Warder's own":     slices.Contains(got, "WARDER_TOKEN=t"),
	})
	check := func(variable string) error { return Bot{Variables: []string{variable}}.CheckVariables() }
	ruletest.Accepted(t, map[string]error{"a name and a text": check("KEY=text")})
	ruletest.Refused(t, map[string]error{"only a name": check("KEY"), "no name of a variable": check("A KEY=text")})
}
