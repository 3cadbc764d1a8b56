package diagnose

import (
	"errors"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/custody/seal"
	"warder/hsm"
	"warder/keystore/keyring"
)

// ServiceState contains the facts for [Service].
type ServiceState struct {
	Sealed        bool
	WhySealed     error // nil if the node has not tried to unseal itself yet
	Incompatible  error // why this release cannot read the cluster's data
	CacheError    error // why the node cannot read its identities, policies or token keys
	LostAuditLogs int   // earlier logs of this node whose loss nobody has acknowledged
}

// Service checks whether the node is unsealed and can authorize requests, and whether it has noticed signs of an attack.
func Service(state ServiceState) Findings {
	r := Report{Check: warderv1.Check_CHECK_SERVICE}
	switch {
	case errors.Is(state.WhySealed, seal.ErrSealedByOperator):
		r.fault("find out why, then "+unseal, "an operator has sealed the node")
	case state.WhySealed != nil:
		r.fault(remedyForKeys(state.WhySealed), "the node is sealed: %v", state.WhySealed)
	case state.Sealed:
		r.fault("wait until the node has started; if it stays sealed, check the connection to the HSM", "the node is still sealed")
	case state.Incompatible != nil:
		r.fault("install the release that the other nodes run, and restart the node", "the node cannot read the cluster's data: %v", state.Incompatible)
	case state.CacheError != nil:
		r.fault("restart the node; if the fault stays, its log names the damaged record",
			"the node cannot read its identities, policies or token keys: %v", state.CacheError)
	default:
		r.OK("the node is unsealed")
	}
	if state.LostAuditLogs > 0 {
		r.Warn("run warder audit verify, find out the cause, and record it with warder audit acknowledge", "lost audit logs: %d", state.LostAuditLogs)
	}
	return r.Findings
}

// Leases warns of leases that another identity than their owner has presented.
func Leases(misused int) Findings {
	r := Report{Check: warderv1.Check_CHECK_SERVICE}
	if misused > 0 {
		r.Warn("warder status names the leases; revoke them with warder lease revoke", "leases that were probably stolen: %d", misused)
	}
	return r.Findings
}

// HSM reports the result of the HSM's latest health check. software means that the node has a software token.
func HSM(health error, software bool) Findings {
	r := Report{Check: warderv1.Check_CHECK_HSM}
	switch {
	case health != nil:
		r.fault(remedyForKeys(health), "the HSM does not work: %v", health)
	case software:
		r.Warn("in production, use nodes with an HSM", "this development node keeps its keys in plain files")
	default:
		r.OK("the HSM works")
	}
	return r.Findings
}

// Credentials says whose credentials a token uses at a cloud. token is nil if it is not open; then its error names them.
func Credentials(token hsm.Token) Findings {
	r := Report{Check: warderv1.Check_CHECK_HSM}
	if token != nil && token.Info().Credentials != "" {
		r.Notable("the node calls AWS KMS as %s", token.Info().Credentials) // only a person knows the right ones
	}
	return r.Findings
}

const unseal = "run warder operator unseal on the node's machine"

// remedyForKeys returns the remedy for an error of the HSM or of the keyring.
func remedyForKeys(err error) string {
	const restoreToken = "put the node's own token back; if it is lost, replace the node: warder operator remove, then warder operator join"
	switch {
	case errors.Is(err, hsm.ErrPINRefused), errors.Is(err, hsm.ErrPINSource):
		return "correct the PIN in the source that hsm.pin names; if the node belongs to a cluster, then " + unseal
	case errors.Is(err, hsm.ErrPINLocked):
		return "let the HSM's security officer reset the PIN, then " + unseal
	case errors.Is(err, hsm.ErrModuleMissing):
		return "install the vendor's library, or correct hsm.module and restart the node"
	case errors.Is(err, hsm.ErrTokenMissing):
		return "connect the token, or correct hsm.label or hsm.serial and restart the node"
	case errors.Is(err, hsm.ErrMechanism):
		return "use a token or firmware that supports the mechanism"
	case errors.Is(err, hsm.ErrTokenFull):
		return "delete unused objects from the token"
	case errors.Is(err, seal.ErrNoKeyring):
		return "wait until the node has caught up; if it does not, check its connection to the leader"
	case errors.Is(err, keyring.ErrNotRecipient):
		return "if the node is new, wait until it has caught up; otherwise " + restoreToken
	case errors.Is(err, hsm.ErrKeyNotFound):
		return restoreToken
	case errors.Is(err, seal.ErrForeignKeyring):
		return "check that the disk, node.json and the HSM belong to the same node; treat this as an attack until you know the cause"
	}
	return "check the HSM, its connection and the node's log; the node tries again by itself"
}
