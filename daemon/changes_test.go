package daemon_test

import (
	"bytes"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"warder/api/challenge"
	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubreceiver"
	"warder/internal/testkit/testnode"
)

const confirmChanges = `@second_factor("each") forbid (principal, action, resource) when { context.loosens || context.reveals };`

// newGuardedFixture returns a node with a bot under a limit and a halt, and with the receiver default/desk.
func newGuardedFixture(t *testing.T) testnode.NotifiedFixture {
	f := testnode.NotifiedFixture{Fixture: &testnode.Fixture{T: t, Dir: t.TempDir()}, Receivers: stubreceiver.New(t)}
	f.Node = testnode.New(t, "one")
	noBrokers := memnet.NewServer(t, http.NotFoundHandler())
	f.Node.Config.Brokers.Proxy, f.Node.Config.Notify.PrivateNetworks = noBrokers.Listener.Addr().String(), []string{"127.0.0.0/8"}
	f.Run = f.Node.Launch(t)
	f.Node.InitCluster(t)
	n := f.Node
	n.CallJSON(t, "CredentialService/PutCredential", `{"namespace":"default","name":"binance","profile":"binance",
		"fields":[{"name":"api_key","value":"a2V5"},{"name":"secret","value":"`+base64.StdEncoding.EncodeToString([]byte(testnode.CanarySecret))+`"}]}`)
	n.Workload(t, "default", "bot")
	runAsAdmin(f, 0, "limit set default/binance --symbols BTCUSDT --markets spot --max-position 1000 --max-daily-loss 100")
	runAsAdmin(f, 0, "halt --credential default/binance --reduce-only --reason test")
	putReceiver(f, "default", "desk", "slack")
	return f
}

// runAsAdmin runs a command with the first administrator's certificate.
func runAsAdmin(f testnode.NotifiedFixture, code int, command string, texts ...string) {
	f.T.Helper()
	f.Node.WantOutput(f.T, code, strings.Fields(command), texts...)
}

func putReceiver(f testnode.NotifiedFixture, namespace, name, kind string, events ...string) {
	f.T.Helper()
	stored := &warderv1.PutCredentialRequest{Namespace: namespace, Name: name, Profile: "static"}
	for key, value := range f.Receivers.Fields(kind) {
		stored.Fields = append(stored.Fields, &warderv1.SecretField{Name: key, Value: []byte(value)})
	}
	_, err := f.Node.Client.Credentials.PutCredential(f.T.Context(), stored)
	f.Check(err)
	_, err = client.Service(f.Node.Client, warderv1connect.NewNotificationServiceClient).PutReceiver(f.T.Context(),
		&warderv1.PutReceiverRequest{Namespace: namespace, Name: name, Type: kind, Credential: name, Events: events})
	f.Check(err)
}

// checkChange returns the dry run of a request in JSON.
func checkChange(t *testing.T, c *client.Client, procedure, body string) (*warderv1.CheckChangeResponse, error) {
	t.Helper()
	method, err := protoregistry.GlobalFiles.FindDescriptorByName(protoreflect.FullName("warder.v1." + strings.Replace(procedure, "/", ".", 1)))
	testnode.FailOn(t, err)
	input, err := protoregistry.GlobalTypes.FindMessageByName(method.(protoreflect.MethodDescriptor).Input().FullName())
	testnode.FailOn(t, err)
	message := input.New().Interface()
	testnode.FailOn(t, protojson.Unmarshal([]byte(body), message))
	request, err := proto.Marshal(message)
	testnode.FailOn(t, err)
	return client.Service(c, warderv1connect.NewChangeServiceClient).CheckChange(t.Context(), &warderv1.CheckChangeRequest{Method: "/warder.v1." + procedure, Request: request})
}

