package fleet

import (
	"cmp"
	"context"
	"crypto"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/admission"
	"warder/daemon/core/requests/product"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/devices/attestation"
	"warder/daemon/devices/ca"
	"warder/daemon/devices/enrolment"
	"warder/daemon/secrets/signingkey"
	"warder/keystore/kv"
)

// Invitation says how a planned enrolment token relates to the inventory.
type Invitation struct {
	IsListed bool // the inventory has the device, with the token's profile
	// IsRoutine means that the token only does what the inventory has planned: the first enrolment of a listed device, without own groups.
	IsRoutine bool
	// KeptGroups are the groups that the token passes on from the device's earlier life, apart from those of its profile.
	KeptGroups []identity.Name
}

// InviteOptions are an operator's choices about an enrolment token that its record does not keep.
type InviteOptions struct {
	ReEnrol       bool // accept a device with a valid certificate
	RevokeEarlier bool // end the device's unused tokens
	DropGroups    bool // remove the device from the groups that are not from its profile; this ends its unused tokens too
}

// PlanInvitation completes the record of an enrolment token from the inventory and the profile. It changes nothing.
func (s *Store) PlanInvitation(ctx context.Context, token *enrolment.Token, o InviteOptions) (planned Invitation, err error) {
	if err := s.cfg.DB.Barrier(ctx); err != nil {
		return planned, err
	}
	err = s.cfg.DB.View(ctx, func(tx *kv.Tx) error {
		r, err := read(tx, token.Device)
		if err != nil {
			return err
		}
		token.Profile = cmp.Or(token.Profile, r.Profile)
		planned.IsListed = !r.Profile.IsZero() && r.Profile == token.Profile
		planned.IsRoutine = planned.IsListed && !r.registered && !r.Revoked && len(token.Groups) == 0
		if r.isSuspended() {
			return fmt.Errorf("%w: %s is suspended; resume it first", ErrNotAdmitted, r.Principal)
		} else if r.state(s.cfg.Clock()) == Active && !o.ReEnrol {
			return fmt.Errorf("%s: %w", r.Principal, ErrEnrolled)
		}
		token.Registered, token.Generation = r.registered, r.Generation
		if len(token.Groups) == 0 && !o.DropGroups {
			planned.KeptGroups, err = r.ownGroups(tx)
			token.Groups = planned.KeptGroups
		}
		if err != nil || token.Profile.IsZero() {
			return err
		}
		profile, err := ca.GetProfile(tx, r.Principal.Namespace, token.Profile)
		if err != nil {
			return err
		}
		token.Groups = slices.Concat(token.Groups, profile.Groups)
		token.ProfileGroups = storableGroups(profile)
		return profile.CheckHolder(r.holder())
	})
	return planned, err
}

// ChoosesProfile reports whether a token has another profile than the inventory's. For a device that the inventory lacks, only a profile for
// servers counts, because devices can enrol without an import.
func ChoosesProfile(tx *kv.Tx, token *enrolment.Token) (bool, error) {
	r, err := read(tx, token.Device)
	if err != nil || token.Profile.IsZero() || token.Profile == r.Profile {
		return false, err
	}
	if r.listed || r.registered {
		return true, nil
	}
	profile, err := ca.GetProfile(tx, token.Device.Namespace, token.Profile)
	if errors.Is(err, ca.ErrNoProfile) { // PlanInvitation refuses the token
		return false, nil
	}
	return profile.Server, err
}

// HasProfiles reports whether a namespace is known to have a profile for devices.
func (s *Store) HasProfiles(ctx context.Context, namespace identity.Name) bool {
	profiles, _ := kvread.View(ctx, s.cfg.DB, func(tx *kv.Tx) ([]ca.Profile, error) { return ca.ListDeviceProfiles(tx, namespace) })
	return len(profiles) > 0
}

// Invite stores a planned enrolment token, and returns its text and expiry time. A new device with a profile joins the inventory.
func (s *Store) Invite(
	ctx context.Context, creator identity.Creator, token enrolment.Token, ttl time.Duration, o InviteOptions,
) (string, time.Time, error) {
	return s.cfg.Tokens.Create(ctx, creator, token, ttl, func(tx *kv.Tx, token *enrolment.Token) error {
		r, err := read(tx, token.Device)
		if err != nil {
			return err
		}
		if o.DropGroups {
			if err := s.dropOwnGroups(tx, r); err != nil {
				return err
			}
		}
		if o.RevokeEarlier || o.DropGroups {
			if err := r.endTokens(tx); err != nil {
				return err
			}
		}
		token.Round = r.TokenRound
		if r.listed || r.registered || token.Profile.IsZero() {
			return nil
		}
		r.Profile = token.Profile
		return r.put(tx)
	})
}

