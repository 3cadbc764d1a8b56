package clustersetup

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/backup"
	"warder/cli/internal/certfile"
	"warder/cli/internal/failure"
	"warder/internal/durable"
)

const restoreInstead = "if all its nodes have lost their data, follow docs/operate/backup-and-recovery.md"

// markFile exists from before the request that creates the cluster until the context is written. It has the first node's key
// fingerprint and name. A later run continues on that node only, and may get the operator's certificate again.
func (s *setup) markFile() string { return s.BesideContext(".unfinished") }

// createCluster creates the cluster and the operator's context, unless they exist.
func (s *setup) createCluster() error {
	member := s.find((*node).hasCluster)
	if certfile.MayExist(s.contextFile) {
		if member == nil {
			return failure.New("also name a member of that cluster; "+restoreInstead+"; for a separate cluster, give a new --context",
				"%s belongs to a cluster, but none of these nodes does", s.contextFile)
		}
		return os.RemoveAll(s.markFile())
	}
	first, err := s.markedNode()
	switch {
	case err != nil:
		return err
	case first != nil && first.hasCluster():
		return s.writeContext(first, s.issueAgain)
	case member != nil:
		return failure.New("give --context with the context of one of its operators; if there is none, see warder operator certificate --help",
			"%s belongs to cluster %s, but %s does not exist", member.name, member.status.GetClusterName(), s.contextFile)
	case first == nil:
		first = s.nodes[0]
		if err := certfile.CheckNotExist(s.ownFile(keyFile), s.ownFile(certificateFile), s.ownFile(caFile), s.LoginPath()); err != nil {
			return err
		}
	}
	if err := s.checkNoOtherBackups(first, s.nodes...); err != nil {
		return err
	}
	if err := backup.CheckRecoverySetup(s.Session, s.recovery); err != nil {
		return err
	}
	return s.writeContext(first, s.initCluster)
}

// markedNode returns the node on which an interrupted run has begun to create the cluster, or nil.
func (s *setup) markedNode() (*node, error) {
	mark, err := os.ReadFile(s.markFile())
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, failure.New(runAgain, "%w", err)
	}
	fingerprint, name, _ := strings.Cut(string(mark), " ")
	if n := s.find(func(n *node) bool { return n.fingerprint() == fingerprint }); n != nil {
		return n, nil
	}
	return nil, failure.New("name that node too; if it is gone for good, delete "+s.markFile(),
		"an interrupted run may have created the cluster on %s, and none of these nodes has its key", name)
}

func (s *setup) initCluster(first *node, csr []byte) (*warderv1.Certificate, []string, error) {
	if err := durable.WriteFile(s.markFile(), []byte(first.fingerprint()+" "+first.name), 0o600); err != nil {
		return nil, nil, failure.New(runAgain, "%w", err)
	}
	without, _ := s.Cmd.Flags().GetStringSlice("without") // the flag exists
	s.Notice("creating the cluster on " + first.name)
	reply, err := withKeygenProgress(s, first.local.System.InitCluster, &warderv1.InitClusterRequest{
		ClusterName: s.clusterName, TrustDomain: first.status.GetTrustDomain(),
		OperatorNamespace: "system", OperatorName: s.operator, OperatorCsr: csr, ProductsOff: without,
	})
	if answer, ok := errors.AsType[*client.Error](err); ok && (answer.Incident != "" || errors.Is(err, client.ErrInvalidArgument)) {
		err = errors.Join(err, os.Remove(s.markFile())) // the node has refused, so a later cluster there is somebody else's
	}
	certificate := &warderv1.Certificate{ChainPem: reply.GetOperatorCertificatePem(), CaCertificatePem: reply.GetCaCertificatePem()}
	return certificate, []string{reply.GetEndpoint()}, err
}

// issueAgain replaces the certificate that an interrupted run has not saved.
func (s *setup) issueAgain(first *node, csr []byte) (*warderv1.Certificate, []string, error) {
	s.Notice("an interrupted run has created the cluster, so " + first.name + " issues your certificate again; warder status shows that for 30 days")
	if err := s.await(s.Flags.Timeout, first.problems); err != nil {
		return nil, nil, err
	}
	reply, err := first.local.System.IssueOperatorCertificate(s.Context(), &warderv1.IssueOperatorCertificateRequest{Name: s.operator, Csr: csr})
	return reply.GetCertificate(), reply.GetEndpoints(), err
}

// withKeygenProgress sends a request for which a node generates keys.
func withKeygenProgress[Request, Reply any](s *setup, send func(context.Context, Request) (Reply, error), request Request) (reply Reply, err error) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		reply, err = send(s.Context(), request)
	}()
	for {
		select {
		case <-done:
			return reply, err
		case <-time.After(reportInterval):
			s.Notice("waiting: the node may need minutes to generate its keys")
		}
	}
}

// checkSettings refuses a flag that contradicts what the cluster has already. The same command can be repeated.
func (s *setup) checkSettings() error {
	isGiven := s.Cmd.Flags().Changed
	if name := s.gateway.status.GetClusterName(); isGiven("cluster-name") && name != s.clusterName {
		return failure.Refusal("leave --cluster-name out", "the cluster exists, and has the name %s", name)
	}
	own, err := s.api.OwnCertificate(s.api.Settings)
	if isGiven("operator") && err == nil && !strings.HasSuffix(certfile.Principal(own), "/"+s.operator) {
		return failure.Refusal("leave --operator out; warder identity create adds an operator",
			"the cluster exists, and your context belongs to %s", certfile.Principal(own))
	}
	if s.FirstGiven("holder", "threshold", "exclude-hsm-keys") == "" {
		return nil
	}
	present, err := s.gateway.local.Recovery.GetRecovery(client.Linearizable(s.Context()), &warderv1.GetRecoveryRequest{})
	if present.GetRecovery() == nil {
		return err
	}
	if flag := s.contradictedRecoveryFlag(present.GetRecovery()); flag != "" {
		return failure.Refusal("leave the flag out; warder recovery setup replaces the key",
			"the cluster has its recovery key, with another --%s", flag)
	}
	return nil
}

func (s *setup) contradictedRecoveryFlag(stored *warderv1.Recovery) string {
	isGiven := s.Cmd.Flags().Changed
	isSameHolder := func(given, name string) bool { return strings.HasPrefix(given+"=", name+"=") }
	switch {
	case isGiven("holder") && !slices.EqualFunc(s.recovery.Holders, stored.GetHolders(), isSameHolder):
		return "holder"
	case isGiven("threshold") && s.recovery.Threshold != int(stored.GetThreshold()):
		return "threshold"
	case s.recovery.ExcludeHSMKeys && stored.GetHasCustodyKey():
		return "exclude-hsm-keys"
	}
	return ""
}
