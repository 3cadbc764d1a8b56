package vaultendpoint

import (
	"cmp"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"net/http"
	"strings"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/agent/vault"
	"warder/cli/agent/vaulttoken"
	"warder/internal/wait"
)

// maxLoginBody fits the longest JWT that nodes accept.
const maxLoginBody = 32 << 10

// AuthMount says who logs in at one of Vault's auth mounts.
type AuthMount struct {
	// Targets has several entries if the mount serves several teams. A login tries them in their order.
	Targets []LoginTarget
	// DefaultRole, if set, is the role of a login that names none.
	DefaultRole string
	// Roles has Warder's names for the roles that have another one in Vault. Its keys are in lower case, as Vault's roles are.
	Roles map[string]string
}

// rename returns the name that a login's role has in Warder.
func (m AuthMount) rename(role string) string { return cmp.Or(m.Roles[strings.ToLower(role)], role) }

// LoginTarget is a namespace or an issuer behind an auth mount.
type LoginTarget struct {
	Namespace string
	// Issuer, if set, is the only issuer of the target. A login's role then names it or the workload. Otherwise the role names the issuer,
	// or the login is an AppRole's.
	Issuer string
	// IgnoresRole accepts any role. It needs an Issuer.
	IgnoresRole bool
}

// loginBody has the fields of Vault's methods approle, jwt and kubernetes.
type loginBody struct {
	RoleID   string `json:"role_id"`
	SecretID string `json:"secret_id"`
	Role     string
	JWT      string
}

var (
	errBadSecretID = vault.Errorf(http.StatusBadRequest, "invalid role or secret ID")
	errNoProof     = vault.Errorf(http.StatusBadRequest, "missing jwt or role_id: Warder has the methods kubernetes, jwt and approle")
	errNoRole      = vault.Errorf(http.StatusBadRequest, "missing role")
)

// refusalAt returns the error for a login that the cluster has refused. Vault's method kubernetes answers 403, and its method jwt 400.
// Only the mount's path shows which of them the client expects.
func (b loginBody) refusalAt(path string) error {
	const message = "the role or the token was refused; the token needs an audience of its issuer or its link, " +
		"and a second login with one token needs an issuer with --single-use=false; " +
		"an operator sees the cause with: warder issuer show NAMESPACE/ISSUER"
	switch {
	case b.RoleID != "":
		return errBadSecretID
	case strings.Contains(path, "kube"), strings.Contains(path, "k8s"):
		return vault.Errorf(http.StatusForbidden, "permission denied: "+message)
	}
	return vault.Errorf(http.StatusBadRequest, "error validating token: "+message)
}

// toRequest returns the request for a login, without its CSR.
func (t LoginTarget) toRequest(body loginBody) (*warderv1.SignInThroughEndpointRequest, error) {
	request := &warderv1.SignInThroughEndpointRequest{Namespace: t.Namespace, Proof: strings.TrimSpace(body.JWT), Issuer: t.Issuer}
	switch {
	case body.RoleID != "" && t.Issuer == "":
		request.RoleId, request.Proof = strings.TrimSpace(body.RoleID), strings.TrimSpace(body.SecretID)
	case request.GetProof() == "":
		return nil, errNoProof
	case t.IgnoresRole:
	case t.Issuer != "":
		request.Role = body.Role // without one, the token alone says which workload logs in
	case body.Role == "":
		return nil, errNoRole
	default:
		request.Issuer, request.Role = body.Role, body.Role
	}
	return request, nil
}

// requestsFor returns a request for each target that could accept a login. If there is none, it returns why.
func (m AuthMount) requestsFor(r *vault.Request, body loginBody) (requests []*warderv1.SignInThroughEndpointRequest, cause error) {
	for _, target := range m.Targets {
		if err := checkNamespace(r, target.Namespace); err != nil {
			cause = err
			continue
		}
		request, err := target.toRequest(body)
		if err != nil {
			cause = err
			continue
		}
		requests = append(requests, request)
	}
	if len(requests) == 0 {
		return nil, cause
	}
	return requests, nil
}

