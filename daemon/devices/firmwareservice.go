package devices

import (
	"context"
	"crypto/x509"
	"fmt"
	"math"
	"time"

	"warder/api/verify"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/devices/firmware"
	"warder/daemon/secrets"
	"warder/daemon/secrets/signingkey"
	"warder/internal/devicecert"
	"warder/internal/mcuboot"
)

// maxImageRequest is the largest request with an image, in bytes. The image has 16 MiB, and a third more in JSON.
const maxImageRequest = 22 << 20

type firmwareService struct {
	keys   *signingkey.Keys
	signer *firmware.Signer
	clock  func() time.Time
	lister *rpc.Lister
}

func newFirmwareService(keys *signingkey.Keys, signer *firmware.Signer, clock func() time.Time) *rpc.Service {
	s := firmwareService{keys, signer, clock, rpc.NewLister()}
	sign := func(resolve rpc.TargetResolver, approvals access.Approvals) access.Operation {
		return access.Operation{Action: policy.KeySign, Callers: access.Registered, Limit: ratelimit.Write, NeedsToken: true, Resolve: resolve, Approvals: approvals}
	}
	byName := rpc.TargetByName(policy.Key)
	return rpc.NewService[warderv1connect.FirmwareServiceHandler](warderv1connect.RegisterFirmwareServiceHandler, s, rpc.Rows{
		"SignImage": sign(s.imageTarget, nil), "CreateSigningGrant": sign(s.grantTarget, nil), "SignWithGrant": sign(s.useTarget, signer),
		"ListSignatures": {Action: policy.KeyRead, Callers: access.Registered, Limit: ratelimit.Read, NeedsToken: true, Resolve: byName},
		"ResetImageVersion": {
			Action: keyResetVersion, Callers: access.Registered, Limit: ratelimit.Admin, Resolve: byName,
			Judge: access.Loosens("lets the key sign lower versions again"), JudgedFields: 2,
		},
		"CertifyKey": {
			Action: keyCertify, Callers: access.Registered, Limit: ratelimit.Admin, Resolve: byName,
			Judge: access.Loosens("makes devices trust the key"), JudgedFields: 10,
		},
	}).WithLargeRequests(maxImageRequest, "SignImage")
}

func checkPurpose(key signingkey.Key) error {
	if key.Spec.Purpose != signingkey.PurposeFirmware {
		return firmware.ErrPurpose
	}
	return nil
}

// addSigning is [secrets.AddSigning] for a firmware key. The result of check reaches only a caller whom the policies permit.
func addSigning(target *access.Target, level signingkey.Level, digest []byte, check func() error) {
	secrets.AddSigning(target, level)
	key, checkOwner := target.Object.(signingkey.Key), target.Check
	if digest != nil {
		target.Notes[verify.NoteDigest] = fmt.Sprintf("%x", digest)
	}
	target.Check = func(caller access.Caller) error {
		if err := checkOwner(caller); err != nil {
			return err
		}
		if err := checkPurpose(key); err != nil {
			return err
		}
		return check()
	}
}

// newRecord returns the part of a key's history entry that describes the request.
func newRecord(ctx context.Context) *signingkey.Signed {
	return &signingkey.Signed{Signer: rpc.CallerOf(ctx).Principal, Approval: rpc.GrantOf(ctx).Approval()}
}

var imageSchemes = map[warderv1.ImageScheme]mcuboot.Scheme{
	warderv1.ImageScheme_IMAGE_SCHEME_SHA384: mcuboot.SHA384,
	warderv1.ImageScheme_IMAGE_SCHEME_SHA512: mcuboot.SHA512,
	warderv1.ImageScheme_IMAGE_SCHEME_PURE:   mcuboot.Pure,
}

