package secrets

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/access"
	"warder/daemon/core/identity"
	"warder/daemon/core/policy"
	"warder/daemon/core/problem"
	"warder/daemon/core/ratelimit"
	"warder/daemon/core/rpc"
	"warder/daemon/core/token"
	"warder/daemon/exchange"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
	"warder/daemon/secrets/consumer"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/rotation"
	"warder/daemon/secrets/source"
	"warder/keystore"
	"warder/keystore/kv"
)

// defaultGrace is the grace period of a rotated credential's previous version if the request sets none.
const defaultGrace = time.Hour

// maxPageBytes keeps a page of credentials or keys below the 4 MiB that gRPC clients accept by default, also in JSON.
const maxPageBytes = 2 << 20

var errTooBroad = problem.Public(problem.SignatureTooBroad, "the signed request could be used for more than policy permits")

// Limits are the trading limits and halts, as far as they concern credentials.
type Limits interface {
	// CheckCall returns an error if a caller must not get the signature of a request.
	CheckCall(ctx context.Context, by identity.Principal, of credential.Handle, profile *broker.Profile, call *broker.Call) error
	LimitsFit(context.Context, credential.Handle, *broker.Profile) (bool, error)
	ForgetAccount(context.Context, credential.Handle) error
}

type credentialService struct {
	credentials *credential.Store
	limits      Limits
	policies    *policy.Store
	tokens      *token.Service
	checks      *rotation.Checker
	consumers   *consumer.Tracker
	clock       func() time.Time
	lister      *rpc.Lister
}

// NewCredentialService returns warder.v1.CredentialService.
func NewCredentialService(
	credentials *credential.Store, limits Limits, policies *policy.Store, tokens *token.Service, checks *rotation.Checker,
	consumers *consumer.Tracker, clock func() time.Time,
) *rpc.Service {
	s := credentialService{credentials, limits, policies, tokens, checks, consumers, clock, rpc.NewLister()}
	return rpc.NewService[warderv1connect.CredentialServiceHandler](warderv1connect.NewCredentialServiceHandler, s, rpc.Rows{
		"PutCredential": {
			Action: policy.CredentialWrite, Callers: access.Registered, Limit: ratelimit.Write, Resolve: rpc.TargetByName(policy.Credential),
			Judge: judgeVaultPath, JudgedFields: 13, Asks: access.Asks{access.Shows: {policy.CredentialRead}},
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
			HasVaultPath: true,
		},
		"RevealCredential": {
			Action: policy.CredentialReveal, Callers: access.Registered, Limit: ratelimit.Read, NeedsToken: true, Resolve: s.revealTarget,
			HasVaultPath: true,
		},
		"RotateCredential": {
			Action: policy.CredentialRotate, Callers: access.Registered, Limit: ratelimit.Write, Resolve: rpc.TargetByName(policy.Credential),
			Judge: access.Both(rotatesSecret, withHistory(clock, judgeReplacement)), JudgedFields: 17,
			Asks: access.Asks{access.Shows: {policy.CredentialRead}, access.Prepares: {policy.CredentialReveal}},
		},
		"SetCredentialEnvironment": {
			Action: policy.CredentialRotate, Callers: access.Registered, Limit: ratelimit.Write, Resolve: rpc.TargetByName(policy.Credential),
			Judge: movesEnvironment, JudgedFields: 3,
		},
		"SignWithCredential": {
			Action: policy.CredentialSign, Callers: access.Registered, Limit: ratelimit.Read, NeedsToken: true, Resolve: s.brokerRequestTarget,
			Asks: access.Asks{access.MayNeed: {policy.CredentialSign, policy.CredentialReveal}},
		},
		"DestroyCredentialVersion": {
			Action: policy.CredentialDelete, Callers: access.Registered, Limit: ratelimit.Write, Resolve: rpc.TargetByName(policy.Credential),
			Judge: withHistory(clock, judgeDestruction), JudgedFields: 4,
		},
		"DeleteCredential": {
			Action: policy.CredentialDelete, Callers: access.Registered, Limit: ratelimit.Write, Resolve: rpc.TargetByName(policy.Credential),
			Judge: access.Both(withHistory(clock, judgeDeletion), judgeDeletedSource), JudgedFields: 4,
			Asks: access.Asks{access.MayNeed: {rotationConfigure}},
		},
	}).ForWorkloads("PutCredential", "RotateCredential").WithLargeRequests(maxLargeMessage, "PutCredential", "RotateCredential").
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
	stored, err := s.credentials.CreateIn(rpc.Rejudging(ctx), h, request.GetProfile(), request.GetEnvironment(), first, s.clock())
	if err != nil {
		return nil, s.explainTakenName(ctx, values.Origin(), err)
	}
	warnings := DuplicateKeyWarnings(ctx, s.credentials, stored, values)
	if request.GetCheckKey() {
		warnings = append(warnings, s.checks.CheckNew(ctx, stored.Handle)...)
	}
	warnings = append(warnings, loginWarnings(ctx, s.credentials, stored)...)
	return &warderv1.PutCredentialResponse{Credential: s.fromCredential(ctx, stored), Warnings: warnings}, nil
}

