package devices

import (
	"context"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"time"

	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/devices/ca"
	"warder/daemon/devices/delegation"
	"warder/daemon/devices/est"
	"warder/daemon/secrets/signingkey"
	"warder/keystore"
	"warder/keystore/kv"
)

const pemType = "application/x-pem-file"

var errNoDocument = problem.Public(problem.NotFound, "no such public document")

// documents serves what anyone may read. Its requests are rate-limited, but neither authorized nor audited.
type documents struct {
	node      *feature.Node
	keys      *signingkey.Keys
	cas       *ca.Store
	delegated *delegation.Service
}

// document returns the document for the rest of a path.
type document func(ctx context.Context, rest string) (contentType string, body []byte, err error)

// admit refuses a request if the node may be out of date. It could then miss a revocation.
func (d documents) admit(r *http.Request) error {
	remote, _ := netip.ParseAddrPort(r.RemoteAddr) // always valid for TCP
	if err := d.node.Access.Limiter.AllowAddress(remote.Addr(), ratelimit.Unauthenticated); err != nil {
		return err
	}
	if err := d.node.Access.CheckNodeHealthy(); err != nil {
		return err
	}
	return d.node.Access.CacheError()
}

func (d documents) route(path string, get document) feature.Route {
	return feature.Route{Path: path, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		began, reason := time.Now(), "unspecified"
		var contentType string
		var body []byte
		err := d.admit(r)
		if err == nil && r.Method != http.MethodGet && r.Method != http.MethodHead {
			err = errNoDocument
		}
		if err == nil {
			contentType, body, err = get(r.Context(), strings.TrimPrefix(r.URL.Path, path))
		}
		if err == nil {
			est.Write(w, http.StatusOK, contentType, body)
		} else {
			reason = rpc.ReasonText(err)
			est.WriteError(w, r, err, rpc.PublicReasonAndMessage, d.node.Logger)
		}
		d.node.Observe(path, reason, time.Since(began))
	})}
}

// authority serves NAMESPACE/NAME.pem, NAMESPACE/NAME.crl and NAMESPACE/NAME.issuers.
func (d documents) authority(ctx context.Context, rest string) (string, []byte, error) {
	rest, kind, _ := strings.Cut(rest, ".")
	namespace, name, err := identity.ParseFullName(rest)
	if err != nil || !slices.Contains([]string{"pem", "crl", "issuers"}, kind) {
		return "", nil, errNoDocument
	}
	if kind == "issuers" {
		return d.issuers(ctx, namespace, name)
	}
	if kind == "crl" {
		list, err := d.cas.CRL(ctx, namespace, name)
		return "application/pkix-crl", list, err
	}
	authority, err := d.cas.Get(ctx, namespace, name)
	if err == nil {
		_, err = authority.Certificate()
	}
	return pemType, pki.EncodePEM(authority.Chain...), err
}

// issuers serves the names of a CA and of those that have replaced it, one on each line.
func (d documents) issuers(ctx context.Context, namespace, name identity.Name) (_ string, text []byte, _ error) {
	all, err := kvread.View(ctx, d.node.DB, func(tx *kv.Tx) ([]ca.CA, error) { return ca.WithSuccessors(tx, namespace, name, d.node.Clock()) })
	for _, issuer := range all {
		text = fmt.Appendf(text, "%s/%s\n", namespace, issuer.Name)
	}
	return "text/plain; charset=utf-8", text, err
}

// clusterCA serves ca.pem, for clients that have no certificate to renew.
func (d documents) clusterCA(ctx context.Context, rest string) (string, []byte, error) {
	if rest != "ca.pem" {
		return "", nil, errNoDocument
	}
	roots, err := d.node.Authority.RootsPEM(ctx)
	return pemType, roots, err
}

// publicKeys serves the public keys of a key's versions that verifiers may trust, the newest first.
func (d documents) publicKeys(ctx context.Context, rest string) (_ string, text []byte, _ error) {
	namespace, name, err := identity.ParseFullName(rest)
	if err != nil {
		return "", nil, errNoDocument
	}
	key, err := d.keys.Get(ctx, namespace, name)
	if errors.Is(err, keystore.ErrNotFound) || err == nil && !key.Spec.Published {
		err = errNoDocument
	}
	for _, version := range slices.Backward(key.Versions) {
		if version.IsPublished() {
			text = append(text, pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: version.Public})...)
		}
	}
	return pemType, text, err
}

func (d documents) trust(ctx context.Context, rest string) (string, []byte, error) {
	if d.node.Withhold != nil { // verifiers would take the file for newer than the original's, and forget its revocations
		return "", nil, d.node.Withhold
	}
	namespace, err := identity.ParseName(rest)
	if err != nil {
		return "", nil, err
	}
	return asJSON(d.delegated.Trust(ctx, namespace))
}

func (d documents) time(ctx context.Context, nonce string) (string, []byte, error) {
	return asJSON(d.node.Authority.SignTime(ctx, nonce))
}

func asJSON(value any, err error) (string, []byte, error) {
	if err != nil {
		return "", nil, err
	}
	text, err := json.Marshal(value)
	return "application/json", append(text, '\n'), err
}
