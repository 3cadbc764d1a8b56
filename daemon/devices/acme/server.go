package acme

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"mime"
	"net/http"
	"net/netip"
	"strings"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/listener"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/devices/ca"
	"warder/daemon/devices/hostname"
	"warder/internal/slicesx"
	"warder/keystore/kv"
)

// Path begins every URL: /acme/NAMESPACE/PROFILE/OPERATION, and for some operations /ID.
const Path = "/acme/"

const maxBody = 32 << 10

// The operations that are not treated like the others.
const (
	newAccount        = "new-account"
	revokeCertificate = "revoke-cert"
)

// Config configures a Server. Every field is required.
type Config struct {
	Access *access.Pipeline
	// AdmitPublic limits the rate of a request's address, and returns an error if the node may be out of date.
	AdmitPublic func(*http.Request) error
	// Explain returns the reason for an error, and a message that is safe to disclose.
	Explain func(error) (warderv1.Reason, string)
	// Observe is called once for every request, with its operation, the reason if it was refused, and its duration.
	Observe func(operation, reason string, took time.Duration)
	Logger  *slog.Logger
}

// Server serves ACME. It is safe for concurrent use.
type Server struct {
	cfg        Config
	store      *Store
	operations map[string]operation
}

// operation answers the signed requests for one kind of URL.
type operation struct {
	// names, if set, returns the names for which the request needs the action acme.order.
	names func(context.Context, *request) ([]string, error)
	run   func(context.Context, *request) (response, error)
}

// NewServer returns a server. The pipeline must have its [Server.Authenticator].
func NewServer(store *Store, cfg Config) *Server {
	return &Server{cfg, store, map[string]operation{
		newAccount: {run: store.newAccount}, "account": {run: store.updateAccount}, "key-change": {run: store.changeKey}, "orders": {run: store.listOrders},
		"new-order": {orderedNames, store.newOrder}, "order": {run: store.showOrder}, "authorization": {run: store.authorization},
		"finalize": {store.namesToFinalize, store.finalize}, "certificate": {run: store.download}, revokeCertificate: {run: store.revokeCertificate},
		"challenge": {run: store.challenge},
	}}
}

// request is a request with what the server has found out about it so far.
type request struct {
	profile       ca.Profile
	operation, id string
	url, base     string // base is the profile's URL at the host that the client has called, with a final slash
	message       *message

	// Authentication sets these fields.
	caller       access.Caller
	nonceExpires time.Time
	account      Account // zero if the request has a new key, or that of a certificate
	binding      string  // the ID of the binding that admits a new key

	names []string
	grant *access.Grant
}

type object = map[string]any

type response struct {
	status   int
	location string
	up       string // the URL of a challenge's authorization
	body     object
	chain    []byte // in PEM; instead of body
}

func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	began, reason, q := time.Now(), "unspecified", &request{}
	answer, err := s.answer(r, q)
	header, contentType := w.Header(), "application/json"
	if q.base != "" {
		header.Set("Replay-Nonce", newNonce(q.profile, s.store.clock()))
		header.Set("Link", "<"+q.base+`directory>;rel="index"`)
	}
	if answer.location != "" && (err == nil || answer.status == http.StatusConflict) {
		header.Set("Location", answer.location)
	}
	if err != nil {
		reason, contentType, answer = s.cfg.Access.Reason(err), "application/problem+json", s.describe(r.Context(), header, err)
	}
	if answer.up != "" {
		header.Add("Link", "<"+answer.up+`>;rel="up"`)
	}
	body := answer.chain
	if answer.body != nil {
		body, _ = json.Marshal(answer.body) // it has only texts, numbers and times
		header.Set("Content-Type", contentType)
	} else if body != nil {
		header.Set("Content-Type", "application/pem-certificate-chain")
	}
	w.WriteHeader(answer.status)
	_, _ = w.Write(body) // an error means that the caller has disconnected
	s.cfg.Observe(s.nameOf(q), reason, time.Since(began))
}

// nameOf returns a request's method for the audit log and the metrics.
func (s *Server) nameOf(q *request) string {
	if s.operations[q.operation].run == nil {
		return "acme/public"
	}
	return "acme/" + q.operation
}

