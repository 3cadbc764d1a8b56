package daemon_test

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"warder/api/challenge"
	warderv1 "warder/api/warder/v1"
	"warder/cluster"
	"warder/daemon/signin/factor/factortest"
	"warder/internal/stubissuer"
	"warder/keystore/kv"
)

// faultyLog is a connection to the replicated log on which one chosen change fails.
type faultyLog struct {
	kv.Log
	mu    sync.Mutex
	skip  int      // guarded by mu: changes that succeed first
	fault logFault // guarded by mu: nil after it was used
}

// logFault replaces log.Propose for one change.
type logFault func(ctx context.Context, entry []byte, log kv.Log) (result []byte, err error)

func (l *faultyLog) Propose(ctx context.Context, entry []byte) ([]byte, error) {
	if fault := l.next(); fault != nil {
		return fault(ctx, entry, l.Log)
	}
	return l.Log.Propose(ctx, entry)
}

// next returns the fault if it is the next change's.
func (l *faultyLog) next() logFault {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.fault == nil {
		return nil
	}
	if l.skip--; l.skip >= 0 {
		return nil
	}
	fault := l.fault
	l.fault = nil
	return fault
}

// arm makes a change fail after skip changes have succeeded.
func (l *faultyLog) arm(skip int, fault logFault) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.skip, l.fault = skip, fault
}

// disarm reports whether the fault has happened, and prevents it otherwise.
func (l *faultyLog) disarm() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	happened := l.fault == nil
	l.fault = nil
	return happened
}

// requestOnlyLog can reject the changes that no request has caused. A new node makes three of them in the background, at unknown times:
// it anchors its audit log, confirms its keyring and reports its certificate.
type requestOnlyLog struct {
	kv.Log
	mu        sync.RWMutex // held for reading during a background change
	rejecting bool         // guarded by mu
}

func (l *requestOnlyLog) Propose(ctx context.Context, entry []byte) ([]byte, error) {
	if ctx.Value(http.ServerContextKey) == nil {
		l.mu.RLock()
		defer l.mu.RUnlock()
		if l.rejecting {
			return nil, cluster.ErrNoLeader
		}
	}
	return l.Log.Propose(ctx, entry)
}

// rejectBackgroundChanges waits for the running background changes, and sets whether further ones are rejected.
func (l *requestOnlyLog) rejectBackgroundChanges(reject bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.rejecting = reject
}

// logFaults returns the ways in which a change can fail, each with the reason that the caller must get.
func logFaults() map[string]struct {
	fault  logFault
	reason string
} {
	return map[string]struct {
		fault  logFault
		reason string
	}{
		"is rejected": {func(context.Context, []byte, kv.Log) ([]byte, error) { return nil, cluster.ErrNoLeader }, "NO_LEADER"},
		"is lost": {func(context.Context, []byte, kv.Log) ([]byte, error) {
			return nil, cluster.ErrOutcomeUnknown
		}, "OUTCOME_UNKNOWN"},
		"is applied, but its result is lost": {func(ctx context.Context, entry []byte, log kv.Log) ([]byte, error) {
			if _, err := log.Propose(ctx, entry); err != nil {
				return nil, err
			}
			return nil, cluster.ErrOutcomeUnknown
		}, "OUTCOME_UNKNOWN"},
	}
}