// RevokeTokens ends a device's unused enrolment tokens, whatever its state.
func (s *Store) RevokeTokens(ctx context.Context, p identity.Principal) error {
	return s.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		r, err := readExisting(tx, p)
		if errors.Is(err, ErrNotFound) { // a token without a profile makes no entry that could count its round
			return enrolment.DeleteUnused(tx, p)
		}
		if err != nil {
			return err
		}
		return r.endTokens(tx)
	})
}

func (r *record) endTokens(tx *kv.Tx) error {
	r.TokenRound++
	return r.put(tx)
}

// Application is a request to enrol. The caller has authenticated Device, by Token or by [Store.Identify].
type Application struct {
	Device identity.Principal
	Token  string
	ID     string // from the manufacturer's certificate, if there is no token
	Maker  string // the fingerprint of that manufacturer's CA
	// Profile is required without a token. Otherwise it may be zero, and then the token decides.
	Profile      identity.Name
	NeedsProfile bool // refuse a token without one
	CSR          []byte
	TPM          attestation.Keys
	TPMSecret    []byte

	// EnrolmentTarget sets these fields.
	public  crypto.PublicKey
	key     registry.KeyHash
	planned plan
}

// plan is what an enrolment or renewal will do, as one transaction sees it.
type plan struct {
	record
	profile  ca.Profile // zero for a certificate from the cluster's CA
	groups   []identity.Name
	isRepeat bool   // the device gets its latest answer again
	voucher  string // the next value of [Entry.AdmittedBy]
}

// EnrolmentTarget checks an application and changes nothing. The target's Object is the application for [Store.Enrol].
func (s *Store) EnrolmentTarget(ctx context.Context, a Application) (target access.Target, err error) {
	target.Resource = policy.Resource{Type: policy.Device, Namespace: a.Device.Namespace, Name: a.Device.Name}
	if a.public, a.key, err = pki.VerifyCSR(a.CSR); err != nil {
		return target, err
	}
	a.planned, err = kvread.View(ctx, s.cfg.DB, func(tx *kv.Tx) (plan, error) {
		if a.Token == "" {
			return s.plan(tx, a, nil)
		}
		token, err := s.cfg.Tokens.Find(tx, a.Token) // in the same transaction, because a parallel request may use the token
		if err != nil {
			return plan{}, err
		}
		return s.plan(tx, a, &token)
	})
	target.Object = a
	return target, err
}

// plan decides about an application. token is nil for a manufacturer's certificate.
func (s *Store) plan(tx *kv.Tx, a Application, token *enrolment.Token) (p plan, err error) {
	if p.record, err = read(tx, a.Device); err != nil {
		return p, err
	}
	if token == nil {
		err = s.planByCertificate(tx, a, &p)
	} else {
		err = s.planByToken(tx, a, token, &p)
	}
	if err == nil && p.isSuspended() {
		err = fmt.Errorf("%w: %s is suspended", ErrNotAdmitted, a.Device)
	}
	return p, err
}