func (s credentialService) ListCredentials(ctx context.Context, request *warderv1.ListCredentialsRequest) (*warderv1.ListCredentialsResponse, error) {
	namespace := rpc.AuthorizedResource(ctx).Namespace
	names, next, err := s.lister.Page(namespace.String(), request.GetPageSize(), request.GetPageToken(), func() ([]string, error) { return s.credentials.Names(ctx, namespace) })
	if err != nil {
		return nil, err
	}
	response, size, rules := &warderv1.ListCredentialsResponse{}, 0, s.policies.Latest(ctx)
	for i, name := range names {
		stored, err := s.credentials.Get(ctx, credential.Handle{Namespace: namespace, Name: identity.MustName(name)})
		if errors.Is(err, credential.ErrNotFound) { // deleted since the first page
			continue
		} else if err != nil {
			return nil, err
		}
		message := s.fromCredential(ctx, s.asListed(ctx, rules, stored))
		if size += proto.Size(message); size > maxPageBytes && i > 0 { // the names of one credential's fields can have 1 MiB in all its versions
			next = s.lister.TokenAfter(names[i-1])
			break
		}
		response.Credentials = append(response.Credentials, message)
	}
	if response.NextPageToken = next; next == "" && request.GetWithOtherNamespaces() {
		response.OtherNamespaces, err = s.otherNamespaces(ctx)
	}
	return response, err
}

// otherNamespaces returns the namespaces besides the request's that have credentials, and that the caller may list.
func (s credentialService) otherNamespaces(ctx context.Context) (names []string, err error) {
	if rpc.CallerOf(ctx).Principal.Namespace != policy.SystemNamespace() { // the others cannot leave their namespace
		return nil, nil
	}
	names, err = s.credentials.Namespaces(ctx)
	return slices.DeleteFunc(names, func(name string) bool {
		namespace := identity.MustName(name)
		return namespace == rpc.AuthorizedResource(ctx).Namespace || !rpc.Permits(ctx, policy.CredentialRead, policy.Resource{Type: policy.Namespace, Namespace: namespace})
	}), err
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
	if asked := request.GetGrace(); asked != nil {
		change.Grace = asked.AsDuration()
	}
	var rotated rotation.Rotation
	switch {
	case len(values)+len(change.Remove) == 0 && change.From == 0:
		err = fmt.Errorf("%w: fields must not be empty", rpc.ErrField)
	case len(change.Remove) > 0 && !change.Keep:
		err = fmt.Errorf("%w: remove_fields needs keep_other_fields", rpc.ErrField)
	case change.From != 0 && !change.Keep:
		err = fmt.Errorf("%w: keep_from_version needs keep_other_fields", rpc.ErrField)
	case request.GetCheckKey() || change.NeedsProof:
		rotated, err = s.checks.Rotate(rpc.Rejudging(ctx), AuthorizedCredential(ctx), change)
	default:
		rotated.Credential, err = s.credentials.AddVersion(rpc.Rejudging(ctx), AuthorizedCredential(ctx), change, s.clock())
	}
	if err != nil {
		return nil, err
	}
	stored, warnings := rotated.Credential, rotated.Warnings
	warnings = append(warnings, DuplicateKeyWarnings(ctx, s.credentials, stored, values)...)
	warnings = append(warnings, loginWarnings(ctx, s.credentials, stored)...)
	warnings = append(warnings, s.inheritedPathWarnings(ctx, values)...)
	if dropped := stored.DroppedFields(); len(dropped) > 0 && !request.GetKeepOtherFields() {
		warnings = append(warnings, fmt.Sprintf(`the new version lacks the fields %s; "warder credential update" keeps the fields that you do not give`, strings.Join(dropped, ", ")))
	}
	return &warderv1.RotateCredentialResponse{
		Credential: s.fromCredential(ctx, stored), Warnings: warnings, KeyUnproven: rotated.IsUnproven,
		RestorableUntil: s.replacedUntil(ctx, stored),
	}, nil
}

