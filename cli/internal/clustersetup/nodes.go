package clustersetup

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
	"warder/cli/internal/relay"
	"warder/cli/internal/session"
	"warder/internal/slicesx"
)

// node is a node that the operator has named.
type node struct {
	name   string // as in the arguments
	dialer *relay.Dialer
	local  *session.Client             // calls its local socket
	status *warderv1.GetStatusResponse // the latest
}

func (n *node) id() string          { return n.status.GetNodeId() }
func (n *node) fingerprint() string { return n.status.GetHsm().GetNodeKeyFingerprint() }
func (n *node) hasCluster() bool    { return n.status.GetInitialised() }

func (n *node) readStatus(ctx context.Context) (err error) {
	n.status, err = n.local.System.GetStatus(ctx, &warderv1.GetStatusRequest{})
	return err
}

// problems returns why the node cannot serve requests, or "".
func (n *node) problems(ctx context.Context) (string, error) {
	if err := n.readStatus(ctx); err != nil || len(n.status.GetProblems()) == 0 {
		return "", err
	}
	return n.name + " is not ready: " + strings.Join(n.status.GetProblems(), "; "), nil
}

// unsettled returns why the node's cluster or key is not known yet, or "". A new key in KMS can take minutes to appear.
func (n *node) unsettled(ctx context.Context) (string, error) {
	switch err := n.readStatus(ctx); {
	case err != nil:
		return "", err
	case n.status.GetLocal() == nil:
		return "", failure.New("restart it with the installed release", "%s still runs release %s", n.name, n.status.GetVersion())
	case n.status.GetLocal().GetBecomingMember():
		return n.name + " is still creating, joining or restoring a cluster", nil
	case n.fingerprint() == "":
		return n.name + " cannot use its seal: " + n.status.GetHsm().GetDetail(), nil
	}
	return "", nil
}

func (n *node) describeSeal() string {
	hsm := n.status.GetHsm()
	text := fmt.Sprintf("%s with RSA-%d (%s, token %s)", hsm.GetSealType(), hsm.GetRootKeyBits(), hsm.GetModule(), hsm.GetTokenLabel())
	if hsm.GetSoftware() {
		text += ", keys in files"
	}
	if !hsm.GetCustodyCapable() {
		text += ", no custody hsm"
	}
	return text
}

// rank is lowest for the nodes that are best suited to create a cluster. Only the first node creates the key for custody hsm.
func (n *node) rank() int {
	switch {
	case n.status.GetLocal().GetNonVoting():
		return 2
	case !n.status.GetHsm().GetCustodyCapable():
		return 1
	}
	return 0
}

func (s *setup) createClients() error {
	for _, name := range s.Args {
		command, err := relay.CommandLine(s.via, name, s.socket)
		if err != nil {
			return err
		}
		n := &node{name: name, dialer: &relay.Dialer{Command: command, Run: s.Env.RunRelay}}
		n.dialer.OnDelay = func(cause error) { s.Noticef("waiting up to %s for %s: %v", s.Flags.Timeout, name, cause) }
		if n.local, err = s.DialRelayedSocket(name, n.dialer.Dial); err != nil {
			return err
		}
		s.nodes = append(s.nodes, n)
	}
	return nil
}

func (s *setup) closeConnections() {
	for _, n := range s.nodes {
		n.dialer.CloseConnections()
	}
}

// find returns the first node that matches, or nil.
func (s *setup) find(matches func(*node) bool) *node {
	return slicesx.First(s.nodes, matches)
}

// askNodes reads the status of all nodes, and checks that they fit into one cluster. It asks one at a time, because ssh may prompt.
func (s *setup) askNodes() error {
	for i, n := range s.nodes {
		s.Notice("asking " + n.name)
		if err := s.await(s.Flags.Timeout, n.unsettled); err != nil {
			return err
		}
		s.Noticef("node %s: key %s, seal %s", n.id(), n.fingerprint(), n.describeSeal())
		if wanted, has := s.Cmd.Flag("trust-domain"), n.status.GetTrustDomain(); wanted.Changed && wanted.Value.String() != has {
			return failure.New("check the list of nodes, and their configurations", "%s has the trust domain %s, not %s", n.name, has, wanted.Value)
		}
		for _, other := range s.nodes[:i] {
			if problem := conflict(other, n); problem != "" {
				return failure.New("check the list of nodes, and their configurations", "%s and %s %s", other.name, n.name, problem)
			}
		}
	}
	// The order of the arguments does not count, so that two runs at the same time choose the same first node.
	slices.SortFunc(s.nodes, func(a, b *node) int {
		strongerFirst := cmp.Compare(b.status.GetHsm().GetRootKeyBits(), a.status.GetHsm().GetRootKeyBits())
		return cmp.Or(a.rank()-b.rank(), strongerFirst, cmp.Compare(a.id(), b.id()))
	})
	return nil
}

// conflict returns why two nodes cannot be members of one cluster, or "".
func conflict(a, b *node) string {
	switch {
	case a.id() == b.id():
		return "are both called " + a.id()
	case a.fingerprint() == b.fingerprint():
		return "have the same node key, but each node needs a token of its own"
	case a.status.GetTrustDomain() != b.status.GetTrustDomain():
		return fmt.Sprintf("have different trust domains, %s and %s", a.status.GetTrustDomain(), b.status.GetTrustDomain())
	case a.hasCluster() && b.hasCluster() && a.status.GetClusterId() != b.status.GetClusterId():
		return "belong to different clusters"
	}
	return ""
}
