package vault_test

import (
	"context"
	"fmt"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/agent/vault"
)

// echoCluster shows in its results what it was asked. It refuses to decrypt a ciphertext that is the name of a reason.
type echoCluster struct{}

func (echoCluster) Encrypt(_ context.Context, r *warderv1.EncryptRequest) (*warderv1.EncryptResponse, error) {
	return &warderv1.EncryptResponse{Ciphertext: fmt.Sprintf("%s/%s:%s:%s", r.GetNamespace(), r.GetName(), r.GetPlaintext(), r.GetAssociatedData()), KeyVersion: r.GetKeyVersion()}, nil
}

func (echoCluster) Decrypt(_ context.Context, r *warderv1.DecryptRequest) (*warderv1.DecryptResponse, error) {
	if reason := warderv1.Reason_value["REASON_"+r.GetCiphertext()]; reason != 0 {
		return nil, &client.Error{Reason: warderv1.Reason(reason), Message: "refused"}
	}
	return &warderv1.DecryptResponse{Plaintext: r.GetAssociatedData()}, nil
}

func (echoCluster) Rewrap(_ context.Context, r *warderv1.RewrapRequest) (*warderv1.RewrapResponse, error) {
	return &warderv1.RewrapResponse{Ciphertext: r.GetCiphertext() + ":" + string(r.GetAssociatedData()), KeyVersion: 3}, nil
}

// askTransit returns the status and the body of the answer.
func askTransit(t *testing.T, method, path, body string) string {
	server := vault.NewServer("the-token")
	engine := &vault.Transit{Keys: map[string]string{"App": "shop/app"}, SigningKeys: signingKeys, Cluster: echoCluster{}, KeyService: echoCluster{}}
	if err := server.Mount("teams/encrypt", engine); err != nil {
		t.Fatal(err)
	}
	request, response := httptest.NewRequest(method, "/v1/teams/encrypt/"+path, strings.NewReader(body)), httptest.NewRecorder()
	request.Host = "127.0.0.1:8200"
	request.Header.Set("X-Vault-Token", "the-token")
	server.ServeHTTP(response, request)
	return fmt.Sprint(response.Code, " ", response.Body)
}

func TestTransit(t *testing.T) {
	for line, pattern := range map[string]string{
		`PUT encrypt/App {"plaintext":"YQ==","associated_data":"Yg==","key_version":"2"}`:                    `^200 .*"data":{"ciphertext":"shop/app:a:b","key_version":2}.*"warnings":null`,
		`POST encrypt/App {"plaintext":"","nonce":null,"convergent_encryption":false,"type":"aes256-gcm96"}`: `^200 .*"shop/app::"`,
		`POST encrypt/App {"plaintext":"YQ==","context":"Yg=="}`:                                             `^200 .*"shop/app:a:".*context has no effect`,
		`POST encrypt/App {"plaintext":"YQ==","nonce":"Yg=="}`:                                               `^400 {"errors":.*nonce`,
		`POST encrypt/App {"plaintext":"YQ==","type":"rsa-2048"}`:                                            `^400 {"errors":.*type`,
		`POST encrypt/App {"batch_input":[{"plaintext":""}],"convergent_encryption":true}`:                   `^400 {"errors":.*convergent_encryption`,
		`POST encrypt/App {"plaintext":1234}`:                                                                `^400 .*not in base64`,
		`POST encrypt/App {"plaintext":"","key_version":-1}`:                                                 `^400 .*key_version`,
		`POST encrypt/App {}`:                 `^400 .*missing plaintext`,
		`POST encrypt/new {"plaintext":""}`:   `^400 .*creates none`,
		`GET encrypt/App`:                     `^405`,
		`POST hmac/App {}`:                    `^405`,
		`POST encrypt/App {"batch_input":[]}`: `^400 {"errors"`,
		`POST encrypt/App {"batch_input":[{"plaintext":"YQ=="}],"associated_data":"Yg=="}`:                                 `^200 .*"shop/app:a:".*put it into each item`,
		`POST decrypt/App {"ciphertext":"x"}`:                                                                              `^200 .*{"plaintext":""}`,
		`POST decrypt/App {"ciphertext":"KEY_DESTROYED"}`:                                                                  `^400 {"errors":\["refused"`,
		`POST decrypt/App {"batch_input":[{"ciphertext":"NOT_FOUND","reference":"r"},{"ciphertext":"x"}]}`:                 `^400 .*\[{"error":"refused","plaintext":"","reference":"r"},{"plaintext":"","reference":""}\]`,
		`POST decrypt/App {"batch_input":[null,{"ciphertext":"x"}],"partial_failure_response_code":207}`:                   `^207 .*missing ciphertext`,
		`POST decrypt/App {"batch_input":[{"ciphertext":"INVALID_ARGUMENT"}],"partial_failure_response_code":200}`:         `^400 .*batch_results`,
		`POST decrypt/App {"batch_input":[{"ciphertext":"x"},{"ciphertext":"PERMISSION_DENIED"}]}`:                         `^403 {"errors"`,
		`POST decrypt/App {"batch_input":[{"ciphertext":"x"},{"ciphertext":"STALE"}],"partial_failure_response_code":200}`: `^503 {"errors"`,
	} {
		parts := append(strings.SplitN(line, " ", 3), "")
		if got := askTransit(t, parts[0], parts[1], parts[2]); !regexp.MustCompile(pattern).MatchString(got) {
			t.Errorf("%s: got %s, want %s", line, got, pattern)
		}
	}
}