func (s credentialService) SetCredentialEnvironment(ctx context.Context, request *warderv1.SetCredentialEnvironmentRequest) (*warderv1.SetCredentialEnvironmentResponse, error) {
	stored, err := s.credentials.SetEnvironment(rpc.Rejudging(ctx), AuthorizedCredential(ctx), request.GetEnvironment())
	return &warderv1.SetCredentialEnvironmentResponse{Credential: s.fromCredential(ctx, stored)}, err
}

// SignWithCredential signs the same parsed request that the policies have authorized.
func (s credentialService) SignWithCredential(ctx context.Context, _ *warderv1.SignWithCredentialRequest) (*warderv1.SignWithCredentialResponse, error) {
	call := rpc.AuthorizedObject[*broker.Call](ctx)
	signed, err := s.credentials.Sign(ctx, AuthorizedCredential(ctx), call, s.clock())
	if err != nil {
		return nil, err
	}
	return &warderv1.SignWithCredentialResponse{
		Request: fromBrokerRequest(signed.Request), EndpointClass: exchange.EndpointClasses.Wire(call.Class()), Version: signed.Version,
	}, nil
}

func (s credentialService) DestroyCredentialVersion(ctx context.Context, request *warderv1.DestroyCredentialVersionRequest) (*warderv1.DestroyCredentialVersionResponse, error) {
	h, response := AuthorizedCredential(ctx), &warderv1.DestroyCredentialVersionResponse{}
	before := func(tx *kv.Tx) error {
		r, _ := source.Load(tx, h) // most credentials have none, and a damaged one must not prevent this
		response.Warnings = r.Copies()
		return rpc.GrantOf(ctx).Rejudge(ctx, tx)
	}
	stored, err := s.credentials.Destroy(kv.WithCheck(ctx, before), h, selectorOf(request), s.clock())
	response.Credential = s.fromCredential(ctx, stored)
	return response, err
}

func (s credentialService) DeleteCredential(
	ctx context.Context, request *warderv1.DeleteCredentialRequest,
) (*warderv1.DeleteCredentialResponse, error) {
	how := credential.Deletion{IsFinal: request.GetDestroy(), IfRevision: request.IfRevision}
	last, kept := &source.Record{}, json.RawMessage(nil)
	how.Source = func(tx *kv.Tx) json.RawMessage {
		last, _ = source.Load(tx, AuthorizedCredential(ctx)) // a damaged source is deleted too
		kept = last.Keep(tx)
		return kept
	}
	until, err := s.credentials.Delete(rpc.Rejudging(ctx), AuthorizedCredential(ctx), how, s.clock())
	if err != nil && !errors.Is(err, credential.ErrNotFound) {
		return nil, err
	}
	forgotten := s.limits.ForgetAccount(ctx, AuthorizedCredential(ctx)) // also for a repeated request, because the first may have ended here
	if err != nil {
		return nil, err
	}
	reloaded := s.tokens.ReloadIfChanged(ctx) // ends its leases on this node at once
	response := &warderv1.DeleteCredentialResponse{RestorableUntil: rpc.Timestamp(until), Warnings: last.StillWorking()}
	if kept != nil && !until.IsZero() {
		response.Warnings = append(response.Warnings, "its rotations end; warder secret restore brings its source and schedule back")
	} else if last.Fields != nil {
		response.Warnings = append(response.Warnings, "its source and schedule are deleted for good")
	}
	return response, kv.WrapPostCommitReadError(errors.Join(forgotten, reloaded))
}

