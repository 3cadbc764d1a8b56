package devices

import (
	"cmp"
	"context"
	"encoding/pem"
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/pki"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/product"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/devices/acme"
	"warder/daemon/devices/ca"
	"warder/daemon/devices/delegation"
	"warder/daemon/devices/fleet"
	"warder/daemon/secrets"
	"warder/daemon/secrets/signingkey"
	"warder/internal/devicecert"
	"warder/keystore/kv"
)

type caService struct {
	db      *kv.DB
	cas     *ca.Store
	devices *fleet.Store
	tokens  *delegation.Service
}

func newCAService(db *kv.DB, cas *ca.Store, devices *fleet.Store, tokens *delegation.Service) *rpc.Service {
	configure := func(resolve rpc.TargetResolver, judge access.Judge, fields int) access.Operation {
		return access.Operation{
			Action: deviceConfigure, Callers: access.Registered, Limit: ratelimit.Admin, Resolve: resolve, Judge: judge, JudgedFields: fields,
		}
	}
	s := caService{db, cas, devices, tokens}
	byName := rpc.TargetByName(policy.DeviceCA)
	return rpc.NewService[warderv1connect.DeviceCAServiceHandler](warderv1connect.RegisterDeviceCAServiceHandler, s, rpc.Rows{
		"CreateDeviceCA":  configure(byName, access.Loosens("adds a CA, whose certificates the cluster accepts"), 9),
		"InstallDeviceCA": configure(byName, access.Loosens("sets the chain with which the CA issues certificates"), 3),
		"DeleteDeviceCA":  configure(byName, access.Destroys("destroys the CA's key, so it signs no further revocation list"), 3),
		"ConfirmDeviceCA": configure(byName, access.Loosens("trusts a CA that an intruder may have made"), 2),
		"ListDeviceCAs":   {Action: deviceRead, Callers: access.Registered, Limit: ratelimit.Read, Resolve: rpc.NamespaceTarget},
		"PutDeviceProfile": {
			Action: deviceConfigure, Callers: access.Registered, Limit: ratelimit.Admin, Resolve: profileTarget,
			Judge: access.Replacing(profileSettings, access.Both(judgePutProfile, s.judgeLockouts)), JudgedFields: 24,
			ControlsIdentity: true,
			Asks:             access.Asks{access.MayNeedElsewhere: {policy.IdentitySetGroups}, access.Shows: {deviceRead}},
		},
		"DeleteDeviceProfile": configure(rpc.TargetByName(policy.DeviceProfile), deletesProfile, 2),
		"CountDependentDevices": {
			Action: deviceRead, Callers: access.Registered, Limit: ratelimit.Read, Resolve: countTarget, Product: product.Devices,
		},
	}).ForWorkloads("PutDeviceProfile", "DeleteDeviceProfile").WithSteps(rpc.NewStep(s.PutDeviceProfile), rpc.NewStep(s.DeleteDeviceProfile))
}

func (s caService) CreateDeviceCA(ctx context.Context, request *warderv1.CreateDeviceCARequest) (*warderv1.CreateDeviceCAResponse, error) {
	at, lifetime := rpc.AuthorizedResource(ctx), request.GetLifetime().AsDuration()
	if request.GetExternal() {
		lifetime = 0
	}
	key, err := secrets.ToKeySpec(request)
	if err != nil {
		return nil, err
	}
	created, err := s.cas.Create(ctx, ca.CA{
		Namespace: at.Namespace, Name: at.Name, Key: key, Subject: request.GetSubject(),
		CRLLifetime: request.GetCrlLifetime().AsDuration(), ForServices: request.GetForServices(),
	}, lifetime)
	return &warderv1.CreateDeviceCAResponse{Ca: fromCA(created)}, err
}

func (s caService) InstallDeviceCA(ctx context.Context, request *warderv1.InstallDeviceCARequest) (*warderv1.InstallDeviceCAResponse, error) {
	at := rpc.AuthorizedResource(ctx)
	installed, err := s.cas.Install(ctx, at.Namespace, at.Name, request.GetChainPem())
	if err != nil {
		return nil, err
	}
	return &warderv1.InstallDeviceCAResponse{Ca: fromCA(installed)}, nil
}

func (s caService) DeleteDeviceCA(ctx context.Context, request *warderv1.DeleteDeviceCARequest) (*warderv1.DeleteDeviceCAResponse, error) {
	at := rpc.AuthorizedResource(ctx)
	return &warderv1.DeleteDeviceCAResponse{}, s.devices.DeleteCA(ctx, at.Namespace, at.Name, request.GetStolen())
}

func (s caService) ConfirmDeviceCA(ctx context.Context, _ *warderv1.ConfirmDeviceCARequest) (*warderv1.ConfirmDeviceCAResponse, error) {
	at := rpc.AuthorizedResource(ctx)
	confirmed, err := s.cas.Confirm(ctx, at.Namespace, at.Name)
	if err != nil {
		return nil, err
	}
	return &warderv1.ConfirmDeviceCAResponse{Ca: fromCA(confirmed)}, nil
}

