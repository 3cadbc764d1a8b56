package session

import (
	"context"
	"strings"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/proto"

	"warder/cli/internal/pages"
)

// AddAllNamespacesFlag adds the flag for [ListNamespaces].
func AddAllNamespacesFlag(cmd *cobra.Command, all *bool) *cobra.Command {
	cmd.Flags().BoolVarP(all, "all-namespaces", "A", false, "list what you may see in all namespaces")
	return cmd
}

// NamespaceList is the response to a request with the field with_other_namespaces.
type NamespaceList interface {
	proto.Message
	GetOtherNamespaces() []string
}

// ListFunc returns a whole list of one namespace, and with namesOthers the other namespaces that have such a list.
type ListFunc[List NamespaceList] func(namespace string, namesOthers bool) (List, error)

// ListNamespaces lists the context's namespace and, if all is set, the others that the caller may list. Otherwise it names those to a
// person who has chosen no namespace.
func ListNamespaces[List NamespaceList](c *Client, all bool, list ListFunc[List]) (List, error) {
	own, wantsHint := c.Settings.Namespace, c.Flags.Namespace == "" && !c.JSON()
	if !all && !wantsHint {
		return list(own, false)
	}
	reply, err := list(own, true)
	others := reply.GetOtherNamespaces()
	if !all && len(others) > 0 {
		c.Noticef("this is the namespace %s; --all-namespaces also lists %s", own, strings.Join(others, ", "))
	}
	if !all || err != nil {
		return reply, err
	}
	for _, other := range others {
		more, err := list(other, false)
		if err != nil {
			return reply, err
		}
		proto.Merge(reply, more) // appends the items
	}
	return reply, nil
}

// FetchCompletions returns the first page of a list for shell completion, with the names of the other namespaces.
func FetchCompletions[Request proto.Message, List NamespaceList](
	ctx context.Context, list func(context.Context, Request) (List, error), request Request,
) (List, error) {
	pages.SetField(request, "page_size", uint32(CompletionPage))
	pages.SetField(request, "with_other_namespaces", true)
	return list(ctx, request)
}