// brokerRequestTarget parses the unsigned broker request with the credential's profile, so that policies can check what it would do.
func (s credentialService) brokerRequestTarget(ctx context.Context, _ access.Caller, message any) (access.Target, error) {
	request := message.(*warderv1.SignWithCredentialRequest)
	wanted, err := rpc.NamedResource(policy.Credential, request)
	if err != nil {
		return access.Target{}, err
	}
	found := access.Target{Resource: wanted}
	found.BrokerMethod = strings.TrimPrefix(request.GetRequest().GetMethod().String(), "HTTP_METHOD_")
	found.BrokerPath = access.PathForAudit(request.GetRequest().GetUrl())
	var call *broker.Call
	var name string
	profile, err := s.credentials.Profile(ctx, credential.Handle{Namespace: wanted.Namespace, Name: wanted.Name})
	if err == nil {
		name = profile.Name
		call, err = parseBrokerRequest(profile, request.GetRequest())
	}
	if err != nil {
		found.MayKnowError = func(caller access.Caller) bool {
			return rpc.ReasonOf(err) != problem.NotFound && s.maySign(caller, wanted, name)
		}
		return found, err
	}
	found.Object, found.Context = call, call.PolicyContext()
	found.Check = func(caller access.Caller) error {
		if err := s.checkSignatureReuse(caller, found, call); err != nil {
			return err
		}
		return s.limits.CheckCall(ctx, caller.Principal, credential.Handle{Namespace: wanted.Namespace, Name: wanted.Name}, profile, call)
	}
	return found, nil
}

func parseBrokerRequest(profile *broker.Profile, request *warderv1.HttpRequest) (*broker.Call, error) {
	method, err := httpMethods.Parse(request.GetMethod())
	if err != nil {
		return nil, err
	}
	unsigned := wire.Request{Method: method, URL: request.GetUrl(), Header: http.Header{}, Body: request.GetBody()}
	for _, header := range request.GetHeaders() {
		unsigned.Header.Add(header.GetName(), header.GetValue())
	}
	call, err := profile.Parse(unsigned)
	if err == nil && call.LacksSymbols() { // policies would not see the symbol
		return nil, fmt.Errorf("%w: it names a symbol by its ID; send it through the agent with a lease", wire.ErrMalformed)
	}
	return call, err
}

// checkSignatureReuse refuses to sign a request that could be used for more than policy permits. Depending on the broker, the caller
// can change the parts of the signed request that the signature does not cover, send it to another host, or read the secret in
// it. So the caller needs permission for all of that.
func (s credentialService) checkSignatureReuse(caller access.Caller, target access.Target, signed *broker.Call) error {
	policies, credential, profile := s.policies.Current(), target.Resource, target.Context["broker"]
	if signed.ContainsSecret() {
		if !caller.InScope(policy.CredentialReveal, credential) || !policies.Decide(caller.PolicyRequest(policy.CredentialReveal, credential, nil)).Allow {
			return fmt.Errorf("%w: a signed %s request contains the secret itself, so the caller and its token need the action %s on %s",
				errTooBroad, profile, policy.CredentialReveal, credential)
		}
		return nil
	}
	anyRequest := caller.PolicyRequest(policy.CredentialSign, credential, map[string]any{"broker": profile})
	if policies.PermitsEveryClass(anyRequest, classNames()) {
		return nil
	}
	// If the signature covers method and path, the caller cannot turn a read or cancel request into another kind. Only parameters, such as the symbol, can
	// change.
	harmless := func(open broker.RequestParts) bool {
		class := signed.Class()
		return open&(broker.PartMethod|broker.PartPath) == 0 && (class == broker.ClassRead || class == broker.ClassCancel) &&
			policies.PermitsEveryClass(anyRequest, []string{string(class)})
	}
	if open := signed.UnsignedParts(); open != 0 && !harmless(open) {
		return fmt.Errorf("%w: %s would accept the same signature with another %s, and policies permit the caller only some requests with %s",
			errTooBroad, profile, strings.Join(open.Names(), " or "), credential)
	}
	for _, context := range signed.CrossHostPolicyContexts() {
		if context["class"] == string(signed.Class()) && !policies.HasHostCondition() {
			continue // the decision does not depend on the host
		}
		if !policies.Decide(caller.PolicyRequest(policy.CredentialSign, credential, context)).Allow {
			return fmt.Errorf("%w: %s would also accept the signed request at %s, where no policy permits it", errTooBroad, profile, context["host"])
		}
	}
	return nil
}

