// Package mtls authenticates callers by their client certificates (X.509-SVID, sections 3 to 5).
//
// The certificate chain is verified once for each connection. What can change is checked for each request, also on resumed
// sessions: the validity period, the trusted roots, whether the identity is enabled, and whether the certificate's key is
// registered for it.
//
// The certificate of a sign-in needs a session instead of a registered key.
// Such a certificate is refused after its session ends, even if its key is registered.
package mtls
