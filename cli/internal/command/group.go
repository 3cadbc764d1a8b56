package command

import (
	"slices"

	"github.com/spf13/cobra"
)

// Group is the commands of one package.
type Group struct {
	title, summary string
	entries        []Entry
}

// NewGroup returns a group for [Root]. "warder help all" shows its title, its summary, and its commands.
func NewGroup(title, summary string, entries ...Entry) Group {
	return Group{title, summary, entries}
}

// Entry is a command directly below "warder" that is not built yet. Building all commands would take longer than most requests.
type Entry struct {
	name  string
	build func() *cobra.Command
}

// Named returns the entry for the command that newCommand builds from a session. The name must be the command's.
func Named[Session any](name string, newCommand func(Session) *cobra.Command, sess Session) Entry {
	return Entry{name, func() *cobra.Command { return newCommand(sess) }}
}

// Uses returns the entry with [Uses] applied to its command.
func (e Entry) Uses(globalFlags string) Entry {
	return Entry{e.name, func() *cobra.Command { return Uses(globalFlags, e.build()) }}
}

// NeededFor returns the one entry that the first argument names. If it names none, help and suggestions need all groups.
func NeededFor(args []string, groups ...Group) []Group {
	if len(args) == 0 {
		return groups
	}
	for _, group := range groups {
		if i := slices.IndexFunc(group.entries, func(e Entry) bool { return e.name == args[0] }); i >= 0 {
			return []Group{NewGroup(group.title, group.summary, group.entries[i])}
		}
	}
	return groups
}
