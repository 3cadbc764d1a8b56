// Package devices enrols devices and signs for them. Start at [New]. The packages below it have the logic: ca issues certificates, enrolment
// and fleet admit and list devices, est speaks their protocol, delegation lets them sign offline, and firmware signs their images.
// acme gives their servers certificates. The CAs also issue certificates to services, even while the product is off.
package devices

import (
	"context"
	"errors"
	"slices"
	"time"

	"warder/api/feed"
	"warder/api/signedtime"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/feature"
	"warder/daemon/core/lifecycle/diagnose"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/admission"
	"warder/daemon/core/requests/product"
	"warder/daemon/core/requests/review"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/devices/acme"
	"warder/daemon/devices/ca"
	"warder/daemon/devices/delegation"
	"warder/daemon/devices/enrolment"
	"warder/daemon/devices/est"
	"warder/daemon/devices/firmware"
	"warder/daemon/devices/fleet"
	"warder/daemon/secrets/signingkey"
	"warder/keystore/keyring"
	"warder/keystore/kv"
)

// FollowIdentities returns the observer that revokes certificates and delegated tokens together with their identity.
func FollowIdentities(derive keyring.DeriveFunc, clock func() time.Time) registry.Observer {
	series := delegation.Series{Derive: derive}
	return func(tx *kv.Tx, before, after registry.Identity) error {
		return errors.Join(
			fleet.FollowIdentity(tx, before, after, clock()),
			series.FollowIdentity(tx, before, after),
			acme.FollowIdentity(tx, before, after, clock()),
			ca.FollowIdentity(tx, before, after, clock()),
		)
	}
}

// Devices is the product, with what a node needs to authenticate devices.
type Devices struct {
	Parts     []feature.Parts
	Fleet     *fleet.Store
	Tokens    *enrolment.Tokens
	Inventory inventory.Kinds
}

// New returns the product that enrols devices, and signs their certificates, tokens and firmware with keys.
func New(n *feature.Node, keys *signingkey.Keys) Devices {
	tokens, cas, signer := enrolment.NewTokens(n.DB, n.Clock), ca.New(n.DB, keys, n.Self.TrustDomain, n.Clock), firmware.New(n.DB, keys, n.Clock)
	series := delegation.Series{Derive: n.Derive}
	devices := fleet.New(fleet.Config{
		DB: n.DB, Identities: n.Identities, Authority: n.Authority, CAs: cas, Tokens: tokens, Clock: n.Clock, SteadyClock: n.SteadyClock,
		Series: series,
	})
	delegated := delegation.New(delegation.Config{
		DB: n.DB, Keys: keys, Tokens: n.Tokens, Suspended: devices.Suspended, Series: series, TrustDomain: n.Self.TrustDomain,
		Clock: n.Clock,
	})
	servers := acme.NewStore(n.DB, cas, n.Clock)
	public := documents{n, keys, cas, delegated}
	server := est.New(est.Config{
		DB: n.DB, Access: n.Access, Fleet: devices, TrustDomain: n.Self.TrustDomain, AdmitPublic: public.admit,
		TokenEvidence: func(token string) access.Evidence { return admission.Evidence{Token: token, Kind: identity.Device} },
		Explain:       rpc.PublicReasonAndMessage, Observe: n.Observe, Logger: n.Logger,
	})
	forServers := acme.NewServer(servers, acme.Config{
		Access: n.Access, AdmitPublic: public.admit, Explain: rpc.PublicReasonAndMessage, Observe: n.Observe, Logger: n.Logger,
	})
	holdings := acmeService{store: servers, clock: n.Clock}.holdings
	// Programs that are no devices read these too, so they stay when the product is off.
	published := feature.Parts{Name: "public keys", Routes: []feature.Route{
		public.route("/keys/", public.publicKeys), public.route("/authority/", public.clusterCA), public.route(feed.TrustPath(""), public.trust),
	}}
	certificates := certificateService{db: n.DB, cas: cas, clock: n.Clock, lister: rpc.NewLister(), policies: n.Policies}
	// Services need the CAs too. Storing a CA or a profile for devices needs the product.
	authorities := feature.Parts{
		Name:      "CAs",
		Services:  []*rpc.Service{newCAService(n.DB, cas, devices, delegated), newCertificateService(certificates)},
		Routes:    []feature.Route{public.route("/device-ca/", public.authority)},
		Resources: feature.Resources{policy.DeviceCA: ca.IDs, policy.DeviceProfile: ca.ProfileIDs},
		Review:    review.Source{Holdings: certificates.holdings},
		Jobs:      []feature.Job{n.CleanUp(time.Hour, cas.DeleteExpired), n.CleanUp(time.Hour, cas.DeleteExpiredOfServices)},
		Attention: endingsOfCAs(n).sources(),
	}
	parts := []feature.Parts{published, authorities, n.OfProduct(product.Devices, feature.Parts{
		Name: "devices",
		Services: []*rpc.Service{
			NewDeviceService(devices, n.Authority), newFleetService(n.DB, devices, n.Clock),
			newDelegationService(delegated, n.Clock), newFirmwareService(keys, signer, n.Clock), newACMEService(servers, n.URL, n.Clock),
		},
		Routes: slices.Concat(
			[]feature.Route{public.route(signedtime.Path, public.time)},
			feature.Routes(server, est.Paths()...), feature.Routes(forServers, acme.Path),
		),
		Authenticators: append(server.Authenticators(), forServers.Authenticator()),
		Review:         review.Source{Routes: server.Operations(), Holdings: holdings, Exposure: exposureOf(devices, n.Clock)},
		Judges:         identityJudges(),
		Diagnose:       func(ctx context.Context) diagnose.Findings { return diagnoseProfiles(ctx, n.DB) },
		Loops:          []func(context.Context) error{devices.Run},
		Jobs: []feature.Job{
			{Every: time.Minute, When: n.Current, Run: devices.StoreContacts},
			n.CleanUp(10*time.Minute, servers.DeleteExpired),
			n.CleanUp(time.Hour, tokens.DeleteExpired),
			n.CleanUp(time.Hour, signer.DeleteExpired),
		},
		Attention: endingsOfDevices(n, keys).sources(),
	})}
	return Devices{Parts: parts, Fleet: devices, Tokens: tokens, Inventory: inventoryOf(keys, devices)}
}

