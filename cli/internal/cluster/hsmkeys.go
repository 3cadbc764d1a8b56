package cluster

import (
	"cmp"
	"slices"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

func newHSMKeysCmd(sess *session.Session) *cobra.Command {
	var token session.HSMToken
	var isOriginalGone bool
	cmd := &cobra.Command{
		Use:   "keys NODE",
		Short: "List the keys that a removed node has left in a PKCS#11 token",
		Long: `List the keys that a removed node has left in a token, with the IDs by which the vendor's tool destroys them. The command changes
no key.

It asks the cluster which keys the node had, and lists none that a member uses. You need cluster.read, and the token's PIN.

A restored cluster cannot know whether the original one still runs. For the nodes of that cluster, add --original-is-gone.`,
		Example: "  warder hsm keys n3 --module /usr/lib/softhsm/libsofthsm2.so --label warder",
		RunE: sess.Call(func(c *session.Client) error {
			token.Timeout = givenTimeout(sess)
			return listLeftKeys(c, c.Args[0], token, isOriginalGone)
		}),
	}
	addTokenFlags(cmd.Flags(), &token)
	cmd.Flags().BoolVar(&isOriginalGone, "original-is-gone", false,
		"confirm that the cluster whose backup was restored will never run again")
	cmd.MarkFlagsOneRequired("label", "serial")
	return command.Require(cmd, "module")
}

func listLeftKeys(c *session.Client, node string, token session.HSMToken, isOriginalGone bool) error {
	if c.Env.HSM == nil {
		return failure.NoServer()
	}
	cluster, err := c.Cluster.ListMembers(client.Linearizable(c.Context()), &warderv1.ListMembersRequest{})
	if err != nil {
		return err
	}
	at := slices.IndexFunc(cluster.GetRemovedMembers(), func(m *warderv1.RemovedMember) bool { return m.GetId() == node })
	if at < 0 {
		return failure.Refusal("first run: warder operator remove "+node+"; the keys of a node that release 0.8.0 has removed are not known",
			"the cluster knows no keys of a removed node %s", node)
	}
	if cluster.GetRemovedMembers()[at].GetDroppedByRestore() && !isOriginalGone {
		return failure.Refusal("in a rehearsal, leave the keys; if the original cluster will never run again, add --original-is-gone",
			"a restore has dropped node %s, so the original cluster may still need its keys", node)
	}
	stored, err := c.Env.HSM.ListKeys(c.Context(), token)
	if err != nil {
		return failure.New("correct this, and run the command again", "%w", err)
	}
	left := unusedKeys(stored, cluster.GetRemovedMembers()[at], cluster)
	return c.Show(map[string]any{"node": node, "keys": left}, func(t *output.Table) {
		t.Row("KIND", "LABEL", "ID")
		for _, key := range left {
			t.Row(key.Kind, key.Label, key.ID)
		}
	})
}

// unusedKeys returns the keys in a token that a removed node had, and that nobody needs.
func unusedKeys(stored []session.HSMKey, node *warderv1.RemovedMember, cluster *warderv1.ListMembersResponse) []session.HSMKey {
	var inUse, removed []string
	for _, member := range cluster.GetMembers() {
		inUse = append(inUse, member.GetHsmKeys()...)
	}
	for _, member := range cluster.GetRemovedMembers() {
		removed = append(removed, member.GetHsmKeys()...)
	}
	servesMember := false
	otherClusters := map[string]bool{} // the owners of root keys that this cluster does not know
	for _, key := range stored {
		if slices.Contains(inUse, key.Fingerprint) {
			servesMember = true
		} else if key.Kind == "root" && !slices.Contains(removed, key.Fingerprint) {
			otherClusters[key.Owner] = true
		}
	}
	isUnused := func(key session.HSMKey) bool {
		switch {
		case key.Kind == "custody": // all nodes of a cluster share it
			return key.ID == cluster.GetCustodyKeyId() && !servesMember && len(otherClusters) == 0
		case slices.Contains(inUse, key.Fingerprint):
			return false
		case key.Kind != "root" && otherClusters[key.Owner]: // nodes with one name have the same node key and transport key
			return false
		}
		return slices.Contains(node.GetHsmKeys(), key.Fingerprint)
	}
	unused := []session.HSMKey{}
	for _, key := range stored {
		if isUnused(key) {
			unused = append(unused, key)
		}
	}
	slices.SortFunc(unused, func(a, b session.HSMKey) int { return cmp.Compare(a.Label, b.Label) })
	return unused
}
