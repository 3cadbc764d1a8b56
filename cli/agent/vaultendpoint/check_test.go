package vaultendpoint_test

import (
	"fmt"
	"strings"
	"testing"

	"warder/internal/testkit/testnode"
	"warder/internal/vaultorigin"
)

// logEntry returns a response in Vault's audit log. request is "OPERATION PATH", and then the body's JSON if it has one.
func logEntry(role, request string) string {
	parts := append(strings.SplitN(request, " ", 3), "{}")
	path, _, _ := strings.Cut(parts[1], "?")
	engine, _, _ := strings.Cut(strings.Replace(parts[1], "secret/", "kv/", 1), "/")
	return fmt.Sprintf(`{"type":"response","auth":{"accessor":%q,"display_name":"approle","metadata":{"role_name":%[1]q}},`+
		`"request":{"operation":%q,"path":%q,"request_uri":%q,"data":%s,"mount_type":%q},"response":{"data":{"data":{}}}}`+"\n",
		role, parts[0], path, "/v1/"+parts[1], parts[2], engine)
}

func TestCheckSaysWhatWouldFail(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFixture(t)
		f.addRole("web")
		f.permit("web", "reveal write", "secret/web/*")
		f.Warder("secret put --vault-path secret/web/db --namespace shop --generate k", "shop/web-db\n")
		f.Warder("secret put --vault-path secret/web-db --namespace shop --generate k", "shop/web-db-[0-9a-f]{8}\n")
		f.Fails("secret put --vault-path secret/web-db --namespace shop --generate k", "ALREADY_EXISTS")
		const check = "agent vault --check $DIR/log" + mounts + " --vault-role approle/My_Web=web"
		write := func(role string, requests ...string) (log string) {
			for _, request := range requests {
				log += logEntry(role, request)
			}
			return log
		}

		working := write("my_web", "read secret/data/web/db", "read secret/data/web/db", `create secret/data/web/new {"data":{}}`,
			"read secret/data/web/new", "update auth/token/renew-self", "update auth/token/revoke-self")
		f.WriteFile("log", []byte(working))
		f.Warder(check, "approle/my_web +6 +0 +0 +0")
		f.Fails("secret show shop/web-new", "NOT_FOUND")

		f.WriteFile("log", []byte(working+write("gone", "read secret/data/web/db")+write("my_web",
			"read secret/data/web-db", `update secret/data/web/db {"data":{}}`, "read secret/data/web/lost", "read aws/creds/web",
			`update transit/encrypt/k {"plaintext":"hmac"}`)))
		f.WantExit(2, check, "approle/my_web +6 +2 +1 +2", "approle/gone +0 +2 +0 +0", "7 requests would fail",
			"permit credential.reveal to workload:shop/web.*\n  read secret/data/web-db: 1",
			"permit credential.rotate to workload:shop/web.*\n  update secret/data/web/db: 1",
			"warder secret import.*\n  read secret/data/web/lost: 1", "--vault-key.*\n  update transit/encrypt/k: 1", "it has no issuer")

		f.WriteFile("log", []byte("cut off\n"+working))
		f.WantExit(2, check, "1 line cannot be read")
		f.Warder("identity create workload:pay/web")
		f.Warder("issuer add pay/web --preset approle --identity workload:pay/web")
		f.WantExit(2, check+" --vault-auth approle=pay", "an issuer in each of shop, pay")
		f.Fails(check+" --context $DIR/web/context.yaml", "as an administrator")
		f.Warder("identity disable workload:shop/web --yes")
		f.WantExit(2, check, "warder identity enable workload:shop/web")
		f.WriteFile("log", nil)
		f.Fails(check, "no request")
	})
}

func TestCheckJudgesAReadsVersionAndASignaturesDefaults(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFixture(t)
		f.addRole("web")
		f.Pipe(`permit (principal is Workload, action in [Action::"token.issue", Action::"credential.reveal", Action::"key.read",
			Action::"key.sign"], resource);`, "policy put shop/all -")
		f.WriteFile("origin", []byte(`{"source":"","mount":"secret","path":"db","version":7,"stored_as":1}`))
		f.Warder("secret put shop/db --generate k --field " + vaultorigin.Field + "=@$DIR/origin")
		f.Warder("key create shop/p384 --algorithm ecdsa-p384-sha384 --custody sealed --owner workload:shop/web")
		const check = "agent vault --check $DIR/log" + mounts + " --vault-signing-key transit/p384=shop/p384"
		for request, failure := range map[string]string{
			"read secret/data/db?version=7":                                     "",
			"read secret/data/db?version=6":                                     "Warder lacks version 6",
			`update transit/sign/p384 {"input":"hmac","hash_algorithm":"hmac"}`: "",
			`update transit/sign/p384 {"input":"hmac"}`:                         "needs the hash_algorithm sha2-384",
		} {
			f.WriteFile("log", []byte(logEntry("web", request)))
			if failure == "" {
				f.Warder(check)
			} else {
				f.WantExit(2, check, failure)
			}
		}
	})
}
