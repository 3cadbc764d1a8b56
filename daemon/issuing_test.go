package daemon_test

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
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

	"golang.org/x/sys/unix"
	"google.golang.org/protobuf/encoding/protojson"

	"warder/api/challenge"
	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cluster"
	"warder/daemon/signin/factor/factortest"
	"warder/internal/testkit/stubissuer"
	"warder/internal/testkit/testnode"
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
func issuingRequests(t testing.TB, n *testnode.Node) map[string]func(number int) (who testnode.Caller, body string) {
	t.Helper()
	csr := func() string {
		_, request := testnode.NewCSR(t)
		return base64.StdEncoding.EncodeToString(request)
	}
	operator := func(format string) func(int) (testnode.Caller, string) {
		return func(number int) (testnode.Caller, string) {
			body := strings.ReplaceAll(strings.ReplaceAll(format, "NAME", fmt.Sprintf("issued-%d", number)), "CSR", csr())
			return n.Operator, body
		}
	}
	token := func(number int) string {
		got := n.Post(t, n.Operator, "/warder.v1.DeviceService/CreateEnrolmentToken", fmt.Sprintf(`{"namespace":"default","name":"device-%d","ttl":"600s"}`, number))
		var made struct{ Token string }
		if err := json.Unmarshal(got.Body, &made); err != nil || made.Token == "" {
			t.Fatalf("an enrolment token: %d %s", got.Status, got.Body)
		}
		return made.Token
	}
	const someone = `"principal":{"kind":"PRINCIPAL_KIND_WORKLOAD","namespace":"default","name":"NAME"}`
	const secret = `"fields":[{"name":"secret","value":"c2VjcmV0"}]`
	renewal := func(number int) (testnode.Caller, string) {
		private, request := testnode.NewCSR(t)
		got := n.Post(t, n.Caller(t, nil), "/warder.v1.DeviceService/EnrolDevice", fmt.Sprintf(`{"token":%q,"csr":%q}`, token(number), base64.StdEncoding.EncodeToString(request)))
		var enrolled struct{ Certificate struct{ ChainPem string } }
		if err := json.Unmarshal(got.Body, &enrolled); err != nil || enrolled.Certificate.ChainPem == "" {
			t.Fatalf("enrol a device: %d %s", got.Status, got.Body)
		}
		return n.Caller(t, testnode.CertificateOf(t, enrolled.Certificate.ChainPem, private)), fmt.Sprintf(`{"csr":%q}`, csr())
	}
	const key = `"algorithm":"KEY_ALGORITHM_ED25519","custody":"KEY_CUSTODY_SEALED","purpose":"KEY_PURPOSE_TELEMETRY","owner":{"kind":"PRINCIPAL_KIND_DEVICE","namespace":"default","name":"x"}`
	cases := map[string]func(int) (testnode.Caller, string){
		"IdentityService/CreateIdentity":     operator(`{` + someone + `,"csr":"CSR"}`),
		"IdentityService/IssueCertificate":   operator(`{"principal":{"kind":"PRINCIPAL_KIND_WORKLOAD","namespace":"default","name":"known"},"csr":"CSR"}`),
		"CredentialService/PutCredential":    operator(`{"namespace":"default","name":"NAME","profile":"static",` + secret + `}`),
		"CredentialService/RotateCredential": operator(`{"namespace":"default","name":"known",` + secret + `}`),
		"KeyService/CreateKey":               operator(`{"namespace":"default","name":"NAME",` + key + `}`),
		"KeyService/RotateKey":               operator(`{"namespace":"default","name":"known"}`),
		"SystemService/IssueOperatorCertificate": func(number int) (testnode.Caller, string) {
			return n.Local(t), fmt.Sprintf(`{"name":"issued-%d","csr":%q}`, number, csr())
		},
		"IssuerService/ExchangeProof": func(number int) (testnode.Caller, string) {
			stub, name := stubissuer.New(t), fmt.Sprintf("issued-%d", number)
			n.Workload(t, "default", name)
			n.Post(t, n.Operator, "/warder.v1.IssuerService/AddIssuer", testnode.AddIssuerRequest(stub, "default", name))
			return n.Caller(t, nil), fmt.Sprintf(`{"namespace":"default","name":%q,"proof":%q,"csr":%q}`, name, stub.Token("warder", stubissuer.Claims{"sub": "job"}), csr())
		},
		"FactorService/CreateInvitation": operator(`{"principal":{"kind":"PRINCIPAL_KIND_OPERATOR","namespace":"system","name":"admin"},"ttl":"60s"}`),
		"FactorService/AddFactor": func(number int) (testnode.Caller, string) {
			invitation := n.Invite(t, fmt.Sprintf("person-%d", number))
			registration := factortest.NewKey().Register(challenge.Enrolment(invitation))
			return n.Caller(t, nil), fmt.Sprintf(`{"token":%q,"registration":%q}`, invitation, base64.StdEncoding.EncodeToString(registration))
		},
		"DeviceService/EnrolDevice": func(number int) (testnode.Caller, string) {
			return n.Caller(t, nil), fmt.Sprintf(`{"token":%q,"csr":%q}`, token(number), csr())
		},
		"IdentityService/RenewCertificate": renewal,
		"TokenService/IssueToken":          operator(`{"grants":[{"actions":["credential.reveal"],"resource":{"type":"credential","namespace":"default","name":"NAME"}}],"ttl":"60s","maxUses":3}`),
		"ClusterService/CreateJoinToken":   operator(`{"nodeId":"NAME","hsmFingerprint":"sha256:` + strings.Repeat("0", 64) + `","ttl":"60s"}`),
	}
	for procedure, sample := range testnode.Samples(t) {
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
		"BackupService/AcknowledgeRestore", "KeyService/ConfirmKey",
		"QuorumService/PlanQuorumRecovery", "QuorumService/RecoverQuorum",
		"SystemService/InitCluster", "SystemService/JoinCluster", "SystemService/Unseal", "SystemService/Seal", "SystemService/GetStatus",
		"ClusterService/ListMembers", "ClusterService/JoinCluster", "ClusterService/RemoveMember", "ClusterService/StepDown",
		"ClusterService/RotateRoot", "ClusterService/RotateData", "ClusterService/RotateAuthority", "ClusterService/DropOldAuthority", "ClusterService/GetRotation",
		"IdentityService/GetIdentity", "IdentityService/ListIdentities", "IdentityService/SetIdentityGroups", "IdentityService/DisableIdentity",
		"IdentityService/EnableIdentity", "IdentityService/RevokeIdentity", "IdentityService/EndSession",
		"PolicyService/PutPolicy", "PolicyService/GetPolicy", "PolicyService/ListPolicies", "PolicyService/DeletePolicy", "PolicyService/TestPolicy", "PolicyService/GetPolicySchema",
		"CredentialService/ListCredentials", "CredentialService/ListVaultFolder", "CredentialService/GetCredential", "CredentialService/RevealCredential",
		"CredentialService/RevealCredentials",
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
//
//suite:norace
//suite:slow
func TestFailedRequestIssuesNothing(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		log := &faultyLog{}
		n := testnode.New(t, "one")
		filter := &requestOnlyLog{Log: log}
		n.WrapLog = func(inner kv.Log) kv.Log { log.Log = inner; return filter }
		run := n.Launch(t)
		n.InitCluster(t)
		filter.rejectBackgroundChanges(true)
		cases, sampled := issuingRequests(t, n), testnode.Samples(t)
		for _, procedure := range testnode.Procedures(t, testnode.SampleRequests(t, "default")) {
			if _, found := sampled[procedure]; found { // a sample says itself whether it issues something
				continue
			}
			if _, issues := cases[procedure]; issues == slices.Contains(otherMethods(), procedure) {
				t.Errorf("%s: add it to issuingRequests or to otherMethods, not to both", procedure)
			}
		}
		n.Workload(t, "default", "known")
		for _, made := range []string{"CredentialService/PutCredential", "KeyService/CreateKey"} {
			_, body := cases[made](0)
			n.MustPost(t, n.Operator, "/warder.v1."+made, strings.ReplaceAll(body, "issued-0", "known"))
		}
		n.CallJSON(t, "DeviceCAService/CreateDeviceCA", strings.ReplaceAll(testnode.SampleRequests(t, "default")["DeviceCAService/CreateDeviceCA"], testnode.CanaryName, "known"))
		n.CallJSON(t, "DeviceCAService/PutDeviceProfile",
			`{"profile":{"namespace":"default","name":"known","ca":"known","subject":"CN={name}","lifetime":"60s","server":true,"acme":true}}`)
		n.CallJSON(t, "DeviceCAService/PutDeviceProfile", `{"profile":{"namespace":"default","name":"services","ca":"known",
			"subject":"CN={name}","lifetime":"60s","server":true,"services":{"dns":["*"]}}}`)
		number := 0
		for _, procedure := range slices.Sorted(maps.Keys(cases)) {
			for name, failure := range logFaults() {
				for step := 0; ; step++ {
					number++
					who, body := cases[procedure](number)
					before := n.StateHash(t)
					log.arm(step, failure.fault)
					got := n.Post(t, who, "/warder.v1."+procedure, body)
					if !log.disarm() {
						if got.Reason != "" {
							t.Errorf("%s without a fault: %d %s", procedure, got.Status, got.Body)
						}
						break
					}
					checkFailure(t, n, fmt.Sprintf("%s, change %d %s", procedure, step+1, name), got, failure.reason, before)
					again := n.Post(t, who, "/warder.v1."+procedure, body)
					if again.Reason != "" && (failure.reason != "OUTCOME_UNKNOWN" || again.Reason == "INTERNAL" || again.Reason == "OUTCOME_UNKNOWN") {
						t.Errorf("%s, change %d %s: the repeated request got %s", procedure, step+1, name, again.Body)
					}
				}
			}
		}
		for _, procedure := range slices.Sorted(maps.Keys(cases)) {
			number++
			who, body := cases[procedure](number)
			records := n.AuditRecords(t)
			postAndDisconnect(t, n, log, who, "/warder.v1."+procedure, body)
			if made := n.AuditRecords(t) - records; made != 1 {
				t.Errorf("%s, whose caller disconnects: %d records; want 1", procedure, made)
			}
			if again := n.Post(t, who, "/warder.v1."+procedure, body); again.Reason == "INTERNAL" || again.Reason == "OUTCOME_UNKNOWN" {
				t.Errorf("%s, whose caller disconnected: the repeated request got %s", procedure, again.Body)
			}
		}
		prepared := map[string]func() testnode.Answer{}
		for procedure, request := range cases {
			number++
			who, body := request(number)
			prepared[procedure] = func() testnode.Answer { return n.Post(t, who, "/warder.v1."+procedure, body) }
		}
		before := testnode.MetricText(t, n.Metrics(t), "warder_state_applied_index")
		breakAudit(t, filepath.Join(n.Config.DataDir, "audit"))
		for procedure, ask := range prepared {
			got := ask()
			checkFailure(t, n, procedure+", without an audit log", got, "AUDIT_UNAVAILABLE", nil)
			if got.Status != http.StatusServiceUnavailable {
				t.Errorf("%s, without an audit log: %d %s", procedure, got.Status, got.Body)
			}
		}
		if after := testnode.MetricText(t, n.Metrics(t), "warder_state_applied_index"); after != before {
			t.Errorf("requests without an audit record changed the state: the applied index was %s and is now %s", before, after)
		}
		if err := run.End(); err == nil {
			t.Error("a node whose audit log failed stopped without an error")
		}
		filter.rejectBackgroundChanges(false)
		run = n.Launch(t)
		n.AwaitReady(t)
		for procedure, ask := range prepared {
			if got := ask(); got.Reason != "" {
				t.Errorf("%s, after the restart: %s", procedure, got.Body)
			}
		}
		if err := run.End(); err != nil {
			t.Errorf("the node ended with %v", err)
		}
	})
}

