package vaultendpoint

import (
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
	Namespace string
	// Issuer, if set, is the only issuer of the mount. A login's role then names it or the workload. Otherwise the role names the issuer,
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
	errBadJWT      = vault.Errorf(http.StatusForbidden, "permission denied: the role or the token was refused; a pod needs a projected "+
		"token with the issuer's audience, and a second login with one token needs an issuer with --single-use=false; "+
		"an operator sees the cause with: warder issuer show NAMESPACE/ISSUER")
)

// toRequest returns the request for a login, without its CSR, and the error for a refusal.
func (m AuthMount) toRequest(body loginBody) (request *warderv1.SignInThroughEndpointRequest, refusal, err error) {
	request = &warderv1.SignInThroughEndpointRequest{Namespace: m.Namespace, Proof: strings.TrimSpace(body.JWT), Issuer: m.Issuer}
	switch {
	case body.RoleID != "" && m.Issuer == "":
		request.RoleId, request.Proof = strings.TrimSpace(body.RoleID), strings.TrimSpace(body.SecretID)
		return request, errBadSecretID, nil
	case request.GetProof() == "":
		return nil, nil, vault.Errorf(http.StatusBadRequest, "missing jwt or role_id: Warder has the methods kubernetes, jwt and approle")
	case m.IgnoresRole:
	case body.Role == "":
		return nil, nil, vault.Errorf(http.StatusBadRequest, "missing role")
	case m.Issuer == "":
		request.Issuer = body.Role
	default:
		request.Role = body.Role
	}
	return request, errBadJWT, nil
}

// LogIn implements [vault.Authenticator].
func (a *authenticator) LogIn(ctx context.Context, r *vault.Request) (*vault.Response, error) {
	path := strings.TrimSuffix(strings.TrimPrefix(r.Path, "auth/"), "/login")
	mount, isKnown := a.mounts[path]
	if !isKnown {
		return nil, vault.Errorf(http.StatusForbidden, "permission denied: Warder's endpoint has no such auth mount; see its --vault-auth")
	}
	if err := checkNamespace(r, mount.Namespace); err != nil {
		return nil, err
	}
	if err := r.ReadBody(maxLoginBody); err != nil {
		return nil, err
	}
	var body loginBody
	if err := r.Decode(&body); err != nil {
		return nil, err
	}
	request, refusal, err := mount.toRequest(body)
	if err != nil {
		return nil, err
	}
	attempt := newAttempt(clientAddress(ctx), path, body.RoleID+body.Role)
	if wait.Sleep(ctx, a.failures.delay(attempt)) != nil {
		return nil, errBusy
	}
	issued, err := a.signIn(ctx, request)
	if errors.Is(err, client.ErrUnauthenticated) {
		a.failures.add(attempt)
		a.metrics.logins.WithLabelValues(path, "refused").Inc()
		return nil, refusal
	}
	if err != nil {
		a.metrics.logins.WithLabelValues(path, "failed").Inc()
		return nil, a.explain(err)
	}
	a.metrics.logins.WithLabelValues(path, "accepted").Inc()
	markAuthenticated(ctx)
	issued.Mount, issued.Role = path, body.Role
	if request.GetRoleId() != "" || mount.IgnoresRole {
		issued.Role = issued.Workload
	}
	return authResponse(issued, a.sealer.Load().Seal(issued)), nil
}

// signIn discards the session's key, because a session of an endpoint works only with the endpoint's own.
func (a *authenticator) signIn(ctx context.Context, request *warderv1.SignInThroughEndpointRequest) (vaulttoken.Token, error) {
	if a.sealer.Load() == nil {
		return vaulttoken.Token{}, errOutage
	}
	ctx, cancel := context.WithTimeout(ctx, clusterTimeout)
	defer cancel()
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
	now := time.Now()
	return vaulttoken.Token{
		Namespace: reply.GetPrincipal().GetNamespace(), Workload: reply.GetPrincipal().GetName(),
		Created: now.UTC(), Ends: now.Add(reply.GetTtl().AsDuration()).UTC(), Certificate: reply.GetCertificate(),
	}, err
}
