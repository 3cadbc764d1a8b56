package issuer

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/internal/pkcs10"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// Limits of a proof and of a certificate request, in bytes. They apply before anything is parsed.
const (
	maxProof = 16 << 10
	maxCSR   = 8 << 10
)

// Verified is an accepted proof. Commit [Verified.Redeem] before returning a certificate or a token for the proof.
type Verified struct {
	// Identity is the enabled identity that the proof signs in as.
	Identity registry.Identity
	SignIn   identity.SignIn
	// TTL is the longest time for which the sign-in may last.
	TTL time.Duration

	identities *registry.Registry
	issuer     *Issuer
	link       Link // zero if the issuer has no links
	claims     claims
	key        registry.KeyHash // of the caller
	tokenHash  string           // see hashToken; empty for an X.509-SVID
}

// attempt is what a caller presents.
type attempt struct {
	proof string
	key   registry.KeyHash
	csr   *x509.CertificateRequest // nil for [Store.VerifyToken]; its signature is not checked yet
	// isAtEndpoint means that one of Vault's clients has sent the token. Many of them can send only a pod's default token.
	isAtEndpoint bool
}

// Verify checks a token or an X.509-SVID, with which the caller asks for a certificate. csr is a PKCS #10 request in DER. For a wrong proof, the
// error is [ErrRefused].
func (s *Store) Verify(ctx context.Context, id ID, proof string, csr []byte) (*Verified, error) {
	presented, err := newAttempt(proof, csr)
	if err != nil {
		return nil, err
	}
	return s.verify(ctx, id, presented)
}

func newAttempt(proof string, csr []byte) (attempt, error) {
	if len(csr) > maxCSR {
		return attempt{}, ErrRefused
	}
	request, err := pkcs10.Parse(csr)
	if err != nil {
		return attempt{}, ErrRefused
	}
	return attempt{proof: proof, key: sha256.Sum256(request.RawSubjectPublicKeyInfo), csr: request}, nil
}

// VerifyToken is like Verify for a caller that wants no certificate, as in a token exchange (RFC 8693). It accepts only workloads' tokens.
// key identifies the caller's key, to which Redeem binds a single-use token.
func (s *Store) VerifyToken(ctx context.Context, id ID, token string, key registry.KeyHash) (*Verified, error) {
	return s.verify(ctx, id, attempt{proof: token, key: key})
}

func (s *Store) verify(ctx context.Context, id ID, presented attempt) (*Verified, error) {
	if err := s.cfg.DB.Barrier(ctx); err != nil { // another node may have changed the issuer, or accepted the proof, a moment ago
		return nil, err
	}
	issuer, err := s.Get(ctx, id)
	if errors.Is(err, ErrNotFound) {
		return nil, ErrRefused
	}
	if err != nil {
		return nil, err
	}
	v := &Verified{TTL: issuer.TTL, identities: s.cfg.Identities, issuer: issuer, key: presented.key}
	err = s.checkProof(ctx, v, presented)
	if err == nil {
		err = s.cfg.DB.View(ctx, func(tx *kv.Tx) error {
			if err := v.findIdentity(tx); err != nil {
				return err
			}
			if presented.isAtEndpoint {
				if err := v.checkAudienceAtEndpoint(); err != nil {
					return err
				}
			}
			if err := v.checkIssuedAfterRevocation(s.cfg.Leeway); err != nil {
				return err
			}
			return v.Redeem(tx) // a dry run: View discards the changes
		})
	}
	if err != nil {
		return nil, s.noteRefusal(issuer, err)
	}
	return v, nil
}

// noteRefusal remembers the cause of a refusal for operators, and returns the error.
func (s *Store) noteRefusal(issuer *Issuer, err error) error {
	if refused, ok := errors.AsType[*refusedError](err); ok {
		s.refusals.add(issuer, refused, s.cfg.Clock())
		if refused.check == unknownKey {
			s.unknownKeys.Add(1)
		}
	}
	return err
}