func (s *Store) planByToken(tx *kv.Tx, a Application, token *enrolment.Token, p *plan) (err error) {
	p.groups, p.isRepeat, p.voucher = token.Groups, token.Answer != "", ByToken
	switch {
	case token.Device != a.Device, p.isRepeat && (p.Latest.Serial != token.Answer || p.Latest.Key != a.key):
		return admission.ErrEnrolmentRefused
	case p.isRepeat:
		return nil
	case p.registered && !token.Registered:
		return fmt.Errorf("%s: %w", a.Device, ErrEnrolled)
	case token.Generation != p.Generation:
		return fmt.Errorf("%w; the device has enrolled or was revoked since", admission.ErrEnrolmentRefused)
	case token.Round != p.TokenRound:
		return fmt.Errorf("%w; a later token has revoked it", admission.ErrEnrolmentRefused)
	case token.Profile.IsZero() && a.NeedsProfile:
		return fmt.Errorf("%w: the token has no profile: create one with warder device token NAME --profile PROFILE", signingkey.ErrInput)
	case !a.Profile.IsZero() && a.Profile != token.Profile:
		return fmt.Errorf("%w: the token is for the profile %s/%s", signingkey.ErrInput, a.Device.Namespace, token.Profile)
	case token.Profile.IsZero():
		return nil
	}
	if p.profile, err = ca.GetIssuingProfile(tx, a.Device.Namespace, token.Profile, s.cfg.Clock()); err != nil {
		return err
	}
	if token.ProfileGroups != nil {
		p.groups = followProfile(p.groups, token.ProfileGroups, p.profile.Groups)
	}
	if len(p.profile.TPMMakers) == 0 {
		return nil
	}
	p.voucher = findMaker(p.profile.TPMMakers, a.TPM.Endorsement)
	return s.verifier(p.profile, token).Verify(a.TPM, a.TPMSecret, a.public)
}

func (s *Store) verifier(profile ca.Profile, token *enrolment.Token) attestation.Verifier {
	return attestation.Verifier{Makers: ca.Pool(profile.TPMMakers), Seed: append([]byte(profile.ChallengeKey), token.Hash...), Now: s.cfg.Clock()}
}

// ChallengeTPM returns the arguments of TPM2_ActivateCredential for an enrolment. They are empty if its profile demands no TPM.
func (s *Store) ChallengeTPM(ctx context.Context, text string, keys attestation.Keys) (credential, encryptedSecret []byte, err error) {
	token, err := s.cfg.Tokens.Inspect(ctx, text)
	if err != nil || token.Profile.IsZero() {
		return nil, nil, err
	}
	profile, err := kvread.View(ctx, s.cfg.DB, func(tx *kv.Tx) (ca.Profile, error) { return ca.GetProfile(tx, token.Device.Namespace, token.Profile) })
	if err != nil || len(profile.TPMMakers) == 0 {
		return nil, nil, err
	}
	return s.verifier(profile, &token).Challenge(keys)
}

// Enrol issues the device's certificate. Then one transaction uses up the token and registers the device with its key. In this order, a
// failure to issue the certificate does not use up the token. A device that enrols again loses its earlier certificates.
func (s *Store) Enrol(ctx context.Context, a Application) (issued pki.Certificate, err error) {
	switch p := a.planned; {
	case p.isRepeat:
		return pki.ParseIssued(p.Latest.Chain)
	case p.profile.Name.IsZero():
		issued, err = s.cfg.Authority.Issue(ctx, a.CSR, a.Device, pki.DefaultTTL)
	default:
		issued, err = s.cfg.CAs.Issue(ctx, p.profile, p.holder(), a.public)
	}
	if err != nil {
		return issued, err
	}
	var chain [][]byte
	commit := func(tx *kv.Tx, token *enrolment.Token) error {
		p, err := s.plan(tx, a, token)
		if chain = p.Latest.Chain; err != nil || p.isRepeat {
			return err
		}
		if p.holder() != a.planned.holder() || p.profile.CA != a.planned.profile.CA {
			return ErrChanged
		}
		chain = issued.Chain
		if err := product.Require(tx, product.Devices); err != nil {
			return err
		}
		return s.register(tx, p, issued, token)
	}
	if a.Token != "" {
		err = s.cfg.Tokens.Redeem(ctx, a.Token, commit)
	} else {
		err = s.cfg.DB.Update(ctx, func(tx *kv.Tx) error { return commit(tx, nil) })
	}
	if err != nil {
		return pki.Certificate{}, err
	}
	_ = s.cfg.Identities.Reload(ctx) // so that this node knows the device at once; after an error, the registry reloads by itself
	return pki.ParseIssued(chain)
}