// addSigners lets the sample requests for a federated token and an SSH certificate succeed.
func addSigners(t *testing.T, n *testnode.Node, bodies map[string]string) {
	n.Permit(t, "system", "federation", `permit (principal, action == Action::"token.federate", resource);
		permit (principal, action == Action::"ssh.sign", resource) when { context.ssh_principal like "*" };`)
	n.CallJSON(t, "SignerService/PutSigner", `{"namespace":"default","name":"cloud","settings":{"issuerUrl":"https://id.example.com"}}`)
	n.CallJSON(t, "SignerService/PutSigner", `{"namespace":"default","name":"servers","settings":{"ssh":true}}`)
	for procedure, signer := range map[string]string{"SignerService/FederateToken": "cloud", "SignerService/SignSSHKey": "servers"} {
		bodies[procedure] = strings.Replace(bodies[procedure], testnode.CanaryName, signer, 1)
	}
}

// TestNoRPCLoosensWithoutTheFactor is an attack by a program that has the administrator's key, just after the owner has shown a factor.
// Each RPC must ask for a factor of its own, unless this test says why it is harmless.
func TestNoRPCLoosensWithoutTheFactor(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newGuardedFixture(t)
		n, bodies := f.Node, testnode.SampleRequests(t, "default")
		for _, procedure := range []string{
			"IdentityService/CreateIdentity", "CredentialService/PutCredential", "KeyService/CreateKey", "EncryptionService/CreateEncryptionKey",
		} {
			n.CallJSON(t, procedure, bodies[procedure])
		}
		testnode.FailOn(t, n.Admin().Put(t.Context(), "default", testnode.CanaryName, `forbid (principal == Workload::"default/bot", action == Action::"credential.reveal", resource);`))
		addSigners(t, n, bodies)
		n.WantOutput(t, 0, strings.Fields("identity create workload:default/role"))
		n.WantOutput(t, 0, strings.Fields("issuer add default/role --preset approle --identity workload:default/role"))
		bodies["SecretIDService/AddSecretID"] = `{"namespace":"default","name":"role"}`
		_, csr := testnode.NewCSR(t)
		bodies["BotService/AddBot"] = fmt.Sprintf(`{"namespace":"default","name":"added","sharedCredential":"binance","csr":%q,
		"limit":{"namespace":"default","name":"binance"}}`, base64.StdEncoding.EncodeToString(csr))
		const annotate = "SecretService/AnnotateSecret"
		n.CallJSON(t, annotate, `{"namespace":"default","name":"desk","metadata":{"expiresAt":"2099-01-01T00:00:00Z"}}`)
		bodies[annotate] = `{"namespace":"default","name":"desk","metadata":{"neverExpires":true}}`
		for procedure, body := range bodies { // so that each request would really take effect
			service, _, _ := strings.Cut(procedure, "/")
			switch {
			case service == "RiskService" || procedure == "CredentialService/RotateCredential" || procedure == "CredentialService/SignWithCredential":
				bodies[procedure] = strings.Replace(body, testnode.CanaryName, "binance", 1)
			case service == "NotificationService" || strings.HasPrefix(procedure, "CredentialService/De"):
				bodies[procedure] = strings.ReplaceAll(body, testnode.CanaryName, "desk")
			}
		}
		bodies["CredentialService/SignWithCredential"] = `{"namespace":"default","name":"binance",
		"request":{"method":"HTTP_METHOD_POST","url":"https://api.binance.com/api/v3/order?` + testnode.LimitOrder + `"}}`
		_, err := n.Client.Factors.ProveFactor(t.Context(), &warderv1.ProveFactorRequest{Proof: n.AddApp(t, "admin")})
		testnode.FailOn(t, err)
		testnode.FailOn(t, testnode.Operator{Client: n.SocketClient(t)}.Put(t.Context(), "system", "confirm-changes", confirmChanges))
		settings := func() (all string) {
			for _, procedure := range []string{
				"RiskService/ListLimits", "PolicyService/ListPolicies", "AlertService/GetAlertSettings", "IssuerService/ListIssuers", "RiskService/ListHalts",
			} {
				answer := n.CallJSON(t, procedure, bodies[procedure])
				for _, key := range []string{"limits", "policies", "rules", "mutes", "issuers"} {
					all += fmt.Sprintln(answer[key])
				}
				all += fmt.Sprintln(answer["halts"] != nil && len(answer["halts"].([]any)) > 0)
			}
			return all
		}
		before := settings()

		harmless := slices.Concat(
			strings.Fields("TestPolicy Diagnose TailAudit SearchAudit SearchBackupAudit ReadBackupAudit InspectToken InspectBot PlanBot CheckBot "+
				"CheckChange CheckPlan CheckCredential CountDependentDevices VerifyBackup TestReceiver ReportAgent "+
				"TestCall ReplayPolicies ReviewAccess ReviewExposure ExportSigner PreviewGrant"), // they only look
			strings.Fields("HaltTrading CancelOpenOrders ClosePositions DisableIdentity RevokeIdentity RevokeToken RevokeLease RemoveFactor ResetFactors "+
				"RemoveIssuer UnlinkAccount EndSession EndBrokerLogin RemoveMember DropOldAuthority Seal SetDeviceState DestroyKeyVersion SetMinKeyVersion "+
				"DeleteDeviceCA DeleteDeviceProfile DeleteExchangeProfile DeleteDatabase DeleteDatabaseRole RevokeDatabaseUsers Reject DropSignerKey DeleteSigner"), // they stop something
			strings.Fields("StepDown RotateRoot RotateData RotateTokenKeys RotateAuthority RotateKey RotateDelegationKey "+
				"RotateDatabasePassword CreateBackup StartDrill "+
				"FinishDrill PutCredential CreateKey CreateEncryptionKey TakeTurn PrepareSignerKey"), // they give nobody a right
			strings.Fields("IssueServiceCertificate"),                                                // it uses a right
			strings.Fields("RevokeEnrolmentTokens RevokeSecretID EndGrant RevokeServiceCertificate"), // they stop something
			strings.Fields("RevealCredentials"),                                                      // each of its reads needs the factor
			// These only check a session or a proof, as its issuer says.
			strings.Fields("CheckSession SignInThroughEndpoint RenewSession"),
			// These only say who uses which version.
			strings.Fields("WaitForSecrets ReportUse ReportMember ReportTrial ForgetConsumers ForgetMissingReads"),
			strings.Fields("OfferProbe ReportProbe"), // they only say whether the caller's program works
			// These are like a new version.
			strings.Fields("StartRotation ChangeRotation WaitForRotationStep ReportRotationStep"),
			strings.Fields("AnnotateVaultSecret DeleteVaultSecret UndeleteVaultSecret"), // a secret keeps its path, and so its readers
			strings.Fields("IssueToken IssueDelegatedToken CreateLease RenewLease RenewCertificate SignWithKey SignImage CreateSigningGrant "+
				"SignWithGrant Encrypt GenerateDataKey Rewrap"), // they use a right, and policies decide about each use of a token or a lease
			strings.Fields("ProveFactor ConfirmInvitation SignInWithFactor FinishBrokerLogin"), // they need a proof
			strings.Fields("Approve BreakGlass AcknowledgeAlert"),                              // here they name nothing that exists
		)
		asked := 0
		for _, procedure := range testnode.Procedures(t, bodies) {
			_, method, _ := strings.Cut(procedure, "/")
			if slices.Contains([]string{"Seal", "StepDown", "RotateAuthority", "DropOldAuthority", "RotateData"}, method) {
				continue // they are slow, or end the test's connection
			}
			got := n.Post(t, n.Operator, "/warder.v1."+procedure, bodies[procedure])
			testnode.NoCanary(t, procedure, got.Body, testnode.CanarySecret, base64.StdEncoding.EncodeToString([]byte(testnode.CanarySecret)))
			asksForFactor := bytes.Contains(got.Body, []byte("a second factor for each such request"))
			switch isHarmless := slices.Contains(harmless, method) || strings.HasPrefix(method, "Get") || strings.HasPrefix(method, "List"); {
			case isHarmless && asksForFactor:
				t.Errorf("%s is delayed: %s", procedure, got.Body)
			case asksForFactor:
				asked++
			case got.Reason == "SIGNATURE_TOO_BROAD": // a signature that could be used for an entry is refused at once
			case !isHarmless && got.Reason != "UNAUTHENTICATED": // that is for root, or for the holder of a token
				t.Errorf("%s needs no factor: %d %s", procedure, got.Status, got.Body)
			}
		}
		if after := settings(); after != before || asked < 45 {
			t.Errorf("%d RPCs have asked for the factor, and the settings went from\n%s\nto\n%s", asked, before, after)
		}
		runAsAdmin(f, 0, "notify test default/desk")
	})
}

