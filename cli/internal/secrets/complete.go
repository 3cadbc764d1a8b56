package secrets

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/session"
	"warder/internal/slicesx"
)

// CredentialNames returns the names of a namespace's credentials and of the other namespaces, for shell completion.
func CredentialNames(ctx context.Context, c *session.Client, namespace string) ([]string, error) {
	reply, err := session.FetchCompletions(ctx, c.Credentials.ListCredentials, &warderv1.ListCredentialsRequest{Namespace: namespace})
	if isNotPermitted(err) {
		return usableNames(ctx, c, namespace)
	}
	return session.WithNamespaces(session.NamesOf(reply.GetCredentials(), (*warderv1.Credential).GetName), reply.GetOtherNamespaces()), err
}

// usableNames is [CredentialNames] for a caller who may use some credentials, but not list the namespace.
func usableNames(ctx context.Context, c *session.Client, namespace string) (names []string, err error) {
	reply, err := secretService(c).ListSecrets(ctx, &warderv1.ListSecretsRequest{AllProfiles: true, PageSize: session.CompletionPage})
	var others []string
	for _, item := range reply.GetSecrets() {
		if stored := item.GetCredential(); stored.GetNamespace() == namespace {
			names = append(names, stored.GetName())
		} else {
			others = slicesx.AppendNew(others, stored.GetNamespace())
		}
	}
	return session.WithNamespaces(names, others), err
}

// completeTwoNames completes both arguments of a command with the names of credentials.
func completeTwoNames(sess *session.Session, cmd *cobra.Command) *cobra.Command {
	completeFirst := sess.CompleteArg(cmd, "credential.read", CredentialNames).ValidArgsFunction
	cmd.ValidArgsFunction = func(cmd *cobra.Command, args []string, typed string) ([]cobra.Completion, cobra.ShellCompDirective) {
		if len(args) > 1 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return completeFirst(cmd, nil, typed)
	}
	return cmd
}

// completeNameAndField completes the name of a credential, and then that of a field. It reveals no value.
func completeNameAndField(sess *session.Session, cmd *cobra.Command) *cobra.Command {
	completeName := sess.CompleteArg(cmd, "credential.read", CredentialNames).ValidArgsFunction
	cmd.ValidArgsFunction = func(cmd *cobra.Command, args []string, typed string) (fields []cobra.Completion, _ cobra.ShellCompDirective) {
		switch len(args) {
		case 0:
			return completeName(cmd, args, typed)
		case 1:
			sess.Complete(cmd, args[0], "credential.read", "credential", func(ctx context.Context, c *session.Client, namespace, name string) {
				reply, _ := c.Credentials.GetCredential(ctx, &warderv1.GetCredentialRequest{Namespace: namespace, Name: name})
				fields = slices.Clone(activeVersion(reply.GetCredential()).GetFieldNames())
			})
		}
		return fields, cobra.ShellCompDirectiveNoFileComp
	}
	return cmd
}