// postAndDisconnect sends a request and disconnects before the request's first change is proposed.
func postAndDisconnect(t *testing.T, n *testnode.Node, log *faultyLog, who testnode.Caller, procedure, body string) {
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
	response, err := who.HTTP.Do(n.Request(ctx, who, procedure, []byte(body)))
	if err == nil {
		response.Body.Close()
	}
	if log.disarm() {
		<-proposed
	} else if err != nil {
		t.Errorf("%s made no change and failed: %v", procedure, err)
	}
}

// checkFailure checks that an answer has the given reason and contains nothing that was to be issued. If before is not nil and the
// outcome is known, the state's hash must still be before.
func checkFailure(t *testing.T, n *testnode.Node, what string, got testnode.Answer, reason string, before []byte) {
	t.Helper()
	if got.Reason != reason {
		t.Errorf("%s: %d %s; want %s", what, got.Status, got.Body, reason)
	}
	for _, issued := range []string{"BEGIN CERTIFICATE", `"token"`, "eyJ", "wet1.", "wfi1.", "wjt1."} {
		if bytes.Contains(got.Body, []byte(issued)) {
			t.Errorf("%s: the error contains %q: %s", what, issued, got.Body)
		}
	}
	if before != nil && reason != "OUTCOME_UNKNOWN" && !bytes.Equal(n.StateHash(t), before) {
		t.Errorf("%s: the state has changed", what)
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

func TestFailedFactorSignInIssuesNothing(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, log := testnode.New(t, "one"), &faultyLog{}
		filter := &requestOnlyLog{Log: log}
		n.WrapLog = func(inner kv.Log) kv.Log { log.Log = inner; return filter }
		n.Launch(t)
		n.InitCluster(t)
		filter.rejectBackgroundChanges(true) // one of them would get the fault
		sign, stranger := n.AddSecurityKey(t, "alice"), n.PersonClient(t, &tls.Certificate{})
		for name, failure := range logFaults() {
			for step := range 2 { // use up the proof, store the session
				key, csr := testnode.NewCSR(t)
				public, _ := x509.MarshalPKIXPublicKey(key.Public())
				body := protojson.Format(&warderv1.SignInWithFactorRequest{Csr: csr, Proof: sign(challenge.SignIn(public))})
				log.arm(step, failure.fault)
				checkFailure(t, n, name, n.Post(t, n.Caller(t, nil), "/warder.v1.FactorService/SignInWithFactor", body), failure.reason, nil)
				log.disarm()
				testnode.FailOn(t, testnode.TryFactor(t, stranger, sign(challenge.SignIn(public)), csr))
			}
		}

		// The factor is removed between the two steps.
		_, csr := testnode.NewCSR(t)
		proof := n.AddApp(t, "bob")
		log.arm(1, func(ctx context.Context, entry []byte, inner kv.Log) ([]byte, error) {
			if _, err := n.Client.Factors.ResetFactors(ctx, &warderv1.ResetFactorsRequest{Principal: testnode.InvitationRequest("bob").GetPrincipal()}); err != nil {
				return nil, err
			}
			return inner.Propose(ctx, entry)
		})
		if err := testnode.TryFactor(t, stranger, proof, csr); client.Reason(err) != warderv1.Reason_REASON_FACTOR_REFUSED {
			t.Errorf("a sign-in during the removal of its factor: %v", err)
		}
	})
}
