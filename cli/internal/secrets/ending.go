package secrets

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

func addKeepCopiesFlag(cmd *cobra.Command, keepsCopies *bool) {
	cmd.Flags().BoolVar(keepsCopies, "keep-copies", false, "go on even if the value stays elsewhere, as in a copy in another secret")
}

// sendEnding sends a request that can destroy a value. A node of release 0.9.0 refuses the fields about the value's holders, and then
// gets the request without them.
func sendEnding[Request proto.Message, Reply any](
	c *session.Client, send func(context.Context, Request) (Reply, error), request Request,
) (Reply, error) {
	reply, err := send(c.Context(), request)
	if !isUnknownField(err) {
		return reply, err
	}
	message := request.ProtoReflect()
	for _, name := range []protoreflect.Name{"refuse_if_held", "with_sharing_versions"} {
		if field := message.Descriptor().Fields().ByName(name); field != nil {
			message.Clear(field)
		}
	}
	reply, err = send(c.Context(), request)
	if err == nil {
		c.Logf("warning: the node has an earlier release, which does not look for the value in other versions and secrets")
	}
	return reply, err
}

func isUnknownField(err error) bool {
	return client.Reason(err) == warderv1.Reason_REASON_UNKNOWN_FIELD
}

// addEndingRows shows what has become of destroyed values. ending is nil if the request has destroyed nothing.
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