// register stores the result of an enrolment.
func (s *Store) register(tx *kv.Tx, p plan, issued pki.Certificate, token *enrolment.Token) (err error) {
	id, needsToken, key := p.ID, p.NeedsToken, registryKey(p.profile, issued)
	if !p.registered {
		_, err = s.cfg.Identities.CreateTx(tx, p.Principal, p.groups, key)
	} else if err = s.endEarlier(tx, &p.record, token); err == nil {
		err = s.cfg.Identities.ChangeTx(tx, p.Principal, func(i *registry.Identity) { i.Groups, i.Keys = p.groups, []registry.Key{key} })
	}
	if err != nil {
		return err
	}
	if token != nil {
		token.Answer = issued.Serial
	} else if err := setID(tx, &p.Entry, id); err != nil {
		return err
	}
	p.ProfileGroups = storableGroups(p.profile)
	p.Profile, p.Revoked, p.NeedsToken, p.Generation = p.profile.Name, false, needsToken, p.Generation+1
	p.AdmittedBy = p.voucher
	if p.AttestedKey = (registry.KeyHash{}); len(p.profile.TPMMakers) > 0 {
		p.AttestedKey = issued.Key
	}
	p.add(p.profile, issued, "")
	return p.put(tx)
}

// endEarlier ends the certificates of a device that enrols again. If all have expired, so have its delegated tokens. Those are then not
// revoked, so that its archived readings still verify. token is nil for a manufacturer's certificate.
func (s *Store) endEarlier(tx *kv.Tx, r *record, token *enrolment.Token) error {
	if r.hasExpired(s.cfg.SteadyClock()) {
		r.Certificates = nil
		return nil
	}
	if r.hasExpired(s.cfg.Clock()) { // the clock may be wrong
		return s.retire(tx, r, Transition{})
	}
	if len(r.known.Keys) == 0 { // its revocation has decided about its readings
		return s.retire(tx, r, Transition{})
	}
	if token != nil && token.KeepsReadings {
		return s.retire(tx, r, Transition{})
	}
	return s.revoke(tx, r, Transition{})
}

func (r *record) hasExpired(now time.Time) bool {
	return r.state(now) == Expired && len(r.validCertificates(now)) == 0
}

func registryKey(profile ca.Profile, issued pki.Certificate) registry.Key {
	if profile.Name.IsZero() {
		return issued.RegistryKey()
	}
	return registry.Key{Hash: issued.Key, Issued: issued.Issued, Ends: issued.NotAfter, DeviceCA: true}
}

// add makes a certificate the device's latest.
func (e *Entry) add(profile ca.Profile, issued pki.Certificate, renews string) {
	e.Latest = answer{Chain: issued.Chain, Serial: issued.Serial, Key: issued.Key, Time: issued.Issued, Renews: renews}
	if !profile.Name.IsZero() {
		hash := sha256.Sum256(issued.DER)
		e.Certificates = append(e.Certificates, certificate{ca.Issued{CA: profile.CA, Serial: issued.Serial, NotAfter: issued.NotAfter}, hash[:]})
	}
}

// planByCertificate admits a device that has never enrolled, or whose certificate has expired.
func (s *Store) planByCertificate(tx *kv.Tx, a Application, p *plan) (err error) {
	if p.profile, err = ca.GetIssuingProfile(tx, a.Device.Namespace, a.Profile, s.cfg.Clock()); err != nil {
		return err
	}
	name, err := nameForID(tx, a.Device.Namespace, a.ID)
	if err != nil {
		return err
	}
	if name != a.Device.Name {
		return ErrChanged
	}
	own, err := p.ownGroups(tx)
	if err != nil {
		return err
	}
	p.groups = slices.Concat(own, p.profile.Groups)
	known, err := findID(tx, a.Device.Namespace, a.ID)
	if err != nil {
		return err
	}
	isListed := p.listed && !p.awaitsImport()
	switch state := p.state(s.cfg.Clock()); {
	case !isListed && p.profile.ListedOnly, isListed && p.Profile != a.Profile:
		return fmt.Errorf("%w: the inventory does not list the ID %q with the profile %s", ErrNotAdmitted, a.ID, a.Profile)
	case p.listed && !strings.EqualFold(p.ID, a.ID), !p.listed && known.isBarred(), state == Revoked:
		return fmt.Errorf("%w: the device with the ID %q was revoked or replaced", ErrNotAdmitted, a.ID)
	case p.NeedsToken:
		return fmt.Errorf("%w: the device with the ID %q needs an enrolment token", ErrNotAdmitted, a.ID)
	case state == Active:
		if p.isRepeat = p.Latest.Key == a.key; !p.isRepeat {
			return fmt.Errorf("%s with the ID %q: %w", a.Device, a.ID, ErrOtherKey)
		}
	}
	p.ID, p.voucher = cmp.Or(p.ID, a.ID), a.Maker
	return nil
}
