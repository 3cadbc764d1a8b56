package session

import (
	"context"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"warder/internal/slicesx"
)

// completionTimeout limits how long a shell waits for completions.
const completionTimeout = 2 * time.Second

// listNamesFunc returns the names of a namespace's objects, as arguments for commands. It reads only the first page of the list.
type listNamesFunc func(ctx context.Context, c *Client, namespace string) ([]string, error)

// CompleteArg adds shell completion to a command: names of stored objects for its first argument, files for the others. action
// is what a token must permit for listing the names. Errors are ignored, because a message would appear in the middle of the
// line that the user is typing.
func (sess *Session) CompleteArg(cmd *cobra.Command, action string, list listNamesFunc) *cobra.Command {
	cmd.ValidArgsFunction = func(cmd *cobra.Command, args []string, typed string) ([]cobra.Completion, cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, cobra.ShellCompDirectiveDefault
		}
		if sess.Flags.Token == "-" {
			return nil, cobra.ShellCompDirectiveNoFileComp // stdin belongs to the shell: no token can be read from it
		}
		ctx, cancel := context.WithTimeout(cmd.Context(), completionTimeout)
		defer cancel()
		prefix := "" // the namespace that the user has typed, with the slash
		if namespace, _, found := strings.Cut(typed[strings.IndexByte(typed, ':')+1:], "/"); found {
			prefix = namespace + "/"
		}
		var found []string
		// Do not renew the certificate, or warn about it, while the user is typing.
		defer func() { sess.renewable = nil }()
		_ = sess.WithScopedToken(prefix, action, "namespace", func(c *Client, namespace, _ string) error { // errors are ignored, as explained above
			names, err := list(ctx, c, namespace)
			for _, name := range names {
				kind := strings.IndexByte(name, ':') + 1
				found = append(found, name[:kind]+prefix+name[kind:])
			}
			return err
		})
		return found, cobra.ShellCompDirectiveNoFileComp
	}
	return cmd
}

// CompletionPage is the maximum number of names that shell completion fetches.
const CompletionPage = 1000

func NamesOf[T any](objects []T, name func(T) string) []string {
	return slicesx.Map(objects, name)
}
