package cli

import (
	"cmp"
	"context"
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/platformtoken"
)

const (
	proofSources = "@file, env:VARIABLE, github, google, azure, or svid:CERTIFICATE,KEY"
	svidPrefix   = "svid:"
	// signOutTimeout is short, because the user is waiting for the command to end.
	signOutTimeout = 2 * time.Second
)

// workloadSession is the sign-in that --sign-in asks for.
type workloadSession struct {
	issuer string // NAME or NAMESPACE/NAME
	proof  string // the value of --proof
	// key stays the same for all sign-ins with tokens, so that they continue one session.
	key crypto.Signer
	// start signs in when it is first called. Commands that call no node do not sign in.
	start   func(settings) error
	current atomic.Pointer[workloadCertificate] // nil before the first sign-in
	shared  bool                                // other processes may use the session, so it must outlast the command
}

// workloadCertificate is the result of one sign-in.
type workloadCertificate struct {
	tls.Certificate
	pairPEM  []byte // the chain, followed by the private key
	rootsPEM []byte
}

// prepareWorkloadSession sets a.workload if the user has named an issuer.
func (a *app) prepareWorkloadSession(ctx context.Context) error {
	issuer, proof := cmp.Or(a.flags.signIn, a.env.Getenv("WARDER_SIGN_IN")), cmp.Or(a.flags.proof, a.env.Getenv("WARDER_PROOF"))
	switch {
	case issuer == "" && a.flags.proof != "":
		return errorWithHint("add --sign-in NAMESPACE/ISSUER", "--proof requires --sign-in")
	case issuer == "":
		return nil
	case a.flags.certificate != "" || a.flags.key != "":
		return errorWithHint("to sign in, leave out --certificate and --key-file; to use the file, leave out --sign-in and unset $WARDER_SIGN_IN",
			"a command cannot both sign in and use a certificate file")
	case proof == "" && a.env.Getenv(platformtoken.GitHubURLVariable) != "":
		proof = "github"
	}
	key, _, err := newKey()
	if err != nil {
		return err
	}
	a.workload = &workloadSession{issuer: issuer, proof: proof, key: key, shared: strings.HasPrefix(proof, svidPrefix)}
	a.workload.start = func(s settings) error {
		if a.workload.isSignedIn() {
			return nil
		}
		return a.signInWorkload(ctx, s)
	}
	return nil
}

// isSignedIn reports whether the session has a certificate. w may be nil.
func (w *workloadSession) isSignedIn() bool { return w != nil && w.current.Load() != nil }

// certificate returns the newest certificate, for [client.Config].
func (w *workloadSession) certificate(context.Context) (*tls.Certificate, error) {
	return &w.current.Load().Certificate, nil
}

// ownCertificate returns the certificate with which the command calls nodes. With --sign-in, it signs in first.
func (a *app) ownCertificate(s settings) (*x509.Certificate, error) {
	if a.workload == nil {
		return readCertificate(s.Certificate)
	}
	if err := a.workload.start(s); err != nil {
		return nil, err
	}
	return a.workload.current.Load().Leaf, nil
}

// signInWorkload exchanges the workload's current proof for a new certificate.
func (a *app) signInWorkload(ctx context.Context, s settings) error {
	config, err := a.configWithoutToken(s)
	if err != nil {
		return err
	}
	config.Certificate = nil // the previous certificate may have expired
	c, err := newClient(config)
	if err != nil {
		return err
	}
	defer c.Close()
	proof, key, err := a.readProof(ctx, s)
	if err != nil {
		return err
	}
	csr, err := createCSR(key, "workload")
	if err != nil {
		return err
	}
	namespace, name := splitName(a.workload.issuer, s.Namespace)
	reply, err := c.Issuers.ExchangeProof(ctx, &warderv1.ExchangeProofRequest{Namespace: namespace, Name: name, Proof: proof, Csr: csr})
	if err != nil {
		hint := "an operator can see why: warder issuer show " + fullName(namespace, name)
		return fmt.Errorf("sign in: %w", withHint(err, client.ErrUnauthenticated, hint))
	}
	certificate, err := newWorkloadCertificate(reply.GetCertificate(), key)
	if err != nil {
		return err
	}
	a.workload.current.Store(certificate)
	return nil
}

