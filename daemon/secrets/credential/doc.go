// Package credential stores secrets, such as passwords, and the keys of exchanges. It knows exchanges only through [Profiles].
//
// A [Handle] names a credential by namespace and name. Both are part of every record's key, so an operation cannot reach a credential
// of another namespace. Before a credential is stored, its fields are checked against its [Format].
//
// A credential has versions. [Store.Rotate] adds a version and makes it active. The previous version is kept for a grace period, and
// then destroyed by [Store.Sweep].
//
// A secret is a credential of the profile [Static]. Where a deletion or the end of a grace period destroys one of its versions, a copy is
// kept for the cluster's recovery window. Only [Store.Restore] and [PastValues] return such a copy, and [Store.Thin] bounds their number.
// A destruction ends values, and not just one version: see [Ending].
package credential
