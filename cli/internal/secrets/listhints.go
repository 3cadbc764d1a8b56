package secrets

import (
	"errors"
	"slices"
	"strings"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/output"
	"warder/cli/internal/pages"
	"warder/cli/internal/session"
	"warder/internal/slicesx"
)

// This file tells a person where to look if a list has not shown what they want. Each hint comes from the list of what they may use.

// maxHinted is how many names a hint has.
const maxHinted = 5

// isOperator reports whether the caller can ask what it may use.
func isOperator(c *session.Client) bool { return c.Config.Token == nil && !c.NeedsToken(c.Settings) }

// noteOtherSecrets tells a person who has named no namespace that others have secrets too.
func noteOtherSecrets(c *session.Client, request *warderv1.ListSecretsRequest, shown *warderv1.ListSecretsResponse) {
	if c.Flags.Namespace != "" || c.JSON() || !isOperator(c) {
		return
	}
	request.Namespace, request.PageToken, request.PageSize = "", "", 1
	if all, err := secretService(c).ListSecrets(c.Context(), request); err == nil && all.GetTotal() > shown.GetTotal() {
		c.Noticef("this is the namespace %s; --all-namespaces lists %d more", c.Settings.Namespace, all.GetTotal()-shown.GetTotal())
	}
}

// noteMatchingFields names the secrets that have a search's text in the name of a field. An empty namespace means all.
func noteMatchingFields(c *session.Client, namespace, search string) {
	if c.JSON() || !isOperator(c) {
		return
	}
	usable, _ := pages.FetchAll(c.Context(), secretService(c).ListSecrets, &warderv1.ListSecretsRequest{Namespace: namespace})
	var found []string
	for _, item := range usable.GetSecrets() {
		stored := item.GetCredential()
		for _, field := range activeVersion(stored).GetFieldNames() {
			if strings.Contains(strings.ToLower(field), strings.ToLower(search)) {
				found = append(found, field+" in "+output.FullName(stored.GetNamespace(), stored.GetName()))
			}
		}
	}
	if len(found) > 0 {
		c.Noticef("--search reads names, owners and descriptions; these fields match: %s", joinFirst(found))
	}
}

// suggestNamespaces replaces the hint of a refused list, if the caller may use credentials in other namespaces.
func suggestNamespaces(c *session.Client, err error, allProfiles bool) error {
	refusal, isRefusal := errors.AsType[*client.Error](err)
	if !isRefusal || !isNotPermitted(err) || !isOperator(c) {
		return err
	}
	request := &warderv1.ListSecretsRequest{AllProfiles: allProfiles, PageSize: session.CompletionPage}
	usable, _ := secretService(c).ListSecrets(c.Context(), request)
	var others []string
	for _, item := range usable.GetSecrets() {
		if namespace := item.GetCredential().GetNamespace(); namespace != c.Settings.Namespace {
			others = slicesx.AppendNew(others, namespace)
		}
	}
	if len(others) > 0 {
		refusal.Hint = "you may use secrets in " + joinFirst(others) + "; try: " + c.Cmd.CommandPath() + " -n " + others[0] + ", or -A for all"
	}
	return err
}

func joinFirst(names []string) string {
	if len(names) > maxHinted {
		names = append(slices.Clone(names[:maxHinted]), "and "+output.Count(len(names)-maxHinted, "other"))
	}
	return strings.Join(names, ", ")
}