// checkProof checks a proof against v.issuer, and sets v's claims and facts.
func (s *Store) checkProof(ctx context.Context, v *Verified, presented attempt) (err error) {
	preset := v.issuer.Preset
	v.SignIn = identity.SignIn{Method: identity.MethodJWT, Issuer: v.issuer.ID.String(), Time: s.cfg.Clock().UTC()}
	switch {
	case len(presented.proof) > maxProof:
		return refusef("the proof is longer than %d bytes", maxProof)
	case preset == AppRole:
		return refusef("the preset approle accepts only a secret ID, through warder agent vault")
	case presented.csr == nil && (preset == OIDC || preset == SPIFFEX509):
		return refusef("the preset %s needs a certificate request", preset)
	case preset == SPIFFEX509:
		v.SignIn.Method = identity.MethodX509SVID
		v.claims, err = s.verifySVID(ctx, v.issuer, presented)
	default:
		v.claims, v.tokenHash, err = s.verifyJWT(ctx, v.issuer, presented)
	}
	if err != nil {
		return err
	}
	if v.SignIn.Subject = v.claims.text("sub"); !isSubject(v.SignIn.Subject) {
		return refusef("the subject must be printable text of 1 to %d bytes", maxSubject)
	}
	if runs := v.claims.values(presets()[preset].runClaim); len(runs) > 0 {
		v.SignIn.Run = fmt.Sprintf("%.64s", runs[0])
	}
	if preset == OIDC {
		if err := v.checkIDToken(s.cfg.Clock(), s.cfg.Leeway); err != nil {
			return err
		}
	}
	if err := v.claims.checkConditions(v.issuer.Conditions); err != nil {
		return err
	}
	v.SignIn.Groups, err = v.issuer.People.mapGroups(v.claims)
	return err
}

// maxSubject is the longest subject, in bytes (OpenID Connect Core, section 2).
const maxSubject = 255

// isSubject allows more than OpenID's ASCII, because a CI job's subject contains the name of its branch.
func isSubject(text string) bool {
	return text != "" && len(text) <= maxSubject && utf8.ValidString(text) && !strings.ContainsFunc(text, unicode.IsControl)
}

func (v *Verified) findIdentity(tx *kv.Tx) error {
	if !v.issuer.HasLinks() {
		return v.findEnabled(tx, v.issuer.Identity)
	}
	link, err := v.findLink(tx)
	if err != nil {
		return err
	}
	if link == nil {
		return v.findPerson(tx)
	}
	v.link = *link
	return v.findEnabled(tx, link.Identity)
}

func (v *Verified) findEnabled(tx *kv.Tx, principal identity.Principal) (err error) {
	v.Identity, err = registry.EnabledTx(tx, principal)
	if errors.Is(err, registry.ErrNotFound) || errors.Is(err, registry.ErrEpoch) {
		return refusef("the identity %s is disabled or not registered", principal)
	}
	return err
}

// checkIssuedAfterRevocation refuses a proof that a thief can have had when the identity was revoked. The issuer's clock may be
// ahead by leeway, so a proof that states a time within it counts as earlier.
func (v *Verified) checkIssuedAfterRevocation(leeway time.Duration) error {
	revoked := v.Identity.ProofsAfter
	if revoked.IsZero() || v.claims.issued().After(revoked.Add(leeway)) {
		return nil
	}
	const text = "the proof may be from before %s was revoked; it needs one that is issued after %s"
	return refusef(text, v.Identity.Principal, revoked.Add(leeway).Format(time.RFC3339))
}

// usedToken is the record of a single-use token.
type usedToken struct {
	Key     registry.KeyHash `json:"key"`
	Expires time.Time        `json:"expires"`
}

// Redeem binds a single-use token to the caller's key, as part of tx. The same key can use the token again, because a response can get lost.
// Redeem returns [ErrRefused] if another key has already used the token, or if the issuer or the link is gone.
func (v *Verified) Redeem(tx *kv.Tx) error {
	current, err := GetTx(tx, v.issuer.ID)
	if errors.Is(err, ErrNotFound) || err == nil && current.Removing {
		return refusef("the issuer was removed")
	} else if err == nil && current.Registration != v.issuer.Registration {
		return errChanged // no refusal: the new settings may admit the proof too
	}
	if err == nil && v.issuer.HasLinks() {
		err = v.redeemLink(tx)
	}
	if err != nil || !v.issuer.SingleUse {
		return err
	}
	key := kv.K(usedPrefix, v.tokenHash)
	used, err := kvjson.Get[*usedToken](tx, key)
	switch {
	case errors.Is(err, kv.ErrNotFound):
		return kvjson.Put(tx, key, usedToken{v.key, v.claims.time("exp")})
	case err == nil && used.Key != v.key:
		return refusef("the token of %q was already used with another key", v.SignIn.Subject)
	}
	return err
}