func (s firmwareService) imageTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	target, err := secrets.KeyTarget(ctx, s.keys, caller, message)
	if err != nil {
		return target, err
	}
	request := message.(*warderv1.SignImageRequest)
	signatureTLV := uint16(min(request.GetSignatureTlv(), math.MaxUint16)) //nolint:gosec // it is bounded
	image, invalid := firmware.NewImage(target.Object.(signingkey.Key), request.GetImage(), imageSchemes[request.GetScheme()],
		request.GetUpdateBootRecord(), signatureTLV)
	addSigning(&target, signingkey.LevelExact, image.Digest, func() error {
		if invalid != nil {
			return invalid
		}
		return s.signer.CheckImage(ctx, image)
	})
	target.Object, target.Context["image_version"], target.Context["security_counter"] = image, image.Version.String(), int64(image.SecurityCounter)
	return target, nil
}

func (s firmwareService) SignImage(ctx context.Context, _ *warderv1.SignImageRequest) (*warderv1.SignImageResponse, error) {
	image, record := rpc.AuthorizedObject[firmware.Image](ctx), newRecord(ctx)
	signature, err := s.signer.SignImage(ctx, image, record)
	version, _ := image.Key.Signing()
	return &warderv1.SignImageResponse{Signature: signature.Bytes, PublicKey: version.Public, Record: fromRecord(*record), Warnings: image.Key.Warnings()}, err
}

func (s firmwareService) grantTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	target, err := secrets.KeyTarget(ctx, s.keys, caller, message)
	if err == nil {
		addSigning(&target, signingkey.LevelGrant, nil, func() error { return nil })
	}
	return target, err
}

func (s firmwareService) CreateSigningGrant(ctx context.Context, request *warderv1.CreateSigningGrantRequest) (*warderv1.CreateSigningGrantResponse, error) {
	grant := &firmware.Grant{Signed: *newRecord(ctx), Epoch: rpc.CallerOf(ctx).Epoch, Left: request.GetSignatures(), Expires: s.clock().Add(request.GetTtl().AsDuration()).UTC()}
	if end := new(rpc.CallerOf(ctx)).SessionEnd(); !end.IsZero() && grant.Expires.After(end) {
		grant.Expires = end
	}
	grant.Input, grant.Command = request.GetInput(), request.GetCommand()
	key := rpc.AuthorizedObject[signingkey.Key](ctx)
	id, err := s.signer.CreateGrant(ctx, key, grant)
	return &warderv1.CreateSigningGrantResponse{Id: id, ExpiresAt: rpc.Timestamp(grant.Expires), Version: grant.Version, Warnings: key.Warnings()}, err
}

func (s firmwareService) useTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	target, err := secrets.KeyTarget(ctx, s.keys, caller, message)
	if err != nil {
		return target, err
	}
	request := message.(*warderv1.SignWithGrantRequest)
	use := firmware.Use{Key: target.Object.(signingkey.Key), ID: request.GetGrant(), Signer: identity.Creator{Principal: caller.Principal, Epoch: caller.Epoch}, Digest: request.GetDigest()}
	use.Key.SaltLength = int(request.GetSaltLength())
	addSigning(&target, signingkey.LevelGrant, use.Digest, func() error {
		_, err := s.signer.FindGrant(ctx, use)
		return err
	})
	target.Object = use
	return target, nil
}

func (s firmwareService) SignWithGrant(ctx context.Context, _ *warderv1.SignWithGrantRequest) (*warderv1.SignWithGrantResponse, error) {
	signature, err := s.signer.SignWithGrant(ctx, rpc.AuthorizedObject[firmware.Use](ctx))
	return &warderv1.SignWithGrantResponse{Signature: signature.Bytes}, err
}

// authorizedKey returns the firmware key that a request names.
func (s firmwareService) authorizedKey(ctx context.Context) (signingkey.Key, error) {
	at := rpc.AuthorizedResource(ctx)
	key, err := s.keys.Get(ctx, at.Namespace, at.Name)
	if err != nil {
		return key, err
	}
	return key, checkPurpose(key)
}

