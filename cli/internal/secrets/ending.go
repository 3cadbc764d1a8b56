package secrets

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/proto"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

func addKeepCopiesFlag(cmd *cobra.Command, keepsCopies *bool) {
	cmd.Flags().BoolVar(keepsCopies, "keep-copies", false, "go on even if the value stays elsewhere, as in a copy in another secret")
}

func addWithSharingFlag(cmd *cobra.Command, withSharing *bool) {
	cmd.Flags().BoolVar(withSharing, "with-sharing-versions", false, "also destroy versions that share a value but have others too")
}

// knownCopiesHelp says how far the commands that end a value can see.
const knownCopiesHelp = `Warder knows only the copies that "warder secret copy" has made since release 0.10.0.
It does not find a value that somebody has copied by hand, or with an earlier release.`

type endingResponse interface {
	proto.Message
	GetEnding() *warderv1.Ending
}

// showEnding prints the response to a request that has destroyed a version. It fails if the node has not looked for the values elsewhere.
// A node of release 0.9.0 does not: it refuses the request, unless --keep-copies leaves out the fields that it does not know.
func showEnding(c *session.Client, reply endingResponse, err error, addRows func(*output.Table)) error {
	err = c.ShowResponse(reply, err, func(t *output.Table) {
		addRows(t)
		addEndingRows(t, reply.GetEnding())
	})
	if err != nil || reply.GetEnding() != nil {
		return err
	}
	return failure.Refusal("when the nodes are upgraded, check warder secret history and your copies, and destroy what has the value",
		"the change is stored, but the node has an earlier release, which leaves the value in other versions and secrets")
}

// addEndingRows shows what has become of destroyed values. ending may be nil.
func addEndingRows(t *output.Table, ending *warderv1.Ending) {
	if ending == nil {
		return
	}
	if numbers := ending.GetAlsoDestroyed(); len(numbers) > 0 {
		t.Row("also destroyed", "version "+strings.Trim(fmt.Sprint(numbers), "[]"))
	}
	if ending.GetNoValueEnded() {
		t.Row("ended", "no value")
		return
	}
	t.Rows("still in", ending.GetHolders())
	t.Row("backups", "keep what is destroyed until they expire, and restoring one brings it back")
}