func (s *Server) answer(r *http.Request, q *request) (response, error) {
	if err := s.cfg.AdmitPublic(r); err != nil {
		return response{}, err
	}
	if err := s.locate(r, q); err != nil {
		return response{}, err
	}
	switch isRead := r.Method == http.MethodGet || r.Method == http.MethodHead; {
	case q.operation == "directory" && (isRead || r.Method == http.MethodPost):
		return response{status: http.StatusOK, body: object{
			"newNonce": q.base + "new-nonce", "newAccount": q.base + newAccount, "newOrder": q.base + "new-order", "keyChange": q.base + "key-change",
			"revokeCert": q.base + revokeCertificate, "meta": object{"externalAccountRequired": true},
		}}, nil
	case q.operation == "new-nonce" && r.Method == http.MethodGet:
		return response{status: http.StatusNoContent}, nil
	case q.operation == "new-nonce" && (isRead || r.Method == http.MethodPost):
		return response{status: http.StatusOK}, nil
	case s.operations[q.operation].run == nil:
		return response{}, errPath
	case r.Method != http.MethodPost:
		return response{}, errMethod
	}
	if err := s.authorize(r, q); err != nil {
		return response{}, err
	}
	defer q.grant.Release()
	return s.operations[q.operation].run(r.Context(), q)
}

// locate finds the profile and the operation that a request's path names.
func (s *Server) locate(r *http.Request, q *request) (err error) {
	parts := append(strings.SplitN(strings.TrimPrefix(r.URL.Path, Path), "/", 4), "", "", "")
	namespace, namespaceErr := identity.ParseName(parts[0])
	name, nameErr := identity.ParseName(parts[1])
	q.operation, q.id = parts[2], parts[3]
	if namespaceErr != nil || nameErr != nil || len(q.id) > 100 {
		return errPath
	}
	if err := s.store.db.Barrier(r.Context()); err != nil { // the client's last request may have reached another node
		return err
	}
	q.profile, err = kvread.View(r.Context(), s.store.db, func(tx *kv.Tx) (ca.Profile, error) { return getProfile(tx, namespace, name) })
	if err == nil {
		q.url, q.base = "https://"+r.Host+r.URL.RequestURI(), fmt.Sprintf("https://%s%s%s/%s/", r.Host, Path, namespace, name)
	}
	return err
}

// authorize reads a signed request, and passes it through the pipeline.
func (s *Server) authorize(r *http.Request, q *request) (err error) {
	remote, _ := netip.ParseAddrPort(r.RemoteAddr) // always valid for TCP
	incoming := &access.Request{ID: listener.RequestID(r.Context()), Remote: remote, Message: q}
	if q.message, err = readMessage(r); err != nil {
		return s.cfg.Access.Refuse(r.Context(), s.nameOf(q), incoming, err)
	}
	incoming.Evidence = q
	rules := &access.Operation{Name: s.nameOf(q), Callers: access.Registered, Limit: ratelimit.Write, Resolve: s.resolve, Open: true}
	if s.operations[q.operation].names != nil {
		rules.Action, rules.Open = policy.ACMEOrder, false
	}
	q.grant, err = s.cfg.Access.Authorize(r.Context(), rules, incoming)
	if errors.Is(err, access.ErrDenied) {
		for _, name := range q.names {
			if !s.cfg.Access.Policies.Current().Decide(q.caller.PolicyRequest(policy.ACMEOrder, q.resource(), hostname.Facts(name))).Allow {
				return fmt.Errorf("%w %s to %s", errDenied, name, q.caller.Principal)
			}
		}
	}
	return err
}

func readMessage(r *http.Request) (*message, error) {
	if mediaType, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type")); mediaType != "application/jose+json" {
		return nil, errContentType
	}
	data, err := io.ReadAll(io.LimitReader(r.Body, maxBody+1))
	if len(data) > maxBody {
		return nil, errTooLarge
	} else if err != nil {
		return nil, fmt.Errorf("%w: the body is incomplete", errMalformed)
	}
	return parseMessage(data, accountAlgorithms)
}

func (q *request) resource() policy.Resource {
	return policy.Resource{Type: policy.DeviceProfile, Namespace: q.profile.Namespace, Name: q.profile.Name}
}

// resolve makes each name of an order one decision of the policies.
func (s *Server) resolve(ctx context.Context, _ access.Caller, message any) (_ access.Target, err error) {
	q := message.(*request)
	target := access.Target{Resource: q.resource()}
	findNames := s.operations[q.operation].names
	if findNames == nil {
		return target, nil
	}
	if q.names, err = findNames(ctx, q); err != nil {
		return access.Target{}, err
	}
	target.Parts = slicesx.Map(q.names, hostname.Facts)
	target.Context = target.Parts[0]
	target.Check = func(access.Caller) error {
		return s.store.db.View(ctx, func(tx *kv.Tx) error { return CheckNoNode(tx, q.names) })
	}
	return target, nil
}
