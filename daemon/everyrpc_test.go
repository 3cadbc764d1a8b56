package daemon_test

import (
	"bytes"
	"encoding/base64"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testnode"
)

func enrolmentRequest() *warderv1.CreateEnrolmentTokenRequest {
	return &warderv1.CreateEnrolmentTokenRequest{Namespace: "default", Name: "meter", Ttl: durationpb.New(time.Minute)}
}

// withoutCertificate returns the methods that accept callers without a certificate of this cluster. Their requests must contain a
// single-use token.
func withoutCertificate() []string {
	return []string{"ClusterService/JoinCluster", "DeviceService/EnrolDevice", "DeviceService/ChallengeTPM", "FactorService/GetInvitation", "FactorService/AddFactor", "IssuerService/ExchangeProof"}
}

// Only these have no record of their own. The first confirms what a recorded read has returned, and the second returns one bit.
const longPoll, stepPoll = "ConsumerService/WaitForSecrets", "SourceService/WaitForRotationStep"

// TestEveryRequestIsRecordedOnce calls every RPC as callers of every kind. Each request of a known caller must leave exactly
// one audit record, whether it succeeds or not. Each request of an unknown caller must be counted exactly once. A workload
// without rights may only renew its own certificate and list the brokers.
//
//suite:norace
//suite:slow
func TestEveryRequestIsRecordedOnce(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.Start(t)
		mallory := n.Workload(t, "default", "mallory")
		disabled := n.Workload(t, "default", "disabled")
		_, err := n.Client.Identities.DisableIdentity(t.Context(), &warderv1.DisableIdentityRequest{
			Principal: &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_WORKLOAD, Namespace: "default", Name: "disabled"},
		})
		if err != nil {
			t.Fatal(err)
		}
		bodies := testnode.SampleRequests(t, "default")
		callers := []struct {
			name    string
			who     testnode.Caller
			known   bool
			reasons []string // acceptable reasons of the refusals
		}{
			{"no certificate", n.Caller(t, nil), false, []string{"UNAUTHENTICATED"}},
			{"a disabled identity", disabled, false, []string{"IDENTITY_DISABLED", "UNAUTHENTICATED"}},
			{"a workload without rights", mallory, true, []string{"PERMISSION_DENIED", "TOKEN_SCOPE", "UNAUTHENTICATED"}},
		}
		allRecords, allStrangers := n.AuditCounts(t)
		for _, c := range callers {
			for _, procedure := range testnode.Procedures(t, bodies) {
				got := n.Post(t, c.who, "/warder.v1."+procedure, bodies[procedure])
				records, strangers := n.AuditCounts(t)
				records, strangers = records-allRecords, strangers-allStrangers
				allRecords, allStrangers = allRecords+records, allStrangers+strangers
				if procedure == stepPoll && bytes.Contains(got.Body, []byte("has no source")) { // it was permitted
					records++
				}
				if procedure == longPoll && c.known {
					if records+strangers != 0 || !bytes.Contains(got.Body, []byte(testnode.CanaryName)) {
						t.Errorf("%s without a tag: %d records, and %s; want no record, and no confirmation", procedure, records, got.Body)
					}
					continue
				}
				isKnown := c.known && procedure != "EndpointService/SignInThroughEndpoint" // the wrong proof comes from a stranger
				if records+strangers != 1 || (records == 1) != isKnown {
					t.Errorf("%s, %s: %d records, and counted %d times; want one record for a known caller, or one count for an unknown caller", procedure, c.name, records, strangers)
				}
				if procedure == "FactorService/SignInWithFactor" && got.Reason == "FACTOR_REFUSED" {
					continue
				}
				if c.known && procedure == "LeaseService/RenewLease" && got.Reason == "LEASE_INVALID" {
					continue
				}
				if c.known && procedure == "ReviewService/ListReviewNodes" && bytes.Contains(got.Body, []byte(`"nodes":[]`)) {
					continue // it answers that the caller lacks the right
				}
				needsNoRights := slices.Contains([]string{
					"IdentityService/RenewCertificate", "LeaseService/ListBrokers", "AlertService/ReportAgent", "TurnService/TakeTurn",
					"ConsumerService/ReportUse", "ConsumerService/ReportMember", "ConsumerService/ReportTrial",
					"ProbeService/OfferProbe", "ProbeService/ReportProbe", "EndpointService/GetEndpointKey", "EndpointService/CheckSession",
					"VaultSecretService/ListVaultRights",
				}, procedure)
				if permitted := c.known && needsNoRights && got.Status == http.StatusOK; !permitted && !slices.Contains(c.reasons, got.Reason) {
					t.Errorf("%s, %s: %d %s; want a refusal with one of %v", procedure, c.name, got.Status, got.Body, c.reasons)
				}
				if c.name == "no certificate" && slices.Contains(withoutCertificate(), procedure) && !bytes.Contains(got.Body, []byte("token")) {
					t.Errorf("%s: the refusal does not say that a token is needed: %s", procedure, got.Body)
				}
			}
		}
		if own, shared := n.Metric(t, "warder_audit_own_records_total"), n.CountedRefusals(t); own != allRecords || shared != allStrangers {
			t.Errorf("the metrics count %d records and %d refusals; want %d and %d", own, shared, allRecords, allStrangers)
		}
		for _, path := range []string{"/warder.v1.KeyService/Nothing", "/warder.v1.Nothing/GetKey", "/warder.v1.KeyService/GetKey/", "/warder.v1./GetKey"} {
			before := n.AuditRecords(t)
			got := n.Post(t, n.Operator, path, `{}`)
			if after := n.AuditRecords(t); got.Status == http.StatusOK || after != before+1 {
				t.Errorf("%s: status %d and %d records; want a refusal and 1", path, got.Status, after-before)
			}
		}
	})
}

