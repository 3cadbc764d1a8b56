package vaultendpoint

import (
	"cmp"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli/agent/vaultaudit"
	"warder/internal/slicesx"
	"warder/internal/vaultorigin"
)

// This file finds the workload of a role during a check. The log has no proofs, so it takes each for genuine.

// session is what a role's login would start.
type session struct {
	role                vaultaudit.Role
	namespace, workload string
	issuer              string // with its namespace
	subject             string // empty if it is unknown
}

func (s session) facts() *warderv1.SignInFacts {
	method := "jwt"
	if s.role.IsAppRole {
		method = "approle"
	}
	return &warderv1.SignInFacts{Method: method, Issuer: s.issuer, Subject: s.subject, Age: durationpb.New(0)}
}

// refuseLogin keeps the first cause, unless a later namespace has the role's issuer.
func (n *simulatedNode) refuseLogin(cause, step string, hasIssuer bool) error {
	if n.refusal.Outcome == "" || hasIssuer {
		n.refusal = verdict{Denied, "the role cannot log in: " + cause, step}
	}
	return &client.Error{Reason: warderv1.Reason_REASON_UNAUTHENTICATED, Message: cause}
}

func (n *simulatedNode) signIn(request *warderv1.SignInThroughEndpointRequest, response proto.Message) error {
	const draftIt = "apply the import's drafts, whose LEFT-OUT.md may say why they lack it; if it has another name, add --vault-role"
	issuer, err := n.findIssuer(request)
	if err != nil {
		return n.fail(err)
	}
	if issuer == nil {
		return n.refuseLogin("it has no issuer", draftIt, false)
	}
	s := session{role: n.session.role, namespace: issuer.GetNamespace(), issuer: issuer.GetNamespace() + "/" + issuer.GetName()}
	if err := n.findWorkload(&s, issuer, request.GetRole()); err != nil {
		return n.fail(err)
	}
	if s.workload == "" {
		return n.refuseLogin("the issuer "+s.issuer+" has no link for it", draftIt, true)
	}
	n.session = s
	decision, err := n.test(warderv1connect.EndpointServiceCheckSessionProcedure, &warderv1.CheckSessionRequest{})
	if err != nil {
		return err
	}
	if decision.GetReason() != warderv1.Reason_REASON_UNSPECIFIED {
		return n.refuseLogin(decision.GetMessage(), "run warder identity enable workload:"+s.namespace+"/"+s.workload, true)
	}
	n.refusal = verdict{}
	if s.role.IsAppRole {
		if err := n.checkSecretIDs(issuer); err != nil {
			return n.fail(err)
		}
	}
	const longerThanAnyCheck = 30 * 24 * time.Hour
	proto.Merge(response, &warderv1.SignInThroughEndpointResponse{
		Certificate: []byte(s.issuer), Principal: &warderv1.Principal{Namespace: s.namespace, Name: s.workload},
		Ttl: durationpb.New(longerThanAnyCheck), NoChildTokens: issuer.GetSettings().GetNoChildTokens(),
	})
	return nil
}

// findIssuer returns nil if the namespace has none for a login.
func (n *simulatedNode) findIssuer(request *warderv1.SignInThroughEndpointRequest) (*warderv1.Issuer, error) {
	namespace, role := request.GetNamespace(), n.session.role
	if _, isListed := n.issuers[namespace]; !isListed {
		list, err := n.cluster.Issuers.ListIssuers(n.ctx, &warderv1.ListIssuersRequest{Namespace: namespace})
		if err != nil {
			return nil, err
		}
		n.issuers[namespace] = list.GetIssuers()
	}
	names := []string{request.GetIssuer()}
	if role.IsAppRole { // earlier drafts came without --vault-role
		names = append([]string{request.GetRoleId()}, vaultorigin.Names("auth/"+role.Mount, role.Name)...)
	}
	for _, name := range names {
		issuer := slicesx.First(n.issuers[namespace], func(i *warderv1.Issuer) bool {
			return i.GetName() == name && (i.GetSettings().GetPreset() == "approle") == role.IsAppRole
		})
		if issuer != nil {
			return issuer, nil
		}
	}
	return nil, nil
}

// findWorkload sets a session's workload and subject. role is that of the login: empty, or the name of the issuer or the workload.
func (n *simulatedNode) findWorkload(s *session, issuer *warderv1.Issuer, role string) error {
	fits := func(workload string) bool { return slices.Contains([]string{"", issuer.GetName(), workload}, role) }
	if own := issuer.GetSettings().GetIdentity(); own != nil {
		if fits(own.GetName()) {
			s.workload, s.subject = own.GetName(), cmp.Or(s.role.Subject, requiredSubject(issuer))
		}
		return nil
	}
	stored, err := n.cluster.Issuers.GetIssuer(n.ctx, &warderv1.GetIssuerRequest{Namespace: s.namespace, Name: issuer.GetName()})
	for _, link := range stored.GetLinks() {
		workload := link.GetPrincipal().GetName()
		isOwn := link.GetAccount() == s.role.Subject
		if s.role.Subject == "" { // the log has only a pod's subject
			isOwn = len(stored.GetLinks()) == 1 || workload == cmp.Or(role, s.role.Name)
		}
		if isOwn && fits(workload) {
			s.workload, s.subject = workload, link.GetAccount()
		}
	}
	return err
}

func requiredSubject(issuer *warderv1.Issuer) string {
	for _, condition := range issuer.GetSettings().GetConditions() {
		if condition.GetClaim() == "sub" && len(condition.GetValues()) == 1 {
			return condition.GetValues()[0]
		}
	}
	return ""
}

// checkSecretIDs notes a refusal of the login if an AppRole has no secret ID that works.
func (n *simulatedNode) checkSecretIDs(issuer *warderv1.Issuer) error {
	service := client.Service(n.cluster, warderv1connect.NewSecretIDServiceClient)
	list, err := service.ListSecretIDs(n.ctx, &warderv1.ListSecretIDsRequest{Namespace: issuer.GetNamespace(), Name: issuer.GetName()})
	works := func(id *warderv1.SecretID) bool {
		return !id.GetRevoking() && (id.GetExpiresAt() == nil || id.GetExpiresAt().AsTime().After(time.Now()))
	}
	if !slices.ContainsFunc(list.GetSecretIds(), works) {
		n.refusal = verdict{Denied, "the AppRole has no secret ID",
			"store the program's own: warder issuer secret-id add " + n.session.issuer + " --secret @FILE --ttl never"}
	}
	return err
}
