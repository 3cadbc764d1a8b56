package vaultendpoint

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/crypto/chacha20poly1305"
	"google.golang.org/protobuf/proto"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli/internal/failure"
	"warder/internal/slicesx"
)

// simulatedNode answers the calls of an endpoint during a check. It asks a real node whether the workload could make each call, and
// performs none.
type simulatedNode struct {
	// ctx and cluster are the operator's. The context of an endpoint's call would carry a session that does not exist.
	ctx     context.Context //nolint:containedctx // it lasts for one check
	cluster *client.Client
	issuers map[string][]*warderv1.Issuer // by namespace

	// These are about the present request.
	session      session
	isWritten    bool    // its secret counts as stored
	isCreation   bool    // Vault had no such path then, although the import may have copied it since
	wasAsked     bool    // the node has authorized one of its calls, or has not found the call's object
	lacksVersion bool    // its secret lacks the version that it names
	isAuthorized bool    // it has reached the call that does its work, and the node would serve that
	refusal      verdict // the first one
	failure      error   // of the operator's own calls
}

func newSimulatedNode(ctx context.Context, cluster *client.Client) *simulatedNode {
	return &simulatedNode{ctx: ctx, cluster: cluster, issuers: map[string][]*warderv1.Issuer{}}
}

func (n *simulatedNode) begin(s session, isWritten bool) {
	n.session, n.isWritten = s, isWritten
	n.isCreation, n.wasAsked, n.lacksVersion, n.isAuthorized, n.refusal = false, false, false, false, verdict{}
}

// errNotPerformed ends a route at the call that would do its work.
var errNotPerformed = errors.New("a check performs no request")

// answer is for [client.Config.Simulate].
func (n *simulatedNode) answer(_ context.Context, method string, request, response proto.Message) error {
	switch request := request.(type) {
	case *warderv1.GetEndpointKeyRequest:
		key := make([]byte, chacha20poly1305.KeySize)
		_, _ = rand.Read(key) // never fails
		proto.Merge(response, &warderv1.GetEndpointKeyResponse{Key: key})
		return nil
	case *warderv1.SignInThroughEndpointRequest:
		return n.signIn(request, response)
	case *warderv1.RevokeServiceCertificateRequest:
		return n.revokeCertificate(request)
	case *warderv1.PutCredentialRequest:
		if n.isCreation && n.mayCreate(request) {
			n.isAuthorized = true
			return errNotPerformed
		}
	case *warderv1.IssueServiceCertificateRequest:
		if err := n.chooseName(request); err != nil {
			return n.refuseIfMissing(err)
		}
	}
	decision, err := n.test(method, request)
	if err != nil {
		return err
	}
	if isAboutVersion(decision) {
		n.isAuthorized = true
		return errNotPerformed
	}
	if decision.GetReason() != warderv1.Reason_REASON_UNSPECIFIED {
		return n.refuse(decision)
	}
	if decision.GetAction() == "" || decision.GetAction() == "token.issue" { // the route goes on with an empty response
		return nil
	}
	n.wasAsked = true
	if described, err := n.describe(request); described != nil {
		if err == nil {
			proto.Merge(response, described)
		}
		return n.refuseIfMissing(err)
	}
	if err := n.find(decision.GetResourceType(), request); err != nil {
		return n.refuseIfMissing(err)
	}
	n.isAuthorized = true
	return errNotPerformed
}

// test asks the node about a call. A call that is invalid counts as refused.
func (n *simulatedNode) test(method string, request proto.Message) (*warderv1.TestCallResponse, error) {
	encoded, err := proto.Marshal(request)
	if err != nil {
		return nil, err
	}
	s := n.session
	question := &warderv1.TestCallRequest{Namespace: s.namespace, Name: s.workload, SignIn: s.facts(), Method: method, Request: encoded}
	decision, err := n.cluster.Policies.TestCall(n.ctx, question)
	for errors.Is(err, client.ErrRateLimited) { // the client has paused between its attempts
		decision, err = n.cluster.Policies.TestCall(n.ctx, question)
	}
	if invalid, isRemote := errors.AsType[*client.Error](err); isRemote && errors.Is(err, client.ErrInvalidArgument) {
		return &warderv1.TestCallResponse{Reason: invalid.Reason, Message: invalid.Message}, nil
	}
	return decision, n.fail(err)
}

