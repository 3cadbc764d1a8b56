package daemon_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testnode"
)

//suite:slow
func TestARemovedNodeSaysSoAndHowToReturn(t *testing.T) {
	for _, state := range []string{"running", "sealed", "stopped"} {
		t.Run(state, func(t *testing.T) {
			testnode.Test(t, func(t *testing.T) {
				f := testnode.NewClusterFixture(t, 3, func([]*testnode.Node) {})
				removed := f.Nodes[2]
				check := func() {
					const says = `(?s)was removed from its cluster.*empty its data directory`
					awaitProblem(t, removed, "was removed")
					f.Says("operator status"+socketFlag(removed), says, `role +removed`)
					f.Fails("diagnose"+socketFlag(removed), says, "!recover-quorum")
					f.Fails("operator join"+socketFlag(removed), says, "!use this cluster")
				}
				switch state {
				case "sealed":
					removed.Seal(t)
				case "stopped":
					f.Check(f.Runs[removed].End())
				}
				f.Warder("operator remove three --yes")
				if state != "stopped" {
					check()
					f.Check(f.Runs[removed].End())
				}
				f.Start(removed)
				check()
				f.Warder("operator status"+socketFlag(f.Nodes[1]), "!removed")

				f.Check(f.Runs[removed].End())
				for _, name := range []string{"node.json", "state", "raft", "audit"} {
					f.Check(os.RemoveAll(filepath.Join(removed.Config.DataDir, name)))
				}
				f.Add(removed)
				f.AwaitMembers()
			})
		})
	}
}

// Each approval and token is from before the node has joined, when it was as little a member as it is after its removal.
//
//suite:slow
func TestARemovedNodeCannotReturnWithASpareApprovalOrToken(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.NewMember(t, "one").StartCluster(t)
		bob := n.CreateOperator(t, n.Admin(), "system", "bob", "admins")
		n.Permit(t, "system", "review",
			`@approvals("1") forbid (principal == Operator::"system/bob", action == Action::"cluster.join-token", resource);`)
		invite := func(node string) error {
			_, err := bob.Cluster.CreateJoinToken(t.Context(), &warderv1.CreateJoinTokenRequest{
				NodeId: node, HsmFingerprint: fmt.Sprintf("sha256:%064d", 1), Ttl: durationpb.New(time.Hour),
			})
			return err
		}
		approve := func(node string) {
			refusal := invite(node)
			if refusal == nil {
				t.Fatalf("an approval from before its removal still invites node %s", node)
			}
			n.Admin().Approve(t, testnode.PendingHash(t, refusal.Error()))
		}
		isValid := func(token string) bool {
			got := n.Post(t, n.Caller(t, nil), "/warder.v1.ClusterService/JoinCluster", fmt.Sprintf(`{"token":%q}`, token))
			return got.Status != http.StatusUnauthorized
		}
		approve("two")
		approve("bystander")
		for range 2 {
			two := testnode.NewMember(t, "two")
			run := two.Launch(t)
			own, other := two.Status(t).GetHsm().GetNodeKeyFingerprint(), fmt.Sprintf("sha256:%064d", 2)
			sameName, sameHSM, unrelated := n.JoinToken(t, "two", other), n.JoinToken(t, "alias", own), n.JoinToken(t, "three", other)
			testnode.FailOn(t, two.Join(t, n))
			n.WantOutput(t, 0, []string{"operator", "remove", "two", "--yes"})
			if isValid(sameName) || isValid(sameHSM) || !isValid(unrelated) {
				t.Errorf("valid tokens: for its name %t, for its HSM %t, for another node %t", isValid(sameName), isValid(sameHSM), isValid(unrelated))
			}
			approve("two")
			testnode.FailOn(t, run.End())
		}
		testnode.FailOn(t, invite("two"))
		testnode.FailOn(t, invite("bystander"))
	})
}
