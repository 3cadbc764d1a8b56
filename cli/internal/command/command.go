// Package command builds the tree of commands, and has the flags that several commands use.
package command

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"warder/cli/internal/failure"
	"warder/cli/internal/output"
)

// Root returns the command "warder", which contains the commands of all groups and prints its help to stdout. Root panics if two
// commands with the same parent have the same name or alias.
func Root(stdout io.Writer, short string, groups ...Group) *cobra.Command {
	root := Parent("warder", short)
	root.SilenceUsage, root.SilenceErrors = true, true
	root.SetVersionTemplate("warder {{.Version}}\n")
	root.SetOut(stdout)
	root.SetHelpFunc(printHelp)
	for _, group := range groups {
		root.AddGroup(&cobra.Group{ID: group.title, Title: group.summary})
		for _, entry := range group.entries {
			cmd := entry.build()
			cmd.GroupID = group.title
			root.AddCommand(cmd)
		}
	}
	addShellCommands(root)
	stateEmptyMeanings(root)
	prepare(root)
	return root
}

// Execute runs the command that the arguments name, and returns it.
func Execute(ctx context.Context, root *cobra.Command, args []string) (*cobra.Command, error) {
	if slices.Contains(args, cobra.ShellCompRequestCmd) || slices.Contains(args, cobra.ShellCompNoDescRequestCmd) {
		registerCompletions(root)
	}
	root.SetArgs(args)
	cmd, err := root.ExecuteContextC(ctx)
	if err == nil { // with --help, cobra checks no arguments
		err = checkSubcommand(cmd, cmd.Flags().Args())
	}
	return cmd, explainFlagGroup(err)
}

// checkSubcommand returns an error if a command that only contains subcommands has arguments left.
func checkSubcommand(cmd *cobra.Command, args []string) error {
	if !cmd.DisableFlagsInUseLine || !cmd.HasSubCommands() {
		return nil
	}
	return rejectUnknownCommand(cmd, args)
}

// addShellCommands adds the commands "help" and "completion" to the last group.
func addShellCommands(root *cobra.Command) {
	last := root.Groups()[len(root.Groups())-1].ID
	root.SetHelpCommand(Uses("", newHelpCmd()))
	root.SetHelpCommandGroupID(last)
	root.SetCompletionCommandGroupID(last)
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	completion, _, _ := root.Find([]string{"completion"})
	for _, shell := range Uses("", completion).Commands() {
		shell.Example = "  warder completion " + shell.Name() + " >warder." + shell.Name()
	}
}

// prepare makes every command check its arguments against its usage, such as "sign NAME [FILE]", and its flags' values. It panics if a name is used twice.
func prepare(parent *cobra.Command) {
	if parent.Args == nil {
		parent.Args = checkArguments
	}
	taken := map[string]bool{}
	for _, cmd := range parent.Commands() {
		for _, name := range append([]string{cmd.Name()}, cmd.Aliases...) {
			if taken[name] {
				panic(fmt.Sprintf("the command %q is registered twice", parent.CommandPath()+" "+name))
			}
			taken[name] = true
		}
		prepare(cmd)
	}
}

func checkArguments(cmd *cobra.Command, args []string) error {
	names := strings.Fields(cmd.Use)[1:]
	usage := "usage: " + cmd.UseLine()
	for i, name := range names {
		if i >= len(args) && !strings.HasPrefix(name, "[") {
			return failure.New(usage, "missing argument %s", name)
		}
	}
	repeats := len(names) > 0 && strings.HasSuffix(names[len(names)-1], "…]")
	if len(args) > len(names) && !repeats {
		if field := cmd.Flags().Lookup("field"); field != nil && field.Value.Type() == "stringArray" {
			usage = "other users can see arguments, so give each value as --field NAME=- (stdin), NAME=@FILE or NAME=env:VARIABLE; " + usage
		}
		if isListOfNamespace(cmd, args) {
			usage = "for that namespace, run: " + cmd.CommandPath() + " -n " + args[0]
		}
		given := output.Count(len(args), "argument") // do not quote them: one may be a secret
		return failure.New(usage, "%s given, %d expected", given, len(names))
	}
	return checkValues(cmd)
}

// isListOfNamespace reports whether the one argument of a list that takes none may be meant as its namespace.
func isListOfNamespace(cmd *cobra.Command, args []string) bool {
	if cmd.Use != "list" || slices.Contains(UnusedFlags(cmd), "namespace") {
		return false
	}
	return len(args) == 1 && isPlainWord(args[0])
}

// isPlainWord reports whether a message may quote an argument, because it looks neither like a token nor like a password.
func isPlainWord(text string) bool {
	return len(text) <= 16 && strings.Trim(text, "abcdefghijklmnopqrstuvwxyz-") == ""
}

// Parent returns a command that only contains subcommands.
func Parent(use, short string, commands ...*cobra.Command) *cobra.Command {
	c := &cobra.Command{
		Use: use, Short: short, DisableFlagsInUseLine: true, Args: rejectUnknownCommand,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	for _, one := range commands {
		one.SuggestFor = commandSynonyms(one.Name())
	}
	c.AddCommand(commands...)
	return c
}

// commandSynonyms returns the names that other tools use for a command, so that a wrong guess gets a suggestion.
func commandSynonyms(verb string) []string {
	switch verb {
	case "show", "get":
		return []string{"get", "show", "read", "reveal", "describe", "cat"}
	case "put", "create":
		return []string{"put", "create", "add", "new", "set", "write", "store", "register", "generate"}
	case "delete", "remove":
		return []string{"delete", "remove", "rm"}
	case "restore":
		return []string{"undelete", "undo", "recover", "rollback"}
	case "copy":
		return []string{"cp", "clone", "duplicate"}
	case "diff":
		return []string{"compare", "cmp"}
	case "list":
		return []string{"ls"}
	}
	return nil
}

// suggestions returns the subcommands that differ from a word by one letter, or by the order of their letters.
func suggestions(cmd *cobra.Command, word string) []string {
	cmd.SuggestionsMinimumDistance = 1
	if near := cmd.SuggestionsFor(word); len(near) > 0 {
		return near
	}
	letters := func(text string) string { return string(slices.Sorted(slices.Values([]byte(text)))) }
	cmd.SuggestionsMinimumDistance = 2
	return slices.DeleteFunc(cmd.SuggestionsFor(word), func(name string) bool { return letters(name) != letters(word) })
}

// rejectUnknownCommand reports an unknown subcommand and suggests similar ones. It quotes the argument only if that looks like a command
// name, so that a misplaced token or password does not end up in logs.
func rejectUnknownCommand(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	next := "see " + cmd.CommandPath() + " --help"
	if !cmd.HasParent() {
		next = "see warder help all"
	}
	if ours := otherToolsWords[args[0]]; ours != "" && !cmd.HasParent() {
		next = "in Warder, that is " + ours
	} else if near := suggestions(cmd, args[0]); len(near) > 0 {
		next = "did you mean " + cmd.CommandPath() + " " + strings.Join(near, " or ") + "?"
	} else if meansRotation(cmd, args[0]) {
		next = rotationCommands()
	}
	if !isPlainWord(args[0]) {
		return failure.New(next, "unknown command")
	}
	return failure.New(next, "unknown command %q", args[0])
}
