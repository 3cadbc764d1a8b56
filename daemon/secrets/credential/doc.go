// Package credential stores credentials for brokers, and signs requests with them. It also stores other secrets, such as passwords. No
// other package handles a broker's secret in plain text.
//
// A [Handle] names a credential by namespace and name. Both are part of every record's key, so an operation cannot reach a credential
// of another namespace. Before a credential is stored, its fields are checked against the broker's profile.
//
// A credential has versions. [Store.Rotate] adds a version and makes it active. The previous version is kept for a grace period, and
// then destroyed by [Store.Sweep].
//
// A secret is a credential of the profile [Static]. Where a deletion or the end of a grace period destroys one of its versions, a copy is
// kept for the cluster's recovery window. Only [Store.Restore] and [PastValues] read such a copy.
//
// [Store.Sign] signs with the active version. It keeps the decoded fields in memory, but reads the credential's revision for each
// signature, so that a rotation takes effect immediately. [Store.Run] removes the fields of changed credentials from memory.
package credential
