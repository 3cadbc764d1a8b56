package reason

import (
	"iter"

	"connectrpc.com/connect/v2"

	warderv1 "warder/api/warder/v1"
)

// Retry says whether it makes sense to send the same request again.
type Retry uint8

const (
	// Never means that the same request will be refused again.
	Never Retry = iota
	// Elsewhere means that this node did nothing and cannot answer, but another node may.
	Elsewhere
	// Later means that nothing was done, and that the cause is temporary. Any node may answer.
	Later
	// IfIdempotent means that the request may have taken effect. Repeat it only if doing so twice is harmless.
	IfIdempotent
)

// String returns the text that docs/reference/errors.md uses.
func (r Retry) String() string {
	return [...]string{"no", "another node", "after a wait", "if idempotent"}[r]
}

// Row is the reason table's entry for one error reason.
type Row struct {
	Reason  warderv1.Reason
	Code    connect.Code
	Retry   Retry
	Meaning string
	Advice  string // what a person can do; the default hint of an error
}

// Lookup returns the row of a reason. For an unknown reason it returns the row of INTERNAL.
func Lookup(r warderv1.Reason) Row {
	if !Known(r) {
		r = warderv1.Reason_REASON_INTERNAL
	}
	row := table[r]
	row.Reason = r
	return row
}

// Known reports whether the table has a row for the reason.
func Known(r warderv1.Reason) bool {
	return r >= 0 && int(r) < len(table) && table[r].Code != 0
}

// Rows returns all rows in the order of the enum.
func Rows() iter.Seq[Row] {
	return func(yield func(Row) bool) {
		for r := range warderv1.Reason(len(table)) {
			if Known(r) && !yield(Lookup(r)) {
				return
			}
		}
	}
}