// TestSecretsDoNotLeak calls every RPC with a known secret and a known name, as a permitted and as a refused caller. Afterwards, no
// file, log line, metric, audit record or error may contain the secret. Only the audit log may contain the name.
// Only RevealCredential may return the secret.
func TestSecretsDoNotLeak(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.Start(t)
		mallory := n.Workload(t, "default", "mallory")
		bodies := testnode.SampleRequests(t, "default")
		for _, procedure := range testnode.Procedures(t, bodies) {
			refused := n.Post(t, mallory, "/warder.v1."+procedure, bodies[procedure])
			testnode.NoCanary(t, procedure+", refused", refused.Body, testnode.CanarySecret)
			before := n.AuditRecords(t)
			got := n.Post(t, n.Operator, "/warder.v1."+procedure, bodies[procedure])
			if procedure == "PlanService/ApplyPlan" {
				before++ // its step has a record of its own
			} else if procedure == longPoll || procedure == stepPoll {
				before--
			}
			if after := n.AuditRecords(t); after != before+1 {
				t.Errorf("%s by an operator: %d records; want 1", procedure, after-before)
			}
			if got.Reason == "INTERNAL" || got.Reason == "AUDIT_UNAVAILABLE" {
				t.Errorf("%s by an operator: %s", procedure, got.Body)
			}
			if got.Reason != "" || procedure != "CredentialService/RevealCredential" {
				testnode.NoCanary(t, procedure+", the response", got.Body, testnode.CanarySecret, base64.StdEncoding.EncodeToString([]byte(testnode.CanarySecret)))
			}
			broken := n.Post(t, n.Operator, "/warder.v1."+procedure, `{"namespace":"`+testnode.CanarySecret)
			testnode.NoCanary(t, procedure+", a broken body", broken.Body, testnode.CanarySecret)
		}
		testnode.NoCanary(t, "the log", []byte(n.Output.String()), testnode.CanarySecret, testnode.CanaryName)
		testnode.NoCanary(t, "the metrics", []byte(n.Metrics(t)), testnode.CanarySecret, testnode.CanaryName)
		read := 0
		err := filepath.WalkDir(n.Config.DataDir, func(path string, entry fs.DirEntry, err error) error {
			if err != nil || !entry.Type().IsRegular() {
				return err
			}
			text, err := os.ReadFile(path)
			if err != nil {
				return err
			}
			read += len(text)
			testnode.NoCanary(t, path, text, testnode.CanarySecret)
			if !strings.Contains(path, "/audit/") {
				testnode.NoCanary(t, path, text, testnode.CanaryName)
			}
			return nil
		})
		if err != nil || read < 1<<16 {
			t.Fatalf("read %d bytes of the node's files: %v", read, err)
		}
	})
}
