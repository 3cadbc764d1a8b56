package cluster

import (
	"strings"
	"testing"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/session"
)

func TestUnusedKeysSpareWhatSomebodyNeeds(t *testing.T) {
	removed := &warderv1.RemovedMember{Id: "n3", HsmKeys: []string{"node:n3", "root:n3", "node:old", "root:old"}}
	cluster := &warderv1.ListMembersResponse{
		Members:        []*warderv1.Member{{Id: "n1", HsmKeys: []string{"node:n1", "root:n1"}}, {Id: "n2", HsmKeys: []string{"node:old"}}},
		RemovedMembers: []*warderv1.RemovedMember{removed}, CustodyKeyId: "custody:ours",
	}
	for name, c := range map[string]struct{ stored, want string }{
		"a token of its own":            {"custody:ours custody:other node:n3 root:n3", "custody:ours node:n3 root:n3"},
		"a member uses the token":       {"custody:ours node:n1 node:n3 root:n1 root:n3", "node:n3 root:n3"},
		"a member has its node key":     {"node:old root:old", "root:old"},
		"another cluster uses its name": {"custody:ours node:n3 root:n3 root:n3:foreign", "root:n3"},
	} {
		var stored []session.HSMKey
		for key := range strings.FieldsSeq(c.stored) {
			parts := strings.Split(key, ":")
			stored = append(stored, session.HSMKey{Kind: parts[0], Owner: parts[1], Label: key, ID: key, Fingerprint: key})
		}
		labels := session.NamesOf(unusedKeys(stored, removed, cluster), func(key session.HSMKey) string { return key.Label })
		if got := strings.Join(labels, " "); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
