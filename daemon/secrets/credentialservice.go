package secrets

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/grant"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/token"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/product"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets/consumer"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/keycheck"
	"warder/daemon/secrets/rotation"
	"warder/internal/vaultorigin"
	"warder/keystore"
	"warder/keystore/kv"
)

// defaultGrace is the grace period of a rotated credential's previous version if the request sets none.
const defaultGrace = time.Hour

// maxPageBytes keeps a page of credentials or keys below the 4 MiB that gRPC clients accept by default, also in JSON.
const maxPageBytes = 2 << 20

// Exchanges does what the services need for the credentials that are keys of exchanges. It never gets the value of a secret.
type Exchanges interface {
	keycheck.Exchanges
	SigningTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error)
	SignWithCredential(context.Context, *warderv1.SignWithCredentialRequest) (*warderv1.SignWithCredentialResponse, error)
	SignsWithSecret(context.Context, credential.Handle) bool
	DuplicateKeyWarnings(context.Context, credential.Credential, credential.Values) []string
	LoginWarnings(context.Context, credential.Credential) []string
	ExperimentalNote(context.Context, credential.Credential) string
	ForgetAccount(context.Context, credential.Handle) error
}

type credentialService struct {
	Exchanges
	credentials *credential.Store
	policies    *policy.Store
	tokens      *token.Service
	checks      *keycheck.Checker
	consumers   *consumer.Tracker
	sources     *rotation.Store
	clock       func() time.Time
	lister      *rpc.Lister
}

// NewCredentialService returns warder.v1.CredentialService.
func NewCredentialService(
	credentials *credential.Store, exchanges Exchanges, policies *policy.Store, tokens *token.Service, checks *keycheck.Checker,
	consumers *consumer.Tracker, sources *rotation.Store, clock func() time.Time,
) *rpc.Service {
	s := credentialService{exchanges, credentials, policies, tokens, checks, consumers, sources, clock, rpc.NewLister()}
	return rpc.NewService[warderv1connect.CredentialServiceHandler](warderv1connect.RegisterCredentialServiceHandler, s, rpc.Rows{
		"PutCredential": {
			Action: policy.CredentialWrite, Callers: access.Registered, Limit: ratelimit.Write, Resolve: s.newSecretTarget,
			OmitsUnreadFacts: true, Asks: access.Asks{access.Shows: {policy.CredentialRead}, access.MayNeed: {policy.CredentialWrite}},
			Judge: access.Both(judgeProfile, judgeVaultPath), JudgedFields: 20,
		},
		"ListCredentials": {
			Action: policy.CredentialRead, Callers: access.Registered, Limit: ratelimit.Read, NeedsToken: true, Resolve: rpc.NamespaceTarget,
			Asks: access.Asks{access.Shows: {policy.CredentialRead}},
		},
		"ListVaultFolder": {
			Action: policy.CredentialRead, Callers: access.Registered, Limit: ratelimit.Read, NeedsToken: true, Resolve: vaultFolderTarget,
		},
		"GetCredential": {
			Action: policy.CredentialRead, Callers: access.Registered, Limit: ratelimit.Read, NeedsToken: true, Resolve: s.targetWithVaultPath,
			OmitsUnreadFacts: true,
		},
		"RevealCredential": {
			Action: policy.CredentialReveal, Callers: access.Registered, Limit: ratelimit.Read, NeedsToken: true, Resolve: s.revealTarget,
			OmitsUnreadFacts: true, InlineTokenFor: policy.Credential,
		},
		"RevealCredentials": {Open: true, Callers: access.Registered, Limit: ratelimit.Read, Resolve: rpc.OperatorTarget},
		"RotateCredential": {
			Action: policy.CredentialRotate, Callers: access.Registered, Limit: ratelimit.Write, Resolve: s.conditionalTarget,
			Judge: access.Both(access.Both(rotatesSecret, judgeKeptExpiry(clock)), withPresent(clock, judgeReplacement)), JudgedFields: 27,
			OmitsUnreadFacts: true, Asks: access.Asks{
				access.Shows: {policy.CredentialRead}, access.Prepares: {policy.CredentialReveal}, access.MayNeed: {policy.CredentialRotate},
			},
		},
		"SetCredentialEnvironment": {
			Action: policy.CredentialRotate, Callers: access.Registered, Limit: ratelimit.Write, Resolve: rpc.TargetByName(policy.Credential),
			Judge: movesEnvironment, JudgedFields: 3, Product: product.Trading,
		},
		"SignWithCredential": {
			Action: policy.CredentialSign, Callers: access.Registered, Limit: ratelimit.Read, NeedsToken: true, Resolve: s.SigningTarget,
			Asks: access.Asks{access.MayNeed: {policy.CredentialSign, policy.CredentialReveal}}, Product: product.Trading,
		},
		"DestroyCredentialVersion": {
			Action: policy.CredentialDelete, Callers: access.Registered, Limit: ratelimit.Write, Resolve: rpc.TargetByName(policy.Credential),
			Judge: withHistory(clock, judgeDestruction), JudgedFields: 6,
			Asks: access.Asks{access.Shows: {policy.CredentialRead}, access.Prepares: {policy.CredentialReveal}},
		},
		"DeleteCredential": {
			Action: policy.CredentialDelete, Callers: access.Registered, Limit: ratelimit.Write, Resolve: s.conditionalTarget,
			OmitsUnreadFacts: true,
			Judge:            access.Both(judgeDeletion(clock), judgeDeletedSource), JudgedFields: 8,
			Asks: access.Asks{
				access.MayNeed: {rotationConfigure}, access.Shows: {policy.CredentialRead}, access.Prepares: {policy.CredentialReveal},
			},
		},
	}).ForWorkloads("PutCredential", "RotateCredential", "DeleteCredential").
		WithLargeRequests(maxLargeMessage, "PutCredential", "RotateCredential").
		WithSteps(rpc.NewStep(s.RevealCredential)).
		WithFastPaths(rpc.NewFastPath("RevealCredential", s.RevealCredential), rpc.NewFastPath("PutCredential", s.PutCredential), rpc.NewFastPath("SignWithCredential", s.SignWithCredential))
}

