package daemon_test

import (
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"warder/internal/testkit/testnode"
)

// format0Commit is the last commit that wrote the formats of package internal/format0.
const format0Commit = "3136432"

var format0Program = flag.String("record-format0", "", "path of the program of commit "+format0Commit+", whose data is then recorded")

// recordFormat0 lets the old program fill a node, and archives its data directory. It never replaces the archive. It was run so:
//
//	mkdir /tmp/old && git archive 3136432 | tar -x -C /tmp/old && go build -C /tmp/old -o warder ./cli/warder
//	go test ./daemon -run TestDataOfEveryReleaseOpens -record-format0 /tmp/old/warder
func recordFormat0(t *testing.T, program string) {
	archive := baselineArchive(format0Commit)
	if _, err := os.Stat(archive); err == nil {
		t.Fatalf("%s exists, and a baseline must not change", archive)
	}
	n, config := testnode.New(t, "one"), filepath.Join(t.TempDir(), "warder.yaml")
	testnode.FailOn(t, os.WriteFile(config, fmt.Appendf(nil, "node: one\ndata_dir: %s\ntrust_domain: %s\ndev: true\napi:\n  listen: [%q]\ncluster:\n  listen: %s\naudit:\n  anchor_interval: 1s\n",
		n.Config.DataDir, testnode.TrustDomain, n.Config.API.Advertise, n.Config.Cluster.Listen), 0o600))
	server := exec.CommandContext(t.Context(), program, "server", "--config", config)
	server.Stderr = n.Output
	testnode.FailOn(t, server.Start())
	n.InitCluster(t)
	calls, others := createFormat0Records(t, n)
	testnode.Eventually(t, "the audit log has an anchor", func() error {
		if n.CallJSON(t, "AuditService/ListAuditAnchors", `{}`)["anchors"] == nil {
			return errors.New("it has none")
		}
		return nil
	})
	testnode.FailOn(t, server.Process.Signal(syscall.SIGTERM))
	testnode.FailOn(t, server.Wait())
	key, err := x509.MarshalPKCS8PrivateKey(n.Operator.Certificate.PrivateKey)
	testnode.FailOn(t, err)
	text, err := json.MarshalIndent(baseline{time.Now(), n.Operator.Certificate.Certificate, key, calls, others, nil}, "", " ")
	testnode.FailOn(t, err)
	testnode.FailOn(t, os.WriteFile(filepath.Join(n.Config.DataDir, baselineFile), text, 0o600))
	testnode.RunTar(t, "--sparse", "--numeric-owner", "-czf", archive, "-C", n.Config.DataDir, ".")
}

