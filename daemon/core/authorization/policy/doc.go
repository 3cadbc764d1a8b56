// Package policy authorizes requests with Cedar policies. A request is denied unless a policy permits it.
//
// A [Request] has a principal, an action from the table [Actions], a resource and the action's context. [Set.Decide] returns the decision
// and the policies that led to it. Three rules are built in, and no policy can change them:
//
//   - Policies of the namespace [System] apply to every principal and resource. All other policies apply only if principal and resource
//     are both in the policy's namespace. Their forbids also bind most callers of [System]: see foreignforbids.go. Requests
//     between two other namespaces need a special permit: see sharing.go.
//   - A policy that fails to evaluate denies the request. Cedar itself would ignore the policy, and a forbid that reads a missing
//     attribute would then have no effect.
//   - An invalid stored policy denies every request that its namespace's policies decide, until it is replaced or deleted.
//
// A policy is validated when it is stored, against a schema that is generated from the action table. An invalid policy is refused with an
// error that gives the line, the column and a hint.
//
// # Requirements
//
// A forbid with the annotation @second_factor("5m") or @approvals("2") forbids a request only until the caller has taken that step. It never
// permits anything. @second_factor("each") demands a factor for each request. See [Requirements].
//
// Every action has context.loosens and context.reveals, so one forbid can demand such a step for all that raises risk.
//
// Workloads that write have further built-in rules: see workloads.go. So have groups and people from an identity provider: see provider.go.
// A permit must name an exchange's key to reveal it, and the login root to give a certificate for it: see narrowing.go.
//
// # Entities
//
//	Operator, Workload, Device, Node   "ns/name"  in Group and Namespace
//	Group                              "ns/name"
//	Namespace, Cluster, Audit          "ns"
//	Identity, Policy, Credential,
//	Key, Device, Token, Issuer         "ns/name"  in Namespace
//
// Device is both a principal and a resource. Every entity except Group has the attribute namespace, and those with a name have the
// attribute name. Quantities and prices are whole numbers of hundred-millionths (0.5 is 50000000), because Cedar's own decimal type has
// only four decimals.
//
// The principal also has the attribute sign_in: see [SignIn].
//
// If a request does not have an optional attribute, a condition must test for it first: context has qty && context.qty <= 50000000. In a
// forbid, such a condition belongs after unless, so that the forbid also applies to requests without the attribute.
package policy
