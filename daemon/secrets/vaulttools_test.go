package secrets_test

import (
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testnode"
)

// vaultCall sends "METHOD PATH BODY" to an agent. It matches the status and the answer with a pattern, and returns the pattern's last group.
type vaultCall func(line, pattern string) string

func (f programFixture) serveVaultTools(flags string) vaultCall {
	p := f.start("agent secrets --vault-token-file $DIR/token --vault-listen 127.0.0.1:0 " + flags)
	f.T.Cleanup(func() { p.stop(); p.expectEnd(0, "") })
	p.await(&p.stderr, "it serves ")
	address := regexp.MustCompile(`API listens on (\S+);`).FindStringSubmatch(p.stderr.String())[1]
	return func(line, pattern string) string {
		f.T.Helper()
		parts := append(strings.SplitN(line, " ", 3), "")
		request, err := http.NewRequestWithContext(f.T.Context(), parts[0], "http://"+address+"/v1/"+parts[1], strings.NewReader(parts[2]))
		f.Check(err)
		request.Header.Set("X-Vault-Token", f.ReadFile("token"))
		response, err := memnet.Client(f.T).Do(request)
		f.Check(err)
		defer response.Body.Close()
		body, _ := io.ReadAll(response.Body)
		groups := regexp.MustCompile(pattern).FindStringSubmatch(fmt.Sprint(response.StatusCode, " ", string(body)))
		if groups == nil {
			f.T.Errorf("%s: got %d %s, want %s", line, response.StatusCode, body, pattern)
			return ""
		}
		return groups[len(groups)-1]
	}
}

// The calls and the fields in the patterns are from each tool's source.
func TestCallsOfToolsThatSpeakVault(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		f.Warder("key create shop/kms --purpose encryption")
		f.Pipe(`permit (principal is Workload, action in [Action::"key.read", Action::"key.encrypt", Action::"key.decrypt"], resource);`,
			"policy put shop/keys -")
		call := f.serveVaultTools("--vault-path secret/app=app --vault-key transit/kms=kms")
		login := `auth/approle/login {"role_id":"web","secret_id":"` + f.ReadFile("token") + `"}`
		const session, secret = `^200 .*"client_token":"wva.*"lease_duration":[1-9].*"renewable":true`, `^200 .*"data":{"data":{"DB_USER":"ann"`

		// Spring Vault: LifecycleAwareSessionManager and KeyValueDelegate.
		call("POST "+login, session)
		call("GET sys/internal/ui/mounts/secret/app", `^200 .*"options":{"version":"2"},"path":"secret/"`)
		call("GET secret/data/app", secret)
		call("GET sys/internal/ui/mounts/secret/application", `^200 .*"path":"secret/"`)
		call("GET secret/data/application", "^404")
		call("POST auth/token/renew-self", session)
		call("POST auth/token/revoke-self", "^405 .*restart the agent") // both clients only log that

		// External Secrets: checkToken, listSecrets, readSecretMetadata, readSecret and revokeTokenIfValid.
		call("PUT "+login, session)
		call("GET auth/token/lookup-self", `^200 .*"expire_time":".*"ttl":\d{3,},"type":"service"`)
		call("GET secret/metadata?list=true", `^200 .*"keys":\["app"\]`)
		call("GET secret/metadata/app", `^200 .*"custom_metadata"`)
		call("GET secret/data/app?version=1", secret)
		call("PUT auth/token/revoke-self", "^405")

		// vault-kubernetes-kms: LeaseRefresher, Encrypt, GetKeyVersion and Decrypt. Its early releases take a version's time for the key's ID.
		call("GET auth/token/lookup-self", `^200 .*"creation_ttl":\d+,.*"ttl":\d+,`)
		ciphertext := call(`PUT transit/encrypt/kms {"plaintext":"c2VlZA=="}`, `^200 .*"ciphertext":"(.*?)","key_version":1`)
		call("GET transit/keys/kms", `^200 .*"keys":{"1":\d{9,}},"latest_version":1,.*"type":"aes256-gcm96"`)
		f.Warder("key rotate shop/kms")
		call(`PUT transit/decrypt/kms {"ciphertext":"`+ciphertext+`"}`, `^200 .*"plaintext":"c2VlZA=="`)
		f.Fails("key min-version shop/kms 2", "with which workload:shop/")
		f.Warder("key min-version shop/kms 2 --stop-programs")
		call("GET transit/keys/kms", `^200 .*"keys":{"2":\d+},"latest_version":2,.*"min_decryption_version":2`)
		call("GET transit/keys/other", `^404 {"errors":\[\]}`)
		call("PUT transit/keys/kms/rotate", "^405")
	})
}

func TestVaultsClientsSignOnlyAsKeySignDoes(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, flags := newProgramFixture(t), "--vault-key transit/encrypting=releases"
		for name, algorithm := range map[string]string{"releases": "ecdsa-p256-sha256", "boot": "ecdsa-p256-sha256", "ed": "ed25519"} {
			f.Warder("key create shop/" + name + " --purpose firmware --owner workload:shop/web --custody sealed --algorithm " + algorithm)
			flags += " --vault-signing-key transit/" + name + "=" + name
		}
		f.Pipe(`permit (principal is Workload, action in [Action::"key.read", Action::"key.sign"], resource);
			forbid (principal, action == Action::"key.sign", resource == Key::"shop/boot") unless { context.level == "grant" };`,
			"policy put shop/keys -")
		call, sum := f.serveVaultTools(flags), sha256.Sum256([]byte("a"))
		digest := `{"input":"` + base64.StdEncoding.EncodeToString(sum[:]) + `","prehashed":true,`
		const signed = `^200 .*("signature":"vault:v1:.*?"})`

		// cosign sends a digest, and Spring's VaultTransitTemplate the message.
		call("GET transit/keys/releases", `^200 .*"1":{.*"name":"P-256","public_key":"-----BEGIN PUBLIC KEY.*"latest_version":1`)
		signature := call("PUT transit/sign/releases/sha2-256 "+digest+`"key_version":"0","signature_algorithm":"pkcs1v15"}`, signed)
		verify := "PUT transit/verify/releases/sha2-256 " + digest + signature
		call(verify, `"valid":true`)
		call(`POST transit/verify/releases {"input":"YQ==",`+signature, `"valid":true`)
		call(`POST transit/verify/releases {"input":"Yg==",`+signature, `"valid":false`)
		f.Warder("firmware list shop/releases", "workload:shop/web +1 +digest")
		call("GET transit/keys/ed", `"name":"ed25519","public_key":"[\w+/]{43}="`)
		call(`POST transit/verify/ed {"input":"YQ==",`+call(`POST transit/sign/ed {"input":"YQ=="}`, signed), `"valid":true`)

		call(`PUT transit/sign/boot {"input":"YQ=="}`, "^403 .*permission denied")
		call(`PUT transit/sign/encrypting {"input":"YQ=="}`, "^400 .*--vault-signing-key")
		call(`PUT transit/encrypt/releases {"plaintext":""}`, "^400 .*--vault-key")

		f.Warder("key rotate shop/releases --yes")
		call(`PUT transit/sign/releases {"input":"YQ=="}`, `"vault:v2:`)
		call(`PUT transit/sign/releases {"input":"YQ==","key_version":1}`, signed)
		call(verify, `"valid":true`)
		f.Warder("key destroy shop/releases 1 --yes --stop-programs")
		call(verify, "^400 .*destroyed")
	})
}
