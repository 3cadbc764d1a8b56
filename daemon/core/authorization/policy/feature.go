// SPDX-License-Identifier: Apache-2.0

package policy

import (
	"warder/daemon/core/lifecycle/upgrade"
	"warder/internal/version"
	"warder/keystore/kv"
)

// requireFeature refuses a policy that a node of release 0.8.0 would misread, until no such node is left. d is nil for a deletion.
func (d *compiledDocument) requireFeature(tx *kv.Tx) error {
	if d == nil {
		return nil
	}
	for _, s := range d.statements {
		switch {
		case !s.end.IsZero():
			return upgrade.Require(tx, version.Release090, "a permit that ends")
		case s.isForNamespacesSecrets():
			return upgrade.Require(tx, version.Release090, "a permit for only the secrets of a namespace")
		case s.namesAction(PlanCheck):
			return upgrade.Require(tx, version.Release090, "the action "+string(PlanCheck))
		}
	}
	return nil
}
