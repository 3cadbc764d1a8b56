package daemon_test

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/api/recovery"
	warderv1 "warder/api/warder/v1"
	"warder/internal/stubexchange"
	"warder/internal/version"
)

var recordBaseline = flag.Bool("record-baseline", false, "write the data of this release to testdata/releases; `make baseline` does this")

// baseline is stored as baselineFile in the archive of a release's data directory. All keys in that archive are for this test only.
type baseline struct {
	Recorded    time.Time
	Certificate [][]byte // the operator's
	Key         []byte   // PKCS #8
	Calls       []recordedCall
	Others      []callOfOther `json:",omitempty"`
}

// callOfOther is a request of another caller than the operator, with the HTTP status that it must get.
type callOfOther struct {
	Certificate            [][]byte // nil for an anonymous caller
	Key                    []byte
	Token, Method, Request string
	Status                 int
}

const baselineFile = "baseline.json"

// recordedCall is a request that must succeed on the release's data. Its answer must contain Answer, unless that is nil.
type recordedCall struct {
	Method, Request string
	Answer          any
}

func baselineArchive(release string) string {
	return filepath.Join("testdata", "releases", release+".tar.gz")
}

// TestDataOfEveryReleaseOpens starts this build on the data that each release has written. The node must give the answers that the
// release gave, and must accept changes. Without the folder "state", the node has to read the release's snapshot and Raft log.
func TestDataOfEveryReleaseOpens(t *testing.T) {
	t.Parallel()
	if *recordBaseline {
		writeBaseline(t)
	}
	if *format0Program != "" {
		recordFormat0(t, *format0Program)
	}
	archives, _ := filepath.Glob(baselineArchive("*"))
	for _, release := range []string{format0Commit, "0.1.0"} {
		if !slices.Contains(archives, baselineArchive(release)) {
			t.Fatalf("%s is missing", baselineArchive(release))
		}
	}
	for _, archive := range archives {
		t.Run(filepath.Base(archive), func(t *testing.T) { checkBaseline(t, archive) })
		t.Run(filepath.Base(archive)+" without state", func(t *testing.T) { checkBaseline(t, archive, "--exclude=./state") })
	}
}

// newNodeWithStubExchange returns a node that reaches exchanges only through a stub, because a node reads accounts on its own authority.
func newNodeWithStubExchange(t *testing.T) *testNode {
	exchange, err := stubexchange.New(realKey)
	failOn(t, err)
	proxy := httptest.NewServer(exchange)
	t.Cleanup(proxy.Close)
	n := newTestNode(t, "one")
	n.cfg.Brokers.Proxy, n.cfg.Brokers.CAFile = proxy.Listener.Addr().String(), filepath.Join(t.TempDir(), "exchanges.pem")
	failOn(t, os.WriteFile(n.cfg.Brokers.CAFile, exchange.CA(), 0o600))
	return n
}

func checkBaseline(t *testing.T, archive string, tarOptions ...string) {
	n := newNodeWithStubExchange(t)
	runTar(t, append(tarOptions, "--no-same-owner", "-xzf", archive, "-C", n.cfg.DataDir)...)
	text, err := os.ReadFile(filepath.Join(n.cfg.DataDir, baselineFile))
	failOn(t, err)
	var b baseline
	failOn(t, json.Unmarshal(text, &b))
	key, err := x509.ParsePKCS8PrivateKey(b.Key)
	failOn(t, err)
	n.operator = n.caller(t, &tls.Certificate{Certificate: b.Certificate, PrivateKey: key})
	age := time.Since(b.Recorded)
	n.clock = func() time.Time { return time.Now().Add(-age) } // the certificates have expired since
	n.launch(t)
	eventually(t, "the node is ready", func() error {
		status, err := n.socketClient(t).System.GetStatus(t.Context(), &warderv1.GetStatusRequest{})
		if len(status.GetProblems()) > 0 {
			return fmt.Errorf("%q", status.GetProblems())
		}
		return err
	})
	if n.callJSON(t, "AuditService/SearchAudit", `{"action":"credential.write"}`)["entries"] == nil {
		t.Error("a search does not find the release's audit records")
	}
	for i, call := range b.Others {
		who := n.caller(t, nil)
		if call.Certificate != nil {
			key, err := x509.ParsePKCS8PrivateKey(call.Key)
			failOn(t, err)
			who = n.caller(t, &tls.Certificate{Certificate: call.Certificate, PrivateKey: key})
		}
		who.token = call.Token
		if got := n.post(t, who, "/warder.v1."+call.Method, call.Request); got.status != call.Status {
			t.Errorf("caller %d, %s: got %d %s, want %d", i, call.Method, got.status, got.body, call.Status)
		}
	}
	for _, call := range b.Calls {
		if got := n.callJSON(t, call.Method, call.Request); call.Answer != nil && !containsJSON(got, call.Answer) {
			t.Errorf("%s %s:\ngot  %v\nwant %v", call.Method, call.Request, got, call.Answer)
		}
	}
	n.wantNothingRebuilt(t)
}