func TestRewrapAndDataKeys(t *testing.T) {
	for line, pattern := range map[string]string{
		`rewrap/App {"ciphertext":"x","associated_data":"Yg=="}`: `^200 .*"data":{"ciphertext":"x:b","key_version":3}`,
		`rewrap/App {"ciphertext":"x","key_version":3}`:          `^200`,
		`rewrap/App {"ciphertext":"x","key_version":2}`:          `^400 .*active version, which is 3`,
		`rewrap/App {}`: `^400 .*missing ciphertext`,
		`rewrap/App {"batch_input":[{},{"ciphertext":"x"}]}`: `^200 .*missing ciphertext.*"ciphertext":"x:"`,
		`datakey/plaintext/App {}`:                           `^200 .*"plaintext":"[^"]{43}="`,
		`datakey/plaintext/App {"bits":128,"key_version":2}`: `^200 .*"key_version":2,"plaintext":"[^"]{22}=="`,
		`datakey/plaintext/App {"bits":"512"}`:               `^200 .*"plaintext":"[^"]{86}=="`,
		`datakey/wrapped/App {}`:                             `^200 .*"key_version":0}`,
		`datakey/wrapped/App {"bits":64}`:                    `^400 .*bit length`,
		`datakey/wrapped/App {"nonce":"Yg=="}`:               `^400 .*nonce`,
		`datakey/other/App {}`:                               `^400 .*'plaintext' or 'wrapped'`,
		`datakey/wrapped/new {}`:                             `^400 .*key not found`,
	} {
		path, body, _ := strings.Cut(line, " ")
		if got := askTransit(t, "PUT", path, body); !regexp.MustCompile(pattern).MatchString(got) {
			t.Errorf("%s: got %s, want %s", line, got, pattern)
		}
	}
}

func FuzzTransit(f *testing.F) {
	f.Add(`{"plaintext":"YQ==","key_version":2}`)
	f.Add(`{"batch_input":[{"plaintext":null,"reference":7},null]}`)
	f.Fuzz(func(t *testing.T, body string) {
		if got := askTransit(t, "PUT", "encrypt/App", body); !strings.Contains(got, `"ciphertext"`) && !strings.HasPrefix(got, "400 ") {
			t.Errorf("neither a ciphertext nor a refusal: %s", got)
		}
	})
}
