package signin_test

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"

	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubissuer"
	"warder/internal/testkit/testnode"
)

// serveSTS imitates sts:GetWebIdentityToken. An access key's ID is the name of its role; package platformtoken tests the signature.
func (f *workloadFixture) serveSTS() {
	f.issuer.RotateKey(jose.ES384)
	server := memnet.NewServer(f.t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		role, _, _ := strings.Cut(strings.TrimPrefix(r.Header.Get("Authorization"), "AWS4-HMAC-SHA256 Credential="), "/")
		life, _ := time.ParseDuration(r.FormValue("DurationSeconds") + "s")
		if r.FormValue("Action") != "GetWebIdentityToken" || r.FormValue("SigningAlgorithm") != "ES384" || life < time.Minute || life > time.Hour {
			w.WriteHeader(http.StatusBadRequest)
			return
		}
		token := f.issuer.Token(r.FormValue("Audience.member.1"), stubissuer.AWS(role), stubissuer.Claims{"exp": time.Now().Add(life).Unix()})
		fmt.Fprintf(w, "<GetWebIdentityTokenResponse><GetWebIdentityTokenResult><WebIdentityToken>%s</WebIdentityToken>"+
			"</GetWebIdentityTokenResult></GetWebIdentityTokenResponse>", token)
	}))
	for name, value := range map[string]string{
		"AWS_ENDPOINT_URL_STS": server.URL, "AWS_REGION": "eu-west-1", "AWS_EC2_METADATA_DISABLED": "true",
		"AWS_SECRET_ACCESS_KEY": "secret", "AWS_PROFILE": "", "AWS_CA_BUNDLE": "",
	} {
		f.t.Setenv(name, value)
	}
}

// The test cannot run in parallel with others, because AWS's SDK reads the variables of the process.
//
//suite:slow
func TestRoleAtAWSSignsInAndRenews(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f := newWorkloadFixture(t, testnode.Start(t))
		f.serveSTS()
		f.write("keys.json", f.issuer.JWKS())
		add := "issuer add aws $ADMIN --preset aws --identity workload:trading/bot --ttl 2m --keys-file $DIR/keys.json --url " + f.issuer.URL
		f.warder(0, add+" --require sub=arn:aws:iam::123456789012:role/bot --require /https:~1~1sts.amazonaws.com~1/source_region=eu-west-1")
		f.warder(2, add+" --require sub=arn:aws:sts::123456789012:assumed-role/bot/i-1", "not its session")
		f.warder(2, "issuer add any $ADMIN --preset jwt --identity workload:trading/bot --keys-file $DIR/keys.json --require sub=arn:* "+
			"--url https://a.tokens.sts.global.api.aws.invalid", "other users of aws could sign in")

		const signIn = " $CA --sign-in trading/aws --proof "
		t.Setenv("AWS_ACCESS_KEY_ID", "other")
		f.warder(2, revealPassword+signIn+"aws", "refused")
		t.Setenv("AWS_ACCESS_KEY_ID", "bot")
		f.env["ID_TOKEN"] = f.issuer.Token(workloadAudience, stubissuer.AWS("bot"))
		f.warder(0, revealPassword+signIn+"aws", testnode.CanarySecret)
		f.warder(2, revealPassword+signIn+"aws:another-audience", "refused")
		f.warder(0, revealPassword+signIn+"env:ID_TOKEN", testnode.CanarySecret)
		f.warder(2, revealPassword+signIn+"env:ID_TOKEN", "refused")

		var log testnode.LockedBuffer
		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan int)
		go func() { ended <- f.run(ctx, "agent --out $DIR/task --listen 127.0.0.1:0"+signIn+"aws", &log) }()
		defer func() {
			stop()
			if code := <-ended; code != 0 || t.Failed() {
				t.Errorf("the agent has ended with exit code %d:\n%s", code, &log)
			}
		}()
		time.Sleep(130 * time.Second) // the first token and the first certificate have expired
		f.warder(0, revealPassword+" --context $DIR/task/context.yaml", testnode.CanarySecret)
	})
}