func (s firmwareService) ListSignatures(ctx context.Context, request *warderv1.ListSignaturesRequest) (*warderv1.ListSignaturesResponse, error) {
	key, err := s.authorizedKey(ctx)
	if err != nil {
		return nil, err
	}
	ids, next, err := s.lister.Page(rpc.AuthorizedResource(ctx).String(), request.GetPageSize(), request.GetPageToken(), func() ([]string, error) { return s.keys.HistoryIDs(ctx, key) })
	response := &warderv1.ListSignaturesResponse{NextPageToken: next, Incomplete: !key.Spec.FullHistory}
	for _, id := range ids {
		record, err := s.keys.HistoryEntry(ctx, key, id)
		if err != nil {
			return nil, err
		}
		response.Records = append(response.Records, fromRecord(record))
	}
	return response, err
}

func fromRecord(r signingkey.Signed) *warderv1.SignatureRecord {
	return &warderv1.SignatureRecord{
		Time: rpc.Timestamp(r.Time), Signer: rpc.FromPrincipal(r.Signer), KeyVersion: r.Version, Level: string(r.Level), Digest: r.Digest, Approval: r.Approval,
		ImageVersion: r.ImageVersion, SecurityCounter: r.SecurityCounter, Input: r.Input, Command: r.Command,
	}
}

func (s firmwareService) ResetImageVersion(ctx context.Context, _ *warderv1.ResetImageVersionRequest) (*warderv1.ResetImageVersionResponse, error) {
	key, err := s.authorizedKey(ctx)
	if err != nil {
		return nil, err
	}
	return &warderv1.ResetImageVersionResponse{}, s.signer.Reset(ctx, key, newRecord(ctx))
}

func (s firmwareService) CertifyKey(ctx context.Context, request *warderv1.CertifyKeyRequest) (*warderv1.CertifyKeyResponse, error) {
	key, err := s.authorizedKey(ctx)
	key.Chosen = request.GetKeyVersion()
	text := request.GetChainPem()
	if err == nil && text == "" {
		text, err = s.selfSign(ctx, key, request)
	} else if err == nil {
		err = s.checkChain(key, text)
	}
	if err == nil && (!request.GetRequest() || request.GetChainPem() != "") {
		text, err = s.keys.StoreCertificate(ctx, key, text, request.GetReplace())
	}
	return &warderv1.CertifyKeyResponse{Pem: text}, err
}

// checkChain refuses another CA's certificate with which devices would refuse the key's signatures.
func (s firmwareService) checkChain(key signingkey.Key, text string) error {
	version, err := key.Signing()
	if err != nil {
		return err
	}
	chain, err := signingkey.ChainOf(version.Public, text)
	if err != nil {
		return err
	}
	if err := devicecert.Chain(chain).CheckSigner(s.clock()); err != nil {
		return fmt.Errorf("%w: %w", signingkey.ErrInput, err)
	}
	return nil
}

func (s firmwareService) selfSign(ctx context.Context, key signingkey.Key, request *warderv1.CertifyKeyRequest) (_ string, err error) {
	template := &x509.Certificate{NotBefore: request.GetNotBefore().AsTime(), NotAfter: time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC)}
	if request.GetNotAfter() != nil {
		template.NotAfter = request.GetNotAfter().AsTime()
	}
	if !template.NotAfter.After(template.NotBefore) || template.NotBefore.Year() < 1950 || template.NotAfter.Year() > 9999 {
		return "", fmt.Errorf("%w: the certificate must begin before it ends, between the years 1950 and 9999", signingkey.ErrInput)
	}
	if template.Subject, err = signingkey.ParseSubject(request.GetSubject(), nil); err != nil {
		return "", err
	}
	if request.GetCodeSigningOnly() {
		template.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageCodeSigning}
	}
	record := newRecord(ctx)
	record.Level = signingkey.LevelCertificate
	return s.keys.SelfSign(ctx, key, template, request.GetRequest(), record)
}