func newWorkloadCertificate(issued *warderv1.Certificate, key crypto.Signer) (*workloadCertificate, error) {
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, fmt.Errorf("encode the key: %w", err)
	}
	pairPEM := slices.Concat([]byte(issued.GetChainPem()), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}))
	pair, err := tls.X509KeyPair(pairPEM, pairPEM)
	if err != nil {
		return nil, errorWithHint("report this as a bug of the server", "the new certificate does not match the key: %w", err)
	}
	return &workloadCertificate{Certificate: pair, pairPEM: pairPEM, rootsPEM: []byte(issued.GetCaCertificatePem())}, nil
}

// readProof returns the workload's proof of identity, and the key for the certificate. It caches nothing, because platforms replace
// their tokens and SVIDs.
func (a *app) readProof(ctx context.Context, s settings) (proof string, key crypto.Signer, err error) {
	source := a.workload.proof
	if files, found := strings.CutPrefix(source, svidPrefix); found {
		return readSVID(files)
	}
	if strings.HasPrefix(source, "@") || strings.HasPrefix(source, "env:") {
		proof, err = a.readSecretText("--proof", source)
	} else {
		proof, err = a.fetchPlatformToken(ctx, s, source)
	}
	return proof, a.workload.key, err
}

// fetchPlatformToken gets a token from the source PLATFORM or PLATFORM:AUDIENCE.
func (a *app) fetchPlatformToken(ctx context.Context, s settings, source string) (string, error) {
	platform, audience, _ := strings.Cut(source, ":")
	fetch := map[string]func(context.Context, string, func(string) string) (string, error){
		"github": platformtoken.GitHub, "google": platformtoken.Google, "azure": platformtoken.Azure,
	}[platform]
	if fetch == nil { // do not quote the source: it may be a token
		return "", errorWithHint("give --proof "+proofSources+`; a job of GitHub Actions only needs the permission "id-token: write"`, "--proof is missing or unknown")
	}
	if audience == "" {
		domain, err := clusterTrustDomain(s)
		if err != nil {
			return "", err
		}
		audience = "https://" + domain
	}
	ctx, cancel := context.WithTimeout(ctx, a.flags.timeout)
	defer cancel()
	token, err := fetch(ctx, audience, a.env.Getenv)
	if err != nil {
		return "", errorWithHint("check that the command runs on that platform and has an identity there", "--proof %s: %w", platform, err)
	}
	return token, nil
}

// clusterTrustDomain returns the trust domain of the settings, or else that of the CA certificate.
// It does not ask a node, because the trust domain becomes a token's audience.
// A malicious node could otherwise get tokens for other services.
func clusterTrustDomain(s settings) (string, error) {
	if s.TrustDomain != "" {
		return s.TrustDomain, nil
	}
	authority, err := readCertificate(s.CA)
	if err != nil {
		return "", err
	}
	if len(authority.PermittedURIDomains) != 1 {
		return "", errorWithHint("give --trust-domain", "CA certificate %s names no trust domain", s.CA)
	}
	return authority.PermittedURIDomains[0], nil
}

// readSVID reads an X.509-SVID from the files CERTIFICATE,KEY, or from one file with both. The chain never includes the key.
func readSVID(files string) (chain string, key crypto.Signer, err error) {
	certificateFile, keyFile, _ := strings.Cut(files, ",")
	pair, err := tls.LoadX509KeyPair(certificateFile, cmp.Or(keyFile, certificateFile))
	if err != nil {
		return "", nil, errorWithHint("name two PEM files: --proof svid:CERTIFICATE,KEY", "read the SVID: %w", err)
	}
	for _, der := range pair.Certificate {
		chain += string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
	}
	return chain, pair.PrivateKey.(crypto.Signer), nil
}

// endWorkloadSession signs out after a command, so that many short jobs do not reach their identity's session limit.
// It ignores errors: the key disappears with the process, and the session expires.
func (a *app) endWorkloadSession(ctx context.Context) {
	if !a.workload.isSignedIn() || a.workload.shared {
		return
	}
	s, _ := a.settings() // the command has already read the settings successfully
	c, err := a.dialWithoutToken(s)
	if err != nil {
		return
	}
	defer c.Close()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), signOutTimeout)
	defer cancel()
	_, _ = c.Identities.EndSession(ctx, &warderv1.EndSessionRequest{})
}
