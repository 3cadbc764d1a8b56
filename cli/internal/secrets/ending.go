package secrets

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
)

// endingFlags belong to a command that can destroy a value.
type endingFlags struct{ keepsCopies bool }

func (f *endingFlags) add(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&f.keepsCopies, "keep-copies", false, "succeed even if another secret still has a destroyed value")
}

// check fails if a destroyed value lives on. The node has destroyed all that it could.
func (f *endingFlags) check(ending *warderv1.Ending) error {
	if f.keepsCopies || len(ending.GetHolders()) == 0 {
		return nil
	}
	return failure.Refusal("end it there too; where a copy is meant to stay, use --keep-copies",
		"the value is destroyed here, but it is still in: %s", output.Safe(strings.Join(ending.GetHolders(), "; and in: ")))
}

// addEndingRows shows what has become of destroyed values. ending is nil if the request has destroyed nothing.
func addEndingRows(t *output.Table, ending *warderv1.Ending) {
	if ending == nil {
		return
	}
	if numbers := ending.GetAlsoDestroyed(); len(numbers) > 0 {
		t.Row("also destroyed", "version "+strings.Trim(fmt.Sprint(numbers), "[]"))
	}
	t.Rows("still in", ending.GetHolders())
	t.Row("backups", "keep the value until they expire, and restoring one brings it back")
}
