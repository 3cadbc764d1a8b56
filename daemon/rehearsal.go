package daemon

import (
	"context"
	"errors"
	"net"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/base/config"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/custody/seal"
	"warder/daemon/secrets"
	"warder/internal/sockets"
)

// A rehearsal is a restored copy of a cluster that may still run. It has the original's records and configuration, so its jobs would
// drop the original's database users, cancel its orders and replace its backups. No job checks for that. A node has four ways out:
//
//   - Features dial through one network: to databases, exchanges, proxies, issuers, Kubernetes and receivers. See featureNetwork.
//   - The configuration names where backups and audit records go, which can be a folder or a bucket. See featureConfig.
//   - The seal may be shared with the original. No restored node destroys a key of a former member: see retireRoot in package seal.
//   - Callers carry away what the original's keys have signed, and the original could not revoke it. See featureWithhold.
//
// The listeners, the connections to other members and the seal do not use featureNetwork. The cluster's own certificates, tokens
// and leases are not withheld: callers need them, and the original decides about each request that has one.

var (
	errRehearsalDials  = errors.New("this cluster is a rehearsal, which opens no connections")
	errRehearsalIssues = problem.Public(problem.IllegalState, "this cluster is a rehearsal, which issues nothing that other systems trust",
		problem.Hint("call the original cluster; if that is gone, restore a backup with --original-is-gone"))
)

// featureNetwork returns the network through which the features of a member dial.
func (e *environment) featureNetwork(self seal.NodeIdentity) sockets.Network {
	if !self.IsRehearsal {
		return e.program.Network
	}
	return sockets.Network{DialFunc: func(_ context.Context, network, _ string) (net.Conn, error) {
		return nil, &net.OpError{Op: "dial", Net: network, Err: errRehearsalDials}
	}}
}

// featureConfig returns the configuration that the features of a member see.
func (e *environment) featureConfig(self seal.NodeIdentity) config.Config {
	cfg := e.cfg
	if self.IsRehearsal {
		cfg.Backup.Destination, cfg.Audit.Ship, cfg.Audit.Witnesses = "", config.Ship{}, nil
	}
	return cfg
}

// featureWithhold returns the error that the features of a member give in place of a signature, or nil. All certificates and CRLs of
// device CAs, delegated tokens, firmware and plain signatures pass signingkey.Keys.Sign. Signers and trust files check it themselves.
func featureWithhold(self seal.NodeIdentity) error {
	if self.IsRehearsal {
		return errRehearsalIssues
	}
	return nil
}

// featureExchanges returns how the secrets of a member use the keys of exchanges.
func featureExchanges(self seal.NodeIdentity, exchanges secrets.Exchanges) secrets.Exchanges {
	if self.IsRehearsal {
		return withheldExchanges{exchanges}
	}
	return exchanges
}

// withheldExchanges signs no request for a caller, who could send it past the original's limits and halts.
type withheldExchanges struct{ secrets.Exchanges }

func (withheldExchanges) SignWithCredential(
	context.Context, *warderv1.SignWithCredentialRequest,
) (*warderv1.SignWithCredentialResponse, error) {
	return nil, errRehearsalIssues
}
