package platformtoken

import (
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"

	"warder/internal/testkit/memnet"
)

// serveAWS imitates STS and the sources of credentials. AWS's SDK checks the signature.
func serveAWS(t *testing.T) (address string) {
	const role = `{"Code":"Success","AccessKeyId":"id","SecretAccessKey":"canary-key","Token":"canary-session"}`
	const lifetimeHeader = "X-Aws-Ec2-Metadata-Token-Ttl-Seconds"
	mux := http.NewServeMux()
	serve := func(route, header, value, answer string) {
		mux.HandleFunc(route, func(w http.ResponseWriter, r *http.Request) {
			if r.Header.Get(header) != value {
				w.WriteHeader(http.StatusUnauthorized)
			}
			fmt.Fprint(w, answer)
		})
	}
	serve("GET /task", "Authorization", "pod", role)
	serve("GET /broken", "Authorization", "", `{"Token":"canary"}`)
	mux.Handle("GET /moved", http.RedirectHandler("/task", http.StatusFound))
	mux.HandleFunc("PUT /latest/api/token", func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set(lifetimeHeader, r.Header.Get(lifetimeHeader))
		fmt.Fprint(w, "v2")
	})
	for path, answer := range map[string]string{
		"meta-data/iam/security-credentials/{$}": "web", "meta-data/iam/security-credentials/web": role,
		"dynamic/instance-identity/document": `{"region":"eu-west-1"}`,
	} {
		serve("GET /latest/"+path, "X-Aws-Ec2-Metadata-Token", "v2", answer)
	}
	mux.HandleFunc("POST /{$}", func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		want, _ := http.NewRequestWithContext(r.Context(), r.Method, "http://"+r.Host+"/", nil)
		want.ContentLength = r.ContentLength
		for _, name := range []string{"Content-Type", "Amz-Sdk-Invocation-Id", "Amz-Sdk-Request"} {
			want.Header.Set(name, r.Header.Get(name))
		}
		at, _ := time.Parse("20060102T150405Z", r.Header.Get("X-Amz-Date"))
		key := aws.Credentials{AccessKeyID: "id", SecretAccessKey: "canary-key", SessionToken: "canary-session"}
		err := v4.NewSigner().SignHTTP(r.Context(), key, want, fmt.Sprintf("%x", sha256.Sum256(body)), "sts", "eu-west-1", at)
		if err != nil || r.Header.Get("Authorization") != want.Header.Get("Authorization") || r.Header.Get("X-Amz-Security-Token") != key.SessionToken {
			http.Error(w, "<ErrorResponse><Error><Code>SignatureDoesNotMatch</Code><Message>canary</Message></Error></ErrorResponse>", http.StatusForbidden)
			return
		}
		fmt.Fprint(w, `<GetWebIdentityTokenResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><GetWebIdentityTokenResult>
			<WebIdentityToken>the-token</WebIdentityToken></GetWebIdentityTokenResult></GetWebIdentityTokenResponse>`)
	})
	return memnet.NewServer(t, mux).URL
}

const awsProfiles = `[default]
aws_access_key_id = person
aws_secret_access_key = canary-other
[web]
aws_access_key_id = id
aws_secret_access_key = canary-key
aws_session_token = canary-session
`

func TestAWSSignsWithTheRoleOfItsPlatform(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		address, file := serveAWS(t), filepath.Join(t.TempDir(), "token")
		if err := os.WriteFile(file, []byte("pod"), 0o600); err != nil {
			t.Fatal(err)
		}
		profiles := filepath.Join(t.TempDir(), "credentials")
		if err := os.WriteFile(profiles, []byte(awsProfiles), 0o600); err != nil {
			t.Fatal(err)
		}
		lambda, container := "ACCESS_KEY_ID=id SECRET_ACCESS_KEY=canary-key SESSION_TOKEN=canary-session", "CONTAINER_CREDENTIALS_FULL_URI="+address
		for variables, want := range map[string]string{
			lambda:                                                         "the-token",
			lambda + " SECRET_ACCESS_KEY=other":                            "SignatureDoesNotMatch: check",
			lambda + " PROFILE=default":                                    "the-token",
			lambda + " REGION=aws-global":                                  "set $AWS_REGION",
			lambda + " ENDPOINT_URL_STS=" + address + "/none":              "status 404",
			container + "/task CONTAINER_AUTHORIZATION_TOKEN=pod":          "the-token",
			container + "/task CONTAINER_AUTHORIZATION_TOKEN_FILE=" + file: "the-token",
			container + "/task":                                            "401",
			container + "/broken":                                          "no access key",
			container + "/task WEB_IDENTITY_TOKEN_FILE=" + file:            "role ARN is not set",
			"PROFILE=web":                                                  "AWS_PROFILE is not supported",
			"PROFILE=mistyped EC2_METADATA_DISABLED=":                      "AWS_PROFILE is not supported",
			container + "/moved CONTAINER_AUTHORIZATION_TOKEN=pod":         "302",
			container + "/task CONTAINER_AUTHORIZATION_TOKEN=pod REGION= EC2_METADATA_DISABLED=": "set $AWS_REGION",
			"ACCESS_KEY_ID=id":                     "no secret",
			"EC2_METADATA_DISABLED=":               "the-token",
			"EC2_METADATA_DISABLED= REGION=":       "the-token",
			"CONTAINER_CREDENTIALS_FULL_URI=/task": "unable to parse host",
			"":                                     "the environment has none",
		} {
			for _, variable := range os.Environ() {
				if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "AWS_") {
					t.Setenv(name, "")
				}
			}
			defaults := "REGION=eu-west-1 EC2_METADATA_DISABLED=true ENDPOINT_URL=" + address + " EC2_METADATA_SERVICE_ENDPOINT=" + address + "/ "
			defaults += "CONFIG_FILE=none SHARED_CREDENTIALS_FILE=" + profiles + " "
			for variable := range strings.FieldsSeq(defaults + variables) {
				name, value, _ := strings.Cut(variable, "=")
				t.Setenv("AWS_"+name, value)
			}
			got := fmt.Sprint(AWS(t.Context(), memnet.Of(t), "https://warder.example", os.Getenv))
			if !strings.Contains(got, want) || strings.Contains(got, "canary") {
				t.Errorf("%s: got %s, want %s", variables, got, want)
			}
		}
	})
}