// Uses returns the function that names the devices, enrolment tokens, CAs, ACME accounts and firmware grants which need the product.
func Uses(clock func() time.Time) func(*kv.Tx) ([]string, error) {
	return func(tx *kv.Tx) (uses []string, _ error) {
		for kind, list := range map[string]func(*kv.Tx) ([]string, error){
			"the device ": fleet.Unrevoked, "the CA ": ca.IDsForDevices, "an ACME account of ": acme.AccountHolders,
			"an enrolment token for ": func(tx *kv.Tx) ([]string, error) { return fleet.Invited(tx, clock()) },
			"a firmware grant of ":    func(tx *kv.Tx) ([]string, error) { return firmware.GrantedKeys(tx, clock()) },
		} {
			names, err := list(tx)
			if err != nil {
				return nil, err
			}
			uses = append(uses, rpc.ConvertAll(names, func(name string) string { return kind + name })...)
		}
		return uses, nil
	}
}

// exposureOf lists a device's valid certificates from device CAs, and the devices that another identity has enrolled.
func exposureOf(devices *fleet.Store, clock func() time.Time) func(context.Context, review.Trail) ([]review.Exposure, error) {
	return func(ctx context.Context, trail review.Trail) (all []review.Exposure, _ error) {
		who := trail.Identity
		if who.Kind != identity.Device {
			return enrolledBy(ctx, devices, trail)
		}
		device, err := devices.Get(ctx, who)
		for _, c := range device.Certificates {
			if c.NotAfter.After(clock()) {
				all = append(all, review.Exposure{
					Resource: policy.Resource{Type: policy.DeviceCA, Namespace: who.Namespace, Name: c.CA}, Expires: c.NotAfter,
					Kind: "certificate", Part: c.Serial, Next: "warder identity revoke " + who.String(),
				})
			}
		}
		return all, err
	}
}

var (
	operators = []identity.Kind{identity.Operator}
	programs  = []identity.Kind{identity.Operator, identity.Workload}

	deviceConfigure = policy.Declare(policy.ActionSpec{
		Name: "device.configure", Resources: []policy.ResourceType{policy.DeviceCA, policy.DeviceProfile}, Principals: operators,
		MayDestroy: true, Doc: "create or delete a device CA or a profile",
	})
	deviceImport = declare("device.import", operators, "add devices to the inventory, and set their IDs, labels and profiles",
		policy.Namespace)
	deviceRead     = declare("device.read", programs, "read or list devices, device CAs and profiles", policy.Device, policy.Namespace)
	deviceSetState = policy.Declare(policy.ActionSpec{
		Name: "device.set-state", Resources: []policy.ResourceType{policy.Device}, Principals: operators,
		ForEmergencies: true, Doc: "suspend, resume, revoke, replace or delete a device", Context: []policy.ContextAttribute{
			{Name: "state", Type: policy.TypeString, Doc: "suspended, active, revoked, deleted, or pending for a replacement"},
		},
	})
	tokenDelegate = policy.Declare(policy.ActionSpec{
		Name: "token.delegate", Resources: []policy.ResourceType{policy.Token}, Principals: append(programs, identity.Device),
		NeverLoosens: true, Doc: "get a token for signing offline", Context: []policy.ContextAttribute{
			{Name: "purpose", Type: policy.TypeString, Doc: "telemetry, firmware or order"}, {Name: "ttl", Type: policy.TypeLong, Doc: "requested validity period, in seconds"},
		},
	})
	rotateDelegation = policy.Declare(policy.ActionSpec{
		Name: "cluster.rotate-delegation", Resources: []policy.ResourceType{policy.Cluster}, Principals: operators,
		ForEmergencies: true, Doc: "replace the key that signs delegated tokens",
	})
	keyCertify      = declare("key.certify", operators, "give a firmware key a certificate", policy.Key)
	keyResetVersion = declare("key.reset-version", operators, "let a firmware key sign lower versions again", policy.Key)
)

func declare(name policy.Action, principals []identity.Kind, doc string, on ...policy.ResourceType) policy.Action {
	return policy.Declare(policy.ActionSpec{Name: name, Resources: on, Principals: principals, Doc: doc})
}
