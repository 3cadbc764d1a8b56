package policy

import (
	"slices"
	"time"

	"warder/daemon/core/base/identity"
	"warder/keystore/kv"
)

// AdminGroup is the group of [System] for administrators. The policy [BootstrapText] permits them every action.
const AdminGroup = "admins"

// BootstrapText is the first policy of a new cluster, in the namespace [System].
const BootstrapText = `@id("admins-may-do-everything")
permit (
    principal is Operator in Group::"system/admins",
    action,
    resource
);
`

// isByAdministrator reports whether the principal is in [AdminGroup].
func (r *Request) isByAdministrator() bool {
	return r.Principal.Namespace == systemNamespace && slices.Contains(r.Groups, identity.MustName(AdminGroup))
}

// StoreBootstrapPolicy stores the policy [BootstrapText] in a new cluster.
func StoreBootstrapPolicy(tx *kv.Tx, now time.Time) error {
	doc := Document{ID: identity.MustName("bootstrap"), Namespace: systemNamespace, Text: BootstrapText}
	return usage{documents: 1, bytes: doc.put(tx, now, record{})}.addToQuota(tx, systemNamespace, false)
}