// containsJSON reports whether got equals want, except that its objects may have more members.
func containsJSON(got, want any) bool {
	switch want := want.(type) {
	case map[string]any:
		object, ok := got.(map[string]any)
		for name, member := range want {
			ok = ok && containsJSON(object[name], member)
		}
		return ok
	case []any:
		list, _ := got.([]any)
		return slices.EqualFunc(list, want, containsJSON)
	}
	return got == want
}

// callJSON makes a linearizable call as the operator, and returns the decoded answer.
func (n *testNode) callJSON(t *testing.T, method, body string) (decoded map[string]any) {
	t.Helper()
	request := n.request(t.Context(), n.operator, "/warder.v1."+method, []byte(body))
	request.Header.Set("Warder-Consistency", "linearizable")
	got := n.operator.ask(t, request)
	if got.status != http.StatusOK {
		t.Fatalf("%s %s: %s\n%s", method, body, got.body, n.output)
	}
	failOn(t, json.Unmarshal(got.body, &decoded))
	return decoded
}

// writeBaseline fills a new node, stops it, and archives its data directory.
func writeBaseline(t *testing.T) {
	n := newNodeWithStubExchange(t)
	n.cfg.Cluster.SnapshotEntries, n.cfg.Databases.PrivateNetworks = 64, []string{"127.0.0.1/32"}
	run := n.launch(t)
	n.initCluster(t)
	eventually(t, "all features are on, and the node has saved a snapshot", func() error {
		n.callJSON(t, "UpgradeService/SetUpgradeHold", `{}`) // adds a log entry
		features, _ := n.callJSON(t, "UpgradeService/GetUpgradeStatus", `{}`)["features"].([]any)
		snapshots, _ := filepath.Glob(filepath.Join(n.cfg.DataDir, "raft", "snapshots", "*.snapshot"))
		if len(snapshots) == 0 || len(features) < len(version.Current().Features) {
			return fmt.Errorf("snapshots: %v, features: %v", snapshots, features)
		}
		return nil
	})
	calls := n.createBaselineRecords(t)
	failOn(t, run.end())
	key, err := x509.MarshalPKCS8PrivateKey(n.operator.certificate.PrivateKey)
	failOn(t, err)
	text, err := json.MarshalIndent(baseline{time.Now(), n.operator.certificate.Certificate, key, calls, nil}, "", " ")
	failOn(t, err)
	failOn(t, os.WriteFile(filepath.Join(n.cfg.DataDir, baselineFile), text, 0o600))
	runTar(t, "--sparse", "--numeric-owner", "-czf", baselineArchive(version.Release), "-C", n.cfg.DataDir, ".")
}

// createBaselineDevices stores a device CA, a profile, a revoked and a deleted device, a series of delegated tokens, and the history of the key "wrapped".
func (n *testNode) createBaselineDevices(t *testing.T, bodies map[string]string) (calls []recordedCall) {
	for _, method := range []string{"FirmwareService/SignImage", "FirmwareService/ListSignatures", "FirmwareService/CertifyKey"} {
		bodies[method] = strings.Replace(bodies[method], canaryName, "wrapped", 1)
	}
	for _, method := range []string{"DeviceCAService/CreateDeviceCA", "DeviceCAService/PutDeviceProfile", "FleetService/ImportDevices", "FleetService/SetDeviceState",
		"DelegationService/IssueDelegatedToken", "FirmwareService/SignImage", "FirmwareService/CertifyKey"} {
		n.callJSON(t, method, bodies[method])
	}
	n.callJSON(t, "DeviceCAService/CreateDeviceCA", strings.Replace(bodies["DeviceCAService/CreateDeviceCA"], canaryName, "successor", 1))
	n.callJSON(t, "DeviceCAService/PutDeviceProfile", `{"profile":{"namespace":"default","name":"`+canaryName+`","ca":"successor","subject":"CN={name}","lifetime":"60s"}}`)
	for _, method := range []string{"FleetService/ImportDevices", "FleetService/DeleteDevice"} {
		n.callJSON(t, method, strings.ReplaceAll(bodies[method], canaryName, "deleted"))
	}
	for _, method := range []string{"DeviceCAService/ListDeviceCAs", "FleetService/GetDevice"} {
		calls = append(calls, recordedCall{method, bodies[method], n.callJSON(t, method, bodies[method])})
	}
	for _, method := range []string{"FirmwareService/ListSignatures", "FirmwareService/SignImage", "DelegationService/IssueDelegatedToken"} {
		calls = append(calls, recordedCall{Method: method, Request: bodies[method]})
	}
	return calls
}