// issuingRequests returns a function for every method that issues a secret, a key, a token or a certificate. The function returns a
// request for a new one, and its caller. Different numbers result in different names.
func issuingRequests(t testing.TB, n *testNode) map[string]func(number int) (who caller, body string) {
	t.Helper()
	csr := func() string {
		_, request := newRequest(t)
		return base64.StdEncoding.EncodeToString(request)
	}
	operator := func(format string) func(int) (caller, string) {
		return func(number int) (caller, string) {
			body := strings.ReplaceAll(strings.ReplaceAll(format, "NAME", fmt.Sprintf("issued-%d", number)), "CSR", csr())
			return n.operator, body
		}
	}
	token := func(number int) string {
		got := n.post(t, n.operator, "/warder.v1.DeviceService/CreateEnrolmentToken", fmt.Sprintf(`{"namespace":"default","name":"device-%d","ttl":"600s"}`, number))
		var made struct{ Token string }
		if err := json.Unmarshal(got.body, &made); err != nil || made.Token == "" {
			t.Fatalf("an enrolment token: %d %s", got.status, got.body)
		}
		return made.Token
	}
	const someone = `"principal":{"kind":"PRINCIPAL_KIND_WORKLOAD","namespace":"default","name":"NAME"}`
	const secret = `"fields":[{"name":"secret","value":"c2VjcmV0"}]`
	renewal := func(number int) (caller, string) {
		private, request := newRequest(t)
		got := n.post(t, n.caller(t, nil), "/warder.v1.DeviceService/EnrolDevice", fmt.Sprintf(`{"token":%q,"csr":%q}`, token(number), base64.StdEncoding.EncodeToString(request)))
		var enrolled struct{ Certificate struct{ ChainPem string } }
		if err := json.Unmarshal(got.body, &enrolled); err != nil || enrolled.Certificate.ChainPem == "" {
			t.Fatalf("enrol a device: %d %s", got.status, got.body)
		}
		return n.caller(t, certificateOf(t, enrolled.Certificate.ChainPem, private)), fmt.Sprintf(`{"csr":%q}`, csr())
	}
	const key = `"algorithm":"KEY_ALGORITHM_ED25519","custody":"KEY_CUSTODY_SEALED","purpose":"KEY_PURPOSE_TELEMETRY","owner":{"kind":"PRINCIPAL_KIND_DEVICE","namespace":"default","name":"x"}`
	cases := map[string]func(int) (caller, string){
		"IdentityService/CreateIdentity":     operator(`{` + someone + `,"csr":"CSR"}`),
		"IdentityService/IssueCertificate":   operator(`{"principal":{"kind":"PRINCIPAL_KIND_WORKLOAD","namespace":"default","name":"known"},"csr":"CSR"}`),
		"CredentialService/PutCredential":    operator(`{"namespace":"default","name":"NAME","profile":"static",` + secret + `}`),
		"CredentialService/RotateCredential": operator(`{"namespace":"default","name":"known",` + secret + `}`),
		"KeyService/CreateKey":               operator(`{"namespace":"default","name":"NAME",` + key + `}`),
		"KeyService/RotateKey":               operator(`{"namespace":"default","name":"known"}`),
		"SystemService/IssueOperatorCertificate": func(number int) (caller, string) {
			return n.local(t), fmt.Sprintf(`{"name":"issued-%d","csr":%q}`, number, csr())
		},
		"IssuerService/ExchangeProof": func(number int) (caller, string) {
			stub, name := stubissuer.New(t), fmt.Sprintf("issued-%d", number)
			n.workload(t, "default", name)
			n.post(t, n.operator, "/warder.v1.IssuerService/AddIssuer", addIssuerRequest(stub, "default", name))
			return n.caller(t, nil), fmt.Sprintf(`{"namespace":"default","name":%q,"proof":%q,"csr":%q}`, name, stub.Token("warder", stubissuer.Claims{"sub": "job"}), csr())
		},
		"FactorService/CreateInvitation": operator(`{"principal":{"kind":"PRINCIPAL_KIND_OPERATOR","namespace":"system","name":"admin"},"ttl":"60s"}`),
		"FactorService/AddFactor": func(number int) (caller, string) {
			invitation := n.invite(t, fmt.Sprintf("person-%d", number))
			registration := factortest.NewKey().Register(challenge.Enrolment(invitation))
			return n.caller(t, nil), fmt.Sprintf(`{"token":%q,"registration":%q}`, invitation, base64.StdEncoding.EncodeToString(registration))
		},
		"DeviceService/EnrolDevice": func(number int) (caller, string) {
			return n.caller(t, nil), fmt.Sprintf(`{"token":%q,"csr":%q}`, token(number), csr())
		},
		"IdentityService/RenewCertificate": renewal,
		"DeviceService/RenewDevice":        renewal,
		"TokenService/IssueToken":          operator(`{"grants":[{"actions":["credential.reveal"],"resource":{"type":"credential","namespace":"default","name":"NAME"}}],"ttl":"60s","maxUses":3}`),
		"ClusterService/CreateJoinToken":   operator(`{"nodeId":"NAME","hsmFingerprint":"sha256:` + strings.Repeat("0", 64) + `","ttl":"60s"}`),
	}
	for procedure, sample := range samples(t) {
		if *sample.Issues {
			cases[procedure] = operator(strings.NewReplacer("NAMESPACE", "default", "SECRET", "c2VjcmV0").Replace(string(sample.Request)))
		}
	}
	return cases
}

