package migrate

import (
	"fmt"

	"warder/daemon/core/problem"
	"warder/daemon/core/seal"
	"warder/keystore/kv"
)

var errMemberNotMigrated = problem.Public(problem.IllegalState, "no node can join until all members are migrated",
	problem.Hint("start and unseal that node with this release, or remove it with warder operator remove; then join again"))

// CheckJoin returns an error if another member than the joining node may still run the old program. Call it on a migrated node.
//
// A member reports its TLS key when it has read the converted records. The old program never does.
func CheckJoin(tx *kv.Tx, joining string) error {
	members, err := seal.Members(tx)
	for _, member := range members {
		if member.Node != joining && member.TLS.Key == "" {
			return fmt.Errorf("%w: node %s has not reported that it runs this release", errMemberNotMigrated, member.Node)
		}
	}
	return err
}
