package trading

import (
	"context"
	"fmt"
	"slices"
	"time"

	"warder/api/verify"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/base/effect"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/profile"
	"warder/daemon/secrets"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/exchangekey"
	"warder/daemon/trading/risk"
	"warder/keystore/kv"
)

// maxListedCredentials is the largest number of credentials in the description of a version.
const maxListedCredentials = 100

var storesProfile = access.Always(effect.Loosens("stores a profile of an exchange, which says what bots may " +
	"send and how it counts").GiveAccess())

type profileService struct {
	profiles    *profile.Store
	registry    *catalog.Registry
	credentials *exchangekey.Store
	limits      *risk.Controls
	clock       func() time.Time
}

// profileParts stores the profiles that operators write, and moves credentials between their versions.
func profileParts(credentials *exchangekey.Store, limits *risk.Controls, clock func() time.Time) feature.Parts {
	s := profileService{credentials.Profiles(), credentials.Profiles().Registry(), credentials, limits, clock}
	read := access.Operation{Open: true, Callers: access.Registered, Limit: ratelimit.Read, Resolve: readProfileTarget}
	read.Asks = access.Asks{access.Shows: {policy.CredentialRead}}
	service := rpc.NewService[warderv1connect.ExchangeServiceHandler](warderv1connect.RegisterExchangeServiceHandler, s, rpc.Rows{
		"PutExchangeProfile": {
			Action: policy.ExchangeConfigure, Callers: access.Registered, Limit: ratelimit.Write, Resolve: changeProfileTarget,
			Judge: storesProfile, JudgedFields: 1, Asks: access.Asks{access.Shows: {policy.CredentialRead}},
		},
		"DeleteExchangeProfile": {
			Action: policy.ExchangeConfigure, Callers: access.Registered, Limit: ratelimit.Write, Resolve: changeProfileTarget,
			Judge: access.Neutral, JudgedFields: 2,
		},
		"ListExchangeProfiles": read, "GetExchangeProfile": read,
		"SetCredentialProfile": {
			Action: policy.CredentialReveal, Callers: access.Registered, Limit: ratelimit.Write, Resolve: s.moveTarget,
			Judge: secrets.MovesProfile, JudgedFields: 4, Asks: access.Asks{access.MayNeed: {policy.CredentialRotate}},
		},
	})
	return feature.Parts{
		Name:      "exchange-profiles",
		Services:  []*rpc.Service{service},
		Loops:     []func(context.Context) error{credentials.Run},
		Seal:      credentials.ClearCache,
		Attention: attention.Sources{attention.From(attention.Status|attention.Diagnosis, s.warnings)},
	}
}

func (s profileService) PutExchangeProfile(ctx context.Context, request *warderv1.PutExchangeProfileRequest) (*warderv1.PutExchangeProfileResponse, error) {
	pin, isNew, err := s.profiles.Put(ctx, request.GetFile(), rpc.CallerOf(ctx).Principal.String(), s.clock())
	if err != nil {
		return nil, err
	}
	stored, err := s.GetExchangeProfile(ctx, &warderv1.GetExchangeProfileRequest{Profile: pin.String()})
	if err != nil {
		return nil, kv.WrapPostCommitReadError(err)
	}
	response := &warderv1.PutExchangeProfileResponse{Profile: stored.GetProfile(), IsUnchanged: !isNew}
	for _, host := range stored.GetProfile().GetExchange().GetHosts() {
		if other := s.registry.ForHost(host); other != nil && other.Name != pin.Name && other.Version == 0 && !stored.GetProfile().GetIsAddition() {
			response.Warnings = append(response.Warnings,
				fmt.Sprintf("%s is a host of the built-in profile %s; halts and policies that name the exchange %[2]s do not apply to %s", host, other.Name, pin.Name))
			break
		}
	}
	return response, nil
}

func (s profileService) ListExchangeProfiles(ctx context.Context, _ *warderv1.ListExchangeProfilesRequest) (*warderv1.ListExchangeProfilesResponse, error) {
	all, err := s.profiles.List(ctx)
	if err != nil {
		return nil, err
	}
	response := &warderv1.ListExchangeProfilesResponse{}
	for _, history := range all {
		for _, v := range history.Versions {
			response.Profiles = append(response.Profiles, s.describe(ctx, profile.Pin{Name: history.Name, Version: v.Number}, v))
		}
	}
	return response, s.addCredentials(ctx, response.GetProfiles()...)
}

func (s profileService) GetExchangeProfile(ctx context.Context, request *warderv1.GetExchangeProfileRequest) (*warderv1.GetExchangeProfileResponse, error) {
	pin, v, file, err := s.profiles.File(ctx, request.GetProfile())
	if err != nil {
		return nil, err
	}
	described := s.describe(ctx, pin, v)
	return &warderv1.GetExchangeProfileResponse{Profile: described, File: file}, s.addCredentials(ctx, described)
}

func (s profileService) describe(ctx context.Context, pin profile.Pin, v profile.Version) *warderv1.ExchangeProfile {
	described := &warderv1.ExchangeProfile{
		Name: pin.Name, Version: pin.Version, IsAddition: v.IsAddition, Digest: v.Digest, StoredAt: rpc.Timestamp(v.Stored), StoredBy: v.By,
	}
	if p, err := s.profiles.Find(ctx, pin); err != nil {
		_, message := rpc.PublicReasonAndMessage(err)
		described.Problems = []string{message}
	} else {
		described.Exchange, described.Problems = catalog.Describe(p), p.Misfits
	}
	return described
}

