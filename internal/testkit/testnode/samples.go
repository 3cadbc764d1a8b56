package testnode

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"warder/internal/testkit/stubissuer"
)

// Requests contain these canaries, so that a test can search for them in places where they must not be.
const (
	CanarySecret = "canary-secret-7f3a9c51e8d24b60"
	CanaryName   = "canary-name-5d1e"
)

// SampleRequests returns a valid JSON body for every RPC. All objects in them belong to the namespace.
func SampleRequests(t testing.TB, namespace string) map[string]string {
	t.Helper()
	_, csr := NewCSR(t)
	request := base64.StdEncoding.EncodeToString(csr)
	secret := base64.StdEncoding.EncodeToString([]byte(CanarySecret))
	object := fmt.Sprintf(`"namespace":%q,"name":%q`, namespace, CanaryName)
	someone := fmt.Sprintf(`"principal":{"kind":"PRINCIPAL_KIND_WORKLOAD",%s}`, object)
	fields := fmt.Sprintf(`"fields":[{"name":"secret","value":%q}]`, secret)
	key32 := base64.StdEncoding.EncodeToString(make([]byte, 32))
	token := "wet1.AAAAAAAAAAAAAAAAAAAAAAAAAA." + base64.RawURLEncoding.EncodeToString(make([]byte, 32))
	bodies := map[string]string{
		"SystemService/InitCluster":              fmt.Sprintf(`{"clusterName":"x","trustDomain":"x.y","operatorNamespace":"system","operatorName":"x","operatorCsr":%q}`, request),
		"SystemService/JoinCluster":              fmt.Sprintf(`{"token":"0123456789abcdef","endpoints":["https://127.0.0.1:1"],"caCertificatePem":%q}`, secret+secret),
		"SystemService/IssueOperatorCertificate": fmt.Sprintf(`{"name":%q,"csr":%q}`, CanaryName, request),
		"SystemService/Unseal":                   `{}`, "SystemService/GetStatus": `{}`, "ClusterService/ListMembers": `{}`,
		"ClusterService/CreateJoinToken": fmt.Sprintf(`{"nodeId":%q,"hsmFingerprint":"sha256:%064d","ttl":"60s"}`, CanaryName, 0),
		"ClusterService/JoinCluster": fmt.Sprintf(`{"token":%q,"nodeId":%q,"clusterAddress":"127.0.0.1:1","csr":%q,"rootKey":%q,"rootKeyHash":"OAEP_HASH_SHA256","nodeKey":%q,"auditPublicKey":%q,"apiAddress":"https://127.0.0.1:2","signature":%q}`,
			token, CanaryName, request, key32, key32, key32, key32),
		"ClusterService/RemoveMember": fmt.Sprintf(`{"nodeId":%q}`, CanaryName), "ClusterService/StepDown": `{}`,
		"ClusterService/RotateAuthority": `{}`, "ClusterService/DropOldAuthority": `{}`,
		"ClusterService/RotateRoot": fmt.Sprintf(`{"nodeId":%q}`, CanaryName), "ClusterService/RotateData": `{}`, "ClusterService/GetRotation": `{}`,
		"IdentityService/CreateIdentity":    fmt.Sprintf(`{%s,"csr":%q}`, someone, request),
		"IdentityService/GetIdentity":       fmt.Sprintf(`{%s}`, someone),
		"IdentityService/ListIdentities":    fmt.Sprintf(`{"namespace":%q}`, namespace),
		"IdentityService/SetIdentityGroups": fmt.Sprintf(`{%s,"groups":[%q]}`, someone, CanaryName),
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
		"CredentialService/RevealCredentials":        fmt.Sprintf(`{"namespace":%q}`, namespace),
		"CredentialService/RotateCredential":         fmt.Sprintf(`{%s,%s}`, object, fields),
		"CredentialService/SetCredentialEnvironment": fmt.Sprintf(`{%s,"environment":"production"}`, object),
		"CredentialService/SignWithCredential":       fmt.Sprintf(`{%s,"request":{"method":"HTTP_METHOD_POST","url":"https://api.binance.com/api/v3/order?x=%s","body":%q}}`, object, CanarySecret, secret),
		"CredentialService/DestroyCredentialVersion": fmt.Sprintf(`{%s,"version":1}`, object),
		"CredentialService/DeleteCredential":         fmt.Sprintf(`{%s}`, object),

		"KeyService/CreateKey": fmt.Sprintf(`{%s,"algorithm":"KEY_ALGORITHM_ED25519","custody":"KEY_CUSTODY_SEALED","purpose":"KEY_PURPOSE_TELEMETRY","shared":true,"owner":{"kind":"PRINCIPAL_KIND_DEVICE",%s}}`, object, object),
		"KeyService/ListKeys":  fmt.Sprintf(`{"namespace":%q}`, namespace), "KeyService/GetKey": fmt.Sprintf(`{%s}`, object),
		"KeyService/RotateKey":         fmt.Sprintf(`{%s}`, object),
		"KeyService/SignWithKey":       fmt.Sprintf(`{%s,"algorithm":"KEY_ALGORITHM_ED25519","message":%q}`, object, secret),
		"KeyService/ConfirmKey":        fmt.Sprintf(`{%s,"version":1}`, object),
		"KeyService/DestroyKeyVersion": fmt.Sprintf(`{%s,"version":1}`, object),

		"QuorumService/PlanQuorumRecovery": `{}`, "QuorumService/RecoverQuorum": `{}`,
		"RecoveryService/SetUpRecovery": fmt.Sprintf(`{"publicKey":%q,"backupKey":%q,"threshold":1,"holders":[%q]}`,
			base64.StdEncoding.EncodeToString(make([]byte, 1216)), key32, CanaryName),
		"RecoveryService/GetRecovery": `{}`, "RecoveryService/StartDrill": `{}`, "RecoveryService/FinishDrill": fmt.Sprintf(`{"drill":{},"proof":%q}`, secret),
		"DiagnosisService/Diagnose": `{}`, "DiagnosisService/GetDebugData": `{}`,

		"ApprovalService/ListApprovals": `{}`, "ApprovalService/GetApproval": fmt.Sprintf(`{"hash":"%032d"}`, 0), "ApprovalService/Approve": fmt.Sprintf(`{"hash":"%032d"}`, 0),
		"ApprovalService/Reject": fmt.Sprintf(`{"hash":"%032d"}`, 0), "ApprovalService/BreakGlass": fmt.Sprintf(`{"hash":"%032d","reason":"none"}`, 0),

		"IssuerService/AddIssuer":     AddIssuerRequest(stubissuer.New(t), namespace, CanaryName),
		"IssuerService/ListIssuers":   fmt.Sprintf(`{"namespace":%q}`, namespace),
		"IssuerService/GetIssuer":     fmt.Sprintf(`{%s}`, object),
		"IssuerService/RemoveIssuer":  fmt.Sprintf(`{%s}`, object),
		"IssuerService/LinkAccount":   fmt.Sprintf(`{%s,%s,"account":%q}`, object, someone, CanaryName),
		"IssuerService/UnlinkAccount": fmt.Sprintf(`{%s,%s}`, object, someone),
		"IssuerService/ExchangeProof": fmt.Sprintf(`{%s,"proof":%q,"csr":%q}`, object, CanarySecret, request),

		"FactorService/CreateInvitation": fmt.Sprintf(`{%s,"ttl":"60s"}`, someone), "FactorService/GetInvitation": fmt.Sprintf(`{"token":%q}`, CanarySecret),
		"FactorService/ConfirmInvitation": fmt.Sprintf(`{"token":%q,"proof":{"password":%[1]q}}`, CanarySecret), "FactorService/AddFactor": AddAppBody(CanarySecret),
		"FactorService/ListFactors": fmt.Sprintf(`{%s}`, someone), "FactorService/ListOwnFactors": `{}`,
		"FactorService/RemoveFactor": fmt.Sprintf(`{%s,"name":"totp"}`, someone), "FactorService/ResetFactors": fmt.Sprintf(`{%s}`, someone),
		"FactorService/SignInWithFactor": fmt.Sprintf(`{"proof":{"password":%q},"csr":%q}`, CanarySecret, request),
		"FactorService/ProveFactor":      fmt.Sprintf(`{"proof":{"password":%q}}`, CanarySecret),

		"DeviceService/EnrolDevice": fmt.Sprintf(`{"token":%q,"csr":%q}`, token, request),

		"TokenService/IssueToken":   fmt.Sprintf(`{"grants":[{"actions":["credential.reveal"],"resource":{"type":"credential",%s}}],"ttl":"60s"}`, object),
		"TokenService/InspectToken": fmt.Sprintf(`{"token":%q}`, CanarySecret),
		"TokenService/RevokeToken":  `{"id":"0123456789abcdef0123456789abcdef"}`,

		"LeaseService/CreateLease": fmt.Sprintf(`{%s,"ttl":"60s"}`, object),
		"LeaseService/RenewLease":  fmt.Sprintf(`{"lease":%q,"ttl":"60s"}`, CanarySecret),
		"LeaseService/RevokeLease": `{"id":"fedcba9876543210fedcba9876543210"}`,
		"LeaseService/ListBrokers": `{}`,

		"AuditService/TailAudit": `{"limit":"1"}`, "AuditService/GetAuditCheckpoint": `{}`, "AuditService/ListAuditEntries": `{}`,
		"AuditService/ListAuditAnchors": `{}`, "AuditService/SearchAudit": fmt.Sprintf(`{%s,"action":"key.read"}`, someone),
		"AuditService/AcknowledgeAuditLoss": `{"origin":"warder/audit/one/0123456789abcdef","entries":"1","reason":"none"}`,
		"RiskService/HaltTrading":           fmt.Sprintf(`{"scope":{"namespace":%q,"credential":%q},"reason":"none"}`, namespace, CanaryName),
		"RiskService/CancelOpenOrders":      fmt.Sprintf(`{"scope":{"namespace":%q,"credential":%q}}`, namespace, CanaryName),
		"RiskService/ResumeTrading":         fmt.Sprintf(`{"scope":{"namespace":%q,"credential":%q}}`, namespace, CanaryName), "RiskService/ListHalts": `{}`,
		"RiskService/SetLimit": fmt.Sprintf(`{"limit":{%s,"symbols":["BTCUSDT"]}}`, object), "RiskService/ListLimits": fmt.Sprintf(`{"namespace":%q}`, namespace),
		"RiskService/GetLimit": fmt.Sprintf(`{%s}`, object), "RiskService/DeleteLimit": fmt.Sprintf(`{%s}`, object),
		"BotService/PlanBot":     fmt.Sprintf(`{%s,"profile":"luno","fields":[{"name":"api_key","value":%q},{"name":"secret","value":%[2]q}],"symbols":["BTC/ZAR"],"budget":"100"}`, object, secret),
		"BotService/InspectBot":  fmt.Sprintf(`{%s,%s}`, object, strings.Replace(someone, "principal", "identity", 1)),
		"RiskService/GetAccount": fmt.Sprintf(`{%s}`, object), "RiskService/AssignCoins": fmt.Sprintf(`{%s,%s,"symbol":"BTCUSDT","quantity":"0"}`, object, strings.Replace(someone, "principal", "identity", 1)),

		"BackupService/CreateBackup": `{}`, "BackupService/ExportBackup": `{}`, "BackupService/VerifyBackup": `{}`, "BackupService/ListBackups": `{"limit":1}`,
		"BackupService/SearchBackupAudit": `{"origin":"warder/audit/one/0123456789abcdef","entries":1}`,
		"BackupService/ReadBackupAudit":   `{"nodeId":"one"}`, "BackupService/SetBackupSchedule": `{}`, "BackupService/GetBackupStatus": `{}`,
		"BackupService/AcknowledgeRestore": `{}`,
		"RestoreService/UploadManifest":    `{}`, "RestoreService/UploadFile": `{}`, "RestoreService/ApplyRestore": `{}`,
		"RestoreService/PlanRestore": fmt.Sprintf(`{"backupId":"x","recoveryKey":%q}`, secret),

		// Sealing must come last, because the node then refuses all other requests.
		"SystemService/Seal": `{}`,
	}
	for procedure, sample := range Samples(t) {
		bodies[procedure] = strings.NewReplacer("NAMESPACE", namespace, "NAME", CanaryName, "SECRET", secret, "CSR", request).Replace(string(sample.Request))
	}
	return bodies
}

// Sample is a valid request of an RPC. The tests replace the words NAMESPACE, NAME, SECRET (in a field of bytes) and CSR in it.
type Sample struct {
	Request json.RawMessage
	Issues  *bool // whether the RPC issues a secret, a key, a token or a certificate
}

// Samples returns the requests that products keep in their file testdata/rpcs.json, by "Service/Method".
func Samples(t testing.TB) map[string]Sample {
	t.Helper()
	all := map[string]Sample{}
	err := filepath.WalkDir(sourcePath(t, "daemon"), func(path string, entry fs.DirEntry, err error) error {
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

// Procedures returns every RPC of warder.v1. It sorts the RPCs so that objects are created before they are used and deleted
// afterwards. The test fails if bodies lacks an RPC or contains an unknown one.
func Procedures(t testing.TB, bodies map[string]string) []string {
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

func NoCanary(t *testing.T, where string, text []byte, canaries ...string) {
	t.Helper()
	for _, canary := range canaries {
		if bytes.Contains(text, []byte(canary)) {
			t.Errorf("%s contains %q", where, canary)
		}
	}
}
