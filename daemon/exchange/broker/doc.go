// Package broker parses, verifies and signs requests to brokers and exchanges.
//
// A [Profile] describes each broker in YAML: its hosts, the fields of a credential, the signing schemes, and the class of every
// endpoint. Warder signs only requests that a profile lists:
//
//	call, err := profile.Parse(request)           // checks host, endpoint and parameters
//	leased, err := call.Verify(lease, now)        // checks that the request is signed with the lease
//	…                                             // policy decides on call.PolicyContext()
//	signed, err := leased.Resign(credential, now) // returns the request to send
//
// No function signs arbitrary bytes. Signing keeps the request as the caller wrote it: it only sets, replaces or removes single
// headers and parameters. DESIGN.md describes profiles, and docs/reference/profiles.md lists their keys and functions.
package broker