// AuthorizedCredential returns the credential that the request may use.
func AuthorizedCredential(ctx context.Context) credential.Handle {
	at := rpc.AuthorizedResource(ctx)
	return credential.Handle{Namespace: at.Namespace, Name: at.Name}
}

func (s credentialService) PutCredential(ctx context.Context, request *warderv1.PutCredentialRequest) (*warderv1.PutCredentialResponse, error) {
	values, err := ToCredentialValues(request.GetFields())
	if err != nil {
		return nil, err
	}
	defer values.Wipe()
	h := AuthorizedCredential(ctx)
	first := credential.Change{Values: values, By: rpc.CallerOf(ctx).Principal, Metadata: toMetadata(request.GetMetadata())}
	first.CopiedFrom, err = s.readOriginal(ctx, request.GetCopiedFrom())
	if err != nil {
		return nil, err
	}
	if source := request.GetCopiedFrom(); len(source.GetPresentTag()) > 0 {
		return &warderv1.PutCredentialResponse{}, s.recordCopy(ctx, source, first)
	}
	if request.GetIfVault() != nil {
		return s.putForVault(ctx, conditionOf(request), first)
	}
	offset, err := s.succeedOrigin(ctx, values)
	if err != nil {
		return nil, err
	}
	first.EndedGrants = new([]grant.Grant)
	stored, err := s.credentials.CreateIn(ctx, h, request.GetProfile(), request.GetEnvironment(), first, s.clock())
	if err != nil {
		return nil, s.explainTakenName(ctx, values.Origin(), err)
	}
	warnings := s.duplicateWarnings(ctx, stored, values)
	if count := len(*first.EndedGrants); count > 0 {
		warnings = append(warnings, fmt.Sprintf("this is a new secret, so the deleted one's grants (%d) have ended; "+
			"run warder secret allow for each reader", count))
	}
	if request.GetCheckKey() {
		warnings = append(warnings, s.checks.CheckNew(ctx, stored.Handle)...)
	}
	warnings = append(warnings, s.LoginWarnings(ctx, stored)...)
	return &warderv1.PutCredentialResponse{Credential: s.fromCredential(ctx, stored), Warnings: warnings, VaultOffset: offset}, nil
}

