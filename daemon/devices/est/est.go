// Package est serves Enrollment over Secure Transport (RFC 7030 and RFC 8951) for the profiles of device CAs.
//
// A path names a profile in one of two ways. The second is for clients that know no labels.
//
//	/.well-known/est/NAMESPACE.PROFILE/OPERATION
//	/est/NAMESPACE/PROFILE/.well-known/est/OPERATION
//
// Without a profile in the path, the token or the device's certificate decides. Other requests then use the cluster's oldest profile.
package est

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/netip"
	"slices"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/listener"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/devices/ca"
	"warder/daemon/devices/fleet"
	"warder/keystore/kv"
)

var (
	errPath    = problem.Public(problem.NotFound, "no such EST path: below /.well-known/est/NAMESPACE.PROFILE/, GET cacerts or csrattrs, or POST simpleenroll or simplereenroll")
	errProfile = problem.Public(problem.NotFound, "the path must name a profile, as in /.well-known/est/NAMESPACE.PROFILE/cacerts")
)

// Config configures a Server. Every field is required.
type Config struct {
	DB          *kv.DB
	Access      *access.Pipeline
	Fleet       *fleet.Store
	TrustDomain string
	// TokenEvidence returns an enrolment token as the pipeline verifies it.
	TokenEvidence func(token string) access.Evidence
	// AdmitPublic returns an error if the node does not answer a request that needs no authentication.
	AdmitPublic func(*http.Request) error
	// Explain returns the reason for an error, and a message that is safe to disclose.
	Explain func(error) (warderv1.Reason, string)
	// Observe is called once for every request, with its operation, the reason if it was refused, and its duration.
	Observe func(operation, reason string, took time.Duration)
	Logger  *slog.Logger
}

// Server serves EST. It is safe for concurrent use.
type Server struct {
	cfg          Config
	enrol, renew access.Operation
}

// Paths returns the paths below which a Server answers.
func Paths() []string { return []string{wellKnown, profileFirst} }

// New returns a server. The pipeline must have its [Server.Authenticators].
func New(cfg Config) *Server {
	s := &Server{cfg: cfg}
	operation := access.Operation{Callers: access.Admitted, Limit: ratelimit.Unauthenticated}
	s.enrol, s.renew = operation, operation
	s.enrol.Name, s.enrol.EvidenceInMessage, s.enrol.Resolve = "est/simpleenroll", s.enrolmentEvidence, s.enrolmentTarget
	s.renew.Name, s.renew.EvidenceInMessage, s.renew.Resolve = "est/simplereenroll", renewalEvidence, s.renewalTarget
	s.renew.Asks = access.Asks{access.Needs: {policy.DeviceRenew}}
	return s
}

// Operations returns the rules by which the server authorizes its requests.
func (s *Server) Operations() []*access.Operation { return []*access.Operation{&s.enrol, &s.renew} }

func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	began, reason := time.Now(), "unspecified"
	name, chain, err := s.answer(r)
	if err == nil {
		err = writeCertificates(w, r, chain)
	}
	if err != nil {
		reason = s.cfg.Access.Reason(err)
		WriteError(w, r, err, s.cfg.Explain, s.cfg.Logger)
	}
	s.cfg.Observe("est/"+name, reason, time.Since(began))
}

// answer returns the operation's name for the metrics, and the certificates of the response.
func (s *Server) answer(r *http.Request) (name string, chain [][]byte, err error) {
	asked := parseRequest(r)
	if err := s.interpret(r, asked); err != nil {
		return asked.operation, nil, err
	}
	switch r.Method + " " + asked.operation {
	case "GET cacerts":
		chain, err = s.caCertificates(r, asked)
	case "GET csrattrs": // the profile decides about the certificate's content
	case "POST simpleenroll":
		chain, err = s.issue(r, asked, &s.enrol, func(grant *access.Grant) (pki.Certificate, error) {
			return s.cfg.Fleet.Enrol(r.Context(), grant.Object().(fleet.Application))
		})
	case "POST simplereenroll":
		chain, err = s.issue(r, asked, &s.renew, func(grant *access.Grant) (pki.Certificate, error) {
			return s.cfg.Fleet.Renew(r.Context(), grant.Caller().Principal, grant.Caller().Certificate, asked.csr)
		})
	default:
		return "unknown", nil, errPath
	}
	return asked.operation, chain, err
}

func (s *Server) caCertificates(r *http.Request, asked *request) ([][]byte, error) {
	if err := s.cfg.AdmitPublic(r); err != nil {
		return nil, err
	}
	profile, err := kvread.View(r.Context(), s.cfg.DB, asked.findProfile)
	if err != nil {
		return nil, err
	}
	all, err := s.cfg.Fleet.CACertificates(r.Context(), profile)
	// strongSwan reads the list backwards, and saves only the first root under the name that its user has given. Azure IoT Edge sends
	// no User-Agent either, but has credentials, and needs the issuers in their order.
	if r.UserAgent() == "" && asked.token == "" && len(asked.chain) == 0 {
		slices.Reverse(all)
	}
	return all, err
}

// findProfile returns the profile that the path names, or else the cluster's oldest one.
func (r *request) findProfile(tx *kv.Tx) (ca.Profile, error) {
	if !r.profile.IsZero() {
		return ca.GetProfile(tx, r.namespace, r.profile)
	}
	oldest, found, err := ca.OldestProfile(tx)
	if err == nil && !found {
		err = errProfile
	}
	return oldest, err
}

// issue authorizes a request and runs it. Malformed requests go to the pipeline too, so that they are rate-limited and audited.
func (s *Server) issue(r *http.Request, asked *request, operation *access.Operation, run func(*access.Grant) (pki.Certificate, error)) ([][]byte, error) {
	var malformed error
	asked.csr, malformed = readCSR(r.Body)
	remote, _ := netip.ParseAddrPort(r.RemoteAddr) // always valid for TCP
	grant, err := s.cfg.Access.Authorize(r.Context(), operation, &access.Request{
		ID: listener.RequestID(r.Context()), Remote: remote, Message: asked, Validate: func() error { return malformed },
	})
	if err != nil {
		return nil, err
	}
	defer grant.Release()
	issued, err := run(grant)
	return [][]byte{issued.DER}, err // the issuers are the answer to cacerts (RFC 7030, section 4.2.3)
}

func (s *Server) enrolmentEvidence(message any) access.Evidence {
	if asked := message.(*request); asked.token != "" {
		return s.cfg.TokenEvidence(asked.token)
	}
	return evidence{byManufacturer, message.(*request)}
}

func renewalEvidence(message any) access.Evidence { return evidence{byDeviceCA, message.(*request)} }

func (s *Server) enrolmentTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	asked := message.(*request)
	if !asked.namespace.IsZero() && asked.namespace != caller.Principal.Namespace {
		return access.Target{}, fmt.Errorf("%w: the token is for the namespace %s", access.ErrForeign, caller.Principal.Namespace)
	}
	application, byCertificate := caller.Proof.(fleet.Application)
	if !byCertificate {
		application = fleet.Application{Device: caller.Principal, Token: asked.token, Profile: asked.profile, NeedsProfile: true}
	}
	application.CSR = asked.csr
	return s.cfg.Fleet.EnrolmentTarget(ctx, application)
}

func (s *Server) renewalTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	target := access.Target{Resource: caller.OwnResource(policy.Device), Renewal: true}
	return target, s.cfg.Fleet.CheckRenewal(ctx, caller.Principal, caller.Certificate, message.(*request).csr)
}
