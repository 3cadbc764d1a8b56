package devices

import (
	"fmt"

	"warder/daemon/core/custody/inventory"
	"warder/daemon/devices/acme"
	"warder/daemon/devices/enrolment"
	"warder/daemon/devices/fleet"
	"warder/daemon/secrets/signingkey"
)

func inventoryOf(keys *signingkey.Keys, devices *fleet.Store) inventory.Kinds {
	return inventory.Kinds{"public keys": inventory.None, "CAs": {{
		Name: "device CA", Permits: "pose as any device or server to whoever trusts that CA",
		Replacement: "warder device ca rotate, and then delete --stolen",
		Find: keys.OfKind(signingkey.KindCA).FindExposed(func(key signingkey.Key, _ signingkey.KeyVersion, e *inventory.Key) {
			e.Part, e.Affected = "", []string{"its devices and servers in " + key.Namespace.String()}
			e.Next = fmt.Sprintf("create a CA; warder device ca rotate %s --to NEW; after all renewals, warder device ca "+
				"delete %[1]s --stolen", e.Name)
		}),
	}}, "devices": {{
		Name: "absent devices", Permits: "pose as a node to each device that has not renewed since the former authority was dropped",
		Replacement: "let them renew, or fetch cacerts", Find: devices.FindAbsent,
	}, {
		Name: "enrolment token", Permits: "enrol as that device",
		Replacement: "warder device token --revoke-earlier, for each device", Find: enrolment.FindUnused,
	}, {
		Name: "delegation key", Permits: "forge any device's readings", Replacement: "warder feed rotate-key --drop-old",
		Find: keys.OfKind(signingkey.KindDelegation).FindExposed(func(_ signingkey.Key, _ signingkey.KeyVersion, e *inventory.Key) {
			e.Affected = []string{"all holders of delegated tokens, and their verifiers"}
		}),
	}, {
		Name: "ACME binding", Permits: "register an account for a workload",
		Replacement: "use it, let it expire, or revoke the workload", Find: acme.FindExposedBindings,
	}}}
}
