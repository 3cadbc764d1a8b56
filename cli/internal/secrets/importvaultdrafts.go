package secrets

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/certfile"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/pages"
	"warder/cli/internal/session"
	"warder/cli/internal/vaultdraft"
	"warder/cli/internal/vaultsource"
)

// vaultDrafts is the result of --drafts. Its JSON is a part of the command's output. Its methods do nothing for nil.
type vaultDrafts struct {
	Directory string `json:"directory"`
	vaultdraft.Drafts
}

// makeDrafts reads Vault's policies and AppRoles, and writes nothing. It refuses a folder with files, which the user may have edited.
func makeDrafts(c *session.Client, source *vaultsource.Client, directory, prefix string) (*vaultDrafts, error) {
	if entries, err := os.ReadDir(directory); len(entries) > 0 || err != nil && !os.IsNotExist(err) {
		return nil, failure.New("name a new or empty directory; nothing was stored", "--drafts: %s exists", directory)
	}
	access, err := source.ReadAccess(c.Context())
	if err != nil {
		return nil, err
	}
	drafts := &vaultDrafts{directory, vaultdraft.MakeWithPrefix(access, c.Settings.Namespace, prefix)}
	return drafts, drafts.checkNamesAreFree(c)
}

// checkNamesAreFree refuses drafts that would give an AppRole's rights to an unrelated workload, or replace its groups or its issuer.
func (d *vaultDrafts) checkNamesAreFree(c *session.Client) error {
	if d.Workloads == 0 {
		return nil
	}
	namespace := c.Settings.Namespace
	workloads, err := pages.FetchAll(c.Context(), c.Identities.ListIdentities,
		&warderv1.ListIdentitiesRequest{Namespace: namespace, Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_WORKLOAD})
	if err != nil {
		return fmt.Errorf("--drafts must compare the AppRoles with the namespace's workloads: %w", err)
	}
	issuers, err := c.Issuers.ListIssuers(c.Context(), &warderv1.ListIssuersRequest{Namespace: namespace})
	if err != nil {
		return fmt.Errorf("--drafts must compare the AppRoles with the namespace's issuers: %w", err)
	}
	if taken := d.Collisions(workloads.GetIdentities(), issuers.GetIssuers()); len(taken) > 0 {
		return failure.Refusal("give the drafted workloads other names, for example with --drafts-prefix vault-",
			"nothing was stored: the drafts of Vault's AppRoles would take over %s in the namespace %s",
			strings.Join(taken, ", "), namespace)
	}
	return nil
}

func (d *vaultDrafts) write() error {
	if d == nil {
		return nil
	}
	for name, text := range d.Files {
		if err := certfile.WriteNew(filepath.Join(d.Directory, name), []byte(text), 0o644); err != nil {
			return fmt.Errorf("the secrets are stored, but not all drafts: %w", err)
		}
	}
	return nil
}

func (d *vaultDrafts) addText(t *output.Table, isDryRun bool) {
	if d == nil {
		return
	}
	t.AppendText(fmt.Sprintf("Drafted policies: %d. Drafted workloads: %d. Drafted AppRoles: %d.\n", d.Policies, d.Workloads, d.AppRoles))
	for _, line := range d.LeftOut {
		t.AppendText("left out: " + output.Safe(line) + "\n")
	}
	if !isDryRun && d.Policies+d.Workloads > 0 {
		t.AppendText("Read the drafts, and then run: warder apply " + output.Safe(shellWords([]string{d.Directory})) + "\n")
	}
}

// authFlags returns the flags with which "agent vault" serves the drafted AppRoles.
func (d *vaultDrafts) authFlags(namespace string) (flags []string) {
	if d == nil {
		return nil
	}
	for _, mount := range d.AuthMounts {
		flags = append(flags, "--vault-auth", mount+"="+namespace)
	}
	return flags
}