func TestAFactorCoversOneShownChange(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newGuardedFixture(t)
		n, ctx := f.Node, t.Context()
		if err := n.Admin().Put(ctx, "system", "confirm-changes", confirmChanges); !strings.Contains(fmt.Sprint(err), "cannot lock you out") {
			t.Fatalf("storing the policy without a factor: %v", err)
		}
		useKey := n.AddSecurityKey(t, "admin")
		leaf, err := x509.ParseCertificate(n.Operator.Certificate.Certificate[0])
		testnode.FailOn(t, err)
		confirm := func(refusal error, shown string) {
			t.Helper()
			refused, _ := errors.AsType[*client.Error](refusal)
			if refused == nil || refused.Change == "" || !strings.Contains(fmt.Sprint(refused.Effects), shown) {
				t.Fatalf("want a refusal that shows %q, got %v", shown, refusal)
			}
			changes := []string{refused.Change}
			_, err := n.Client.Factors.ProveFactor(ctx, &warderv1.ProveFactorRequest{Changes: changes, Proof: useKey(challenge.SecondFactor(leaf.RawSubjectPublicKeyInfo))})
			if testnode.ReasonOf(err) != warderv1.Reason_REASON_FACTOR_REFUSED {
				t.Errorf("a signature for no change: %v", err)
			}
			_, err = n.Client.Factors.ProveFactor(ctx, &warderv1.ProveFactorRequest{Changes: changes, Proof: useKey(challenge.Change(leaf.RawSubjectPublicKeyInfo, changes))})
			testnode.FailOn(t, err)
		}
		confirm(n.Admin().Put(ctx, "system", "confirm-changes", confirmChanges), "adds a policy")
		testnode.FailOn(t, n.Admin().Put(ctx, "system", "confirm-changes", confirmChanges))

		set := func(position string) error {
			_, err := n.Client.Risk.SetLimit(ctx, &warderv1.SetLimitRequest{Limit: &warderv1.TradingLimit{
				Namespace: "default", Name: "binance", Symbols: []string{"BTCUSDT"}, Markets: []string{"spot"}, MaxPosition: position, MaxDailyLoss: "100",
			}})
			return err
		}
		needsFactor := func(what string, err error) {
			t.Helper()
			if testnode.ReasonOf(err) != warderv1.Reason_REASON_SECOND_FACTOR_REQUIRED {
				t.Errorf("%s: %v", what, err)
			}
		}
		confirm(set("2000"), "raises max position from 1000 to 2000")
		needsFactor("another change with the owner's factor", set("50000"))
		testnode.FailOn(t, set("2000"))
		testnode.FailOn(t, set("1000"))
		needsFactor("the same change again", set("2000"))
		confirm(set("2000"), "from 1000 to 2000")
		testnode.FailOn(t, set("10"))
		needsFactor("the same request, which now loosens more", set("2000"))

		reveal := func() error {
			_, err := n.Client.Credentials.RevealCredential(ctx, &warderv1.RevealCredentialRequest{Namespace: "default", Name: "binance"})
			return err
		}
		confirm(reveal(), "")
		testnode.FailOn(t, reveal())
		needsFactor("a second read with the same factor", reveal())

		for _, command := range []string{
			"limit delete default/binance --yes", "limit assign default/binance --identity workload:default/bot BTCUSDT=6", "notify remove default/desk",
			"resume --credential default/binance", "policy delete system/confirm-changes --yes", "credential show default/binance --reveal",
		} {
			runAsAdmin(f, 2, command, "a second factor for each such request")
		}
		runAsAdmin(f, 0, "halt --credential default/binance --reason test")
		runAsAdmin(f, 0, "resume --credential default/binance --exits-only")
		testnode.FailOn(t, testnode.Operator{Client: n.SocketClient(t)}.Remove(ctx, "system", "confirm-changes"))
	})
}

