// Package access decides whether a node serves a request. It authenticates the caller, limits its rate, authorizes the operation
// and records the decision. It knows no transport: HTTP, Connect and protobuf belong to the packages that receive requests.
//
//	slot → node ready? → authenticate → limit rate → validate → node up to date? → find target → judge → authorize → record → Grant
//
// Some requests have further steps. Before validation, the pipeline marks single-use evidence as used: see [SingleUseAuthenticator].
// Before it finds the target, it decides about an [InlineToken]. A [Read] takes its value from the snapshot that the policies have seen.
// A [Judge] says whether a change loosens. Policies can then demand a second factor, also one for each change, or [Approvals].
//
// A package that receives requests, such as rpc, has a table of its operations.
// For each request it calls [Pipeline.Authorize], and it acts on what the returned [Grant] contains.
//
// Each package below daemon/signin/authn is an authentication method: it verifies one kind of [Evidence]. The pipeline uses the methods
// that [Pipeline.Register] adds.
package access
