package cluster

import (
	"slices"

	"github.com/spf13/cobra"

	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/session"
	"warder/internal/kmsnames"
)

// podName is the session tag that EKS Pod Identity gives each pod's credentials.
const podName = "${aws:PrincipalTag/kubernetes-pod-name}"

func newHSMPolicyCmd(sess *session.Session) *cobra.Command {
	var trustDomain string
	var nodes []string
	var byPod bool
	cmd := &cobra.Command{
		Use:   "policy",
		Short: "Print the smallest IAM policy for a node that AWS KMS seals",
		Long: `Print the IAM policy with which a node creates, uses and deletes its keys in AWS KMS. The command asks neither AWS nor a cluster.

Give each node its own role. The pods of a StatefulSet share one: with EKS Pod Identity, --pod-identity limits each pod to the keys of the
node with its name. Other platforms have no such condition. There, name all nodes, each of which can then use and delete
the others' keys until it loses the role, even after its removal.`,
		Example: `  warder hsm policy --trust-domain example.org --node node-1
  warder hsm policy --trust-domain example.org --pod-identity`,
		RunE: func(*cobra.Command, []string) error {
			switch {
			case !kmsnames.IsTrustDomain(trustDomain):
				return failure.New("give trust_domain of the nodes' configuration, such as example.org", "--trust-domain is not valid")
			case byPod:
				nodes = []string{podName}
			case len(nodes) == 0 || slices.ContainsFunc(nodes, func(node string) bool { return !kmsnames.IsName(node) }):
				return failure.New("use up to 63 lower-case letters, digits and dashes, as in node-1", "--node is not a valid name")
			}
			return sess.PrintJSON(kmsnames.Policy(trustDomain, nodes), "  ")
		},
	}
	f := cmd.Flags()
	f.StringVar(&trustDomain, "trust-domain", "", "trust domain in the nodes' configuration")
	f.StringArrayVar(&nodes, "node", nil, "`name` of a node that has the role; can be repeated")
	f.BoolVar(&byPod, "pod-identity", false, "take the node's name from the pod's, with EKS Pod Identity")
	cmd.MarkFlagsOneRequired("node", "pod-identity")
	cmd.MarkFlagsMutuallyExclusive("node", "pod-identity")
	return command.Require(cmd, "trust-domain")
}