// otherMethods returns the methods that issue nothing. It includes the methods that create and join clusters, because other tests
// check them: TestFailedInitCanBeRepeated, TestAdmittedNodeThatCannotStartIsMemberAtNextStart and TestRefusedJoinLeavesNoKeysInHSM.
func otherMethods() []string {
	return []string{
		"BackupService/CreateBackup", "BackupService/ExportBackup", "BackupService/VerifyBackup", "BackupService/ListBackups", "BackupService/ReadBackupAudit",
		"BackupService/SearchBackupAudit", "BackupService/SetBackupSchedule", "BackupService/GetBackupStatus", "DiagnosisService/Diagnose", "DiagnosisService/GetDebugData",
		"RestoreService/UploadManifest", "RestoreService/UploadFile", "RestoreService/PlanRestore", "RestoreService/ApplyRestore",
		"QuorumService/PlanQuorumRecovery", "QuorumService/RecoverQuorum",
		"SystemService/InitCluster", "SystemService/JoinCluster", "SystemService/Unseal", "SystemService/Seal", "SystemService/GetStatus",
		"ClusterService/ListMembers", "ClusterService/JoinCluster", "ClusterService/RemoveMember", "ClusterService/StepDown",
		"ClusterService/RotateRoot", "ClusterService/RotateData", "ClusterService/RotateAuthority", "ClusterService/DropOldAuthority", "ClusterService/GetRotation",
		"IdentityService/GetIdentity", "IdentityService/ListIdentities", "IdentityService/SetIdentityGroups", "IdentityService/DisableIdentity",
		"IdentityService/EnableIdentity", "IdentityService/RevokeIdentity", "IdentityService/EndSession",
		"PolicyService/PutPolicy", "PolicyService/GetPolicy", "PolicyService/ListPolicies", "PolicyService/DeletePolicy", "PolicyService/TestPolicy", "PolicyService/GetPolicySchema",
		"CredentialService/ListCredentials", "CredentialService/ListVaultFolder", "CredentialService/GetCredential", "CredentialService/RevealCredential",
		"CredentialService/SignWithCredential", "CredentialService/DestroyCredentialVersion", "CredentialService/DeleteCredential",
		"CredentialService/SetCredentialEnvironment",
		"ApprovalService/ListApprovals", "ApprovalService/GetApproval", "ApprovalService/Approve", "ApprovalService/Reject", "ApprovalService/BreakGlass",
		"IssuerService/AddIssuer", "IssuerService/ListIssuers", "IssuerService/GetIssuer", "IssuerService/RemoveIssuer", "IssuerService/LinkAccount", "IssuerService/UnlinkAccount",
		"KeyService/ListKeys", "KeyService/GetKey", "KeyService/SignWithKey", "KeyService/DestroyKeyVersion",
		"RecoveryService/SetUpRecovery", "RecoveryService/GetRecovery", "RecoveryService/StartDrill", "RecoveryService/FinishDrill",
		"FactorService/GetInvitation", "FactorService/ConfirmInvitation", "FactorService/ListFactors", "FactorService/ListOwnFactors",
		"FactorService/RemoveFactor", "FactorService/ResetFactors", "FactorService/ProveFactor",
		"FactorService/SignInWithFactor",                      // cannot be repeated, because it uses up its proof: see TestFailedFactorSignInIssuesNothing
		"LeaseService/CreateLease", "LeaseService/RenewLease", // they store nothing, so no change can fail
		"LeaseService/RevokeLease", "LeaseService/ListBrokers",
		"TokenService/InspectToken", "TokenService/RevokeToken",
		"AuditService/TailAudit", "AuditService/SearchAudit", "AuditService/GetAuditCheckpoint", "AuditService/ListAuditEntries", "AuditService/ListAuditAnchors",
		"AuditService/AcknowledgeAuditLoss",
		"RiskService/HaltTrading", "RiskService/CancelOpenOrders", "RiskService/ResumeTrading", "RiskService/ListHalts",
		"RiskService/SetLimit", "RiskService/ListLimits", "RiskService/GetLimit", "RiskService/DeleteLimit", "RiskService/GetAccount", "RiskService/AssignCoins",
		"BotService/PlanBot", "BotService/InspectBot",
	}
}

