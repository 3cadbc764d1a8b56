package cli_test

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

var update = flag.Bool("update", false, "rewrite docs/reference/commands.md")

const commandsIntroduction = `# Commands

This page describes every command. ~warder help COMMAND~ also shows examples, the global flags that apply,
and what this page leaves to a guide.
~go test ./cli -run TestCommandsPage -update~ generates the page.

- Where several commands have the same flag or paragraph, the first one explains it. The others link to it, under "Shared flags"
  or "See also".
- [Global flags](#warder-flags) explains the context file, the exit codes, and the flags that most commands share.
- A name has the form ~NAMESPACE/NAME~, as in ~shop/db~. A duration has the units d, h, m and s.
- A flag whose value ends with … may be repeated. A flag without a value also accepts ~=true~ and ~=false~.
- Where a terminal gets a question, a script needs ~--yes~. Offers count as declined.
- An empty flag is refused, unless its help says what ~''~ means.
`

func TestCommandsPage(t *testing.T) {
	var index, sections strings.Builder
	tree := commandTree()
	writer := &sectionWriter{t: t, first: map[string]*cobra.Command{}}
	for _, group := range tree[0].Groups() {
		fmt.Fprintf(&index, "\n**%s**\n\n", group.ID)
		fmt.Fprintf(&sections, "\n## %s\n", group.ID)
		for _, top := range tree[0].Commands() {
			if top.GroupID != group.ID {
				continue
			}
			fmt.Fprintf(&index, "- %s: %s\n", linkTo(top, top.Name()), top.Short)
			for _, cmd := range allCommands(top) {
				if hasSection(cmd) {
					sections.WriteString(writer.section(cmd))
				}
			}
		}
	}
	page := strings.ReplaceAll(commandsIntroduction, "~", "`") + index.String() + sections.String()
	path := filepath.Join("..", "docs", "reference", "commands.md")
	if *update {
		must(t, os.WriteFile(path, []byte(page), 0o600))
	}
	if stored, err := os.ReadFile(path); err != nil || string(stored) != page {
		t.Errorf("%s is out of date (%v); run: go test ./cli -run TestCommandsPage -update", path, err)
	}
}

func hasSection(cmd *cobra.Command) bool {
	return cmd.HasParent() && cmd.Parent().Name() != "completion"
}

func shortPath(cmd *cobra.Command) string { return strings.TrimPrefix(cmd.CommandPath(), "warder ") }

func linkTo(cmd *cobra.Command, text string) string {
	if !hasSection(cmd) {
		return "`" + text + "`"
	}
	return fmt.Sprintf("[`%s`](#%s)", text, strings.ReplaceAll(cmd.CommandPath(), " ", "-"))
}

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

const (
	globalFlagsTitle = `Global flags (see "warder help flags"):`
	manualPointer    = "The manual has more: warder help "
	// A link to a paragraph quotes its first words.
	quotedWords = 5
)

var (
	flagsTitle    = regexp.MustCompile(`^Flags( for .*)?:$`)
	flagStart     = regexp.MustCompile(`^  (?:-\w, |    )(--[\w-]+)`)
	lineWithText  = regexp.MustCompile(`(?m)^.+`)
	booleanValue  = regexp.MustCompile(`\[=true\|false\]`)
	repeatable    = regexp.MustCompile(`(?s)^( +(?:-\w, )?--[\w-]+ \S+) (.*?)[;,]\s+(?:may|can)\s+be\s+repeated`)
	durationUnits = regexp.MustCompile(`;\s+units:\s+d,\s+h,\s+m,\s+s`)
)

// sectionWriter turns the help of each command into a section, without what other parts of the page say.
type sectionWriter struct {
	t     *testing.T
	first map[string]*cobra.Command // the command whose section has a flag or a paragraph

	// For the current section:
	cmd                           *cobra.Command
	sharedFlags, sharedParagraphs []string // links to earlier sections, and to guides
}

