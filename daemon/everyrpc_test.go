package daemon_test

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/internal/stubissuer"
)

func pemKey(der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})
}

// Requests contain these canaries, so that a test can search for them in places where they must not be.
const (
	canarySecret = "canary-secret-7f3a9c51e8d24b60"
	canaryName   = "canary-name-5d1e"
)

// requests returns a valid JSON body for every RPC. All objects in them belong to the namespace.
func requests(t testing.TB, namespace string) map[string]string {
	t.Helper()
	_, csr := newRequest(t)
	request := base64.StdEncoding.EncodeToString(csr)
	secret := base64.StdEncoding.EncodeToString([]byte(canarySecret))
	object := fmt.Sprintf(`"namespace":%q,"name":%q`, namespace, canaryName)
	someone := fmt.Sprintf(`"principal":{"kind":"PRINCIPAL_KIND_WORKLOAD",%s}`, object)
	fields := fmt.Sprintf(`"fields":[{"name":"secret","value":%q}]`, secret)
	key32 := base64.StdEncoding.EncodeToString(make([]byte, 32))
	token := "wet1.AAAAAAAAAAAAAAAAAAAAAAAAAA." + base64.RawURLEncoding.EncodeToString(make([]byte, 32))
	bodies := map[string]string{
		"SystemService/InitCluster":              fmt.Sprintf(`{"clusterName":"x","trustDomain":"x.y","operatorNamespace":"system","operatorName":"x","operatorCsr":%q}`, request),
		"SystemService/JoinCluster":              fmt.Sprintf(`{"token":"0123456789abcdef","endpoints":["https://127.0.0.1:1"],"caCertificatePem":%q}`, secret+secret),
		"SystemService/IssueOperatorCertificate": fmt.Sprintf(`{"name":%q,"csr":%q}`, canaryName, request),
		"SystemService/Unseal":                   `{}`, "SystemService/GetStatus": `{}`, "ClusterService/ListMembers": `{}`,
		"ClusterService/CreateJoinToken": fmt.Sprintf(`{"nodeId":%q,"hsmFingerprint":"sha256:%064d","ttl":"60s"}`, canaryName, 0),
		"ClusterService/JoinCluster": fmt.Sprintf(`{"token":%q,"nodeId":%q,"clusterAddress":"127.0.0.1:1","csr":%q,"rootKey":%q,"rootKeyHash":"OAEP_HASH_SHA256","nodeKey":%q,"auditPublicKey":%q,"apiAddress":"https://127.0.0.1:2","signature":%q}`,
			token, canaryName, request, key32, key32, key32, key32),
		"ClusterService/RemoveMember": fmt.Sprintf(`{"nodeId":%q}`, canaryName), "ClusterService/StepDown": `{}`,
		"ClusterService/RotateAuthority": `{}`, "ClusterService/DropOldAuthority": `{}`,
		"ClusterService/RotateRoot": fmt.Sprintf(`{"nodeId":%q}`, canaryName), "ClusterService/RotateData": `{}`, "ClusterService/GetRotation": `{}`,
		"IdentityService/CreateIdentity":    fmt.Sprintf(`{%s,"csr":%q}`, someone, request),
		"IdentityService/GetIdentity":       fmt.Sprintf(`{%s}`, someone),
		"IdentityService/ListIdentities":    fmt.Sprintf(`{"namespace":%q}`, namespace),
		"IdentityService/SetIdentityGroups": fmt.Sprintf(`{%s,"groups":[%q]}`, someone, canaryName),
		"IdentityService/IssueCertificate":  fmt.Sprintf(`{%s,"csr":%q}`, someone, request),
		"IdentityService/RenewCertificate":  fmt.Sprintf(`{"csr":%q}`, request),
		"IdentityService/EndSession":        `{}`,
		"IdentityService/DisableIdentity":   fmt.Sprintf(`{%s}`, someone), "IdentityService/EnableIdentity": fmt.Sprintf(`{%s}`, someone),
		"IdentityService/RevokeIdentity": fmt.Sprintf(`{%s}`, someone),
		"PolicyService/PutPolicy": fmt.Sprintf(`{%s,"text":%q}`, object,
			fmt.Sprintf("permit (principal == Workload::%q, action == Action::\"key.read\", resource is Key);", namespace+"/nobody")),
		"PolicyService/GetPolicySchema": `{}`, "PolicyService/GetPolicy": fmt.Sprintf(`{%s}`, object), "PolicyService/ListPolicies": fmt.Sprintf(`{"namespace":%q}`, namespace),
		"PolicyService/TestPolicy":   fmt.Sprintf(`{%s,"action":"key.read","resource":{"type":"key",%s}}`, someone, object),
		"PolicyService/DeletePolicy": fmt.Sprintf(`{%s}`, object),

		"CredentialService/PutCredential":            fmt.Sprintf(`{%s,"profile":"static",%s}`, object, fields),
		"CredentialService/ListCredentials":          fmt.Sprintf(`{"namespace":%q}`, namespace),
		"CredentialService/ListVaultFolder":          fmt.Sprintf(`{"namespace":%q,"mount":"secret"}`, namespace),
		"CredentialService/GetCredential":            fmt.Sprintf(`{%s}`, object),
		"CredentialService/RevealCredential":         fmt.Sprintf(`{%s}`, object),
		"CredentialService/RotateCredential":         fmt.Sprintf(`{%s,%s}`, object, fields),
		"CredentialService/SetCredentialEnvironment": fmt.Sprintf(`{%s,"environment":"production"}`, object),
		"CredentialService/SignWithCredential":       fmt.Sprintf(`{%s,"request":{"method":"HTTP_METHOD_POST","url":"https://api.binance.com/api/v3/order?x=%s","body":%q}}`, object, canarySecret, secret),
		"CredentialService/DestroyCredentialVersion": fmt.Sprintf(`{%s,"version":1}`, object),
		"CredentialService/DeleteCredential":         fmt.Sprintf(`{%s}`, object),

		"KeyService/CreateKey": fmt.Sprintf(`{%s,"algorithm":"KEY_ALGORITHM_ED25519","custody":"KEY_CUSTODY_SEALED","purpose":"KEY_PURPOSE_TELEMETRY","shared":true,"owner":{"kind":"PRINCIPAL_KIND_DEVICE",%s}}`, object, object),
		"KeyService/ListKeys":  fmt.Sprintf(`{"namespace":%q}`, namespace), "KeyService/GetKey": fmt.Sprintf(`{%s}`, object),
		"KeyService/RotateKey":         fmt.Sprintf(`{%s}`, object),
		"KeyService/SignWithKey":       fmt.Sprintf(`{%s,"algorithm":"KEY_ALGORITHM_ED25519","message":%q}`, object, secret),
		"KeyService/DestroyKeyVersion": fmt.Sprintf(`{%s,"version":1}`, object),

		"QuorumService/PlanQuorumRecovery": `{}`, "QuorumService/RecoverQuorum": `{}`,
		"RecoveryService/SetUpRecovery": fmt.Sprintf(`{"publicKey":%q,"backupKey":%q,"threshold":1,"holders":[%q]}`,
			base64.StdEncoding.EncodeToString(make([]byte, 1216)), key32, canaryName),
		"RecoveryService/GetRecovery": `{}`, "RecoveryService/StartDrill": `{}`, "RecoveryService/FinishDrill": fmt.Sprintf(`{"drill":{},"proof":%q}`, secret),
		"DiagnosisService/Diagnose": `{}`, "DiagnosisService/GetDebugData": `{}`,

		"ApprovalService/ListApprovals": `{}`, "ApprovalService/GetApproval": fmt.Sprintf(`{"hash":"%032d"}`, 0), "ApprovalService/Approve": fmt.Sprintf(`{"hash":"%032d"}`, 0),
		"ApprovalService/Reject": fmt.Sprintf(`{"hash":"%032d"}`, 0), "ApprovalService/BreakGlass": fmt.Sprintf(`{"hash":"%032d","reason":"none"}`, 0),

		"IssuerService/AddIssuer":     addIssuerRequest(stubissuer.New(t), namespace, canaryName),
		"IssuerService/ListIssuers":   fmt.Sprintf(`{"namespace":%q}`, namespace),
		"IssuerService/GetIssuer":     fmt.Sprintf(`{%s}`, object),
		"IssuerService/RemoveIssuer":  fmt.Sprintf(`{%s}`, object),
		"IssuerService/LinkAccount":   fmt.Sprintf(`{%s,%s,"account":%q}`, object, someone, canaryName),
		"IssuerService/UnlinkAccount": fmt.Sprintf(`{%s,%s}`, object, someone),
		"IssuerService/ExchangeProof": fmt.Sprintf(`{%s,"proof":%q,"csr":%q}`, object, canarySecret, request),

		"FactorService/CreateInvitation": fmt.Sprintf(`{%s,"ttl":"60s"}`, someone), "FactorService/GetInvitation": fmt.Sprintf(`{"token":%q}`, canarySecret),
		"FactorService/ConfirmInvitation": fmt.Sprintf(`{"token":%q,"proof":{"password":%[1]q}}`, canarySecret), "FactorService/AddFactor": addAppBody(canarySecret),
		"FactorService/ListFactors": fmt.Sprintf(`{%s}`, someone), "FactorService/ListOwnFactors": `{}`,
		"FactorService/RemoveFactor": fmt.Sprintf(`{%s,"name":"totp"}`, someone), "FactorService/ResetFactors": fmt.Sprintf(`{%s}`, someone),
		"FactorService/SignInWithFactor": fmt.Sprintf(`{"proof":{"password":%q},"csr":%q}`, canarySecret, request),
		"FactorService/ProveFactor":      fmt.Sprintf(`{"proof":{"password":%q}}`, canarySecret),

		"DeviceService/EnrolDevice": fmt.Sprintf(`{"token":%q,"csr":%q}`, token, request),
		"DeviceService/RenewDevice": fmt.Sprintf(`{"csr":%q}`, request),

		"TokenService/IssueToken":   fmt.Sprintf(`{"grants":[{"actions":["credential.reveal"],"resource":{"type":"credential",%s}}],"ttl":"60s"}`, object),
		"TokenService/InspectToken": fmt.Sprintf(`{"token":%q}`, canarySecret),
		"TokenService/RevokeToken":  `{"id":"0123456789abcdef0123456789abcdef"}`,

		"LeaseService/CreateLease": fmt.Sprintf(`{%s,"ttl":"60s"}`, object),
		"LeaseService/RenewLease":  fmt.Sprintf(`{"lease":%q,"ttl":"60s"}`, canarySecret),
		"LeaseService/RevokeLease": `{"id":"fedcba9876543210fedcba9876543210"}`,
		"LeaseService/ListBrokers": `{}`,

		"AuditService/TailAudit": `{"limit":"1"}`, "AuditService/GetAuditCheckpoint": `{}`, "AuditService/ListAuditEntries": `{}`,
		"AuditService/ListAuditAnchors": `{}`, "AuditService/SearchAudit": fmt.Sprintf(`{%s,"action":"key.read"}`, someone),
		"AuditService/AcknowledgeAuditLoss": `{"origin":"warder/audit/one/0123456789abcdef","entries":"1","reason":"none"}`,
		"RiskService/HaltTrading":           fmt.Sprintf(`{"scope":{"namespace":%q,"credential":%q},"reason":"none"}`, namespace, canaryName),
		"RiskService/CancelOpenOrders":      fmt.Sprintf(`{"scope":{"namespace":%q,"credential":%q}}`, namespace, canaryName),
		"RiskService/ResumeTrading":         fmt.Sprintf(`{"scope":{"namespace":%q,"credential":%q}}`, namespace, canaryName), "RiskService/ListHalts": `{}`,
		"RiskService/SetLimit": fmt.Sprintf(`{"limit":{%s,"symbols":["BTCUSDT"]}}`, object), "RiskService/ListLimits": fmt.Sprintf(`{"namespace":%q}`, namespace),
		"RiskService/GetLimit": fmt.Sprintf(`{%s}`, object), "RiskService/DeleteLimit": fmt.Sprintf(`{%s}`, object),
		"BotService/PlanBot":     fmt.Sprintf(`{%s,"profile":"luno","fields":[{"name":"api_key","value":%q},{"name":"secret","value":%[2]q}],"symbols":["BTC/ZAR"],"budget":"100"}`, object, secret),
		"BotService/InspectBot":  fmt.Sprintf(`{%s,%s}`, object, strings.Replace(someone, "principal", "identity", 1)),
		"RiskService/GetAccount": fmt.Sprintf(`{%s}`, object), "RiskService/AssignCoins": fmt.Sprintf(`{%s,%s,"symbol":"BTCUSDT","quantity":"0"}`, object, strings.Replace(someone, "principal", "identity", 1)),

		"BackupService/CreateBackup": `{}`, "BackupService/ExportBackup": `{}`, "BackupService/VerifyBackup": `{}`, "BackupService/ListBackups": `{"limit":1}`,
		"BackupService/SearchBackupAudit": `{"origin":"warder/audit/one/0123456789abcdef","entries":1}`,
		"BackupService/ReadBackupAudit":   `{"nodeId":"one"}`, "BackupService/SetBackupSchedule": `{}`, "BackupService/GetBackupStatus": `{}`,
		"RestoreService/UploadManifest": `{}`, "RestoreService/UploadFile": `{}`, "RestoreService/ApplyRestore": `{}`,
		"RestoreService/PlanRestore": fmt.Sprintf(`{"backupId":"x","recoveryKey":%q}`, secret),

		// Sealing must come last, because the node then refuses all other requests.
		"SystemService/Seal": `{}`,
	}
	for procedure, sample := range samples(t) {
		bodies[procedure] = strings.NewReplacer("NAMESPACE", namespace, "NAME", canaryName, "SECRET", secret, "CSR", request).Replace(string(sample.Request))
	}
	return bodies
}