func (s credentialService) duplicateWarnings(ctx context.Context, stored credential.Credential, values credential.Values) []string {
	if stored.Profile == credential.Static {
		return nil
	}
	return s.DuplicateKeyWarnings(ctx, stored, values)
}

func (s credentialService) ListCredentials(ctx context.Context, request *warderv1.ListCredentialsRequest) (*warderv1.ListCredentialsResponse, error) {
	namespace := rpc.AuthorizedResource(ctx).Namespace
	scope := fmt.Sprint(namespace, " ", request.GetWithoutSecrets())
	names, next, err := s.lister.Page(scope, request.GetPageSize(), request.GetPageToken(), func() (names []string, _ error) {
		catalog, err := s.credentials.Catalog(ctx)
		for _, c := range catalog.In(namespace) {
			if c.Pin.Name != credential.Static || !request.GetWithoutSecrets() {
				names = append(names, c.Handle.Name.String())
			}
		}
		return names, err
	})
	if err != nil {
		return nil, err
	}
	response, size, labels := &warderv1.ListCredentialsResponse{}, 0, s.newLabelFilter(s.policies.Latest(ctx))
	listsKeys := rpc.ListsKeys(ctx)
	for i, name := range names {
		stored, err := s.credentials.Get(ctx, credential.Handle{Namespace: namespace, Name: identity.MustName(name)})
		if errors.Is(err, credential.ErrNotFound) { // deleted since the first page
			continue
		} else if err != nil {
			return nil, err
		}
		if stored.Profile != credential.Static && !listsKeys {
			continue
		}
		message := s.fromCredential(ctx, labels.asListed(ctx, stored))
		if size += proto.Size(message); size > maxPageBytes && i > 0 { // the names of one credential's fields can have 1 MiB in all its versions
			next = s.lister.TokenAfter(names[i-1])
			break
		}
		response.Credentials = append(response.Credentials, message)
	}
	if response.NextPageToken = next; next == "" && request.GetWithOtherNamespaces() {
		response.OtherNamespaces, err = rpc.OtherNamespaces(ctx, policy.CredentialRead, s.credentials.Namespaces)
	}
	return response, err
}

func (s credentialService) GetCredential(ctx context.Context, _ *warderv1.GetCredentialRequest) (*warderv1.GetCredentialResponse, error) {
	stored, err := s.credentials.Get(ctx, AuthorizedCredential(ctx))
	return &warderv1.GetCredentialResponse{Credential: s.fromCredential(ctx, stored)}, err
}

