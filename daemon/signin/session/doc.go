// Package session stores sign-ins. A sign-in gives a registered identity a short-lived certificate, which works only while its session exists.
//
// A session ends when its certificate expires, its holder signs out, or its identity is revoked or disabled.
// It also ends when an operator removes the issuer, link or factor with which it began. If an endpoint holds the session, the record
// says when it expires, and not the certificate: see [Store.Renew].
//
// Thousands of workloads may share one identity. So each session has a record of its own, and nodes do not keep all sessions in memory.
// Each connection has a [Cache] for its own session instead.
//
// The package also stores which second factor the holder of an ordinary certificate has presented.
// An ordinary certificate has no session: its key is registered for the identity instead.
package session