// LogIn implements [vault.Authenticator].
func (a *authenticator) LogIn(ctx context.Context, r *vault.Request) (*vault.Response, error) {
	path := strings.TrimSuffix(strings.TrimPrefix(r.Path, "auth/"), "/login")
	if _, isOwn := a.mounts[r.Namespace+path]; isOwn {
		path = r.Namespace + path
	}
	mount, isKnown := a.mounts[path]
	if !isKnown {
		return nil, vault.Errorf(http.StatusForbidden, "permission denied: Warder's endpoint has no such auth mount; see its --vault-auth. "+
			`It has the methods approle, kubernetes and jwt; people use "warder login", and programs on AWS "warder issuer add --preset aws"`)
	}
	if err := r.ReadBody(maxLoginBody); err != nil {
		return nil, err
	}
	var body loginBody
	if err := r.Decode(&body); err != nil {
		return nil, err
	}
	body.Role = mount.rename(cmp.Or(body.Role, mount.DefaultRole))
	requests, err := mount.requestsFor(r, body)
	if err != nil {
		return nil, err
	}
	attempt := newAttempt(clientAddress(ctx), path, body.RoleID+body.Role)
	if wait.Sleep(ctx, a.failures.delay(attempt)) != nil {
		return nil, errBusy
	}
	issued, err := a.signInAtAny(ctx, requests)
	if errors.Is(err, client.ErrUnauthenticated) {
		a.failures.add(attempt)
		a.metrics.logins.WithLabelValues(path, "refused").Inc()
		return nil, body.refusalAt(path)
	}
	if err != nil {
		a.metrics.logins.WithLabelValues(path, "failed").Inc()
		return nil, a.explain(err)
	}
	a.metrics.logins.WithLabelValues(path, "accepted").Inc()
	markAuthenticated(ctx)
	issued.Mount = path
	return authResponse(issued, a.sealer.Load().Seal(issued), issued.TTL), nil
}

// signInAtAny returns the token for the first request that the cluster accepts. One team's failure, such as an issuer whose keys cannot
// be fetched, stops no other team's login. But it is the result if no request succeeds, because the proof may have been right.
func (a *authenticator) signInAtAny(
	ctx context.Context, requests []*warderv1.SignInThroughEndpointRequest,
) (_ vaulttoken.Token, failure error) {
	ctx, cancel := context.WithTimeout(ctx, clusterTimeout)
	defer cancel()
	for _, request := range requests {
		issued, err := a.signIn(ctx, request)
		if err == nil {
			return issued, nil
		}
		if failure == nil || errors.Is(failure, client.ErrUnauthenticated) {
			failure = err
		}
	}
	return vaulttoken.Token{}, failure
}

// signIn discards the session's key, because a session of an endpoint works only with the endpoint's own.
func (a *authenticator) signIn(ctx context.Context, request *warderv1.SignInThroughEndpointRequest) (vaulttoken.Token, error) {
	if a.sealer.Load() == nil {
		return vaulttoken.Token{}, errOutage
	}
	if a.logins.Acquire(ctx, 1) != nil {
		return vaulttoken.Token{}, errBusy
	}
	defer a.logins.Release(1)
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return vaulttoken.Token{}, err
	}
	if request.Csr, err = x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, key); err != nil {
		return vaulttoken.Token{}, err
	}
	reply, err := a.endpoints.SignInThroughEndpoint(ctx, request)
	now, workload := time.Now().UTC(), reply.GetPrincipal().GetName()
	return vaulttoken.Token{
		Namespace: reply.GetPrincipal().GetNamespace(), Workload: workload, Role: cmp.Or(request.GetRole(), workload),
		Created: now, Ends: now.Add(max(reply.GetMaxTtl().AsDuration(), reply.GetTtl().AsDuration())),
		TTL: seconds(reply.GetTtl().AsDuration()), Period: seconds(reply.GetPeriod().AsDuration()),
		NoChildren: reply.GetNoChildTokens(), Certificate: reply.GetCertificate(),
	}, err
}
