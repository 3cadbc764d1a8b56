// Package pki is the cluster's certificate authority (CA). It issues certificates to nodes, operators, workloads and devices.
//
// A certificate contains nothing of the certificate signing request (CSR) except the public key. The cluster decides on all names
// and usages. The CSR's signature proves that the caller has the private key. The CA's own key is stored encrypted.
//
// A rotation replaces the CA. The new CA issues certificates at once, and cross-certificates make them valid for clients that know only the
// old CA. The cluster trusts both CAs until the old one's certificates have expired. See [Phase].
package pki
