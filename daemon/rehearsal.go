package daemon

import (
	"context"
	"errors"
	"net"

	"warder/daemon/core/custody/seal"
	"warder/daemon/core/lifecycle/config"
	"warder/internal/sockets"
)

// A rehearsal is a restored copy of a cluster that may still run. It has the original's records and configuration, so its jobs would
// drop the original's database users, cancel its orders and replace its backups. No job checks for that. A node has three ways out:
//
//   - Features dial through one network: to databases, exchanges, proxies, issuers, Kubernetes and receivers. See featureNetwork.
//   - The configuration names where backups and audit records go, which can be a folder or a bucket. See featureConfig.
//   - The seal may be shared with the original. No restored node destroys a key of a former member: see retireRoot in package seal.
//
// The listeners, the connections to other members and the seal do not use featureNetwork.

var errRehearsalDials = errors.New("this cluster is a rehearsal, which opens no connections")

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
