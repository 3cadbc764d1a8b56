// Package plugin connects the packages for devices to a node: their services, their public documents, and EST.
package plugin

import (
	"context"
	"time"

	"warder/daemon/core/access"
	"warder/daemon/core/admission"
	"warder/daemon/core/feature"
	"warder/daemon/core/identity"
	"warder/daemon/core/policy"
	"warder/daemon/core/rpc"
	"warder/daemon/core/seal"
	"warder/daemon/devices/ca"
	"warder/daemon/devices/delegation"
	"warder/daemon/devices/device"
	"warder/daemon/devices/est"
	"warder/daemon/devices/firmware"
	"warder/daemon/devices/fleet"
	"warder/hsm"
	"warder/internal/version"
	"warder/keystore"
	"warder/keystore/kv"
)

// Devices has what later features in the node's list can use. Opening its feature sets the field.
type Devices struct{ Keys *device.Keys }

// Feature enrols devices, and keeps signing keys. Its authenticator of single-use tokens also accepts those of joining nodes.
func (d *Devices) Feature() feature.Feature {
	return feature.New("devices", d.open, device.FindRevocations, ca.FindRevocations, fleet.FindRevocations, delegation.FindRevocations, firmware.FindRevocations,
		keystore.FindRevocations) // the keystore also holds the credentials of trading
}

func (d *Devices) open(n *feature.Node) (feature.Parts, error) {
	keys, tokens := device.NewKeys(n.DB, custodyKeySource{n.Keeper, n.DB}, n.Clock), device.NewEnrolmentTokens(n.DB, n.Clock)
	d.Keys = keys
	cas, signer := ca.New(n.DB, keys, n.Self.TrustDomain, n.Clock), firmware.New(n.DB, keys, n.Clock)
	devices := fleet.New(fleet.Config{DB: n.DB, Identities: n.Identities, Authority: n.Authority, CAs: cas, Tokens: tokens, Clock: n.Clock})
	delegated := delegation.New(n.DB, keys, n.Tokens, n.Self.TrustDomain, n.Clock)
	n.Identities.Observe(devices.FollowIdentity)
	n.Identities.Observe(delegation.FollowIdentity)
	n.Certificates.AcceptDevicesOf(devices)
	public := documents{n, keys, cas, delegated}
	enrolment := est.New(est.Config{
		DB: n.DB, Access: n.Access, Fleet: devices, TrustDomain: n.Self.TrustDomain, AdmitPublic: public.admit,
		TokenEvidence: func(token string) access.Evidence { return admission.Evidence{Token: token, Kind: identity.Device} },
		Explain:       rpc.PublicReasonAndMessage, Observe: n.Observe, Logger: n.Logger,
	})
	parts := feature.Parts{
		Services: []*rpc.Service{
			rpc.NewKeyService(keys), rpc.NewDeviceService(devices, n.Identities, n.Authority), newCAService(n.DB, cas, devices), newFleetService(devices),
			newDelegationService(delegated, n.Clock), newFirmwareService(keys, signer, n.Clock),
		},
		Routes:         public.routes(),
		Authenticators: append(enrolment.Authenticators(), admission.New(tokens, n.Keeper, n.DB)),
		Loops:          []func(context.Context) error{keys.Run},
		Jobs:           []feature.Job{{Every: time.Minute, When: n.Current, Run: devices.StoreContacts}},
		Warnings:       func() []string { return cas.Warnings(context.Background()) },
		Seal:           keys.ClearCache,
	}
	for _, path := range est.Paths() {
		parts.Routes = append(parts.Routes, feature.Route{Path: path, Handler: enrolment})
	}
	for _, sweep := range []func(context.Context) error{tokens.DeleteExpired, cas.DeleteExpired, signer.DeleteExpired} {
		parts.Jobs = append(parts.Jobs, feature.Job{Every: time.Hour, When: n.Leads, Run: sweep})
	}
	return parts, nil
}

var (
	operators = []identity.Kind{identity.Operator}
	programs  = []identity.Kind{identity.Operator, identity.Workload}

	deviceConfigure = declare("device.configure", operators, "create or delete a device CA or a profile", nil, policy.DeviceCA, policy.DeviceProfile)
	deviceImport    = declare("device.import", operators, "add devices to the inventory, and set their IDs, labels and profiles", nil, policy.Namespace)
	deviceRead      = declare("device.read", programs, "read or list devices, device CAs and profiles", nil, policy.Device, policy.Namespace)
	deviceSetState  = declare("device.set-state", operators, "suspend, resume, revoke or replace a device",
		[]policy.ContextAttribute{{Name: "state", Type: policy.TypeString, Doc: "suspended, active, revoked, or pending for a replacement"}}, policy.Device)
	tokenDelegate = declare("token.delegate", append(programs, identity.Device), "get a token with which one signs by oneself", []policy.ContextAttribute{
		{Name: "purpose", Type: policy.TypeString, Doc: "telemetry, firmware or order"}, {Name: "ttl", Type: policy.TypeLong, Doc: "requested validity period, in seconds"},
	}, policy.Token)
	rotateDelegation = declare("cluster.rotate-delegation", operators, "replace the key that signs delegated tokens", nil, policy.Cluster)
	keyCertify       = declare("key.certify", operators, "give a firmware key a certificate", nil, policy.Key)
	keyResetVersion  = declare("key.reset-version", operators, "let a firmware key sign lower versions again", nil, policy.Key)
)

func declare(name policy.Action, principals []identity.Kind, doc string, facts []policy.ContextAttribute, on ...policy.ResourceType) policy.Action {
	return policy.Declare(policy.ActionSpec{Name: name, Resources: on, Principals: principals, Context: facts, Doc: doc, Feature: version.Devices})
}

// custodyKeySource provides [device.Keys] with the HSM and the ID of the custody key, which wraps device keys.
type custodyKeySource struct {
	*seal.Keeper
	db *kv.DB
}

func (c custodyKeySource) CustodyID(ctx context.Context) (id hsm.KEKID, err error) {
	err = c.db.View(ctx, func(tx *kv.Tx) error {
		id, err = seal.CustodyKEKID(tx)
		return err
	})
	return id, err
}