func (w *sectionWriter) section(cmd *cobra.Command) string {
	w.cmd, w.sharedFlags, w.sharedParagraphs = cmd, nil, nil
	var kept, children, omitted []string
	for _, guide := range explainedInGuides[shortPath(cmd)] {
		omitted = append(omitted, guide.paragraphs...)
		page, _, _ := strings.Cut(guide.link, ".md")
		w.sharedParagraphs = append(w.sharedParagraphs, fmt.Sprintf("[%s](../%s)", page, guide.link))
	}
	isTop := !cmd.Parent().HasParent()
	paragraphs := strings.Split(strings.TrimSpace(helpOf(w.t, cmd)), "\n\n")
	lacksOpening := slices.ContainsFunc(omitted, func(start string) bool { return strings.HasPrefix(oneLine(paragraphs[0]), start) })
	if (lacksOpening && !cmd.HasSubCommands()) || slices.Contains(summaryAddsFacts, shortPath(cmd)) {
		kept = append(kept, cmd.Short+".")
	}
	for _, paragraph := range paragraphs {
		isInIndex := isTop && cmd.HasSubCommands() && oneLine(paragraph) == cmd.Short+"."
		if i := slices.IndexFunc(omitted, func(start string) bool { return strings.HasPrefix(oneLine(paragraph), start) }); i >= 0 {
			omitted = slices.Delete(omitted, i, i+1)
		} else if text := w.shorten(paragraph); text != "" && !isInIndex {
			kept = append(kept, text)
		}
	}
	for _, start := range omitted {
		w.t.Errorf("the help of %s has no paragraph that begins with %q; correct explainedInGuides", shortPath(cmd), start)
	}
	text := "\n### " + cmd.CommandPath() + "\n"
	if len(kept) > 0 {
		text += "\n" + lineWithText.ReplaceAllString(strings.Join(kept, "\n\n"), "    $0") + "\n" // a code block in Markdown
	}
	for _, child := range cmd.Commands() {
		if child.IsAvailableCommand() {
			children = append(children, linkTo(child, child.Name()))
		}
	}
	return text + listLine("See also", w.sharedParagraphs) + listLine("Shared flags", w.sharedFlags) + listLine("Commands", children)
}

// summaryAddsFacts has the commands whose summary says something that their help does not. Any other summary would repeat the help.
var summaryAddsFacts = []string{
	"key rewrap", "key sign", "secret history", "secret disallow", "signer activate", "device delete", "device time",
	"feed sign", "feed verify", "hsm policy", "operator product", "upgrade hold", "upgrade pods",
	"backup audit", "backup create", "backup verify",
}

func listLine(title string, links []string) string {
	if len(links) == 0 {
		return ""
	}
	return "\n" + title + ": " + strings.Join(links, ", ") + "\n"
}

// shorten returns the part of a paragraph that the section prints.
func (w *sectionWriter) shorten(paragraph string) string {
	title, body, _ := strings.Cut(paragraph, "\n")
	switch {
	case strings.HasPrefix(title, manualPointer):
		if len(explainedInGuides[shortPath(w.cmd)]) == 0 {
			w.sharedParagraphs = append(w.sharedParagraphs, fmt.Sprintf("[%s](../%[1]s.md)", strings.TrimPrefix(title, manualPointer)))
		}
		return ""
	case title == globalFlagsTitle, title == "Commands:", title == "Examples:", strings.HasPrefix(title, "  # "): // the last is an example too
		return ""
	case title == "Usage:" && !strings.Contains(body, "\n"): // the heading has the command
		arguments := strings.TrimSuffix(strings.TrimPrefix(oneLine(body), w.cmd.CommandPath()), " [flags]")
		if arguments == "" || arguments == " COMMAND" && w.cmd.HasSubCommands() {
			return ""
		}
		return "Arguments:" + arguments
	case flagsTitle.MatchString(title):
		flags := w.ownFlags(body)
		if flags == "" || title == "Flags:" { // only a title that names a topic says more than the flags do
			return strings.TrimPrefix(flags, "\n")
		}
		return title + flags
	case len(strings.Fields(paragraph)) > 3*quotedWords:
		if source := w.explainedBy(paragraph); source != w.cmd {
			start := strings.TrimRight(strings.Join(strings.Fields(paragraph)[:quotedWords], " "), ",:")
			w.sharedParagraphs = append(w.sharedParagraphs, fmt.Sprintf(`"%s…" in %s`, start, linkTo(source, shortPath(source))))
			return ""
		}
	}
	return paragraph
}

// ownFlags returns the lines of the flags that no earlier section explains. Each line begins with a line break.
func (w *sectionWriter) ownFlags(lines string) (own string) {
	var flags []string
	for line := range strings.SplitSeq(lines, "\n") {
		if flagStart.MatchString(line) {
			flags = append(flags, line)
		} else {
			flags[len(flags)-1] += "\n" + line
		}
	}
	for _, text := range flags {
		if source := w.explainedBy(text); source != w.cmd {
			w.sharedFlags = append(w.sharedFlags, linkTo(source, flagStart.FindStringSubmatch(text)[1]))
		} else {
			text = booleanValue.ReplaceAllString(text, strings.Repeat(" ", len("[=true|false]")))
			own += "\n" + repeatable.ReplaceAllString(durationUnits.ReplaceAllString(text, ""), "$1…$2")
		}
	}
	return own
}

// explainedBy returns the first command that has a flag or a paragraph.
func (w *sectionWriter) explainedBy(text string) *cobra.Command {
	key := oneLine(text)
	w.first[key] = cmp.Or(w.first[key], w.cmd)
	return w.first[key]
}
