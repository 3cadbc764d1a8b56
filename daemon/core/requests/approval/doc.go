// Package approval stores requests that need approval by others, and lets each of them run once.
//
//	first attempt ─► pending ─► enough approvals, or break-glass ─► approved ─► same request again ─► used
//	                    └──────────────► rejected, or expired ◄────────┘
//
// The package never runs a request, and stores none of its secrets.
// After the approval, the requester sends the request again, and package access authorizes it again.
// So only the requester gets the response, and the requester's current rights apply.
//
// Break-glass is emergency access: a requester with a special permission skips the approvals, and an alert fires.
//
// The package also stores confirmations: the changes for which their own caller has shown a second factor.
//
// The state "approved" is not stored. The package counts the approvals each time, with the current identities and policies.
package approval
