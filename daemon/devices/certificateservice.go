package devices

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"warder/api/verify"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/review"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/devices/ca"
	"warder/daemon/devices/hostname"
	"warder/internal/durationtext"
	"warder/internal/slicesx"
	"warder/keystore/kv"
)

type certificateService struct {
	db       *kv.DB
	cas      *ca.Store
	clock    func() time.Time
	lister   *rpc.Lister
	policies *policy.Store
}

func newCertificateService(s certificateService) *rpc.Service {
	return rpc.NewService[warderv1connect.CertificateServiceHandler](warderv1connect.RegisterCertificateServiceHandler, s, rpc.Rows{
		"IssueServiceCertificate": {
			Action: policy.CertificateIssue, Callers: access.Registered, Limit: ratelimit.Write, Resolve: s.orderTarget,
		},
		"RevokeServiceCertificate": {
			Action: policy.CertificateRevoke, Callers: access.Registered, Limit: ratelimit.Write, Resolve: s.certificateTarget,
		},
		"ListServiceCertificates": {Action: deviceRead, Callers: access.Registered, Limit: ratelimit.Read, Resolve: rpc.NamespaceTarget},
	})
}

// parseOrder returns the key and the names of a request.
func parseOrder(request *warderv1.IssueServiceCertificateRequest) (o ca.ServiceOrder, err error) {
	if o.PublicKey, err = x509.ParsePKIXPublicKey(request.GetPublicKey()); err != nil {
		return o, fmt.Errorf("%w: public_key is not a SubjectPublicKeyInfo", rpc.ErrField)
	}
	if err := pki.CheckKey(o.PublicKey); err != nil {
		return o, err
	}
	if o.CommonName, o.AltNames, err = parseNames(request); err != nil {
		return o, fmt.Errorf("%w: %w", rpc.ErrField, err)
	}
	switch {
	case len(o.Names()) == 0:
		return o, fmt.Errorf("%w: a certificate needs a name", rpc.ErrField)
	case len(o.CommonName) > ca.MaxCommonName:
		return o, fmt.Errorf("%w: a common name has at most %d characters", rpc.ErrField, ca.MaxCommonName)
	}
	return o, nil
}

func parseNames(request *warderv1.IssueServiceCertificateRequest) (common string, others []string, err error) {
	for _, text := range request.GetDnsNames() {
		name, err := hostname.ParseDNS(text)
		if err != nil {
			return "", nil, err
		}
		others = slicesx.AppendNew(others, name)
	}
	for _, text := range request.GetIpAddresses() {
		name, err := hostname.ParseIP(text)
		if err != nil {
			return "", nil, err
		}
		others = slicesx.AppendNew(others, name)
	}
	if common = request.GetCommonName(); hostname.IsIP(common) {
		common, err = hostname.ParseIP(common)
	} else if common != "" {
		common, err = hostname.ParseDNS(common)
	}
	return common, others, err
}

// orderTarget makes each name of a certificate one decision of the policies. Only a caller whom they permit learns what the profile
// refuses, or that it is missing.
func (s certificateService) orderTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	request := message.(*warderv1.IssueServiceCertificateRequest)
	at, err := rpc.NamedResource(policy.DeviceProfile, request)
	if err != nil {
		return access.Target{}, err
	}
	o, err := parseOrder(request)
	if err != nil {
		return access.Target{}, err
	}
	o.Holder, o.Lifetime = identity.Creator{Principal: caller.Principal, Epoch: caller.Epoch}, request.GetLifetime().AsDuration()
	refusal := s.db.View(ctx, func(tx *kv.Tx) (err error) {
		if o.Profile, err = ca.GetIssuingProfile(tx, at.Namespace, at.Name, s.clock()); err != nil {
			return err
		}
		if o.Lifetime, err = o.Profile.LifetimeFor(o.Lifetime); err != nil && !request.GetMayShorten() {
			return err
		}
		if err := o.Check(tx); err != nil {
			return err
		}
		o.Serial, err = ca.NewServiceSerial(tx, o.Holder, o.Profile)
		return err
	})
	target := access.Target{Resource: at, Object: o, Check: func(access.Caller) error { return refusal }}
	for _, name := range o.Names() {
		facts := hostname.Facts(name)
		facts["ttl"] = int64((o.Lifetime + time.Second - 1) / time.Second)
		target.Parts = append(target.Parts, facts)
	}
	target.Context = target.Parts[0]
	target.Notes, _ = notesOf(o.Serial, o.Names())

	// Clients make a new key for each attempt, so an approval names the caller's own key. A workload's session has a new one each time too.
	shown := proto.CloneOf(request)
	shown.PublicKey, target.Shown = nil, shown
	if own := caller.Certificate; own != nil && (caller.Principal.Kind == identity.Operator || !caller.SignIn.IsTemporary()) {
		shown.PublicKey = own.RawSubjectPublicKeyInfo
	}
	return target, nil
}

// notesOf describes a certificate for the audit log. hasAll is false if its names are too long for one record.
func notesOf(serial string, names []string) (notes map[string]string, hasAll bool) {
	notes, hasAll = verify.EncodeFreeText(verify.NoteIssuedFor, strings.Join(names, " "))
	notes[verify.NoteSerial] = serial
	return notes, hasAll
}

func (s certificateService) IssueServiceCertificate(
	ctx context.Context, request *warderv1.IssueServiceCertificateRequest,
) (*warderv1.IssueServiceCertificateResponse, error) {
	o := rpc.AuthorizedObject[ca.ServiceOrder](ctx)
	if err := recordLongNames(ctx, o); err != nil {
		return nil, err
	}
	issued, chain, err := s.cas.IssueToService(ctx, o)
	if err != nil {
		return nil, err
	}
	response := &warderv1.IssueServiceCertificateResponse{Certificate: fromServiceCertificate(issued), Chain: chain}
	if request.GetLifetime().AsDuration() > o.Lifetime {
		response.Warnings = append(response.Warnings, "the profile has shortened the lifetime to "+durationtext.Format(o.Lifetime))
	}
	return response, nil
}