// sample is a valid request of an RPC. The tests replace the words NAMESPACE, NAME, SECRET (in a field of bytes) and CSR in it.
type sample struct {
	Request json.RawMessage
	Issues  *bool // whether the RPC issues a secret, a key, a token or a certificate
}

// samples returns the requests that products keep in their file testdata/rpcs.json, by "Service/Method".
func samples(t testing.TB) map[string]sample {
	t.Helper()
	all := map[string]sample{}
	err := filepath.WalkDir(".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.Name() != "rpcs.json" {
			return err
		}
		text, err := os.ReadFile(path)
		return errors.Join(err, json.Unmarshal(text, &all))
	})
	if err != nil {
		t.Fatal(err)
	}
	for procedure, sample := range all {
		if sample.Issues == nil {
			t.Fatalf(`%s: its entry in testdata/rpcs.json must say whether it "issues" something`, procedure)
		}
	}
	return all
}

// procedures returns every RPC of warder.v1. It sorts the RPCs so that objects are created before they are used and deleted
// afterwards. The test fails if bodies lacks an RPC or contains an unknown one.
func procedures(t testing.TB, bodies map[string]string) []string {
	t.Helper()
	first := []string{"IdentityService/CreateIdentity", "PolicyService/PutPolicy", "CredentialService/PutCredential", "KeyService/CreateKey"}
	last := []string{
		"PolicyService/DeletePolicy", "CredentialService/DestroyCredentialVersion", "CredentialService/DeleteCredential", "KeyService/DestroyKeyVersion", "ClusterService/StepDown", "SystemService/Seal",
	}
	exists := map[string]bool{}
	var middle []string
	for _, name := range proceduresInSchema() {
		exists[name] = true
		if _, ok := bodies[name]; !ok {
			t.Fatalf("no request for %s: add one to testdata/rpcs.json of its product", name)
		}
		if !slices.Contains(first, name) && !slices.Contains(last, name) {
			middle = append(middle, name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(bodies)) {
		if !exists[name] {
			t.Fatalf("there is a request for %s, but no such RPC", name)
		}
	}
	return slices.Concat(first, middle, last)
}

// proceduresInSchema returns every RPC of warder.v1, as "Service/Method". It sorts the services, but not their methods.
func proceduresInSchema() (names []string) {
	protoregistry.GlobalFiles.RangeFilesByPackage("warder.v1", func(file protoreflect.FileDescriptor) bool {
		for i := range file.Services().Len() {
			service := file.Services().Get(i)
			for j := range service.Methods().Len() {
				names = append(names, fmt.Sprintf("%s/%s", service.Name(), service.Methods().Get(j).Name()))
			}
		}
		return true
	})
	slices.SortStableFunc(names, func(a, b string) int { return strings.Compare(filepath.Dir(a), filepath.Dir(b)) })
	return names
}

func enrolmentRequest() *warderv1.CreateEnrolmentTokenRequest {
	return &warderv1.CreateEnrolmentTokenRequest{Namespace: "default", Name: "meter", Ttl: durationpb.New(time.Minute)}
}

// withoutCertificate returns the methods that accept callers without a certificate of this cluster. Their requests must contain a
// single-use token.
func withoutCertificate() []string {
	return []string{"ClusterService/JoinCluster", "DeviceService/EnrolDevice", "DeviceService/ChallengeTPM", "FactorService/GetInvitation", "FactorService/AddFactor", "IssuerService/ExchangeProof"}
}

// TestEveryRequestIsRecordedOnce calls every RPC as callers of every kind. Each request of a known caller must leave exactly
// one audit record, whether it succeeds or not. Each request of an unknown caller must be counted exactly once. A workload
// without rights may only renew its own certificate and list the brokers.
func TestEveryRequestIsRecordedOnce(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	mallory := n.workload(t, "default", "mallory")
	disabled := n.workload(t, "default", "disabled")
	_, err := n.client.Identities.DisableIdentity(t.Context(), &warderv1.DisableIdentityRequest{
		Principal: &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_WORKLOAD, Namespace: "default", Name: "disabled"},
	})
	if err != nil {
		t.Fatal(err)
	}
	bodies := requests(t, "default")
	callers := []struct {
		name    string
		who     caller
		known   bool
		reasons []string // acceptable reasons of the refusals
	}{
		{"no certificate", n.caller(t, nil), false, []string{"UNAUTHENTICATED"}},
		{"a disabled identity", disabled, false, []string{"IDENTITY_DISABLED", "UNAUTHENTICATED"}},
		{"a workload without rights", mallory, true, []string{"PERMISSION_DENIED", "TOKEN_SCOPE", "UNAUTHENTICATED"}},
	}
	allRecords, allStrangers := n.auditCounts(t)
	for _, c := range callers {
		for _, procedure := range procedures(t, bodies) {
			got := n.post(t, c.who, "/warder.v1."+procedure, bodies[procedure])
			records, strangers := n.auditCounts(t)
			records, strangers = records-allRecords, strangers-allStrangers
			allRecords, allStrangers = allRecords+records, allStrangers+strangers
			if records+strangers != 1 || (records == 1) != c.known {
				t.Errorf("%s, %s: %d records, and counted %d times; want one record for a known caller, or one count for an unknown caller", procedure, c.name, records, strangers)
			}
			if procedure == "FactorService/SignInWithFactor" && got.reason == "FACTOR_REFUSED" {
				continue
			}
			if c.known && procedure == "LeaseService/RenewLease" && got.reason == "LEASE_INVALID" {
				continue
			}
			needsNoRights := slices.Contains([]string{
				"IdentityService/RenewCertificate", "LeaseService/ListBrokers", "AlertService/ReportAgent", "TurnService/TakeTurn",
			}, procedure)
			if permitted := c.known && needsNoRights && got.status == http.StatusOK; !permitted && !slices.Contains(c.reasons, got.reason) {
				t.Errorf("%s, %s: %d %s; want a refusal with one of %v", procedure, c.name, got.status, got.body, c.reasons)
			}
			if c.name == "no certificate" && slices.Contains(withoutCertificate(), procedure) && !bytes.Contains(got.body, []byte("token")) {
				t.Errorf("%s: the refusal does not say that a token is needed: %s", procedure, got.body)
			}
		}
	}
	for _, path := range []string{"/warder.v1.KeyService/Nothing", "/warder.v1.Nothing/GetKey", "/warder.v1.KeyService/GetKey/", "/warder.v1./GetKey"} {
		before := n.auditRecords(t)
		got := n.post(t, n.operator, path, `{}`)
		if after := n.auditRecords(t); got.status == http.StatusOK || after != before+1 {
			t.Errorf("%s: status %d and %d records; want a refusal and 1", path, got.status, after-before)
		}
	}
}

// TestSecretsDoNotLeak calls every RPC with a known secret and a known name, as a permitted and as a refused caller. Afterwards, no
// file, log line, metric, audit record or error may contain the secret. Only the audit log may contain the name.
// Only RevealCredential may return the secret.
func TestSecretsDoNotLeak(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	mallory := n.workload(t, "default", "mallory")
	bodies := requests(t, "default")
	for _, procedure := range procedures(t, bodies) {
		refused := n.post(t, mallory, "/warder.v1."+procedure, bodies[procedure])
		noCanary(t, procedure+", refused", refused.body, canarySecret)
		before := n.auditRecords(t)
		got := n.post(t, n.operator, "/warder.v1."+procedure, bodies[procedure])
		if procedure == "PlanService/ApplyPlan" {
			before++ // its step has a record of its own
		}
		if after := n.auditRecords(t); after != before+1 {
			t.Errorf("%s by an operator: %d records; want 1", procedure, after-before)
		}
		if got.reason == "INTERNAL" || got.reason == "AUDIT_UNAVAILABLE" {
			t.Errorf("%s by an operator: %s", procedure, got.body)
		}
		if got.reason != "" || procedure != "CredentialService/RevealCredential" {
			noCanary(t, procedure+", the response", got.body, canarySecret, base64.StdEncoding.EncodeToString([]byte(canarySecret)))
		}
		broken := n.post(t, n.operator, "/warder.v1."+procedure, `{"namespace":"`+canarySecret)
		noCanary(t, procedure+", a broken body", broken.body, canarySecret)
	}
	noCanary(t, "the log", []byte(n.output.String()), canarySecret, canaryName)
	noCanary(t, "the metrics", []byte(n.metrics(t)), canarySecret, canaryName)
	read := 0
	err := filepath.WalkDir(n.cfg.DataDir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		read += len(text)
		noCanary(t, path, text, canarySecret)
		if !strings.Contains(path, "/audit/") {
			noCanary(t, path, text, canaryName)
		}
		return nil
	})
	if err != nil || read < 1<<16 {
		t.Fatalf("read %d bytes of the node's files: %v", read, err)
	}
}

func noCanary(t *testing.T, where string, text []byte, canaries ...string) {
	t.Helper()
	for _, canary := range canaries {
		if bytes.Contains(text, []byte(canary)) {
			t.Errorf("%s contains %q", where, canary)
		}
	}
}
