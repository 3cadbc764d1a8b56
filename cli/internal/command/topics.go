package command

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"warder/cli/internal/failure"
	"warder/docs"
)

// folders are those of the manual, in the order in which a topic without a folder is looked up.
var folders = []string{".", "guides", "operate", "reference", "security"}

// newHelpCmd replaces cobra's command, which prints the general help for a word that it does not know.
func newHelpCmd() *cobra.Command {
	return &cobra.Command{
		Use: "help [TOPIC…]", Short: "Explain a command, or show a page of the manual",
		Long: `Explain a command, or show a page of the manual. "warder help topics" lists the pages. If a page has the name of a command, ` +
			`add its folder, as in guides/apply.`,
		Example: "  warder help bot add\n  warder help all\n  warder help topics\n  warder help limits | less",
		RunE: func(help *cobra.Command, args []string) error {
			cmd, rest, _ := help.Root().Find(args) // every command has Args, so Find does not fail
			if len(rest) == 0 || cmd.HasParent() && checkSubcommand(cmd, rest) == nil {
				cmd.InitDefaultHelpFlag()
				return errors.Join(cmd.Help(), namePages(help.OutOrStdout(), strings.Join(args, " ")))
			}
			text, isPage := readTopic(strings.Join(args, " "))
			if slices.Equal(args, []string{"all"}) {
				text, isPage = listGroups(help.Root()), true
			}
			if isPage {
				_, err := fmt.Fprint(help.OutOrStdout(), text)
				return err
			}
			if cmd.HasParent() || len(suggestions(cmd, rest[0])) > 0 || otherToolsWords[rest[0]] != "" {
				return rejectUnknownCommand(cmd, rest)
			}
			if similar := similarTopics(strings.Join(args, "-")); len(similar) > 0 {
				return failure.New("did you mean warder help "+strings.Join(similar, " or ")+"?", "unknown command or topic")
			}
			if pages := topicsAbout(strings.Join(args, " ")); len(pages) > 0 {
				return failure.New("the manual mentions it: see warder help "+strings.Join(pages, " or "), "unknown command or topic")
			}
			return failure.New(`"warder help all" lists the commands, and "warder help topics" the pages`, "unknown command or topic")
		},
		ValidArgsFunction: completeTopic,
	}
}

// namePages points to the pages that have the name of a command.
func namePages(out io.Writer, name string) error {
	var text string
	for _, topic := range topics() {
		if path.Base(topic) == name {
			text += fmt.Sprintf("\nThe manual has more: warder help %s\n", topic)
		}
	}
	_, err := io.WriteString(out, text)
	return err
}

// readTopic returns a page such as "limits", "reference/limits" or "docs/reference/limits.md", or the list of all pages.
func readTopic(topic string) (text string, exists bool) {
	if topic == "topics" {
		return listTopics(), true
	}
	topic, _, _ = strings.Cut(topic, "#")
	topic = strings.TrimSuffix(strings.TrimPrefix(topic, "docs/"), ".md")
	for _, folder := range folders {
		if page, err := docs.Pages.ReadFile(path.Join(folder, topic) + ".md"); err == nil {
			return string(page), true
		}
	}
	return "", false
}

// similarTopics returns the pages whose names begin with a word, or differ from it by at most two letters. It ignores folders.
func similarTopics(word string) (similar []string) {
	for _, topic := range topics() {
		names := &cobra.Command{SuggestionsMinimumDistance: 2} // cobra compares only the names of commands
		names.AddCommand(&cobra.Command{Use: path.Base(topic), Run: func(*cobra.Command, []string) {}})
		if len(names.SuggestionsFor(strings.TrimSuffix(path.Base(word), ".md"))) > 0 {
			similar = append(similar, topic)
		}
	}
	return similar
}

// topicsAbout returns the three pages that mention some words most often. A heading counts like ten other lines, and a name comes first.
func topicsAbout(words string) []string {
	scores := map[string]int{}
	for _, topic := range topics() {
		page, _ := readTopic(topic)
		if strings.Contains(topic, strings.ToLower(words)) {
			scores[topic] += 1000
		}
		for line := range strings.Lines(strings.ToLower(page)) {
			switch {
			case !strings.Contains(line, strings.ToLower(words)):
			case strings.HasPrefix(line, "#"):
				scores[topic] += 10
			default:
				scores[topic]++
			}
		}
	}
	found := slices.DeleteFunc(topics(), func(topic string) bool { return scores[topic] == 0 })
	slices.SortStableFunc(found, func(a, b string) int { return scores[b] - scores[a] })
	return found[:min(len(found), 3)]
}

func topics() (all []string) {
	for _, folder := range folders {
		files, _ := fs.Glob(docs.Pages, path.Join(folder, "*.md")) // the pattern is valid
		for _, file := range files {
			all = append(all, strings.TrimSuffix(file, ".md"))
		}
	}
	return all
}

func listTopics() (text string) {
	for _, topic := range topics() {
		page, _ := readTopic(topic)
		_, rest, _ := strings.Cut(page, "# ")
		title, _, _ := strings.Cut(rest, "\n")
		text += fmt.Sprintf("%-28s %s\n", topic, title)
	}
	return text
}

func completeTopic(help *cobra.Command, args []string, start string) ([]cobra.Completion, cobra.ShellCompDirective) {
	var words []string
	cmd, _, _ := help.Root().Find(args)
	for _, child := range cmd.Commands() {
		if child.IsAvailableCommand() {
			words = append(words, child.Name())
		}
	}
	if len(args) == 0 {
		words = slices.Concat(words, []string{"all", "topics"}, topics())
	}
	return slices.DeleteFunc(words, func(word string) bool { return !strings.HasPrefix(word, start) }), cobra.ShellCompDirectiveNoFileComp
}
