package transport

import (
	"context"
	"errors"
	"net"
	"strings"
)

// Protocol is the protocol of a stream, as it is named in ALPN.
type Protocol string

const (
	Raft    Protocol = "warder-raft/1"    // messages of hashicorp/raft
	Forward Protocol = "warder-forward/1" // requests of package cluster
)

// alpnNames returns the names of the protocol in ALPN, the preferred one first. Version 2 has the same messages as version 1.
// Only releases from 0.2.0 on know it, so a node can exclude earlier programs: see [TLS.RefuseVersion1].
// Version 3 begins with the proofs of both sides.
func (p Protocol) alpnNames(auth *TLS) (names []string) {
	name := strings.TrimSuffix(string(p), "1")
	if auth.Prover != nil {
		names = append(names, name+"3")
	}
	names = append(names, name+"2")
	if !auth.RefuseVersion1 {
		names = append(names, name+"1")
	}
	return names
}

var (
	// ErrClosed is returned by Accept after Close.
	ErrClosed = errors.New("the transport is closed")
	// ErrPeer means that the other side of a connection is not a member, or not the expected one.
	ErrPeer = errors.New("the other side is not the expected member")
)

// Stream is an authenticated connection to another member.
type Stream struct {
	net.Conn
	Peer     string // the member's ID
	Protocol Protocol
}

// Network connects members. It is safe for concurrent use.
type Network interface {
	// Dial opens a stream to the member with this ID. addr is host:port.
	Dial(ctx context.Context, id, addr string, protocol Protocol) (net.Conn, error)
	// Accept waits for a stream from another member. It returns ErrClosed after Close.
	Accept() (Stream, error)
	// Disconnect closes all streams to and from the member with this ID.
	Disconnect(id string)
	// Close closes the listener and all streams.
	Close() error
}