// maySign reports whether the caller may sign requests of at least one endpoint class with a credential.
func (s credentialService) maySign(caller access.Caller, credential policy.Resource, profile string) bool {
	for _, class := range classNames() {
		context := map[string]any{
			"broker": profile, "class": class, "host": "", "method": "", "symbol": "", "side": "", "qty": int64(0), "price": int64(0), "quote_qty": int64(0), "notional": int64(0),
		}
		for _, facts := range effectFacts(broker.Class(class)) {
			maps.Copy(facts, context)
			if s.policies.Current().Decide(caller.PolicyRequest(policy.CredentialSign, credential, facts)).Allow {
				return true
			}
		}
	}
	return false
}

// effectFacts returns the combinations of effect and market that a request of a class can have. None of them borrows.
func effectFacts(class broker.Class) (all []map[string]any) {
	if class == broker.ClassCancel {
		return []map[string]any{{"effect": string(trade.Stops)}}
	}
	if class != broker.ClassTrade {
		return []map[string]any{{}}
	}
	for _, effect := range []trade.Effect{trade.Increases, trade.Reduces, trade.Setting, trade.Stops} {
		for _, market := range trade.MarketKinds() {
			all = append(all, map[string]any{"effect": string(effect), "market": string(market), "borrows": false, "leverage": int64(0), "account": "demo"})
		}
	}
	return all
}

// classNames returns the names of all endpoint classes as they are written in policies.
func classNames() []string {
	return rpc.ConvertAll(slices.Collect(maps.Values(exchange.EndpointClasses)), func(class broker.Class) string { return string(class) })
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
		ActiveVersion: stored.ActiveVersion(), Revision: stored.Revision, ExperimentalNote: s.credentials.ExperimentalNote(ctx, stored),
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

var httpMethods = rpc.Enum[warderv1.HttpMethod, string]{
	warderv1.HttpMethod_HTTP_METHOD_GET: http.MethodGet, warderv1.HttpMethod_HTTP_METHOD_POST: http.MethodPost,
	warderv1.HttpMethod_HTTP_METHOD_PUT: http.MethodPut, warderv1.HttpMethod_HTTP_METHOD_PATCH: http.MethodPatch,
	warderv1.HttpMethod_HTTP_METHOD_DELETE: http.MethodDelete,
}

func fromBrokerRequest(signed wire.Request) *warderv1.HttpRequest {
	message := &warderv1.HttpRequest{Method: httpMethods.Wire(signed.Method), Url: signed.URL, Body: signed.Body}
	for _, name := range slices.Sorted(maps.Keys(signed.Header)) {
		for _, value := range signed.Header[name] {
			message.Headers = append(message.Headers, &warderv1.HttpHeader{Name: name, Value: value})
		}
	}
	return message
}

var versionStates = rpc.Enum[warderv1.VersionState, keystore.State]{
	warderv1.VersionState_VERSION_STATE_ACTIVE:    keystore.Active,
	warderv1.VersionState_VERSION_STATE_RETIRED:   keystore.Retired,
	warderv1.VersionState_VERSION_STATE_DESTROYED: keystore.Destroyed,
}

// maxLargeMessage is the largest request with the fields of a credential. They have 1 MiB, and a third more in JSON.
const maxLargeMessage = 3 << 19
