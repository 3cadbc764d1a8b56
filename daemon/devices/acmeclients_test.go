package devices_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"net"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/go-jose/go-jose/v4"

	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testnode"
)

func (f acmeFixture) signWith(key jose.SigningKey, options *jose.SignerOptions, payload string) string {
	signer, err := jose.NewSigner(key, options.WithHeader("url", f.url("new-account")))
	f.Check(err)
	signed, err := signer.Sign([]byte(payload))
	f.Check(err)
	return signed.FullSerialize()
}

func TestACMEAnswersHaveWhatTheRFCDemands(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := setUpACME(testnode.NewOperatorFixture(t))
		c := f.register("broker")
		for name, kind := range map[string]string{"a.plant.example": "http-01", "192.0.2.40": "http-01", "*.edge.plant.example": "dns-01"} {
			order, err := f.order(c, name)
			f.Check(err)
			url := order.AuthzURLs[0]
			if a, err := c.GetAuthorization(t.Context(), url); err != nil || len(a.Challenges) != 1 {
				t.Errorf("the authorization is %+v: %v", a, err)
			} else {
				challenge := a.Challenges[0].URI
				f.wantError(f.post(challenge, f.sign(c, challenge, "{}")), `^200 +{"status":"valid","token":"[\w-]{22,}","type":"`+kind+`".*"validated":"2`)
			}
			key, _ := testnode.NewCSR(t)
			_, err = f.finalize(c, order, key, name)
			f.Check(err)
			f.Check(c.RevokeAuthorization(t.Context(), url))
			f.wantError(f.post(url, f.sign(c, url, "")), `^200 .*"status":"deactivated"`)
			f.wantError(f.post(order.URI, f.sign(c, order.URI, "")), `^200 .*"status":"valid"`)
		}
		for _, algorithm := range []jose.SignatureAlgorithm{jose.HS256, jose.HS384, jose.HS512} {
			key, binding := f.stranger().Key, f.binding("broker", "")
			if len(binding.Key)%16 != 0 {
				t.Errorf("dehydrated 0.7.0 cannot use a key of %d bytes", len(binding.Key))
			}
			public, err := json.Marshal(jose.JSONWebKey{Key: key.Public()})
			f.Check(err)
			inner := f.signWith(jose.SigningKey{Algorithm: algorithm, Key: binding.Key}, (&jose.SignerOptions{}).WithHeader("kid", binding.KID), string(public))
			nonce, err := f.http.Head(f.url("new-nonce"))
			f.Check(err)
			if !strings.Contains(nonce.Header.Get("Cache-Control"), "no-store") {
				t.Error("a cache may store a nonce")
			}
			options := (&jose.SignerOptions{EmbedJWK: true}).WithHeader("nonce", nonce.Header.Get("Replay-Nonce"))
			request := f.signWith(jose.SigningKey{Algorithm: jose.ES256, Key: key}, options, `{"externalAccountBinding":`+inner+`}`)
			f.wantError(f.post(f.url("new-account"), request), `^201 .*"externalAccountBinding":`+regexp.QuoteMeta(inner))
		}
	})
}

// These are the steps of the guide.
func TestACMEBehindALoadBalancer(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		const balancer = "127.9.9.9:443"
		f, network := setUpACME(testnode.NewOperatorFixture(t)), memnet.Of(t)
		node := f.Node.Config.API.Advertise
		memnet.Route(t, balancer, func(ctx context.Context, kind, _ string) (net.Conn, error) { return network.Dial(ctx, kind, node) })
		_, authority := f.client(nil).send("/authority/ca.pem", "", nil)
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM(authority)
		f.http = &http.Client{Transport: &http.Transport{DialContext: network.Dial, TLSClientConfig: &tls.Config{RootCAs: roots}}}
		f.Node.Config.API.Advertise = balancer
		testnode.NotifiedFixture{Fixture: f.Fixture}.Restart(0)
		f.Warder("device acme key workload:plant/broker --profile servers", "directory +https://"+balancer+"/acme/")
		testnode.Eventually(t, "the node's certificate names the balancer", func() error {
			_, err := f.stranger().Discover(t.Context())
			return err
		})
		f.certificate(f.register("broker"), "a.plant.example")
	})
}
