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
		prefix := "" // the namespace that the user has typed, with the slash
		if namespace, _, found := strings.Cut(typed[strings.IndexByte(typed, ':')+1:], "/"); found {
			prefix = namespace + "/"
		}
		var names []string
		sess.Complete(cmd, prefix, action, "namespace", func(ctx context.Context, c *Client, namespace, _ string) {
			names, _ = list(ctx, c, namespace)
		})
		return completions(names, prefix, typed)
	}
	return cmd
}

// Complete is [Session.WithScopedToken] for shell completion. It limits the time, and ignores errors.
func (sess *Session) Complete(
	cmd *cobra.Command, text, action, resourceType string, read func(ctx context.Context, c *Client, namespace, name string),
) {
	if sess.Flags.Token == "-" {
		return // stdin belongs to the shell: no token can be read from it
	}
	ctx, cancel := context.WithTimeout(cmd.Context(), completionTimeout)
	defer cancel()
	// Do not renew the certificate, or warn about it, while the user is typing.
	defer func() { sess.renewable = nil }()
	_ = sess.WithScopedToken(text, action, resourceType, func(c *Client, namespace, name string) error {
		read(ctx, c, namespace, name)
		return nil
	})
}

// completions returns the names with the prefix, and the namespaces that begin with the typed text. The shell adds no space after those.
func completions(names []string, prefix, typed string) (found []cobra.Completion, directive cobra.ShellCompDirective) {
	directive = cobra.ShellCompDirectiveNoFileComp
	for _, name := range names {
		if !strings.HasSuffix(name, "/") {
			kind := strings.IndexByte(name, ':') + 1
			found = append(found, name[:kind]+prefix+name[kind:])
		} else if prefix == "" && strings.HasPrefix(name, typed) {
			found, directive = append(found, name), directive|cobra.ShellCompDirectiveNoSpace
		}
	}
	return found, directive
}

// WithNamespaces adds other namespaces to the names that [Session.CompleteArg] offers.
func WithNamespaces(names, namespaces []string) []string {
	for _, namespace := range namespaces {
		names = append(names, namespace+"/")
	}
	return names
}

// CompletionPage is the maximum number of names that shell completion fetches.
const CompletionPage = 1000

func NamesOf[T any](objects []T, name func(T) string) []string {
	return slicesx.Map(objects, name)
}
