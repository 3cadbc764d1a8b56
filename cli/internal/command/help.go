package command

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// helpWidth is the number of columns that help texts fit.
const helpWidth = 100

// globalFlagsKey is the annotation that [Uses] sets.
const globalFlagsKey = "global flags"

// Uses names the global flags that apply to cmd and its subcommands, separated by spaces. The default is all of them. The help
// shows only these flags, and most commands ignore the others, because a wrapper may pass them to every command.
func Uses(globalFlags string, cmd *cobra.Command) *cobra.Command {
	cmd.Annotations = map[string]string{globalFlagsKey: globalFlags}
	return cmd
}

// UnusedFlags returns the global flags that do not apply to cmd.
func UnusedFlags(cmd *cobra.Command) (names []string) {
	own, used := splitFlags(cmd)
	used = append(used, "--format", "--timeout", "--linearizable", "--wait-for-approval", "--help") // these hold for any error or request
	cmd.Root().PersistentFlags().VisitAll(func(flag *pflag.Flag) {
		if own.Lookup(flag.Name) == nil && !slices.Contains(used, "--"+flag.Name) {
			names = append(names, flag.Name)
		}
	})
	return names
}

// printHelp prints the help of any command. It wraps all text, except examples and the indented lines of a description.
func printHelp(cmd *cobra.Command, _ []string) {
	if checkSubcommand(cmd, cmd.Flags().Args()) != nil {
		return // [Execute] reports it
	}
	var sections []string
	add := func(title, text string) {
		if text != "" {
			sections = append(sections, title+strings.TrimRight(text, "\n"))
		}
	}
	for paragraph := range strings.SplitSeq(strings.TrimSpace(cmp.Or(cmd.Long, cmd.Short+".")), "\n\n") {
		if strings.TrimLeft(paragraph, " \t") == paragraph {
			paragraph = wrap("", paragraph)
		}
		add("", paragraph)
	}
	switch {
	case !cmd.HasParent():
		add("Commands:\n", listCommands(commonCommandsOf(cmd)))
		add("First steps:\n", cmd.Example)
		add("", wrap("", `New here? "warder help first-secret" and, for bots, "warder help tutorial" take ten minutes each.
"warder help all" lists all commands, "warder help flags" the global flags, and "warder help topics" the manual's pages.`))
	case cmd.IsAdditionalHelpTopicCommand():
		add("Global flags:\n", cmd.InheritedFlags().FlagUsagesWrapped(helpWidth))
	case cmd.DisableFlagsInUseLine || !cmd.Runnable(): // it only contains other commands
		add("Usage:\n  ", cmd.CommandPath()+" COMMAND")
		add("Commands:\n", listCommands(cmd.Commands()))
		add("Examples:\n", cmd.Example)
	default:
		own, global := splitFlags(cmd)
		add("Usage:\n  ", cmd.UseLine())
		add("Commands:\n", listCommands(cmd.Commands()))
		add("Examples:\n", cmd.Example)
		for _, group := range groupFlags(own) {
			add(group.Name()+":\n", group.FlagUsagesWrapped(helpWidth))
		}
		add(`Global flags (see "warder help flags"):`+"\n", wrap("  ", strings.Join(global, " ")))
	}
	_, _ = fmt.Fprintln(cmd.OutOrStdout(), strings.Join(sections, "\n\n")) // there is nowhere left to report an error
}

// flagGroupKey is the annotation that [GroupFlags] sets.
const flagGroupKey = "group"

// GroupFlags shows some of a command's flags under a title of their own. Spaces separate the flags, which must exist.
// The help shows the groups after the other flags, in the order of their titles.
func GroupFlags(cmd *cobra.Command, title, flags string) {
	for flag := range strings.FieldsSeq(flags) {
		if err := cmd.Flags().SetAnnotation(flag, flagGroupKey, []string{title}); err != nil {
			panic(err)
		}
	}
}

// groupFlags returns a set for each group, with its title as the name.
func groupFlags(all *pflag.FlagSet) (groups []*pflag.FlagSet) {
	byTitle := map[string]*pflag.FlagSet{}
	all.VisitAll(func(flag *pflag.Flag) {
		title := strings.Join(append([]string{"Flags"}, flag.Annotations[flagGroupKey]...), " for ")
		if byTitle[title] == nil {
			byTitle[title] = pflag.NewFlagSet(title, pflag.ContinueOnError)
		}
		byTitle[title].AddFlag(flag)
	})
	for _, title := range slices.Sorted(maps.Keys(byTitle)) {
		groups = append(groups, byTitle[title])
	}
	return groups
}

// commonCommands are those on the help's first page, in their order there.
const commonCommands = "secret exec rotation identity policy login bot agent halt device console audit status server setup backup"

func commonCommandsOf(root *cobra.Command) (common []*cobra.Command) {
	for name := range strings.FieldsSeq(commonCommands) {
		if cmd, _, _ := root.Find([]string{name}); cmd != root { // the client's program has fewer commands
			common = append(common, cmd)
		}
	}
	return common
}

// listGroups returns the text of "warder help all".
func listGroups(root *cobra.Command) string {
	var sections []string
	for _, group := range root.Groups() {
		isOutside := func(cmd *cobra.Command) bool { return cmd.GroupID != group.ID }
		members := slices.DeleteFunc(slices.Clone(root.Commands()), isOutside)
		sections = append(sections, group.ID+": "+group.Title+"\n"+listCommands(members))
	}
	return strings.Join(sections, "\n")
}

func listCommands(commands []*cobra.Command) (text string) {
	for _, cmd := range commands {
		if cmd.IsAvailableCommand() {
			text += wrap(fmt.Sprintf("  %-*s  ", cmd.NamePadding(), cmd.Name()), cmd.Short) + "\n"
		}
	}
	return text
}

// splitFlags returns the flags of cmd and of its parents below the root, and the names of the global flags that apply to cmd.
func splitFlags(cmd *cobra.Command) (own *pflag.FlagSet, global []string) {
	used, limited := "", false
	for c := cmd; c != nil && !limited; c = c.Parent() {
		used, limited = c.Annotations[globalFlagsKey]
	}
	own = pflag.NewFlagSet("", pflag.ContinueOnError)
	cmd.InheritedFlags() // adds them to cmd.Flags
	cmd.Flags().VisitAll(func(flag *pflag.Flag) {
		switch {
		case flag.Name == "help":
		case cmd.Root().PersistentFlags().Lookup(flag.Name) != flag:
			own.AddFlag(flag)
		case !limited || slices.Contains(strings.Fields(used), flag.Name):
			global = append(global, "--"+flag.Name)
		}
	})
	return own, global
}

// wrap fills lines with the words of text. The first line begins with prefix, and the others with as many spaces.
func wrap(prefix, text string) string {
	var lines []string
	for word := range strings.FieldsSeq(text) {
		if last := len(lines) - 1; last >= 0 && utf8.RuneCountInString(lines[last]+" "+word) <= helpWidth {
			lines[last] += " " + word
			continue
		}
		lines, prefix = append(lines, prefix+word), strings.Repeat(" ", len(prefix))
	}
	return strings.Join(lines, "\n")
}