// TestFailedRequestIssuesNothing lets each change of each issuing method fail, in every way of logFaults. No error may contain what
// was to be issued. After a definite error, the cluster's state must be unchanged, and the repeated request must succeed. After
// OUTCOME_UNKNOWN, the repeated request may also conflict with the first one.
//
// The test then disconnects callers before the answer, and makes the audit log fail. It also fails if a method is neither in
// issuingRequests nor in otherMethods.
func TestFailedRequestIssuesNothing(t *testing.T) {
	t.Parallel()
	log := &faultyLog{}
	n := newTestNode(t, "one")
	filter := &requestOnlyLog{Log: log}
	n.wrapLog = func(inner kv.Log) kv.Log { log.Log = inner; return filter }
	run := n.launch(t)
	n.initCluster(t)
	filter.rejectBackgroundChanges(true)
	cases, sampled := issuingRequests(t, n), samples(t)
	for _, procedure := range procedures(t, requests(t, "default")) {
		if _, found := sampled[procedure]; found { // a sample says itself whether it issues something
			continue
		}
		if _, issues := cases[procedure]; issues == slices.Contains(otherMethods(), procedure) {
			t.Errorf("%s: add it to issuingRequests or to otherMethods, not to both", procedure)
		}
	}
	n.workload(t, "default", "known")
	for _, made := range []string{"CredentialService/PutCredential", "KeyService/CreateKey"} {
		_, body := cases[made](0)
		n.mustPost(t, n.operator, "/warder.v1."+made, strings.ReplaceAll(body, "issued-0", "known"))
	}
	n.callJSON(t, "DeviceCAService/CreateDeviceCA", strings.ReplaceAll(requests(t, "default")["DeviceCAService/CreateDeviceCA"], canaryName, "known"))
	n.callJSON(t, "DeviceCAService/PutDeviceProfile",
		`{"profile":{"namespace":"default","name":"known","ca":"known","subject":"CN={name}","lifetime":"60s","server":true,"acme":true}}`)
	number := 0
	for _, procedure := range slices.Sorted(maps.Keys(cases)) {
		for name, failure := range logFaults() {
			for step := 0; ; step++ {
				number++
				who, body := cases[procedure](number)
				before := n.stateHash(t)
				log.arm(step, failure.fault)
				got := n.post(t, who, "/warder.v1."+procedure, body)
				if !log.disarm() {
					if got.reason != "" {
						t.Errorf("%s without a fault: %d %s", procedure, got.status, got.body)
					}
					break
				}
				n.checkFailure(t, fmt.Sprintf("%s, change %d %s", procedure, step+1, name), got, failure.reason, before)
				again := n.post(t, who, "/warder.v1."+procedure, body)
				if again.reason != "" && (failure.reason != "OUTCOME_UNKNOWN" || again.reason == "INTERNAL" || again.reason == "OUTCOME_UNKNOWN") {
					t.Errorf("%s, change %d %s: the repeated request got %s", procedure, step+1, name, again.body)
				}
			}
		}
	}
	for _, procedure := range slices.Sorted(maps.Keys(cases)) {
		number++
		who, body := cases[procedure](number)
		records := n.auditRecords(t)
		n.postAndDisconnect(t, log, who, "/warder.v1."+procedure, body)
		if made := n.auditRecords(t) - records; made != 1 {
			t.Errorf("%s, whose caller disconnects: %d records; want 1", procedure, made)
		}
		if again := n.post(t, who, "/warder.v1."+procedure, body); again.reason == "INTERNAL" || again.reason == "OUTCOME_UNKNOWN" {
			t.Errorf("%s, whose caller disconnected: the repeated request got %s", procedure, again.body)
		}
	}
	prepared := map[string]func() answer{}
	for procedure, request := range cases {
		number++
		who, body := request(number)
		prepared[procedure] = func() answer { return n.post(t, who, "/warder.v1."+procedure, body) }
	}
	before := metricText(t, n.metrics(t), "warder_state_applied_index")
	breakAudit(t, filepath.Join(n.cfg.DataDir, "audit"))
	for procedure, ask := range prepared {
		got := ask()
		n.checkFailure(t, procedure+", without an audit log", got, "AUDIT_UNAVAILABLE", nil)
		if got.status != http.StatusServiceUnavailable {
			t.Errorf("%s, without an audit log: %d %s", procedure, got.status, got.body)
		}
	}
	if after := metricText(t, n.metrics(t), "warder_state_applied_index"); after != before {
		t.Errorf("requests without an audit record changed the state: the applied index was %s and is now %s", before, after)
	}
	if err := run.end(); err == nil {
		t.Error("a node whose audit log failed stopped without an error")
	}
	filter.rejectBackgroundChanges(false)
	run = n.launch(t)
	n.awaitReady(t)
	for procedure, ask := range prepared {
		if got := ask(); got.reason != "" {
			t.Errorf("%s, after the restart: %s", procedure, got.body)
		}
	}
	if err := run.end(); err != nil {
		t.Errorf("the node ended with %v", err)
	}
}

