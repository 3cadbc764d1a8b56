// Package authorization serves identities, tokens, policies, plans, approvals and reviews of access: who a caller is, and what it may do.
// The packages below it have the logic and the records.
package authorization