func createFormat0Records(t *testing.T, n *testnode.Node) (calls []recordedCall, others []callOfOther) {
	const (
		secret  = `"namespace":"default","name":"secret"`
		wrapped = `"namespace":"default","name":"wrapped","algorithm":"KEY_ALGORITHM_ECDSA_P256_SHA256"`
		sealed  = `"namespace":"default","name":"sealed","algorithm":"KEY_ALGORITHM_ED25519"`
		owner   = `"purpose":"KEY_PURPOSE_TELEMETRY","owner":{"kind":"PRINCIPAL_KIND_DEVICE","namespace":"default","name":"meter"}`
		reveal  = "CredentialService/RevealCredential"
		foreign = `permit (principal == Workload::"other/bot", action == Action::"credential.read", resource is Credential);`
		own     = `permit (principal is Workload, action in [Action::"credential.reveal", Action::"token.issue"], resource);`
	)
	workload := func(name string) string {
		return fmt.Sprintf(`{"principal":{"kind":"PRINCIPAL_KIND_WORKLOAD","namespace":"default","name":%q}}`, name)
	}
	bot, revoked, disabled := n.Workload(t, "default", "bot"), n.Workload(t, "default", "revoked"), n.Workload(t, "default", "disabled")
	for _, call := range [][2]string{
		{"CredentialService/PutCredential", `{` + secret + `,"profile":"static","fields":[{"name":"value","value":"b25l"}]}`},
		{"CredentialService/RotateCredential", `{` + secret + `,"fields":[{"name":"value","value":"dHdv"}],"grace":"3600s"}`},
		{"CredentialService/RotateCredential", `{` + secret + `,"fields":[{"name":"value","value":"dGhyZWU="}],"grace":"7200s"}`},
		{"KeyService/CreateKey", `{` + wrapped + `,"custody":"KEY_CUSTODY_HSM",` + owner + `}`},
		{"KeyService/CreateKey", `{` + sealed + `,"custody":"KEY_CUSTODY_SEALED",` + owner + `}`},
		{"KeyService/RotateKey", `{"namespace":"default","name":"sealed"}`},
		{"KeyService/DestroyKeyVersion", `{"namespace":"default","name":"sealed","version":1}`},
		{"PolicyService/PutPolicy", fmt.Sprintf(`{"namespace":"default","name":"bots","text":%q}`, foreign+"\n@id(\"own\")\n"+own)},
		{"IdentityService/RevokeIdentity", workload("revoked")},
		{"IdentityService/DisableIdentity", workload("disabled")},
	} {
		n.CallJSON(t, call[0], call[1])
	}
	const issue = `{"ttl":"600s","grants":[{"actions":["credential.reveal"],"resource":{"type":"credential",` + secret + `}}]}`
	withToken, withRevokedToken := n.WithToken(t, bot, issue), n.WithToken(t, bot, issue)
	payload, err := base64.RawURLEncoding.DecodeString(strings.Split(withRevokedToken.Token, ".")[1])
	testnode.FailOn(t, err)
	var claims struct{ JTI string }
	testnode.FailOn(t, json.Unmarshal(payload, &claims))
	n.CallJSON(t, "TokenService/RevokeToken", fmt.Sprintf(`{"id":%q,"expiresAt":%q}`, claims.JTI, time.Now().Add(time.Hour).UTC().Format(time.RFC3339)))
	for _, who := range []testnode.Caller{bot, revoked, disabled, withToken, withRevokedToken} {
		key, err := x509.MarshalPKCS8PrivateKey(who.Certificate.PrivateKey)
		testnode.FailOn(t, err)
		status := n.Post(t, who, "/warder.v1."+reveal, `{`+secret+`}`).Status
		others = append(others, callOfOther{who.Certificate.Certificate, key, who.Token, reveal, `{` + secret + `}`, status})
	}
	enrolment := n.CallJSON(t, "DeviceService/CreateEnrolmentToken", `{"namespace":"default","name":"meter","ttl":"3600s"}`)
	_, csr := testnode.NewCSR(t)
	others = append(others, callOfOther{
		Method: "DeviceService/EnrolDevice", Status: 200,
		Request: fmt.Sprintf(`{"token":%q,"csr":%q}`, enrolment["token"], base64.StdEncoding.EncodeToString(csr)),
	})

	for _, call := range [][2]string{
		{"CredentialService/GetCredential", `{` + secret + `}`},
		{reveal, `{` + secret + `,"version":1}`}, {reveal, `{` + secret + `,"version":2}`}, {reveal, `{` + secret + `}`},
		{"KeyService/ListKeys", `{"namespace":"default"}`},
		{"KeyService/SignWithKey", `{` + sealed + `,"message":"b25l"}`},
		{"PolicyService/GetPolicy", `{"namespace":"system","name":"bootstrap"}`},
		{"IdentityService/GetIdentity", workload("bot")}, {"IdentityService/GetIdentity", workload("revoked")}, {"IdentityService/GetIdentity", workload("disabled")},
	} {
		answer := n.CallJSON(t, call[0], call[1])
		for _, rewritten := range []string{"credential", "identity"} { // the migration gives these records a new revision
			if record, ok := answer[rewritten].(map[string]any); ok {
				delete(record, "revision")
			}
		}
		calls = append(calls, recordedCall{call[0], call[1], answer})
	}
	const listAudit, firstTen = "AuditService/ListAuditEntries", `{"count":10}`
	return append(calls,
		recordedCall{listAudit, firstTen, map[string]any{"leaves": n.CallJSON(t, listAudit, firstTen)["leaves"]}},
		recordedCall{"KeyService/SignWithKey", `{` + wrapped + `,"digest":"AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA="}`, nil},
		recordedCall{"CredentialService/RotateCredential", `{` + secret + `,"fields":[{"name":"value","value":"Zm91cg=="}]}`, nil},
		recordedCall{"ClusterService/RotateData", `{}`, nil},
	), others
}
