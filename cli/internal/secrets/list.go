package secrets

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/output"
	"warder/cli/internal/pages"
	"warder/cli/internal/session"
)

const allNamespacesHelp = "list what you may use in all namespaces"

func newCredentialListCmd(sess *session.Session) *cobra.Command {
	var all bool
	cmd := &cobra.Command{
		Use: "list", Short: "List the credentials of one namespace, or of all",
		Example: "  warder credential list --namespace trading\n  warder credential list --all-namespaces",
		RunE: sess.Call(func(c *session.Client) (err error) {
			reply := &warderv1.ListCredentialsResponse{}
			if all {
				var usable *warderv1.ListSecretsResponse
				usable, err = listUsable(c, &warderv1.ListSecretsRequest{AllProfiles: true})
				for _, item := range usable.GetSecrets() {
					reply.Credentials = append(reply.Credentials, item.GetCredential())
				}
				slices.SortStableFunc(reply.Credentials, func(a, b *warderv1.Credential) int { return cmp.Compare(a.GetNamespace(), b.GetNamespace()) })
			} else {
				reply, err = listNamespaces(c, false, true)
				err = suggestNamespaces(c, err, true)
			}
			var notes ExperimentalNotes
			defer notes.Log(c)
			return c.ShowResponse(reply, err, func(t *output.Table) {
				t.Row("CREDENTIAL", "PROFILE", "VERSION", "VERSIONS", "CREATED", "ENVIRONMENT")
				for _, c := range reply.GetCredentials() {
					t.Row(output.FullName(c.GetNamespace(), c.GetName()), notes.Mark(Pin(c.GetProfile(), c.GetProfileVersion()), c.GetExperimentalNote()),
						ifKnown(c, c.GetActiveVersion()), ifKnown(c, len(c.GetVersions())), output.Time(c.GetCreatedAt()),
						ifKnown(c, cmp.Or(c.GetEnvironment(), AnyEnvironment)))
				}
			})
		}),
	}
	cmd.Flags().BoolVarP(&all, "all-namespaces", "A", false, allNamespacesHelp)
	return cmd
}

// ifKnown returns an empty cell for a credential of which the caller sees only the name.
func ifKnown(c *warderv1.Credential, cell any) any {
	if len(c.GetVersions()) == 0 && c.GetActiveVersion() == 0 {
		return ""
	}
	return cell
}

func newSecretListCmd(sess *session.Session) *cobra.Command {
	var all bool
	request := &warderv1.ListSecretsRequest{}
	cmd := &cobra.Command{
		Use: "list", Short: "List the secrets that you may use",
		Long: `List the secrets that you may read or reveal, without their values. With -A, that includes those that are shared with you.

A workload needs the action credential.read on the namespace, and cannot use --deleted, --expiring or --search.`,
		Example: "  warder secret list -A\n  warder secret list --namespace shop --deleted",
		RunE: sess.Call(func(c *session.Client) error {
			if !all {
				request.Namespace = c.Settings.Namespace
			}
			request.Brief = !c.JSON()
			reply, err := listUsable(c, request)
			if err != nil {
				return suggestNamespaces(c, err, false)
			}
			if request.GetSearch() != "" && !request.GetDeleted() && len(reply.GetSecrets()) == 0 {
				noteMatchingFields(c, c.Flags.Namespace, request.GetSearch())
			}
			if !all {
				noteOtherSecrets(c, request, reply)
			}
			return c.Show(reply, func(t *output.Table) {
				if request.GetDeleted() {
					t.Row("SECRET", "RESTORABLE UNTIL")
				} else {
					t.Row("SECRET", "VERSION", "EXPIRES", "OWNER", "DESCRIPTION")
				}
				for _, item := range reply.GetSecrets() {
					s := item.GetCredential()
					name := output.FullName(s.GetNamespace(), s.GetName())
					if request.GetDeleted() {
						t.Row(name, output.Time(item.GetRestorableUntil()))
					} else {
						t.Row(name, ifKnown(s, s.GetActiveVersion()), output.Time(s.GetExpiresAt()), s.GetOwner(), s.GetDescription())
					}
				}
			})
		}),
	}
	cmd.Flags().BoolVarP(&all, "all-namespaces", "A", false, allNamespacesHelp)
	cmd.Flags().BoolVar(&request.Deleted, "deleted", false, "list the deleted secrets that can be restored")
	cmd.Flags().BoolVar(&request.Expiring, "expiring", false, "list only those that expire within 14 days, or have expired")
	cmd.Flags().StringVar(&request.Search, "search", "", "list only those with this `text` in their name, owner or description")
	cmd.MarkFlagsMutuallyExclusive("deleted", "expiring")
	return cmd
}

// listUsable returns what the caller may use. It lists whole namespaces instead for workloads and tokens. It also does so
// after an empty or partial result, so that the node says which permit is missing, or asks for a second factor.
func listUsable(c *session.Client, request *warderv1.ListSecretsRequest) (usable *warderv1.ListSecretsResponse, err error) {
	isFiltered := request.GetDeleted() || request.GetExpiring() || request.GetSearch() != ""
	defer func() {
		if usable.GetNeedsFurtherSteps() {
			c.Notice("some secrets are left out, because reading them needs a second factor or approvals")
		}
	}()
	if isFiltered || isOperator(c) {
		usable, err = pages.FetchAll(c.Context(), secretService(c).ListSecrets, request)
		isComplete := len(usable.GetSecrets()) > 0 && !usable.GetNeedsFurtherSteps()
		if isFiltered || isComplete || err != nil {
			return usable, err
		}
	}
	whole, err := listNamespaces(c, request.GetNamespace() == "", usable == nil)
	if client.Reason(err) == warderv1.Reason_REASON_PERMISSION_DENIED && len(usable.GetSecrets()) > 0 {
		return usable, nil
	}
	listed := &warderv1.ListSecretsResponse{}
	for _, stored := range whole.GetCredentials() {
		if request.GetAllProfiles() || stored.GetProfile() == staticProfile {
			listed.Secrets = append(listed.Secrets, &warderv1.ListedSecret{Credential: stored})
			listed.Total++
		}
	}
	if err == nil && listed.GetTotal() <= usable.GetTotal() && usable != nil {
		return usable, nil
	}
	return listed, err
}

// listNamespaces lists the context's namespace and, if all is set, the others that the caller may list.
func listNamespaces(c *session.Client, all, namesOthers bool) (*warderv1.ListCredentialsResponse, error) {
	return session.ListNamespaces(c, all, func(namespace string, withOthers bool) (*warderv1.ListCredentialsResponse, error) {
		return listCredentials(c.Context(), c, namespace, withOthers && (all || namesOthers))
	})
}

func listCredentials(
	ctx context.Context, issuer *session.Client, namespace string, namesOthers bool,
) (*warderv1.ListCredentialsResponse, error) {
	c, err := issuer.DialWithGrant(session.NewGrant("credential.read", "namespace", namespace, ""), time.Minute)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	request := &warderv1.ListCredentialsRequest{Namespace: namespace, WithOtherNamespaces: namesOthers}
	return pages.FetchAll(ctx, c.Credentials.ListCredentials, request)
}
