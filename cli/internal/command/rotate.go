package command

import (
	"fmt"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"warder/internal/lazy"
)

// meansRotation reports whether somebody who has typed an unknown subcommand wants to replace a key.
func meansRotation(cmd *cobra.Command, word string) bool {
	return word == "rotate" || word == "rekey" || cmd.Name() == "rotate"
}

var markdownLink = lazy.Regexp(`\[([^]]*)\]\([^)]*\)`)

// rotationCommands returns the first table of "warder help rotate" as plain text.
func rotationCommands() string {
	page, _ := readTopic("operate/rotate")
	_, rows, _ := strings.Cut(page, "| --- |\n")
	rows, _, _ = strings.Cut(rows, "\n\n")
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	for row := range strings.SplitSeq(markdownLink().ReplaceAllString(rows, "$1"), "\n") {
		what, how, _ := strings.Cut(strings.Trim(strings.ReplaceAll(row, "`", ""), "| "), " | ")
		_, _ = fmt.Fprintf(table, "\n    %s\t%s", what, how) // writing to a buffer cannot fail
	}
	_ = table.Flush()
	return "choose what to replace; warder help rotate has the steps:" + text.String()
}