// recordLongNames writes an audit record for each name, unless the request's own record has them all.
func recordLongNames(ctx context.Context, o ca.ServiceOrder) error {
	if _, hasAll := notesOf(o.Serial, o.Names()); hasAll {
		return nil
	}
	for _, name := range o.Names() {
		step := access.Target{Resource: rpc.AuthorizedResource(ctx), Context: hostname.Facts(name)}
		step.Context[verify.NoteSerial] = o.Serial
		if err := rpc.GrantOf(ctx).RecordStep(ctx, step); err != nil {
			return err
		}
	}
	return nil
}

// certificateTarget resolves a serial number to the certificate's profile. Serial numbers cannot be guessed, so whoever may revoke
// any certificate may learn that one is unknown.
func (s certificateService) certificateTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	request := message.(*warderv1.RevokeServiceCertificateRequest)
	target, err := rpc.NamespaceTarget(ctx, caller, request)
	if err != nil {
		return access.Target{}, err
	}
	if err := s.db.Barrier(ctx); err != nil { // another node may just have issued it
		return access.Target{}, err
	}
	c, err := kvread.View(ctx, s.db, func(tx *kv.Tx) (ca.ServiceCertificate, error) {
		return ca.GetServiceCertificate(tx, target.Resource.Namespace, request.GetSerial())
	})
	if err != nil {
		target.MayKnowError = s.mayRevokeAny
		return target, err
	}
	target.Resource, target.Context = profileOf(c), map[string]any{"own": c.Holder == caller.Principal}
	target.Notes, _ = notesOf(c.Serial, c.Names)
	return target, nil
}

func (s certificateService) mayRevokeAny(caller access.Caller) bool {
	asked := policy.Question{Request: caller.PolicyRequest(policy.CertificateRevoke, policy.Resource{}, nil), OnlyScope: true}
	return len(s.policies.Current().Estimate(asked).Permits) > 0
}

func profileOf(c ca.ServiceCertificate) policy.Resource {
	return policy.Resource{Type: policy.DeviceProfile, Namespace: c.Namespace, Name: c.Profile}
}

func (s certificateService) RevokeServiceCertificate(
	ctx context.Context, request *warderv1.RevokeServiceCertificateRequest,
) (*warderv1.RevokeServiceCertificateResponse, error) {
	revoked, err := s.cas.RevokeServiceCertificate(ctx, rpc.AuthorizedResource(ctx).Namespace, request.GetSerial())
	if err != nil {
		return nil, err
	}
	return &warderv1.RevokeServiceCertificateResponse{Certificate: fromServiceCertificate(revoked)}, nil
}

func (s certificateService) list(ctx context.Context, namespace identity.Name) ([]ca.ServiceCertificate, error) {
	all, err := kvread.View(ctx, s.db, func(tx *kv.Tx) ([]ca.ServiceCertificate, error) { return ca.ListServiceCertificates(tx, namespace) })
	now := s.clock()
	return slices.DeleteFunc(all, func(c ca.ServiceCertificate) bool { return now.After(c.NotAfter) }), err
}

func (s certificateService) ListServiceCertificates(
	ctx context.Context, request *warderv1.ListServiceCertificatesRequest,
) (*warderv1.ListServiceCertificatesResponse, error) {
	namespace := rpc.AuthorizedResource(ctx).Namespace
	serials, next, err := s.lister.Page(namespace.String(), request.GetPageSize(), request.GetPageToken(), func() ([]string, error) {
		all, err := s.list(ctx, namespace)
		return slicesx.Map(all, func(c ca.ServiceCertificate) string { return c.Serial }), err
	})
	if err != nil {
		return nil, err
	}
	response := &warderv1.ListServiceCertificatesResponse{NextPageToken: next}
	return response, s.db.View(ctx, func(tx *kv.Tx) error {
		for _, serial := range serials {
			c, err := ca.GetServiceCertificate(tx, namespace, serial)
			if err == nil {
				response.Certificates = append(response.Certificates, fromServiceCertificate(c))
			} else if !errors.Is(err, ca.ErrNoCertificate) { // it can expire between two pages
				return err
			}
		}
		return nil
	})
}

func fromServiceCertificate(c ca.ServiceCertificate) *warderv1.ServiceCertificate {
	return &warderv1.ServiceCertificate{
		Serial: c.Serial, Profile: c.Profile.String(), Ca: c.CA.String(), Holder: rpc.FromPrincipal(c.Holder), Names: c.Names,
		IssuedAt: rpc.Timestamp(c.Time), NotAfter: rpc.Timestamp(c.NotAfter), RevokedAt: rpc.Timestamp(c.Revoked), OnHold: c.OnHold,
	}
}

// holdings returns the certificates of all namespaces that are valid, or only on hold.
func (s certificateService) holdings(ctx context.Context) (all []review.Holding, _ error) {
	certificates, err := s.list(ctx, identity.Name{})
	now := s.clock()
	for _, c := range certificates {
		if !c.IsEnded(now) {
			all = append(all, review.Holding{
				Holder: c.Holder, Action: policy.CertificateIssue, Resource: profileOf(c), Issued: c.Time, Expires: c.NotAfter,
				Kind: "certificate", Part: c.Serial, Next: "warder identity revoke " + c.Holder.String(),
			})
		}
	}
	return all, err
}
