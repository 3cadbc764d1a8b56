// Package approval stores requests that need approval by others, and lets each of them run once.
//
//	first attempt ─► pending ─► enough approvals, or break-glass ─► approved ─► same request again ─► used
//	                    └──────────────► rejected, or expired ◄────────┘
//
// The package never runs a request, and stores none of its secrets. The requester sends the request again, and it passes the whole
// access pipeline again. So only the requester gets the response, and only with the rights that it has then.
//
// The state "approved" is not stored. The package counts the approvals each time, with the current identities and policies.
package approval
