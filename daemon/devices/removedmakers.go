package devices

import (
	"context"
	"fmt"
	"strings"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/devices/ca"
	"warder/daemon/devices/fleet"
	"warder/internal/devicecert"
	"warder/internal/slicesx"
	"warder/keystore/kv"
)

// warnOfRemovedMakers names the devices that a removed manufacturer or TPM maker has admitted.
// They keep renewing, also if its CA has leaked.
func (s caService) warnOfRemovedMakers(ctx context.Context, before, after ca.Profile) (warnings []string) {
	removed, namespace := fleet.RemovedMakers(before, after), after.Namespace
	if len(removed) == 0 {
		return nil
	}
	for _, maker := range removed {
		fingerprint := devicecert.Fingerprint(maker)
		if others := s.nameTrusting(ctx, fingerprint); others != "" {
			warnings = append(warnings, fmt.Sprintf("the removed CA %q still admits devices with these profiles: %s; "+
				"if it has leaked, put each of them without it first", maker.Subject, others))
		}
		if devices := s.nameAdmitted(ctx, namespace, fingerprint); devices != "" {
			warnings = append(warnings, fmt.Sprintf("the devices that the removed CA %q has admitted keep renewing: %s; "+
				"if it has leaked, run: warder device revoke -n %s --admitted-by %s", maker.Subject, devices, namespace, fingerprint))
		}
	}
	if devices := s.nameAdmitted(ctx, namespace, fleet.ByUnknown); devices != "" {
		warnings = append(warnings, "a removed CA may also have admitted devices that enrolled before release 0.8.0: "+devices+
			"; if it has leaked, revoke each that may be from that maker")
	}
	return warnings
}

// nameTrusting returns the profiles that have a maker's CA, in all namespaces that the caller sees, or "" if there is none.
func (s caService) nameTrusting(ctx context.Context, fingerprint string) string {
	profiles, err := kvread.View(ctx, s.db, func(tx *kv.Tx) ([]ca.Profile, error) { return ca.ListProfiles(tx, identity.Name{}) })
	if err != nil {
		return "unknown, because they cannot be read"
	}
	var names []string
	caller := rpc.CallerOf(ctx)
	for _, p := range profiles {
		if fleet.HasMaker(p, fingerprint) && caller.Sees(p.Namespace) {
			names = append(names, p.Namespace.String()+"/"+p.Name.String())
		}
	}
	return strings.Join(names, ", ")
}

// nameAdmitted returns "" if the voucher has admitted no device. A caller that may not read the inventory learns only how to list them.
func (s caService) nameAdmitted(ctx context.Context, namespace identity.Name, voucher string) string {
	list := fmt.Sprintf("see warder device list -n %s --admitted-by %s", namespace, voucher)
	if !rpc.Permits(ctx, deviceRead, policy.Resource{Type: policy.Namespace, Namespace: namespace}) {
		return list
	}
	names, err := s.devices.AdmittedBy(ctx, namespace, voucher)
	if err != nil {
		return list
	}
	return slicesx.JoinFirst(names, 20, list)
}