func (s credentialService) RotateCredential(ctx context.Context, request *warderv1.RotateCredentialRequest) (*warderv1.RotateCredentialResponse, error) {
	values, err := ToCredentialValues(request.GetFields())
	if err != nil {
		return nil, err
	}
	defer values.Wipe()
	change := credential.Change{
		Values: values, Keep: request.GetKeepOtherFields(), Remove: request.GetRemoveFields(), From: request.GetKeepFromVersion(),
		Grace: defaultGrace, IsDefaultGrace: request.GetGrace() == nil, NeedsProof: request.GetRequireCheck(),
		KeepsDestination: rpc.CallerOf(ctx).Principal.Kind == identity.Workload,
		IfRevision:       request.IfRevision, By: rpc.CallerOf(ctx).Principal, Metadata: toMetadata(request.GetMetadata()),
	}
	if change.Keep {
		mayRead, _ := mayReveal(ctx, s.credentials, AuthorizedCredential(ctx), change.From)
		change.CannotRead = !mayRead
	}
	if change.From != 0 {
		change.Verify = func(tx *kv.Tx) error { return refuseRevokedLogins(tx, AuthorizedCredential(ctx)) }
	}
	if asked := request.GetGrace(); asked != nil {
		change.Grace = asked.AsDuration()
	}
	if destroysReplaced(request) {
		change.Ending = s.newEnding(ctx, request)
		change.Ending.WithSharing, change.Ending.MustEndAValue = request.GetWithSharingVersions(), request.GetRefuseIfHeld()
	}
	change.InUse, _ = s.consumers.InUse(ctx, AuthorizedCredential(ctx)) // a damaged report must not stop a write
	change.CopiedFrom, err = s.readOriginal(ctx, request.GetCopiedFrom())
	if err != nil {
		return nil, err
	}
	if source := request.GetCopiedFrom(); len(source.GetPresentTag()) > 0 {
		return &warderv1.RotateCredentialResponse{}, s.recordCopy(ctx, source, change)
	}
	var origin vaultorigin.Origin
	if request.GetIfVault() != nil {
		if origin, err = s.continueOrigin(ctx, request, &change); err != nil {
			return nil, err
		}
	}
	var rotated keycheck.Rotation
	switch {
	case len(request.GetVaultPatch()) > 0 && request.GetIfVault() == nil:
		err = fmt.Errorf("%w: vault_patch needs if_vault", rpc.ErrField)
	case len(values)+len(change.Remove)+len(change.VaultPatch) == 0 && change.From == 0:
		err = fmt.Errorf("%w: fields must not be empty", rpc.ErrField)
	case len(change.Remove) > 0 && !change.Keep:
		err = fmt.Errorf("%w: remove_fields needs keep_other_fields", rpc.ErrField)
	case change.From != 0 && !change.Keep:
		err = fmt.Errorf("%w: keep_from_version needs keep_other_fields", rpc.ErrField)
	case request.GetCheckKey() || change.NeedsProof:
		rotated, err = s.checks.Rotate(withCondition(ctx, request), AuthorizedCredential(ctx), change)
	default:
		rotated.Credential, err = s.credentials.AddVersion(withCondition(ctx, request), AuthorizedCredential(ctx), change, s.clock())
	}
	if err != nil {
		return nil, explainRefusal(ctx, change.Ending, err)
	}
	stored, warnings := rotated.Credential, rotated.Warnings
	warnings = append(warnings, s.duplicateWarnings(ctx, stored, values)...)
	warnings = append(warnings, s.inheritedPathWarnings(ctx, stored, values)...)
	warnings = append(warnings, s.LoginWarnings(ctx, stored)...)
	response := &warderv1.RotateCredentialResponse{
		Credential: s.fromCredential(ctx, stored), Warnings: warnings, KeyUnproven: rotated.IsUnproven,
		RestorableUntil: s.replacedUntil(ctx, stored),
	}
	if change.Ending != nil {
		response.Ending = describeEnding(ctx, change.Ending)
	}
	if request.GetIfVault() != nil {
		response.VaultVersion = int64(stored.ActiveVersion()) + origin.Offset()
		response.VaultLabels = fromVaultLabels(origin.CustomMetadata)
	}
	return response, nil
}

func (s credentialService) SetCredentialEnvironment(ctx context.Context, request *warderv1.SetCredentialEnvironmentRequest) (*warderv1.SetCredentialEnvironmentResponse, error) {
	stored, err := s.credentials.SetEnvironment(ctx, AuthorizedCredential(ctx), request.GetEnvironment())
	return &warderv1.SetCredentialEnvironmentResponse{Credential: s.fromCredential(ctx, stored)}, err
}

func (s credentialService) DestroyCredentialVersion(
	ctx context.Context, request *warderv1.DestroyCredentialVersionRequest,
) (*warderv1.DestroyCredentialVersionResponse, error) {
	ending := s.newEnding(ctx, request)
	ending.WithSharing, ending.MustEndAValue = request.GetWithSharingVersions(), request.GetRefuseIfHeld()
	stored, err := s.credentials.Destroy(ctx, AuthorizedCredential(ctx), selectorOf(request), ending, s.clock())
	if err != nil {
		return nil, explainRefusal(ctx, ending, err)
	}
	described := describeEnding(ctx, ending)
	return &warderv1.DestroyCredentialVersionResponse{
		Credential: s.fromCredential(ctx, stored), Ending: described, Warnings: described.GetHolders(),
	}, nil
}