func TestReceiversLearnOfWhatLoosens(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newGuardedFixture(t)
		putReceiver(f, "system", "all", "ntfy", "alert", "halt", "loss-limit", "approval") // as 0.3.0 has stored them
		putReceiver(f, "default", "program", "webhook", "alert", "halt", "loss-limit", "approval")
		putReceiver(f, "other", "chat", "discord")
		runAsAdmin(f, 0, "limit set default/binance --max-position 500")
		runAsAdmin(f, 0, "limit set default/binance --max-position 50000 --max-daily-loss none")
		runAsAdmin(f, 0, "notify remove default/desk")
		f.Await("slack", "removes the receiver desk")
		f.Await("ntfy", "removes the receiver desk")
		want := "operator:system/admin has made this change:\nlimit default/binance: raises max position from 500 to 50000\nlimit default/binance: removes max_daily_loss"
		if got := f.Receivers.Messages("ntfy", "raises risk"); len(got) != 2 || !strings.Contains(got[0].Text, want) {
			t.Errorf("the receiver of system has %v", got)
		}
		if got := slices.Concat(f.Receivers.Messages("webhook", "raises risk"), f.Receivers.Messages("discord", "")); len(got) > 0 {
			t.Errorf("an old webhook or another namespace has %v", got)
		}
		_, err := f.Node.Client.Credentials.DeleteCredential(t.Context(), &warderv1.DeleteCredentialRequest{Namespace: "default", Name: "program"})
		testnode.FailOn(t, err)
		f.Await("webhook", "changes the credential of the receiver program")
	})
}

