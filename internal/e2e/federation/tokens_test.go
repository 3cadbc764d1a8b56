//go:build e2e

package federation_test

import (
	"bytes"
	"crypto/sha1"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"warder/api/gateway"
	"warder/daemon/core/requests/rpc"
	"warder/internal/fixwire"
	"warder/internal/testkit/programs"
	"warder/internal/testkit/testcluster"
	"warder/internal/testkit/testnode"
)

const (
	audience = "sts.amazonaws.com"
	subject  = "spiffe://" + testcluster.TrustDomain + "/ns/shop/workload/web"
	federate = "warder token federate shop/cloud --context web/context.yaml --audience "
)

// uploader stores its token as each object that the file "next" names. Each run of aws has a new home, and so no cached credentials.
const uploader = `ln -s "$AWS_WEB_IDENTITY_TOKEN_FILE" token
while sleep 0.2; do
  [ -s next ] || continue
  name=$(cat next); rm next
  cat token >used
  HOME=$(mktemp -d) "$AWS" s3 cp --only-show-errors used "s3://shop/$name"
  echo $? >"$name.code"
done`

func TestAWSWritesToMinIOWithoutAStoredKey(t *testing.T) {
	t.Parallel()
	s := newScene(t, 3)
	address := programs.StartMinIO(t, "shop", "MINIO_IDENTITY_OPENID_CONFIG_URL="+s.publishIssuer()+"/.well-known/openid-configuration",
		"MINIO_IDENTITY_OPENID_CLIENT_ID="+audience, "MINIO_IDENTITY_OPENID_ROLE_POLICY=readwrite", "SSL_CERT_FILE="+s.path("site.pem"))
	bucket, err := minio.New(address, &minio.Options{Creds: credentials.NewStaticV4(programs.MinIOAccessKey, programs.MinIOSecretKey, "")})
	s.check(err)
	role := sha1.Sum([]byte(audience)) // MinIO names the role after the client ID
	s.write("uploader", uploader)
	s.run("warder identity create workload:shop/web --out web --ttl 2m")
	firstCertificateEnds := time.Now().Add(2 * time.Minute)
	s.await(federate + audience)
	s.with("AWS="+programs.PathIn(t, "aws", "aws"), "AWS_ROLE_ARN=arn:minio:iam:::role/"+base64.RawURLEncoding.EncodeToString(role[:]),
		"AWS_ENDPOINT_URL=http://"+address, "AWS_ENDPOINT_URL_STS=http://"+address, "AWS_REGION=us-east-1", "WARDER_CONTEXT=web/context.yaml",
	).start("exec", "warder exec --federate AWS_WEB_IDENTITY_TOKEN_FILE=shop/cloud:"+audience+" --federate-ttl 1m -- sh uploader")

	tryUpload := func(name string) bool {
		s.write("next", name)
		s.await("test -s " + name + ".code")
		return s.read(name+".code") == "0\n"
	}
	var last string
	upload := func(name string) {
		t.Helper()
		if !tryUpload(name) {
			t.Fatalf("aws cannot write %s", name)
		}
		object, err := bucket.GetObject(t.Context(), "shop", name, minio.GetObjectOptions{})
		s.check(err)
		token, err := io.ReadAll(object)
		s.check(err)
		if string(token) == last || !strings.Contains(testnode.ClaimsOf(t, string(token)), subject) {
			t.Fatalf("%s was not written with a new token", name)
		}
		last = string(token)
	}
	awaitRenewal := func() {
		s.run("cat token >old")
		s.await("test -s token && ! cmp -s token old")
	}
	upload("first")
	awaitRenewal()
	upload("renewed")

	s.Leader(t).Kill()
	awaitRenewal()
	upload("after-the-crash")

	old := s.run(`warder signer list -n shop | awk '$4 == "active" { print $3 }'`)
	next := s.run(`warder signer rotate shop/cloud --timeout 1m 2>/dev/null | awk '$4 == "next" { print $3 }'`)
	const export = "warder signer export shop/cloud --out site/shop"
	s.run(export + "; warder signer activate shop/cloud " + next)
	s.await("{ cut -d. -f1 token | basenc -d --base64url || true; } | grep " + next)
	s.run("warder signer drop shop/cloud --yes " + old + "; " + export + "; ! grep " + old + " site/shop/jwks.json")
	upload("with-the-next-key")

	testcluster.Sleep(t, time.Until(firstCertificateEnds))
	awaitRenewal()
	upload("with-the-next-certificate")

	s.run("! grep deleted exec.log")
	s.run("warder identity revoke workload:shop/web --yes")
	s.await("grep deleted exec.log")
	s.fails(federate+audience, "CERTIFICATE_")
	if tryUpload("revoked") || s.read("token") != "" {
		t.Error("a revoked identity still has a token")
	}
}