// postAndDisconnect sends a request and disconnects before the request's first change is proposed.
func (n *testNode) postAndDisconnect(t *testing.T, log *faultyLog, who caller, procedure, body string) {
	t.Helper()
	ctx, disconnect := context.WithCancel(t.Context())
	defer disconnect()
	proposed := make(chan struct{})
	log.arm(0, func(ctx context.Context, entry []byte, log kv.Log) ([]byte, error) {
		defer close(proposed)
		disconnect()
		<-ctx.Done() // the node has noticed the disconnection
		return log.Propose(context.WithoutCancel(ctx), entry)
	})
	response, err := who.http.Do(n.request(ctx, who, procedure, []byte(body)))
	if err == nil {
		response.Body.Close()
	}
	if log.disarm() {
		<-proposed
	} else if err != nil {
		t.Errorf("%s made no change and failed: %v", procedure, err)
	}
}

// metricText returns the value of a metric, as the metrics page shows it.
func metricText(t testing.TB, page, name string) string {
	t.Helper()
	_, after, found := strings.Cut(page, "\n"+name+" ")
	if !found {
		t.Fatalf("the metrics page has no %s", name)
	}
	text, _, _ := strings.Cut(after, "\n")
	return text
}

// checkFailure checks that an answer has the given reason and contains nothing that was to be issued. If before is not nil and the
// outcome is known, the state's hash must still be before.
func (n *testNode) checkFailure(t *testing.T, what string, got answer, reason string, before []byte) {
	t.Helper()
	if got.reason != reason {
		t.Errorf("%s: %d %s; want %s", what, got.status, got.body, reason)
	}
	for _, issued := range []string{"BEGIN CERTIFICATE", `"token"`, "eyJ", "wet1.", "wfi1.", "wjt1."} {
		if bytes.Contains(got.body, []byte(issued)) {
			t.Errorf("%s: the error contains %q: %s", what, issued, got.body)
		}
	}
	if before != nil && reason != "OUTCOME_UNKNOWN" && !bytes.Equal(n.stateHash(t), before) {
		t.Errorf("%s: the state has changed", what)
	}
}

// stateHash returns the hash of the cluster's state.
func (n *testNode) stateHash(t testing.TB) []byte {
	t.Helper()
	status, err := n.socketClient(t).System.GetStatus(t.Context(), &warderv1.GetStatusRequest{})
	if err != nil {
		t.Fatal(err)
	}
	return status.GetStateHash()
}

// awaitReady waits until the node is ready.
func (n *testNode) awaitReady(t testing.TB) {
	t.Helper()
	for deadline := time.Now().Add(testTimeout); ; time.Sleep(10 * time.Millisecond) { // the daemon signals this to nobody
		status, err := n.socketClient(t).System.GetStatus(t.Context(), &warderv1.GetStatusRequest{})
		if err == nil && len(status.GetProblems()) == 0 {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("the node does not become ready: %v, %v\n%s", err, status.GetProblems(), n.output)
		}
	}
}

// breakAudit replaces this process's open files of an audit log by /dev/full, so that every write fails.
func breakAudit(t testing.TB, dir string) {
	t.Helper()
	full, err := os.OpenFile("/dev/full", os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer full.Close()
	open, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		t.Fatal(err)
	}
	broken := 0
	for _, entry := range open {
		path, err := os.Readlink(filepath.Join("/proc/self/fd", entry.Name()))
		if err != nil || filepath.Dir(path) != dir || !strings.HasSuffix(path, ".seg") {
			continue
		}
		var fd int
		if _, err := fmt.Sscan(entry.Name(), &fd); err != nil {
			t.Fatal(err)
		}
		if err := unix.Dup2(int(full.Fd()), fd); err != nil {
			t.Fatal(err)
		}
		broken++
	}
	if broken == 0 {
		t.Fatal("no open file of the audit log was found")
	}
}