// createBaselineRecords stores records of many kinds, and returns calls that read and change them. Add each new kind here.
func (n *testNode) createBaselineRecords(t *testing.T) (calls []recordedCall) {
	account := append(n.createBaselineAccount(t), n.createBaselineJournal(t)...)
	bodies := requests(t, "default")
	const trading = `"scope":{"namespace":"trading","credential":"binance"}` // only a credential that can trade can be halted
	bodies["RiskService/HaltTrading"], bodies["RiskService/ResumeTrading"] = `{`+trading+`,"reason":"none"}`, `{`+trading+`}`
	for _, method := range []string{
		"IdentityService/CreateIdentity", "IdentityService/SetIdentityGroups", "PolicyService/PutPolicy", "CredentialService/PutCredential",
		"CredentialService/RotateCredential", "KeyService/CreateKey", "KeyService/RotateKey", "KeyService/DestroyKeyVersion", "RiskService/SetLimit",
		"RiskService/HaltTrading", "TokenService/RevokeToken", "DeviceService/CreateEnrolmentToken", "ClusterService/CreateJoinToken",
		"IssuerService/AddIssuer", "RotationService/SetKeySchedule", "ExchangeService/PutExchangeProfile",
	} {
		n.callJSON(t, method, bodies[method])
	}
	n.addApp(t, "admin")
	n.addSecurityKey(t, "admin")
	const admin = `{"principal":{"kind":"PRINCIPAL_KIND_OPERATOR","namespace":"system","name":"admin"}}`
	key := recovery.NewKey()
	_, err := n.socketClient(t).Recovery.SetUpRecovery(t.Context(), &warderv1.SetUpRecoveryRequest{
		PublicKey: key.Public().Bytes(), BackupKey: key.BackupKey(), Threshold: 1, Holders: []string{"alice"},
	})
	failOn(t, err)
	const wrapped = `"namespace":"default","name":"wrapped","algorithm":"KEY_ALGORITHM_ECDSA_P256_SHA256"`
	n.callJSON(t, "KeyService/CreateKey", `{`+wrapped+`,"custody":"KEY_CUSTODY_HSM","purpose":"KEY_PURPOSE_FIRMWARE",
		"owner":{"kind":"PRINCIPAL_KIND_DEVICE","namespace":"default","name":"meter"}}`)
	token := n.callJSON(t, "TokenService/IssueToken", fmt.Sprintf(`{"ttl":"600s","grants":[{"actions":["key.read"],"resource":{"type":"key","namespace":"default","name":%q}}]}`, canaryName))
	bodies["TokenService/InspectToken"] = fmt.Sprintf(`{"token":%q}`, token["token"])
	const listAudit, firstThree = "AuditService/ListAuditEntries", `{"count":3}`
	calls = []recordedCall{
		{"FactorService/ListFactors", admin, n.callJSON(t, "FactorService/ListFactors", admin)},
		{listAudit, firstThree, map[string]any{"leaves": n.callJSON(t, listAudit, firstThree)["leaves"]}},
		{"KeyService/SignWithKey", `{` + wrapped + `,"digest":"AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA="}`, nil},
	}

	for _, method := range []string{
		"IdentityService/ListIdentities", "PolicyService/GetPolicy", "CredentialService/RevealCredential", "KeyService/GetKey", "KeyService/SignWithKey",
		"RiskService/GetLimit", "RiskService/ListHalts", "TokenService/InspectToken", "RecoveryService/GetRecovery",
	} {
		calls = append(calls, recordedCall{method, bodies[method], n.callJSON(t, method, bodies[method])})
	}
	const large = `"namespace":"default","name":"large"`
	n.callJSON(t, "CredentialService/PutCredential", `{`+large+`,"profile":"static","fields":[{"name":"empty"},{"name":"key","value":"a2V5"}]}`)
	calls = append(calls, recordedCall{"CredentialService/RevealCredential", `{` + large + `}`, n.callJSON(t, "CredentialService/RevealCredential", `{`+large+`}`)})
	calls = append(calls, n.createBaselineEncryption(t, bodies)...)
	calls = append(calls, n.createBaselineAlerts(t)...)
	calls = append(calls, n.createBaselineDevices(t, bodies)...)
	calls = append(calls, n.createBaselineApproval(t))
	calls = append(calls, account...)
	calls = append(calls, n.createBaselineLogin(t), n.createBaselineDatabase(t))
	for _, method := range []string{"IdentityService/IssueCertificate", "CredentialService/RotateCredential", "RiskService/ResumeTrading", "ClusterService/RotateData"} {
		calls = append(calls, recordedCall{Method: method, Request: bodies[method]})
	}
	return calls
}

