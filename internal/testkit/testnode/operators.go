package testnode

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
)

// Operator is an operator with the client that it uses.
type Operator struct {
	*client.Client
	Principal *warderv1.Principal
}

func OperatorNamed(namespace, name string) *warderv1.Principal {
	return &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_OPERATOR, Namespace: namespace, Name: name}
}

func (n *Node) Admin() Operator {
	return Operator{n.Client, OperatorNamed("system", "admin")}
}

// CreateOperator registers a new operator on behalf of an existing one.
func (n *Node) CreateOperator(t testing.TB, by Operator, namespace, name string, groups ...string) Operator {
	t.Helper()
	key, request := NewCSR(t)
	made, err := by.Identities.CreateIdentity(t.Context(), &warderv1.CreateIdentityRequest{Principal: OperatorNamed(namespace, name), Groups: groups, Csr: request})
	if err != nil {
		t.Fatal(err)
	}
	own := n.PersonClient(t, CertificateOf(t, made.GetCertificate().GetChainPem(), key))
	return Operator{own, made.GetIdentity().GetPrincipal()}
}

func (p Operator) Put(ctx context.Context, namespace, name, text string) error {
	_, err := p.Policies.PutPolicy(ctx, &warderv1.PutPolicyRequest{Namespace: namespace, Name: name, Text: text})
	return err
}

func (p Operator) Remove(ctx context.Context, namespace, name string) error {
	_, err := p.Policies.DeletePolicy(ctx, &warderv1.DeletePolicyRequest{Namespace: namespace, Name: name})
	return err
}

func (p Operator) Groups(ctx context.Context, whose *warderv1.Principal, groups ...string) error {
	_, err := p.Identities.SetIdentityGroups(ctx, &warderv1.SetIdentityGroupsRequest{Principal: whose, Groups: groups})
	return err
}

func (p Operator) Disable(ctx context.Context, whom *warderv1.Principal) error {
	_, err := p.Identities.DisableIdentity(ctx, &warderv1.DisableIdentityRequest{Principal: whom})
	return err
}

func (p Operator) Revoke(ctx context.Context, whom *warderv1.Principal) error {
	_, err := p.Identities.RevokeIdentity(ctx, &warderv1.RevokeIdentityRequest{Principal: whom})
	return err
}

// Administers returns an error if the operator cannot change the cluster's policies and identities.
func (p Operator) Administers(ctx context.Context) error {
	someone := &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_WORKLOAD, Namespace: "default", Name: "someone"}
	_, err := p.Identities.CreateIdentity(ctx, &warderv1.CreateIdentityRequest{Principal: someone})
	if ReasonOf(err) == warderv1.Reason_REASON_ALREADY_EXISTS {
		err = nil
	}
	return errors.Join(err, p.Put(ctx, "system", "probe", `permit (principal == Operator::"system/nobody", action, resource);`))
}

func ReasonOf(err error) warderv1.Reason {
	failure, ok := errors.AsType[*client.Error](err)
	if !ok {
		return warderv1.Reason_REASON_UNSPECIFIED
	}
	return failure.Reason
}

// PendingHash returns the hash in the refusal of a request that needs approvals.
func PendingHash(t *testing.T, refusal string) string {
	t.Helper()
	match := regexp.MustCompile(`request ([0-9a-f]{32}) is pending`).FindStringSubmatch(refusal)
	if match == nil {
		t.Fatalf("want a request that waits for approvals, got: %s", refusal)
	}
	return match[1]
}

func (p Operator) Approve(t *testing.T, hash string) {
	t.Helper()
	_, err := p.Approvals.Approve(t.Context(), &warderv1.ApproveRequest{Hash: hash})
	FailOn(t, err)
}

// approvalFixture is a cluster in which the administrator needs the approval of bob for some actions.
type approvalFixture struct{ *Fixture }

const AsBob = " --context $DIR/bob/context.yaml"

func NewApprovalFixture(t *testing.T, actions ...string) approvalFixture {
	f := approvalFixture{&Fixture{T: t, Dir: t.TempDir()}}
	f.StartEmptyNode("one")
	f.Warder("operator init --socket $SOCKET")
	f.Warder("identity create operator:system/bob --group security --out $DIR/bob")
	f.Pipe(CanarySecret, "credential put default/db --profile static --field secret=-")
	f.Pipe(fmt.Sprintf(`@approvals("1") forbid (principal, action in [Action::"%s"], resource);
		permit (principal in Group::"system/security", action == Action::"approval.approve", resource == Policy::"system/review");`,
		strings.Join(actions, `", Action::"`)), "policy put system/review - --socket $SOCKET") // only root may leave out policy.write
	return f
}

// Request runs a command that must need approvals, and returns its hash.
func (f approvalFixture) Request(command string) string {
	f.T.Helper()
	_, stderr, _ := f.Try(command, "")
	return PendingHash(f.T, stderr)
}

// Wait runs a command with --wait-for-approval, lets bob decide, and returns the command's output and exit code.
func (f approvalFixture) Wait(command, decision string) string {
	ended := make(chan string, 1)
	go func() {
		stdout, stderr, code := f.Try(command+" --wait-for-approval", "")
		ended <- fmt.Sprint(stdout, stderr, "exit ", code)
	}()
	Eventually(f.T, "bob sees the request", func() error {
		match := regexp.MustCompile(`(?m)^(\w+) .* pending`).FindStringSubmatch(f.Warder("approval list" + AsBob))
		if match == nil {
			return errors.New("none is pending")
		}
		f.Warder("approval " + decision + " " + match[1] + AsBob)
		return nil
	})
	return <-ended
}

func (p Operator) Create(ctx context.Context, whom *warderv1.Principal, groups ...string) error {
	_, err := p.Identities.CreateIdentity(ctx, &warderv1.CreateIdentityRequest{Principal: whom, Groups: groups})
	return err
}

// Certify requests a certificate for a new key of the given principal.
func (p Operator) Certify(t *testing.T, whom *warderv1.Principal) error {
	_, csr := NewCSR(t)
	_, err := p.Identities.IssueCertificate(t.Context(), &warderv1.IssueCertificateRequest{Principal: whom, Csr: csr})
	return err
}

func (p Operator) Enable(ctx context.Context, whom *warderv1.Principal) error {
	_, err := p.Identities.EnableIdentity(ctx, &warderv1.EnableIdentityRequest{Principal: whom})
	return err
}

// Admit creates an enrolment token for a device.
func (p Operator) Admit(ctx context.Context, namespace, name string, groups ...string) error {
	_, err := p.Devices.CreateEnrolmentToken(ctx, &warderv1.CreateEnrolmentTokenRequest{Namespace: namespace, Name: name, Groups: groups, Ttl: durationpb.New(3600e9)})
	return err
}

func WorkloadNamed(namespace, name string) *warderv1.Principal {
	return &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_WORKLOAD, Namespace: namespace, Name: name}
}
