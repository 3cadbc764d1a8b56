package feed_test

import (
	"encoding/json"
	"testing"
	"time"

	"warder/api/feed"
	"warder/internal/testkit/ruletest"
)

func TestATrustFileMustBeComplete(t *testing.T) {
	parse := func(change func(*feed.Trust)) error {
		return ruletest.Err(feed.ParseTrust(must(json.Marshal(ruletest.With(*newTrust("00"), change)))))
	}
	ruletest.Accepted(t, map[string]error{"nothing is revoked": parse(func(trust *feed.Trust) { trust.Revoked = []string{} })})
	ruletest.Refused(t, map[string]error{
		"no issuer":              parse(func(trust *feed.Trust) { trust.Issuer = "" }),
		"no namespace":           parse(func(trust *feed.Trust) { trust.Namespace = "" }),
		"no time":                parse(func(trust *feed.Trust) { trust.Time = time.Time{} }),
		"no keys":                parse(func(trust *feed.Trust) { trust.Keys = nil }),
		"no list of revocations": parse(func(trust *feed.Trust) { trust.Revoked = nil }),
	})
}

func TestWhoseReadingsAVerifierAccepts(t *testing.T) {
	text := must(newToken(1).JWT(clusterKey, "1"))
	lines := signed(text, deviceKey, feed.Position{Stream: "s"}, start, 1)
	only := func(subject string) error {
		return ruletest.Err(newVerifier(feed.Options{Subjects: []string{subject}}).Verify(lines[0]))
	}
	afterNewTrust := func(change func(*feed.Trust)) error {
		v := newVerifier(feed.Options{})
		must(v.Verify(lines[0]))
		v.SetTrust(ruletest.With(*newTrust(), change))
		return ruletest.Err(v.Verify(lines[1]))
	}
	ruletest.Accepted(t, map[string]error{"a named device": only("device:plant/a"), "the same trust again": afterNewTrust(nil)})
	ruletest.RefusedAs(t, feed.ErrPurpose, map[string]error{"a device that is not named": only("device:plant/b")})
	foreign := newTrust()
	foreign.Issuer = "https://other"
	ruletest.RefusedAs(t, feed.ErrToken, map[string]error{
		"another cluster":                   ruletest.Err(foreign.VerifyToken(text)),
		"a new trust for another namespace": afterNewTrust(func(trust *feed.Trust) { trust.Namespace = "shop" }),
	})
}