// fail ends the check if err is not nil.
func (n *simulatedNode) fail(err error) error {
	if err != nil && n.failure == nil {
		const hint = "run --check as an administrator, without the endpoint's --context"
		n.failure = failure.WithHint(err, client.ErrPermissionDenied, hint)
		n.failure = failure.WithHint(n.failure, client.ReasonError(warderv1.Reason_REASON_NAMESPACE_FOREIGN), hint)
	}
	return err
}

// isAboutVersion reports whether the policies permit a write, and the node refuses only the version that the sample names.
func isAboutVersion(decision *warderv1.TestCallResponse) bool {
	if decision.GetCause() == warderv1.ErrorCause_ERROR_CAUSE_OTHER_VAULT_PATH {
		return false
	}
	return decision.GetReason() == warderv1.Reason_REASON_CONFLICT || decision.GetReason() == warderv1.Reason_REASON_ALREADY_EXISTS
}

// refuse notes a refusal, and returns it as the node would. The route may go on, for example with another name of the secret.
func (n *simulatedNode) refuse(decision *warderv1.TestCallResponse) error {
	found := verdict{Denied, fmt.Sprintf("%.*s", maxCause, decision.GetMessage()), "remove that cause, and check again"}
	switch decision.GetReason() {
	case warderv1.Reason_REASON_NOT_FOUND:
		if n.isWritten { // a node says that only to a caller whom the policies permit
			n.isAuthorized = true
			return errNotPerformed
		}
		n.wasAsked, found.Outcome = true, Missing
	case warderv1.Reason_REASON_PERMISSION_DENIED:
		found.Step = fmt.Sprintf("permit %s to workload:%s/%s; LEFT-OUT.md may say why the drafts do not",
			decision.GetAction(), n.session.namespace, n.session.workload)
	case warderv1.Reason_REASON_NAMESPACE_FOREIGN:
		found.Step = "import it into the namespace " + n.session.namespace + ", or share it with warder secret allow"
	}
	if n.refusal.Outcome != Denied {
		n.refusal = found
	}
	return &client.Error{Reason: decision.GetReason(), Cause: decision.GetCause(), Message: decision.GetMessage()}
}

func notFound(what, namespace, name string) error {
	return &client.Error{Reason: warderv1.Reason_REASON_NOT_FOUND, Message: fmt.Sprintf("Warder has no %s %s/%s", what, namespace, name)}
}

// refuseIfMissing takes the error of one of the operator's own calls.
func (n *simulatedNode) refuseIfMissing(err error) error {
	if missing, isRemote := errors.AsType[*client.Error](err); isRemote && errors.Is(err, client.ErrNotFound) {
		return n.refuse(&warderv1.TestCallResponse{Reason: missing.Reason, Cause: missing.Cause, Message: missing.Message})
	}
	return n.fail(err)
}

// describe makes the calls that only describe an object, because routes go on with their responses. It returns nil for all others.
func (n *simulatedNode) describe(request proto.Message) (proto.Message, error) {
	switch request := request.(type) {
	case *warderv1.GetKeyRequest:
		return n.cluster.Keys.GetKey(n.ctx, request)
	case *warderv1.GetCredentialRequest:
		return n.cluster.Credentials.GetCredential(n.ctx, request)
	case *warderv1.ListVaultFolderRequest:
		return n.cluster.Credentials.ListVaultFolder(n.ctx, request)
	case *warderv1.GetVaultSecretRequest:
		return client.Service(n.cluster, warderv1connect.NewVaultSecretServiceClient).GetVaultSecret(n.ctx, request)
	}
	return nil, nil
}

// find returns an error if the object of an authorized call does not exist. Nodes authorize most calls by the object's name alone.
func (n *simulatedNode) find(resourceType string, request proto.Message) (err error) {
	named, isNamed := request.(interface {
		GetNamespace() string
		GetName() string
	})
	if !isNamed {
		return nil
	}
	namespace, name := named.GetNamespace(), named.GetName()
	if read, isRead := request.(*warderv1.RevealCredentialRequest); isRead {
		return n.findVersion(read)
	}
	switch resourceType {
	case "key":
		_, err = n.describe(&warderv1.GetKeyRequest{Namespace: namespace, Name: name})
	case "databaserole":
		var list *warderv1.ListDatabasesResponse
		list, err = n.cluster.Databases.ListDatabases(n.ctx, &warderv1.ListDatabasesRequest{Namespace: namespace})
		if err == nil && !slices.ContainsFunc(list.GetRoles(), func(r *warderv1.DatabaseRole) bool { return r.GetName() == name }) {
			return notFound("database role", namespace, name)
		}
	}
	return err
}