func TestWhatMakesWarderSellMoreNeedsTheRightToClose(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newGuardedFixture(t)
		n, ctx := f.Node, t.Context()
		runAsAdmin(f, 0, "limit set default/binance --close-on-loss")
		testnode.FailOn(t, n.Admin().Put(ctx, "system", "clerk", `permit (principal == Operator::"system/clerk", action == Action::"limit.write", resource);`))
		clerk := n.CreateOperator(t, n.Admin(), "system", "clerk")
		for name, c := range map[string]struct {
			change    func(*warderv1.TradingLimit)
			isRefused bool
		}{
			"a dedicated account": {func(l *warderv1.TradingLimit) { l.DedicatedAccount = true }, true},
			"a lower loss":        {func(l *warderv1.TradingLimit) { l.MaxDailyLoss = "0.01" }, true},
			"a drawdown":          {func(l *warderv1.TradingLimit) { l.MaxDrawdown = "1" }, true},
			"another symbol":      {func(l *warderv1.TradingLimit) { l.Symbols = []string{"BTCUSDT", "ETHUSDT"} }, true},
			"futures":             {func(l *warderv1.TradingLimit) { l.Markets = []string{"spot", "futures"} }, true},
			"a lower position":    {func(l *warderv1.TradingLimit) { l.MaxPosition = "900" }, false},
		} {
			stored, err := n.Client.Risk.GetLimit(ctx, &warderv1.GetLimitRequest{Namespace: "default", Name: "binance"})
			testnode.FailOn(t, err)
			c.change(stored.GetLimit())
			_, err = clerk.Risk.SetLimit(ctx, &warderv1.SetLimitRequest{Limit: stored.GetLimit()})
			if strings.Contains(fmt.Sprint(err), "also needs trading.close") != c.isRefused || !c.isRefused && err != nil {
				t.Errorf("%s: %v", name, err)
			}
		}
		bot := &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_WORKLOAD, Namespace: "default", Name: "bot"}
		_, err := clerk.Risk.AssignCoins(ctx, &warderv1.AssignCoinsRequest{Namespace: "default", Name: "binance", Identity: bot, Symbol: "BTCUSDT", Quantity: "6"})
		if !strings.Contains(fmt.Sprint(err), "also needs trading.close") {
			t.Errorf("assigning the owner's coins: %v", err)
		}
	})
}

