package secrets

import (
	"fmt"
	"os"
	"path/filepath"

	"warder/cli/internal/certfile"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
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
func makeDrafts(c *session.Client, source *vaultsource.Client, directory string) (*vaultDrafts, error) {
	if entries, err := os.ReadDir(directory); len(entries) > 0 || err != nil && !os.IsNotExist(err) {
		return nil, failure.New("name a new or empty directory; nothing was stored", "--drafts: %s exists", directory)
	}
	access, err := source.ReadAccess(c.Context())
	if err != nil {
		return nil, err
	}
	return &vaultDrafts{directory, vaultdraft.Make(access, c.Settings.Namespace)}, nil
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