func (s credentialService) DeleteCredential(
	ctx context.Context, request *warderv1.DeleteCredentialRequest,
) (*warderv1.DeleteCredentialResponse, error) {
	how := credential.Deletion{IsFinal: request.GetDestroy(), IfRevision: request.IfRevision}
	how.MustBeUndoable = rpc.CallerOf(ctx).Principal.Kind == identity.Workload
	if how.IsFinal {
		how.Ending = s.newEnding(ctx, request)
	}
	last := &rotation.Record{}
	how.Source = func(tx *kv.Tx) json.RawMessage {
		last, _ = rotation.Load(tx, AuthorizedCredential(ctx)) // a damaged source is deleted too
		return last.Keep()
	}
	until, err := s.credentials.Delete(withCondition(ctx, request), AuthorizedCredential(ctx), how, s.clock())
	if err != nil && !errors.Is(err, credential.ErrNotFound) {
		return nil, explainRefusal(ctx, how.Ending, err)
	}
	if err != nil && request.GetIfVault() != nil { // the name may belong to an exchange's key
		return nil, err
	}
	forgotten := s.ForgetAccount(ctx, AuthorizedCredential(ctx)) // also for a repeated request, because the first may have ended here
	if err != nil {
		return nil, err
	}
	reloaded := s.tokens.ReloadIfChanged(ctx) // ends its leases on this node at once
	response := &warderv1.DeleteCredentialResponse{RestorableUntil: rpc.Timestamp(until)}
	response.Warnings = s.sources.AfterDeletion(ctx, AuthorizedCredential(ctx), last)
	if how.IsFinal {
		response.Ending = describeEnding(ctx, how.Ending)
	}
	return response, kv.WrapPostCommitReadError(errors.Join(forgotten, reloaded))
}

// ToCredentialValues converts the fields of a request. The caller wipes the result.
func ToCredentialValues(fields []*warderv1.SecretField) (credential.Values, error) {
	values := credential.Values{}
	for _, field := range fields {
		if _, twice := values[field.GetName()]; twice {
			return nil, fmt.Errorf("%w: field %q is set twice", rpc.ErrField, field.GetName())
		}
		values[field.GetName()] = keystore.NewSecret(field.GetValue())
	}
	return values, nil
}

func (s credentialService) fromCredential(ctx context.Context, stored credential.Credential) *warderv1.Credential {
	message := &warderv1.Credential{
		Namespace: stored.Handle.Namespace.String(), Name: stored.Handle.Name.String(), Profile: stored.Profile, ProfileVersion: stored.ProfileVersion, Environment: stored.Environment,
		ActiveVersion: stored.ActiveVersion(), Revision: stored.Revision, ExperimentalNote: s.ExperimentalNote(ctx, stored),
		Description: stored.Description, Owner: stored.Owner, ExpiresAt: rpc.Timestamp(stored.Active().Expires),
	}
	for i, version := range stored.Versions {
		if i == 0 {
			message.CreatedAt = rpc.Timestamp(version.Created)
		}
		message.Versions = append(message.Versions, fromCredentialVersion(version))
	}
	return message
}

func fromCredentialVersion(v credential.Version) *warderv1.CredentialVersion {
	return &warderv1.CredentialVersion{
		Number: v.Number, State: versionStates.Wire(v.State), CreatedAt: rpc.Timestamp(v.Created), FieldNames: v.Fields,
		RetiredAt: rpc.Timestamp(v.Retired), DestroyAt: rpc.Timestamp(v.Ends), ExpiresAt: rpc.Timestamp(v.Expires),
	}
}

var versionStates = rpc.Enum[warderv1.VersionState, keystore.State]{
	warderv1.VersionState_VERSION_STATE_ACTIVE:    keystore.Active,
	warderv1.VersionState_VERSION_STATE_RETIRED:   keystore.Retired,
	warderv1.VersionState_VERSION_STATE_DESTROYED: keystore.Destroyed,
}

// maxLargeMessage is the largest request with the fields of a credential. They have 1 MiB, and a third more in JSON.
const maxLargeMessage = 3 << 19