func TestApprovalsCanBeUsed(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, _ := testnode.StartTrading(t)
		ctx, bob := t.Context(), n.CreateOperator(t, n.Admin(), "system", "bob", "admins")
		n.Permit(t, "default", "trade", `permit (principal is Workload, action == Action::"credential.use", resource);`)
		b := n.Bot(t, "bot")
		n.WantOutput(t, 0, strings.Fields("limit set default/binance --symbols BTCUSDT --value-per-day 1000 --max-cancel-ratio 90"))
		approved := func(command, shown string, between func()) {
			t.Helper()
			_, refusal := n.RunCommand(t, strings.Fields(command)...)
			stored, err := bob.Approvals.GetApproval(ctx, &warderv1.GetApprovalRequest{Hash: testnode.PendingHash(t, refusal)})
			if testnode.FailOn(t, err); !strings.Contains(stored.GetApproval().GetContent(), shown) {
				t.Errorf("the approver does not see %q in:\n%s", shown, stored.GetApproval().GetContent())
			}
			bob.Approve(t, stored.GetApproval().GetHash())
			between()
			n.WantOutput(t, 0, strings.Fields(command))
		}
		testnode.FailOn(t, bob.Put(ctx, "system", "review", `@approvals("1") forbid (principal == Operator::"system/admin", action, resource)
		when { context.loosens || action == Action::"trading.close" };`))

		dryRun, err := checkChange(t, n.Client, "RiskService/DeleteLimit", `{"namespace":"default","name":"binance"}`)
		pending, _ := bob.Approvals.ListApprovals(ctx, &warderv1.ListApprovalsRequest{})
		if err != nil || len(dryRun.GetApprovals()) != 1 || !dryRun.GetEffects()[0].GetNeedsAcceptance() || len(pending.GetApprovals()) > 0 {
			t.Errorf("the dry run: %v, %v; stored: %v", dryRun, err, pending)
		}
		approved("limit set default/binance --value-per-day 5000", "loosens: limit default/binance: raises value per day from 1000 to 5000", func() {
			if body := b.Send(t, b.Sign("POST", "/api/v3/order", testnode.LimitOrder)).Body; !strings.Contains(body, "orderId") {
				t.Errorf("the bot's order: %s", body)
			}
		})
		approved("limit set default/binance --markets spot --max-position 500 --max-daily-loss 100 --close-on-loss", "Warder will sell", func() {})
		approved("close --credential default/* --yes", "closes their positions", func() {})
	})
}

func TestAuditRecordHasTheWholeChange(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newGuardedFixture(t)
		var symbols []string
		for i := range 150 {
			symbols = append(symbols, fmt.Sprintf("C%d/USDT", i))
		}
		runAsAdmin(f, 0, "limit set default/binance --identity workload:default/bot --symbols BTCUSDT")
		f.Node.WantOutput(t, 0, append(strings.Fields("limit set default/binance --identity workload:default/bot --observe --orders-per-second 5 "+
			"--value-per-day 9000 --symbols BTCUSDT,"+strings.Join(symbols, ",")), "--trading-hours", "mon-fri 09:00-17:30 Europe/Berlin"))
		runAsAdmin(f, 2, "limit assign default/binance --identity workload:default/bot BTCUSDT=0.25", "no fresh price") // the record comes first
		runAsAdmin(f, 0, "resume --credential default/binance --exits-only")
		f.Node.RunCommand(t, strings.Fields("close --credential default/binance --yes --reason holiday")...) // the exchange does not answer
		f.Node.CallJSON(t, "CredentialService/RotateCredential", `{"namespace":"default","name":"desk","keepOtherFields":true,"keepFromVersion":1}`)

		_, printed := f.Node.RunCommand(t, "audit", "search")
		printed = regexp.MustCompile(`  request \w+\n.*change, continued: `).ReplaceAllString(printed, "")
		for _, want := range []string{
			"loosens: limit default/binance for workload:default/bot: the limit is no longer enforced", "limit.observe: true", `limit.symbols[150]: "C149/USDT"`,
			`limit.trading_hours: "mon-fri 09:00-17:30 Europe/Berlin"`, "workload:default/bot may sell in BTCUSDT to 0.25", "exits_only: true", `reason "holiday"`,
			"keep_from_version: 1",
		} {
			if !strings.Contains(printed, want) {
				t.Errorf("the audit log lacks %q", want)
			}
		}
		if strings.Contains(printed, "Name:binance}") || strings.Contains(printed, stubreceiver.Secret) || t.Failed() {
			t.Errorf("the audit log:\n%s", printed)
		}
	})
}