// findVersion accepts a version above the current one, because a later import or write can bring it.
func (n *simulatedNode) findVersion(read *warderv1.RevealCredentialRequest) error {
	request := &warderv1.GetVaultSecretRequest{Namespace: read.GetNamespace(), Name: read.GetName(), VaultPath: read.GetVaultPath()}
	stored, err := client.Service(n.cluster, warderv1connect.NewVaultSecretServiceClient).GetVaultSecret(n.ctx, request)
	versions, wanted := stored.GetVersions(), read.GetVaultVersion()
	if len(versions) == 0 || wanted == 0 || wanted > versions[len(versions)-1].GetNumber() {
		return err
	}
	n.lacksVersion = !slices.ContainsFunc(versions, func(v *warderv1.VaultVersion) bool { return v.GetNumber() == wanted })
	if n.lacksVersion {
		return notFound("such version of", read.GetNamespace(), read.GetName())
	}
	return nil
}

func (n *simulatedNode) profiles(namespace string) ([]*warderv1.DeviceProfile, error) {
	service := client.Service(n.cluster, warderv1connect.NewDeviceCAServiceClient)
	list, err := service.ListDeviceCAs(n.ctx, &warderv1.ListDeviceCAsRequest{Namespace: namespace})
	return list.GetProfiles(), err
}

// chooseName gives a request for a certificate a name that its profile allows, because the log has only hashes of the real ones.
func (n *simulatedNode) chooseName(request *warderv1.IssueServiceCertificateRequest) error {
	profiles, err := n.profiles(request.GetNamespace())
	if err != nil {
		return err
	}
	profile := slicesx.First(profiles, func(p *warderv1.DeviceProfile) bool { return p.GetName() == request.GetName() })
	if profile == nil {
		return notFound("profile", request.GetNamespace(), request.GetName())
	}
	request.CommonName, request.DnsNames = "", nil
	if patterns := profile.GetServices().GetDns(); len(patterns) > 0 {
		request.DnsNames = []string{strings.NewReplacer("*", "sample", "{name}", n.session.workload).Replace(patterns[0])}
	} else if networks := profile.GetServices().GetNetworks(); len(networks) > 0 {
		address, _, _ := strings.Cut(networks[0], "/")
		request.IpAddresses = []string{address}
	}
	return nil
}

// revokeCertificate asks whether the workload may revoke its own certificates of some profile, because the log has no serial number.
func (n *simulatedNode) revokeCertificate(request *warderv1.RevokeServiceCertificateRequest) error {
	const action = "certificate.revoke"
	profiles, err := n.profiles(request.GetNamespace())
	if err != nil {
		return n.fail(err)
	}
	own := &warderv1.ContextAttribute{Name: "own", Value: &warderv1.ContextAttribute_BoolValue{BoolValue: true}}
	for _, profile := range profiles {
		if n.permits(action, &warderv1.Resource{Type: "deviceprofile", Namespace: request.GetNamespace(), Name: profile.GetName()}, own) {
			n.isAuthorized = true
			return errNotPerformed
		}
	}
	return n.refuse(&warderv1.TestCallResponse{Reason: warderv1.Reason_REASON_PERMISSION_DENIED, Message: "permission denied", Action: action})
}

// mayCreate asks whether the workload could store a secret if its path were new.
func (n *simulatedNode) mayCreate(request *warderv1.PutCredentialRequest) bool {
	secret := &warderv1.Resource{Type: "credential", Namespace: request.GetNamespace(), Name: request.GetName()}
	path := &warderv1.ContextAttribute_StringValue{StringValue: request.GetIfVault().GetPath()}
	no := &warderv1.ContextAttribute_BoolValue{}
	return n.permits("credential.write", secret, &warderv1.ContextAttribute{Name: "vault_path", Value: path},
		&warderv1.ContextAttribute{Name: "loosens", Value: no}, &warderv1.ContextAttribute{Name: "destroys", Value: no})
}

// permits asks the policies alone, for a request that no call can show today.
func (n *simulatedNode) permits(action string, resource *warderv1.Resource, facts ...*warderv1.ContextAttribute) bool {
	s := n.session
	decision, err := n.cluster.Policies.TestPolicy(n.ctx, &warderv1.TestPolicyRequest{
		Principal: &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_WORKLOAD, Namespace: s.namespace, Name: s.workload},
		Action:    action, SignIn: s.facts(), Resource: resource, Context: facts,
	})
	return n.fail(err) == nil && decision.GetDecision() == warderv1.Decision_DECISION_ALLOW
}
