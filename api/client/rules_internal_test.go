package client

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net/http"
	"net/url"
	"slices"
	"testing"

	"warder/api/gateway"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/ruletest"
)

func TestWhichCertificateNamesANode(t *testing.T) {
	isNode := func(id string) bool { return isNodeSPIFFEID(ruletest.Must(url.Parse(id)), "example") }
	ruletest.True(t, map[string]bool{"a node": isNode("spiffe://example/node/a")})
	ruletest.False(t, map[string]bool{
		"another scheme": isNode("https://example/node/a"),
		"no name":        isNode("spiffe://example/node/"),
		"a longer path": isNode(
			"spiffe://example/node/a/b",
		),
	})
}

func TestWhichEndpointsAreValid(t *testing.T) {
	check := func(all ...string) error { return ruletest.Err(Config{Endpoints: all, CAFile: "ca.pem"}.endpoints()) }
	ruletest.Accepted(t, map[string]error{
		"a node behind a balancer": check("https://lb:8443#a-1"),
		"64 sockets":               check(slices.Repeat([]string{"unix:///run/w"}, 64)...),
	})
	ruletest.Refused(t, map[string]error{
		"no name of a node": check("https://lb:8443#a/b"),
		"no path":           check("unix:///"),
		"65": check(
			slices.Repeat([]string{"https://a"}, 65)...,
		),
	})
}

func TestWhenAClientGoesToTheLeaderThatAFollowerNames(t *testing.T) {
	follows := func(named string, endpoints ...string) bool {
		c := &Client{endpoints: ruletest.Must(Config{Endpoints: endpoints, CAFile: "ca.pem"}.endpoints())}
		return c.leaderNamedBy(c.endpoints[0], named) != nil
	}
	ruletest.True(t, map[string]bool{
		"another host":      follows("https://b#b", "https://a"),
		"the same balancer": follows("https://lb#b", "https://lb"),
	})
	ruletest.False(t, map[string]bool{
		"no node is named":               follows("https://b", "https://a"),
		"the user has chosen one node":   follows("https://b#b", "https://lb#a"),
		"it is the next endpoint anyway": follows("https://b#b", "https://a", "https://b"),
	})
}

func TestWhenACallsOutcomeOrARefusalIsFinal(t *testing.T) {
	isFinal := func(status int, onlyAtNode bool) bool {
		return (&SocketRefusedError{Outcome: gateway.Unsent, Status: status, onlyAtNode: onlyAtNode}).isFinal()
	}
	ruletest.True(t, map[string]bool{"the exchange's rate limit": isFinal(http.StatusTooManyRequests, false)})
	ruletest.False(t, map[string]bool{
		"one node's rate limit": isFinal(http.StatusTooManyRequests, true),
		"an unavailable node": isFinal(
			http.StatusServiceUnavailable, false,
		),
	})
	isRetried := func(closes bool, outcome gateway.Outcome) bool {
		response := &http.Response{Close: closes, Header: http.Header{}}
		response.Header.Set(gateway.OutcomeHeader, string(outcome))
		return mayHaveUsedOldCertificate(response)
	}
	ruletest.True(t, map[string]bool{"refused, and the connection is closed": isRetried(true, gateway.Refused)})
	ruletest.False(t, map[string]bool{
		"refused on an open connection": isRetried(false, gateway.Refused),
		"the exchange has answered":     isRetried(true, gateway.Answered),
	})
}

func TestACallProvesEachKindOfFactorOnce(t *testing.T) {
	recent := &Error{Reason: warderv1.Reason_REASON_SECOND_FACTOR_REQUIRED}
	forChange := &Error{Reason: recent.Reason, Change: "digest"}
	provesLast := func(refusals ...error) (proves bool) {
		var proved provedFactors
		for _, refusal := range refusals {
			proves = proved.add(refusal)
		}
		return proves
	}
	ruletest.True(t, map[string]bool{"a recent factor": provesLast(recent), "then one for the change": provesLast(recent, forChange)})
	ruletest.False(t, map[string]bool{
		"a recent one twice":       provesLast(recent, recent),
		"one for the change twice": provesLast(forChange, forChange),
		"another refusal":          provesLast(&Error{Reason: warderv1.Reason_REASON_PERMISSION_DENIED}),
	})
}

func TestAServersAlertAboutTheCertificateHasAReason(t *testing.T) {
	for _, alert := range []string{"bad certificate", "unknown certificate authority", "unsupported certificate", "revoked certificate"} {
		got := (&Error{cause: errors.New("remote error: tls: " + alert)}).inferReason()
		ruletest.Equal(t, alert, got, warderv1.Reason_REASON_CERTIFICATE_UNKNOWN)
	}
	ruletest.Equal(t, "another alert", (&Error{cause: errors.New("remote error: tls: internal error")}).inferReason(), 0)
	ruletest.True(t, map[string]bool{
		"no TLS":       isUntrustedServer(tls.RecordHeaderError{}),
		"another name": isUntrustedServer(x509.HostnameError{}),
	})
}

func TestAnOutageDoesNotHideARefusal(t *testing.T) {
	refusal := &Error{Reason: warderv1.Reason_REASON_PERMISSION_DENIED}
	ruletest.RefusedAs(t, refusal, map[string]error{"after an outage": gravest([]error{io.EOF, refusal})})
	ruletest.RefusedAs(t, io.EOF, map[string]error{"only outages": gravest([]error{io.EOF, io.ErrClosedPipe})})
}

func TestWhichSecretsASwitchConfirms(t *testing.T) {
	isConfirmed := func(confirms bool, before []byte, except ...string) bool {
		u := &usage{Confirms: confirms, secrets: map[string]usedSecret{"db": {held: before}}}
		confirm := (&SecretStore{usage: u}).BeginSwitch()
		u.secrets["db"] = usedSecret{held: []byte{2}}
		confirm(except...)
		return u.secrets["db"].isConfirmed
	}
	ruletest.True(t, map[string]bool{"the value from before the switch": isConfirmed(true, []byte{1})})
	ruletest.False(t, map[string]bool{
		"an excepted one":                  isConfirmed(true, []byte{1}, "db"),
		"one that has come back meanwhile": isConfirmed(true, nil),
		"the program does not confirm":     isConfirmed(false, []byte{1}),
	})
}

func TestWhichCopiesCountAsInUse(t *testing.T) {
	first, pending := &warderv1.HeldSecret{Name: "db", Tag: []byte{1}}, &warderv1.HeldSecret{Name: "db", Tag: []byte{2}, Pending: true}
	after := func(all ...*warderv1.HeldSecret) usedSecret {
		s := &SecretStore{usage: &usage{secrets: map[string]usedSecret{"db": {}}}}
		for _, held := range all {
			s.ConfirmCopies(held)
		}
		return s.usage.secrets["db"]
	}
	ruletest.Equal(t, "confirmed", after(first), usedSecret{inUse: []byte{1}, isConfirmed: true, copied: first})
	ruletest.Equal(t, "pending", after(pending), usedSecret{copied: pending})
	ruletest.Equal(t, "pending after a confirmation", after(first, pending), after(first))
	ruletest.Equal(t, "without a tag", after(&warderv1.HeldSecret{Name: "db"}), usedSecret{})
}
