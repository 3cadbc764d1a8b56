package clustersetup

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/internal/slicesx"
)

const (
	// joinTokenTTL covers the generation of keys in a slow HSM. The token works only with that HSM.
	joinTokenTTL = time.Hour
	// maxJoinEndpoints is the API's limit.
	maxJoinEndpoints = 16
)

// connect chooses the gateway, and checks that the context and all nodes that have a cluster belong to the gateway's.
func (s *setup) connect() (err error) {
	ready := s.find(func(n *node) bool { return n.hasCluster() && len(n.status.GetProblems()) == 0 })
	s.gateway = cmp.Or(ready, s.find((*node).hasCluster))
	if err := s.await(s.Flags.Timeout, s.gateway.problems); err != nil {
		return err
	}
	if err := s.CheckWithout(s.gateway.status); err != nil {
		return err
	}
	// The session's other clients, which present a second factor or renew the certificate, take the same way.
	s.Relay = s.gateway.dialer.Dial
	s.Flags.Endpoints, s.Flags.TrustDomain = []string{"https://" + s.gateway.id()}, s.gateway.status.GetTrustDomain()
	if s.api, err = s.Dial(); err != nil {
		return err
	}
	members, err := s.members()
	if _, ok := errors.AsType[x509.UnknownAuthorityError](err); ok {
		return failure.New("give --context with the context of one of its operators", "%s belongs to another cluster than %s", s.gateway.name, s.contextFile)
	}
	if err != nil {
		return err
	}
	if n := s.find(func(n *node) bool { return n.hasCluster() && n.memberIn(members) == nil }); n != nil {
		return failure.New("leave it out; or stop it, empty its data directory, and start it again", "%s was removed from the cluster", n.name)
	}
	return nil
}

func (s *setup) members() ([]*warderv1.Member, error) {
	reply, err := s.api.Cluster.ListMembers(client.Linearizable(s.Context()), &warderv1.ListMembersRequest{})
	return reply.GetMembers(), err
}

// memberIn returns the member that has the node's name, or nil.
func (n *node) memberIn(members []*warderv1.Member) *warderv1.Member {
	return slicesx.First(members, func(m *warderv1.Member) bool { return m.GetId() == n.id() })
}

// checkNewNodes refuses a node without a cluster that has the name of a running member, or another cluster's backups.
func (s *setup) checkNewNodes() error {
	for _, n := range slices.DeleteFunc(slices.Clone(s.nodes), (*node).hasCluster) {
		reply, err := s.api.Upgrades.GetUpgradeStatus(s.Context(), &warderv1.GetUpgradeStatusRequest{})
		if slices.ContainsFunc(reply.GetNodes(), func(m *warderv1.NodeBuild) bool { return m.GetNodeId() == n.id() && m.GetAnswers() }) {
			return failure.Refusal("give it a name of its own in its configuration, and restart it",
				"%s has the name of the member %s, which still runs", n.name, n.id())
		}
		if err != nil {
			return err
		}
		if err := s.checkNoOtherBackups(s.gateway, n); err != nil {
			return err
		}
	}
	return nil
}

// removeReplaced removes the members of --replace that have lost their data. It does so before any join, because the rotation after a
// removal waits for all remaining voters.
func (s *setup) removeReplaced() error {
	for _, n := range s.nodes {
		if n.hasCluster() || !slices.Contains(s.replace, n.name) {
			continue
		}
		if err := s.api.RefuseLastWithCustodyKey(n.id()); err != nil {
			return err
		}
		s.Notice("removing the earlier member " + n.id() +
			"; afterwards, acknowledge its lost audit log: see docs/operate/alerts.md#a-lost-audit-log")
		reply, err := s.api.Cluster.RemoveMember(s.Context(), &warderv1.RemoveMemberRequest{NodeId: n.id()})
		if err != nil && !errors.Is(err, client.ErrNotFound) {
			return err
		}
		if reply.GetTokenExposed() {
			s.Notice("the earlier member knows the PIN of a shared HSM token; afterwards, run: warder operator exposure " + n.id())
		}
	}
	return nil
}

func (s *setup) joinNodes() error {
	for _, n := range s.nodes {
		if n.hasCluster() {
			continue
		}
		s.Notice("adding " + n.name)
		if err := s.join(n); err != nil {
			return fmt.Errorf("add %s: %w", n.name, err)
		}
	}
	return nil
}

func (s *setup) join(n *node) error {
	token, err := s.api.Cluster.CreateJoinToken(s.Context(), &warderv1.CreateJoinTokenRequest{
		NodeId: n.id(), HsmFingerprint: n.fingerprint(), Ttl: durationpb.New(joinTokenTTL), AcceptWeakerKey: s.acceptWeakerKey,
	})
	if errors.Is(err, client.ErrAlreadyExists) {
		return failure.Refusal("if its data is only not mounted, put it back; if it is lost, add --replace "+n.name,
			"the cluster has a member %s, but this node does not have its data", n.id())
	}
	if err != nil {
		return err
	}
	ca, err := s.ReadText("CA certificate", s.api.Settings.CA)
	if err != nil {
		return err
	}
	members, err := s.members()
	if err != nil {
		return err
	}
	request := &warderv1.SystemServiceJoinClusterRequest{Token: token.GetToken(), CaCertificatePem: string(ca)}
	for _, member := range members {
		if member.GetVoter() && member.GetId() != n.id() && len(request.Endpoints) < maxJoinEndpoints {
			request.Endpoints = append(request.Endpoints, member.GetApiAddress())
		}
	}
	if err := s.await(s.Flags.Timeout, s.runningRotation); err != nil {
		return err
	}
	if _, err := withKeygenProgress(s, n.local.System.JoinCluster, request); err != nil {
		return err
	}
	return s.await(s.Flags.Timeout, n.problems)
}

// runningRotation describes a rotation of keys, during which no node can join. It returns "" if there is none.
func (s *setup) runningRotation(ctx context.Context) (string, error) {
	reply, err := s.gateway.local.Cluster.GetRotation(client.Linearizable(ctx), &warderv1.GetRotationRequest{})
	rotation := reply.GetRotation()
	if errors.Is(err, client.ErrNotFound) || rotation.GetPhase() == warderv1.RotationPhase_ROTATION_PHASE_DONE {
		return "", nil
	}
	return fmt.Sprintf("a rotation of the keys is in the phase %s, and waits for the nodes %v", output.Enum(rotation.GetPhase()), rotation.GetWaitingFor()), err
}

// awaitMembers waits until all named nodes serve requests, and vote if they should. It asks the gateway who votes, because a node that
// catches up may still see the role of its predecessor.
func (s *setup) awaitMembers() (members []*warderv1.Member, err error) {
	for _, n := range s.nodes {
		if err := s.await(s.Flags.Timeout, n.problems); err != nil {
			return nil, err
		}
	}
	err = s.await(s.Flags.Timeout, func(context.Context) (pending string, err error) {
		members, err = s.members()
		if n := s.find(func(n *node) bool { return !n.memberIn(members).GetVoter() && !n.status.GetLocal().GetNonVoting() }); n != nil {
			pending = n.name + " does not vote yet"
		}
		return pending, err
	})
	return members, err
}