func TestKubernetesAndGoOIDCCheckTheAudience(t *testing.T) {
	t.Parallel()
	s := newScene(t, 1)
	issuer := s.publishIssuer()
	k := programs.StartKubernetes(t, "--oidc-issuer-url="+issuer, "--oidc-client-id=cluster", "--oidc-username-prefix=-", "--oidc-ca-file="+s.path("site.pem"))
	s.run("sed s/" + audience + "/cluster/ cloud.cedar | warder policy put shop/cluster -; warder identity create workload:shop/web --out web")
	s.run(federate + "cluster >right; " + federate + audience + " >other")

	verify := fmt.Sprintf("SSL_CERT_FILE=site.pem %s %s cluster <", programs.Tool(t, "verify-oidc", "federation"), issuer)
	s.run(verify+"right", subject)
	s.fails(verify+"other", `expected audience "cluster"`)

	whoami := fmt.Sprintf("%s auth whoami --server https://%s --certificate-authority %s --token ", programs.Path(t, "kubectl"), k.Address, k.CAFile)
	s.await(whoami + "$(cat right) | grep ' " + subject + "$'") // the server fetches the keys in the background
	s.fails(whoami+"$(cat other)", "Unauthorized|must be logged in")
}

// TestWarderRefusesItsFederatedTokens presents an administrator's token that has the issuer and the audience of Warder's own tokens.
func TestWarderRefusesItsFederatedTokens(t *testing.T) {
	s := newScene(t, 1).with("OWN=https://" + testcluster.TrustDomain)
	s.run(`warder signer put system/own --issuer-url $OWN; warder signer export system/own --out .
		echo 'permit (principal, action == Action::"token.federate", resource);' | warder policy put system/own -`)
	token := s.run("warder token federate system/own --audience $OWN | tee token")
	s.fails("warder token show @token", "TOKEN_INVALID")

	// Streams, OAuth and the gateway say it with another status than 401.
	unauthenticated := regexp.MustCompile(`"code":"unauthenticated"|REASON_TOKEN_INVALID|no client certificate|did not issue the lease`)
	for _, certificates := range [][]tls.Certificate{nil, {s.OperatorCertificate(t)}} {
		web := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: s.RootCAs(t), Certificates: certificates}}}
		refuses := func(path, contentType string, body []byte, header ...string) {
			t.Helper()
			testcluster.Eventually(t, "the node gets past its rate limit", time.Minute, func() error {
				request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, s.Nodes[0].Endpoint()+path, bytes.NewReader(body))
				s.check(err)
				request.Header.Set("Content-Type", contentType)
				for i := 0; i < len(header); i += 2 {
					request.Header.Set(header[i], header[i+1])
				}
				answer := testnode.Caller{HTTP: web}.Ask(t, request)
				message, _ := base64.StdEncoding.DecodeString(answer.Header.Get(gateway.MessageHeader))
				text := string(answer.Body) + string(message)
				if strings.Contains(text, "too many requests") {
					return errors.New(text)
				}
				if answer.Status != http.StatusUnauthorized && !unauthenticated.MatchString(text) {
					t.Errorf("%s: %d %s", path, answer.Status, text)
				}
				return nil
			})
		}
		for procedure, text := range testnode.SampleRequests(t, "default") {
			path, body, contentType := "/warder.v1."+procedure, []byte(text), "application/json"
			if rpc.IsStream(path) {
				body, contentType = testnode.Framed(0, body), "application/connect+json"
			}
			for _, scheme := range []string{"Bearer ", "DPoP "} {
				refuses(path, contentType, body, "Authorization", scheme+token)
			}
		}
		const form, urn = "application/x-www-form-urlencoded", "urn:ietf:params:oauth:"
		refuses("/oauth/token", form,
			[]byte("grant_type="+urn+"grant-type:token-exchange&subject_token_type="+urn+"token-type:access_token&subject_token="+token))
		for _, path := range []string{"/oauth/token", "/oauth/introspect", "/oauth/revoke"} {
			refuses(path, form,
				[]byte("grant_type=client_credentials&token=a&client_assertion_type="+urn+"client-assertion-type:jwt-bearer&client_assertion="+token))
		}
		// The node's only way to an exchange is a proxy at which nothing listens.
		logon := fixwire.AppendMessage(nil, "FIX.4.4", []byte("35=A\x0134=1\x0149=bot\x0156=SPOT\x0152=20260101-00:00:00\x01108=30\x01"))
		for path, url := range map[string]string{gateway.SocketPath: "wss://stream.bybit.com/v5/private", gateway.FIXPath: "fix://127.0.0.1:1"} {
			refuses(path, "text/plain", nil, "Authorization", "Bearer "+token, gateway.LeaseHeader, token, "Upgrade", "websocket",
				gateway.URLHeader, url, gateway.LoginHeader, base64.StdEncoding.EncodeToString(logon))
		}
		refuses(gateway.Path, "text/plain", nil, "Authorization", "Bearer "+token, gateway.LeaseHeader, token,
			gateway.MethodHeader, "GET", gateway.URLHeader, "https://127.0.0.1/")
		_, csr := testnode.NewCSR(t)
		for _, path := range []string{"/.well-known/est/simpleenroll", "/.well-known/est/simplereenroll"} {
			refuses(path, "application/pkcs10", base64.StdEncoding.AppendEncode(nil, csr),
				"Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte("device:"+token)))
		}
	}
}