func (s caService) ListDeviceCAs(ctx context.Context, _ *warderv1.ListDeviceCAsRequest) (*warderv1.ListDeviceCAsResponse, error) {
	namespace, response := rpc.AuthorizedResource(ctx).Namespace, &warderv1.ListDeviceCAsResponse{}
	err := s.db.View(ctx, func(tx *kv.Tx) error {
		cas, err := ca.List(tx, namespace)
		if err != nil {
			return err
		}
		kept, err := ca.ListKept(tx, namespace)
		if err != nil {
			return err
		}
		response.UnconfirmedCas = rpc.ConvertAll(kept, fromCA)
		profiles, err := ca.ListProfiles(tx, namespace)
		response.Cas, response.Profiles = rpc.ConvertAll(cas, fromCA), rpc.ConvertAll(profiles, fromProfile)
		return err
	})
	slices.SortFunc(response.Cas, func(a, b *warderv1.DeviceCA) int { return cmp.Compare(a.GetName(), b.GetName()) })
	slices.SortFunc(response.Profiles, func(a, b *warderv1.DeviceProfile) int { return cmp.Compare(a.GetName(), b.GetName()) })
	return response, err
}

func fromCA(authority ca.CA) *warderv1.DeviceCA {
	message := &warderv1.DeviceCA{
		Namespace: authority.Namespace.String(), Name: authority.Name.String(), Subject: authority.InstalledSubject(), CrlLifetime: durationpb.New(authority.CRLLifetime),
		ChainPem: string(pki.EncodePEM(authority.Chain...)), RequestPem: string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: authority.Request})),
		Algorithm: secrets.KeyAlgorithms.Wire(authority.Key.Algorithm), Custody: secrets.KeyCustodies.Wire(authority.Key.Custody),
	}
	message.NotAfter, message.ForServices = rpc.Timestamp(authority.NotAfter()), authority.ForServices
	return message
}

// profileTarget resolves a request that stores a profile. Whoever names a manufacturer can enrol a device under any free name, with the
// profile's groups. That needs the rights for a group that no policy names yet, which include writing policies.
func profileTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	profile := message.(*warderv1.PutDeviceProfileRequest).GetProfile()
	target, err := rpc.TargetByName(policy.DeviceProfile)(ctx, caller, profile)
	if err != nil {
		return target, err
	}
	anyDevice := identity.MustName("any-device")
	groups, err := rpc.ToNames(profile.GetGroups())
	if profile.GetManufacturersPem() != "" {
		groups = append(groups, anyDevice)
	}
	target.Control = &access.IdentityControl{Identity: fleet.Principal(target.Resource.Namespace, anyDevice), Groups: groups, SetsGroups: true}
	return target, err
}

func (s caService) PutDeviceProfile(ctx context.Context, request *warderv1.PutDeviceProfileRequest) (*warderv1.PutDeviceProfileResponse, error) {
	at, m := rpc.AuthorizedResource(ctx), request.GetProfile()
	p := ca.Profile{
		Namespace: at.Namespace, Name: at.Name, Subject: m.GetSubject(), DNSNames: m.GetDnsNames(), Server: m.GetServer(), Lifetime: m.GetLifetime().AsDuration(),
		RenewAfterExpiry: m.GetRenewAfterExpiry().AsDuration(), ListedOnly: m.GetListedOnly(), CRLURL: m.GetCrlUrl(), ACME: m.GetAcme(),
	}
	var errs [6]error
	p.CA, errs[0] = identity.ParseName(m.GetCa())
	p.Groups, errs[1] = rpc.ToNames(m.GetGroups())
	p.Manufacturers, errs[2] = toAuthorities("the manufacturers", m.GetManufacturersPem())
	p.TPMMakers, errs[3] = toAuthorities("the TPMs' makers", m.GetTpmMakersPem())
	if p.IPAddresses, errs[4] = devicecert.ParseAddresses(m.GetIpAddresses()); errs[4] != nil {
		errs[4] = fmt.Errorf("%w: %w", signingkey.ErrInput, errs[4])
	}
	p.Services, errs[5] = toServiceRules(m.GetServices())
	if err := errors.Join(errs[:]...); err != nil {
		return nil, err
	}
	old, err := kvread.View(ctx, s.db, func(tx *kv.Tx) (ca.Profile, error) { return ca.GetProfile(tx, p.Namespace, p.Name) })
	if err != nil && !errors.Is(err, ca.ErrNoProfile) {
		return nil, err
	}
	if err := s.cas.PutProfile(ctx, p, request.GetMoveServersNow(), request.GetNoCheck()); err != nil {
		return nil, err
	}
	warnings := s.cas.ReviewServers(ctx, p.Namespace, p.Name)
	names := append(rpc.ConvertAll(p.IPAddresses, netip.Addr.String), p.DNSNames...)
	if err := s.db.View(ctx, func(tx *kv.Tx) error { return acme.CheckNoNode(tx, names) }); err != nil && p.Server { // a server may share a node's machine
		warnings = append(warnings, err.Error())
	}
	warnings = append(warnings, s.warnOfRemovedMakers(ctx, old, p)...)
	return &warderv1.PutDeviceProfileResponse{Profile: fromProfile(p), Warnings: warnings}, nil
}

