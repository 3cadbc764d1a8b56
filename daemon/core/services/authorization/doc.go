// Package authorization serves identities, tokens, policies, plans, approvals and reviews of access: who a caller is, and what it may do.
package authorization