// addCredentials adds the credentials that are pinned to each stored version, as far as the caller may read them.
func (s profileService) addCredentials(ctx context.Context, versions ...*warderv1.ExchangeProfile) error {
	byPin := map[profile.Pin]*warderv1.ExchangeProfile{}
	for _, v := range versions {
		if v.GetVersion() > 0 {
			byPin[profile.Pin{Name: v.GetName(), Version: v.GetVersion()}] = v
		}
	}
	if len(byPin) == 0 {
		return nil
	}
	all, err := s.credentials.ListAll(ctx)
	for _, c := range all {
		if v := byPin[profile.Pin(c.Pin())]; v != nil && len(v.GetCredentials()) < maxListedCredentials &&
			rpc.Permits(ctx, policy.CredentialRead, c.Handle.Resource()) {
			v.Credentials = append(v.Credentials, c.Handle.String())
		}
	}
	return err
}

func (s profileService) DeleteExchangeProfile(ctx context.Context, request *warderv1.DeleteExchangeProfileRequest) (*warderv1.DeleteExchangeProfileResponse, error) {
	deleted, err := s.profiles.Delete(ctx, request.GetName(), request.GetVersion(), exchangekey.CountPins)
	return &warderv1.DeleteExchangeProfileResponse{Versions: deleted}, err
}

func (s profileService) SetCredentialProfile(ctx context.Context, request *warderv1.SetCredentialProfileRequest) (*warderv1.SetCredentialProfileResponse, error) {
	handle, to := secrets.AuthorizedCredential(ctx), wantedPin(request)
	p, err := s.profiles.Find(ctx, to)
	if err != nil {
		return nil, err
	}
	if present, err := s.credentials.Profile(ctx, handle); err == nil { // a credential can always leave a profile that does not load
		if err := s.limits.Limits.CheckMove(ctx, handle, present, p); err != nil {
			return nil, err
		}
	}
	from, err := s.credentials.SetPin(ctx, handle, credential.Pin(to))
	if err != nil {
		return nil, err
	}
	response := &warderv1.SetCredentialProfileResponse{Profile: to.Name, Version: to.Version, PreviousVersion: from.Version, NewHosts: addressesOf(p)}
	if before, err := s.profiles.Find(ctx, profile.Pin(from)); err == nil {
		known := addressesOf(before)
		response.NewHosts = slices.DeleteFunc(response.NewHosts, func(host string) bool { return slices.Contains(known, host) })
	}
	return response, nil
}

func addressesOf(p *broker.Profile) []string {
	return slices.Concat(p.Hosts, p.SocketAddresses(), p.FIXAddresses())
}

// changeProfileTarget is the cluster. The audit record names the profile, and the digest of a new file.
func changeProfileTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	target, err := rpc.ClusterTarget(ctx, caller, message)
	switch request := message.(type) {
	case *warderv1.PutExchangeProfileRequest:
		target.Notes = map[string]string{verify.NoteProfile: catalog.NameInFile([]byte(request.GetFile())), verify.NoteDigest: profile.Digest(request.GetFile())}
	case *warderv1.DeleteExchangeProfileRequest:
		target.Notes = map[string]string{verify.NoteProfile: profile.Pin{Name: request.GetName(), Version: request.GetVersion()}.String()}
	}
	return target, err
}

// readProfileTarget admits the operators of all namespaces, because they choose the profiles of their credentials.
func readProfileTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	target, err := rpc.ClusterTarget(ctx, caller, message)
	target.Check = func(caller access.Caller) error {
		if caller.Principal.Kind != identity.Operator {
			return fmt.Errorf("%w: only operators can read stored profiles", access.ErrDenied)
		}
		return nil
	}
	return target, err
}

func (s profileService) moveTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	target, err := rpc.TargetByName(policy.Credential)(ctx, caller, message)
	if err == nil {
		target.Context, err = secrets.VaultPathContext(ctx, s.credentials.Store, target.Resource, 0)
	}
	target.Also = &access.Permission{Action: policy.CredentialRotate, Resource: target.Resource}
	target.Notes = map[string]string{verify.NoteProfile: wantedPin(message.(*warderv1.SetCredentialProfileRequest)).String()}
	return target, err
}

func wantedPin(request *warderv1.SetCredentialProfileRequest) profile.Pin {
	return profile.Pin{Name: request.GetProfile(), Version: request.GetVersion()}
}

// warnings names the versions that this release would not store. A caller who does not see all namespaces gets those of its own credentials.
func (s profileService) warnings(ctx context.Context) (warnings []attention.Condition) {
	all, _ := s.profiles.List(ctx) // a sealed node has a warning of its own
	for _, history := range all {
		for _, v := range history.Versions {
			pin := profile.Pin{Name: history.Name, Version: v.Number}
			described := s.describe(ctx, pin, v)
			if len(described.GetProblems()) > 0 && (rpc.SeesAll(ctx) || s.addCredentials(ctx, described) == nil && len(described.GetCredentials()) > 0) {
				remedy := fmt.Sprintf("see warder exchange show %s, store a corrected version, move its credentials with warder credential set-profile, and delete this one", pin)
				warnings = append(warnings, attention.New(remedy, "the stored profile %s has mistakes or does not fit this release", pin))
			}
		}
	}
	return warnings
}