func toAuthorities(what, text string) ([][]byte, error) {
	if text == "" {
		return nil, nil
	}
	all, err := signingkey.ParseCertificates(what, text)
	return signingkey.DER(all), err
}

func fromProfile(p ca.Profile) *warderv1.DeviceProfile {
	return &warderv1.DeviceProfile{
		Namespace: p.Namespace.String(), Name: p.Name.String(), Ca: p.CA.String(), Subject: p.Subject, DnsNames: p.DNSNames, Server: p.Server,
		Lifetime: durationpb.New(p.Lifetime), RenewAfterExpiry: durationpb.New(p.RenewAfterExpiry), ListedOnly: p.ListedOnly, CrlUrl: p.CRLURL,
		ManufacturersPem: string(pki.EncodePEM(p.Manufacturers...)), TpmMakersPem: string(pki.EncodePEM(p.TPMMakers...)),
		Acme: p.ACME, Groups: rpc.ConvertAll(p.Groups, identity.Name.String), IpAddresses: rpc.ConvertAll(p.IPAddresses, netip.Addr.String),
		Services: fromServiceRules(p.Services),
	}
}

func toServiceRules(m *warderv1.ServiceRules) (rules *ca.ServiceRules, _ error) {
	if m == nil {
		return rules, nil
	}
	networks, err := devicecert.ParseNetworks(m.GetNetworks())
	if err != nil {
		return nil, fmt.Errorf("%w: %w", signingkey.ErrInput, err)
	}
	return &ca.ServiceRules{
		DNS: m.GetDns(), Wildcards: m.GetWildcards(), Networks: networks, Client: m.GetClient(),
		DefaultLifetime: m.GetDefaultLifetime().AsDuration(),
	}, nil
}

func fromServiceRules(rules *ca.ServiceRules) *warderv1.ServiceRules {
	if rules == nil {
		return nil
	}
	m := &warderv1.ServiceRules{
		Dns: rules.DNS, Wildcards: rules.Wildcards, Networks: rpc.ConvertAll(rules.Networks, netip.Prefix.String), Client: rules.Client,
	}
	if rules.DefaultLifetime != 0 {
		m.DefaultLifetime = durationpb.New(rules.DefaultLifetime)
	}
	return m
}

func (s caService) DeleteDeviceProfile(ctx context.Context, _ *warderv1.DeleteDeviceProfileRequest) (*warderv1.DeleteDeviceProfileResponse, error) {
	at := rpc.AuthorizedResource(ctx)
	return &warderv1.DeleteDeviceProfileResponse{}, s.devices.DeleteProfile(ctx, at.Namespace, at.Name)
}

// countTarget resolves a count for the whole cluster to the namespace "system".
func countTarget(ctx context.Context, caller access.Caller, message any) (access.Target, error) {
	if message.(*warderv1.CountDependentDevicesRequest).GetNamespace() == "" {
		return access.Target{Resource: policy.Resource{Type: policy.Namespace, Namespace: policy.SystemNamespace()}}, nil
	}
	return rpc.NamespaceTarget(ctx, caller, message)
}

func (s caService) CountDependentDevices(ctx context.Context, request *warderv1.CountDependentDevicesRequest) (*warderv1.CountDependentDevicesResponse, error) {
	if request.GetNamespace() != "" {
		counts, err := s.devices.Count(ctx, rpc.AuthorizedResource(ctx).Namespace)
		return &warderv1.CountDependentDevicesResponse{Cas: fromCounts(counts.ByCA), Profiles: fromCounts(counts.ByProfile)}, err
	}
	enrolled, ofClusterCA, err := s.devices.CountEnrolled()
	if err != nil {
		return nil, err
	}
	holders, err := s.tokens.CountDevices(ctx)
	return &warderv1.CountDependentDevicesResponse{Enrolled: enrolled, OfClusterCa: ofClusterCA, TokenHolders: holders}, err
}

func fromCounts(counts map[identity.Name]uint64) (messages []*warderv1.DeviceCount) {
	for name, devices := range counts {
		if !name.IsZero() {
			messages = append(messages, &warderv1.DeviceCount{Name: name.String(), Devices: devices})
		}
	}
	slices.SortFunc(messages, func(a, b *warderv1.DeviceCount) int { return cmp.Compare(a.GetName(), b.GetName()) })
	return messages
}