// createBaselineAccount stores a credential with an environment, a position limit, and a bot's own coins. It returns calls that read them.
func (n *testNode) createBaselineAccount(t *testing.T) []recordedCall {
	const name, owner = `"namespace":"trading","name":"binance"`, `"identity":{"kind":"PRINCIPAL_KIND_WORKLOAD","namespace":"trading","name":"bot"}`
	n.workload(t, "trading", "bot")
	putBinanceKey(t, n.client, "trading", "binance", realKey.ID)
	n.callJSON(t, "CredentialService/SetCredentialEnvironment", `{`+name+`,"environment":"production"}`)
	n.callJSON(t, "RiskService/SetLimit", `{"limit":{`+name+`,"symbols":["BTCUSDT"],"markets":["spot"],"maxPosition":"5000","noBorrowing":true,"sellInDoubt":true,"maxDailyLoss":"500","closeOnLoss":true}}`)
	assigned := n.callJSON(t, "RiskService/AssignCoins", `{`+name+`,`+owner+`,"symbol":"BTCUSDT","quantity":"0.025"}`)
	const request, kraken = `{` + name + `}`, `"namespace":"trading","name":"kraken"`
	n.callJSON(t, "CredentialService/PutCredential", `{`+kraken+`,"profile":"kraken","fields":[{"name":"api_key","value":"a2V5"},{"name":"secret","value":"YTJWNQ=="}]}`)
	n.callJSON(t, "RiskService/SetLimit", `{"limit":{`+kraken+`,"deadMan":"60s"}}`)
	wide := n.callJSON(t, "RiskService/AssignCoins", `{`+name+`,`+owner+`,"symbol":"ETHUSDT","quantity":"1000000000000000"}`)
	return []recordedCall{
		{"RiskService/GetLimit", `{` + kraken + `}`, map[string]any{"limit": map[string]any{"deadMan": "60s"}}},
		{"CredentialService/GetCredential", request, map[string]any{"credential": map[string]any{"environment": "production"}}},
		{"RiskService/GetLimit", request, map[string]any{"limit": map[string]any{"markets": []any{"spot"}, "maxPosition": "5000", "noBorrowing": true, "sellInDoubt": true, "closeOnLoss": true}}},
		{"RiskService/GetAccount", request, map[string]any{"coins": []any{assigned["coins"], wide["coins"]}}},
	}
}

// createBaselineJournal stores a day's result and a fill. It returns calls that read them.
func (n *testNode) createBaselineJournal(t *testing.T) []recordedCall {
	const name = `"namespace":"default","name":"journal"`
	putBinanceKey(t, n.client, "default", "journal", realKey.ID)
	n.callJSON(t, "RiskService/SetLimit", `{"limit":{`+name+`,"symbols":["BTCUSDT"],"markets":["spot"],"maxDailyLoss":"500"}}`)
	n.permit(t, "default", "journal", `permit (principal == Workload::"default/journal", action == Action::"credential.use", resource);`)
	b := n.botWith(t, "journal", "journal")
	b.send(t, b.sign("POST", "/api/v3/order", limitOrder))
	const request = `{` + name + `}`
	var fills any
	eventually(t, "the journal has the fill", func() error {
		if fills = n.callJSON(t, "JournalService/ListFills", request)["fills"]; fmt.Sprint(fills) == "[]" || fills == nil {
			return errors.New("there is none")
		}
		return nil
	})
	day := n.callJSON(t, "JournalService/GetResults", request)["days"].([]any)[0].(map[string]any)
	return []recordedCall{
		{"JournalService/ListFills", request, map[string]any{"fills": fills}},
		{"JournalService/GetResults", request, map[string]any{"days": []any{map[string]any{"date": day["date"], "since": day["since"]}}}},
	}
}

func runTar(t *testing.T, args ...string) {
	t.Helper()
	if out, err := exec.CommandContext(t.Context(), "tar", args...).CombinedOutput(); err != nil {
		t.Fatalf("tar: %v\n%s", err, out)
	}
}