// table has a row for each reason, at the index of its number.
var table = [...]Row{
	warderv1.Reason_REASON_UNAUTHENTICATED:           {Code: connect.CodeUnauthenticated, Retry: Never, Meaning: "The caller presented no client certificate, and no other valid proof of identity.", Advice: "run warder login, or present a client certificate that this cluster issued"},
	warderv1.Reason_REASON_CERTIFICATE_EXPIRED:       {Code: connect.CodeUnauthenticated, Retry: Never, Meaning: "The client certificate has expired.", Advice: "ask an operator for a new certificate (warder identity issue); if no operator has a valid certificate, run warder operator certificate on a node's machine"},
	warderv1.Reason_REASON_CERTIFICATE_NOT_YET_VALID: {Code: connect.CodeUnauthenticated, Retry: Never, Meaning: "The client certificate is not valid yet, according to the server's clock.", Advice: "check the clocks of the caller and the server"},
	warderv1.Reason_REASON_CERTIFICATE_WRONG_KEY:     {Code: connect.CodeUnauthenticated, Retry: Never, Meaning: "The certificate's key is not registered for the identity in the certificate.", Advice: "use the identity's current key; if this one was revoked, ask an operator for a certificate with a new key"},
	warderv1.Reason_REASON_IDENTITY_DISABLED:         {Code: connect.CodeUnauthenticated, Retry: Never, Meaning: "The identity is disabled.", Advice: "ask an operator to enable it: warder identity enable"},
	warderv1.Reason_REASON_TOKEN_INVALID:             {Code: connect.CodeUnauthenticated, Retry: Never, Meaning: "The token is malformed, or this cluster did not sign it.", Advice: "issue a new token: warder token issue"},
	warderv1.Reason_REASON_TOKEN_EXPIRED:             {Code: connect.CodeUnauthenticated, Retry: Never, Meaning: "The token has expired, or is not valid yet.", Advice: "issue a new token; if this happens again, check the clocks"},
	warderv1.Reason_REASON_TOKEN_NOT_BOUND:           {Code: connect.CodeUnauthenticated, Retry: Never, Meaning: "The token is bound to a different client certificate or DPoP key, or its DPoP proof is invalid.", Advice: "use the token with the certificate that it was issued to, or with a new proof of its DPoP key"},
	warderv1.Reason_REASON_TOKEN_REVOKED:             {Code: connect.CodeUnauthenticated, Retry: Never, Meaning: "The token was revoked, or all tokens of its identity were revoked.", Advice: "ask an operator why, then issue a new token"},
	warderv1.Reason_REASON_TOKEN_SCOPE:               {Code: connect.CodePermissionDenied, Retry: Never, Meaning: "The token's grants do not cover this action on this resource.", Advice: "issue a token whose grants name this action and this resource"},
	warderv1.Reason_REASON_TOKEN_USED_UP:             {Code: connect.CodePermissionDenied, Retry: Never, Meaning: "The token has no uses left.", Advice: "issue a new token"},
	warderv1.Reason_REASON_LEASE_INVALID:             {Code: connect.CodeUnauthenticated, Retry: Never, Meaning: "This cluster did not issue the lease, it belongs to another identity, or the request is not signed with it.", Advice: "check that the bot uses the key pair of its own lease, unchanged; or create a new lease: warder lease create"},
	warderv1.Reason_REASON_LEASE_EXPIRED:             {Code: connect.CodeUnauthenticated, Retry: Never, Meaning: "The lease has expired.", Advice: "create a new lease: warder lease create; the agent renews leases that are in use"},
	warderv1.Reason_REASON_LEASE_REVOKED:             {Code: connect.CodeUnauthenticated, Retry: Never, Meaning: "The lease was revoked, or its identity was revoked or disabled.", Advice: "ask an operator why, then create a new lease"},
	warderv1.Reason_REASON_SESSION_ENDED:             {Code: connect.CodeUnauthenticated, Retry: Never, Meaning: "The certificate's session has ended: by a sign-out, or because its identity or issuer was revoked.", Advice: "sign in again, for example with warder login"},
	warderv1.Reason_REASON_FACTOR_REFUSED:            {Code: connect.CodeUnauthenticated, Retry: Never, Meaning: "The security key, password or code is wrong, missing or already used.", Advice: "each code works once, so wait for the next one; if your factor was removed, ask for an invitation: warder factor invite"},
	warderv1.Reason_REASON_FACTOR_LOCKED:             {Code: connect.CodeUnauthenticated, Retry: Never, Meaning: "The authenticator app is locked after too many wrong codes.", Advice: "wait, or use another factor; if you did not enter the wrong codes, somebody has your password: replace the factor"},
	warderv1.Reason_REASON_NAMESPACE_FOREIGN:         {Code: connect.CodePermissionDenied, Retry: Never, Meaning: "The resource belongs to another namespace than the caller.", Advice: "use a resource of your own namespace"},
	warderv1.Reason_REASON_LIMIT_EXCEEDED:            {Code: connect.CodePermissionDenied, Retry: Never, Meaning: "The order exceeds a trading limit.", Advice: "the error message names the limit; warder limit show shows how much of it is used"},
	warderv1.Reason_REASON_TRADING_HALTED:            {Code: connect.CodePermissionDenied, Retry: Never, Meaning: "An operator, a loss limit or an alert has halted trading.", Advice: "the error message says who halted it and why; an operator can resume it with warder resume"},
	warderv1.Reason_REASON_SECOND_FACTOR_REQUIRED:    {Code: connect.CodePermissionDenied, Retry: Never, Meaning: "A policy demands a recent second factor for this request.", Advice: "run warder factor verify, or warder login --fresh with an identity provider; then send the request again"},
	warderv1.Reason_REASON_APPROVAL_REQUIRED:         {Code: connect.CodePermissionDenied, Retry: Never, Meaning: "A policy demands that others approve this request.", Advice: "ask an approver to run warder approval approve HASH, then repeat the command; with --wait-for-approval it waits and finishes by itself"},
	warderv1.Reason_REASON_RIGHTS_NOT_HELD:           {Code: connect.CodePermissionDenied, Retry: Never, Meaning: "The request would give an identity rights that the caller does not have and may not grant.", Advice: "ask an operator who may write the policies that the error names"},
	warderv1.Reason_REASON_ALREADY_EXISTS:            {Code: connect.CodeAlreadyExists, Retry: Never, Meaning: "An object with this name already exists.", Advice: "choose another name, or change the existing object"},
	warderv1.Reason_REASON_CONFLICT:                  {Code: connect.CodeAborted, Retry: Never, Meaning: "Another caller changed the object first.", Advice: "read the object again, then decide whether to repeat the change"},
	warderv1.Reason_REASON_INVALID_ARGUMENT:          {Code: connect.CodeInvalidArgument, Retry: Never, Meaning: "The request is malformed, or a field has an invalid value.", Advice: "correct what the error message names, then send the request again"},
	warderv1.Reason_REASON_TOO_LARGE:                 {Code: connect.CodeResourceExhausted, Retry: Never, Meaning: "The request, or one of its fields, is larger than the limit.", Advice: "make the request or the field smaller"},
	warderv1.Reason_REASON_UNKNOWN_FIELD:             {Code: connect.CodeInvalidArgument, Retry: Never, Meaning: "The request has a field that this server does not know.", Advice: "correct the field's name, or use a server of the same version"},
	warderv1.Reason_REASON_LIMIT_REACHED:             {Code: connect.CodeResourceExhausted, Retry: Never, Meaning: "A limit on the number of objects, versions or keys is reached.", Advice: "delete what is no longer needed"},
	warderv1.Reason_REASON_KEY_DESTROYED:             {Code: connect.CodeFailedPrecondition, Retry: Never, Meaning: "The secret or key of this version was destroyed.", Advice: "use the active version; a destroyed version cannot be restored"},
	warderv1.Reason_REASON_ENDPOINT_UNKNOWN:          {Code: connect.CodeFailedPrecondition, Retry: Never, Meaning: "The broker's profile does not list this endpoint, so Warder does not sign the request.", Advice: "check host, method and path against the profile's endpoints"},
	warderv1.Reason_REASON_ILLEGAL_STATE:             {Code: connect.CodeFailedPrecondition, Retry: Never, Meaning: "The object's state does not allow the change.", Advice: "the error message says which state prevents the change; change that first"},
	warderv1.Reason_REASON_METHOD_UNKNOWN:            {Code: connect.CodeUnimplemented, Retry: Never, Meaning: "This address does not serve the method.", Advice: "check that caller and server have the same version; some methods are served on the local socket only"},
	warderv1.Reason_REASON_LAST_ADMINISTRATOR:        {Code: connect.CodeFailedPrecondition, Retry: Never, Meaning: "The change would leave the cluster without an administrator.", Advice: "first create another administrator, for example with warder identity create operator:system/NAME --group admins --out DIR; then repeat the change"},
	warderv1.Reason_REASON_BACKUP_STORAGE:            {Code: connect.CodeFailedPrecondition, Retry: Never, Meaning: "The node cannot use its destination for backups.", Advice: "check backup.destination in the node's configuration, its credentials and its free space"},
	warderv1.Reason_REASON_UNINITIALISED:             {Code: connect.CodeFailedPrecondition, Retry: Elsewhere, Meaning: "The node does not belong to a cluster yet.", Advice: "run warder operator init on the first node, and warder operator join on the others"},
	warderv1.Reason_REASON_ALREADY_INITIALISED:       {Code: connect.CodeFailedPrecondition, Retry: Never, Meaning: "The node already belongs to a cluster.", Advice: "use this cluster; a new cluster needs an empty data directory"},
	warderv1.Reason_REASON_STALE:                     {Code: connect.CodeUnavailable, Retry: Elsewhere, Meaning: "The node is not up to date: it has not heard from a leader for too long, has not loaded its keys, policies or identities yet, or its clock is wrong.", Advice: "use another node; if this lasts, start enough nodes for a majority, and check this node's network, clock and log"},
	warderv1.Reason_REASON_NO_LEADER:                 {Code: connect.CodeUnavailable, Retry: Later, Meaning: "The cluster has no leader at the moment; nothing was done.", Advice: "try again; if this lasts, start enough nodes for a majority"},
	warderv1.Reason_REASON_OUTCOME_UNKNOWN:           {Code: connect.CodeUnavailable, Retry: IfIdempotent, Meaning: "The node sent the change but got no answer: the change may have been made.", Advice: "check whether the change was made before you repeat it"},
	warderv1.Reason_REASON_OVERLOADED:                {Code: connect.CodeUnavailable, Retry: Later, Meaning: "The node is overloaded; nothing was done.", Advice: "try again after a wait"},
	warderv1.Reason_REASON_RATE_LIMITED:              {Code: connect.CodeResourceExhausted, Retry: Later, Meaning: "The caller exceeded its rate limit; nothing was done.", Advice: "wait for the time that the error names"},
	warderv1.Reason_REASON_HSM_UNAVAILABLE:           {Code: connect.CodeUnavailable, Retry: Elsewhere, Meaning: "The node's hardware security module does not respond, or refuses the node.", Advice: "use another node; check this node's HSM: warder status"},
	warderv1.Reason_REASON_STORAGE_FULL:              {Code: connect.CodeUnavailable, Retry: Elsewhere, Meaning: "A disk is full.", Advice: "free space on the disk that holds the node's data directory"},
	warderv1.Reason_REASON_AUDIT_UNAVAILABLE:         {Code: connect.CodeUnavailable, Retry: Elsewhere, Meaning: "The node cannot write its audit log, so it serves no requests.", Advice: "make the node's audit directory writable and restart the node"},
	warderv1.Reason_REASON_SHUTTING_DOWN:             {Code: connect.CodeUnavailable, Retry: Elsewhere, Meaning: "The node is stopping; nothing was done.", Advice: "use another node"},
	warderv1.Reason_REASON_DEADLINE_EXCEEDED:         {Code: connect.CodeDeadlineExceeded, Retry: IfIdempotent, Meaning: "The request's deadline passed before the answer was ready.", Advice: "check whether the request took effect before you repeat it; allow more time"},
	warderv1.Reason_REASON_CANCELED:                  {Code: connect.CodeCanceled, Retry: Never, Meaning: "The caller canceled the request.", Advice: "send the request again if you still need the answer"},
	warderv1.Reason_REASON_INTERNAL:                  {Code: connect.CodeInternal, Retry: Never, Meaning: "The server failed in an unexpected way. Its log has the details.", Advice: "search the server's log for the incident id, and report the error"},

	warderv1.Reason_REASON_SEALED: {
		Code: connect.CodeUnavailable, Retry: Elsewhere, Meaning: "The node is sealed.",
		Advice: "if it has just started, try again in a few seconds; otherwise unseal it on its own machine: warder operator unseal",
	},

	warderv1.Reason_REASON_CERTIFICATE_UNKNOWN: {
		Code: connect.CodeUnauthenticated, Retry: Never,
		Meaning: "This cluster did not issue the client certificate, or does not know the identity in it.",
		Advice: "check that the certificate and the endpoint belong to the same cluster; if the cluster has dropped the CA that " +
			"issued it, ask an operator for a new certificate",
	},
	warderv1.Reason_REASON_PERMISSION_DENIED: {
		Code: connect.CodePermissionDenied, Retry: Never,
		Meaning: "No policy permits the action.",
		Advice:  "an operator can see why with: warder policy explain --incident ID",
	},
	warderv1.Reason_REASON_SIGNATURE_TOO_BROAD: {
		Code: connect.CodePermissionDenied, Retry: Never,
		Meaning: "The exchange's signature does not cover the whole request, so the caller could change the signed request into " +
			"one that policy forbids.",
		Advice: "use a lease instead, so that Warder sends the request itself (warder lease create); or let a policy permit the " +
			"caller all requests with this credential, without conditions",
	},
	warderv1.Reason_REASON_NOT_FOUND: {
		Code: connect.CodeNotFound, Retry: Never,
		Meaning: "The object does not exist, or the caller is not allowed to know whether it exists.",
		Advice:  "check the namespace and the name; the list commands show what exists",
	},
	warderv1.Reason_REASON_CUSTODY_UNSUPPORTED: {
		Code: connect.CodeFailedPrecondition, Retry: Never,
		Meaning: "The node's hardware security module does not support keys of this type.",
		Advice:  "create the key with --custody sealed, which uses it in the daemon's memory; or use an HSM that can wrap keys",
	},
	warderv1.Reason_REASON_BACKUP_UNUSABLE: {
		Code: connect.CodeFailedPrecondition, Retry: Never,
		Meaning: "The backup is damaged, or needs another key or version.",
		Advice:  "choose another backup (warder backup list), or open this one with the shares of its recovery key",
	},
	warderv1.Reason_REASON_DATABASE_UNAVAILABLE: {
		Code: connect.CodeUnavailable, Retry: Elsewhere,
		Meaning: "The node cannot reach a database, or the database rejects an operation.",
		Advice:  "check the database; an operator sees its state with: warder database list",
	},
	warderv1.Reason_REASON_PRODUCT_OFF: {
		Code: connect.CodeFailedPrecondition, Retry: Never,
		Meaning: "The request needs a part of Warder (trading or devices) that the cluster has turned off.",
		Advice:  "warder status shows which products are off",
	},
	warderv1.Reason_REASON_ISSUER_UNAVAILABLE: {
		Code: connect.CodeUnavailable, Retry: Elsewhere,
		Meaning: "The node cannot fetch a token issuer's public keys, so it cannot verify the caller's token.",
		Advice:  "try again later; an operator can see the cause with: warder issuer show NAME",
	},
}
