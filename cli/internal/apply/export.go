package apply

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/proto"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/pages"
	"warder/cli/internal/session"
)

// exportResult is the output of "warder export". Its files are paths within the folder.
type exportResult struct {
	Namespaces []string `json:"namespaces"`
	Created    []string `json:"created"`
	Replaced   []string `json:"replaced"`
	Deleted    []string `json:"deleted"`
	Unchanged  int      `json:"unchanged"`
}

type exportOptions struct{ databaseRoles, yes bool }

// NewExportCmd returns "warder export".
func NewExportCmd(sess *session.Session) *cobra.Command {
	var o exportOptions
	cmd := &cobra.Command{
		Use:   "export FOLDER [NAMESPACE…]",
		Short: "Write identities, policies, issuers, signers, limits and device profiles to a folder",
		Long: `Write the configuration of namespaces as files for "warder apply". They hold no secrets.
They spell out what the cluster has accepted, such as an issuer for all branches, so that a new cluster accepts it too.

A cluster has no list of its namespaces, so name each one. The default is those that the folder has. For a new folder, it is your
context's namespace and that of your identity.

A file that already matches the cluster stays as it is, with its comments. The command asks before it replaces other files, and before it
deletes those whose objects are gone. Devices that enrol get no file, and neither does access that was given with --for,
or to a person whom single sign-on has created.
NAMESPACE/.exported lists the policies of "warder secret allow" and "warder policy grant",
so that "warder apply --prune" can tell when their files are deleted. The command touches nothing else in the folder.`,
		Example: "  warder export config system trading",
		RunE: sess.Call(func(c *session.Client) error {
			return newCluster(c).export(client.Linearizable(c.Context()), c.Args[0], c.Args[1:], o)
		}),
	}
	cmd.Flags().BoolVar(&o.databaseRoles, "database-roles", false,
		"write database roles in namespaces that have no such file yet (default: where a source needs one)")
	command.AddYesFlag(cmd, &o.yes)
	return cmd
}

func (c *cluster) export(ctx context.Context, dir string, namespaces []string, o exportOptions) error {
	files, foreign, err := listFolder(dir, "")
	if _, missing := os.Stat(dir); err != nil && !errors.Is(missing, fs.ErrNotExist) {
		return err
	}
	existing := objects{}
	for r, file := range files {
		existing[r] = &object{file: file}
	}
	areNamed := len(namespaces) > 0 || c.Flags.Namespace != ""
	switch {
	case len(namespaces) > 0:
	case c.Flags.Namespace != "":
		namespaces = []string{c.Flags.Namespace}
	case len(existing) > 0:
		namespaces = existing.namespaces()
	default:
		namespaces = []string{c.Settings.Namespace, cmp.Or(c.user.namespace, c.Settings.Namespace)}
		defer c.Noticef("to export other namespaces too, name them: warder export %s NAMESPACE…", dir)
	}
	result := exportResult{Namespaces: slices.Compact(slices.Sorted(slices.Values(namespaces))), Created: []string{}, Replaced: []string{}, Deleted: []string{}}
	stored := objects{}
	for _, namespace := range result.Namespaces {
		if err := c.readNamespace(ctx, stored, namespace, existing, o.databaseRoles); err != nil {
			return err
		}
	}
	maps.DeleteFunc(stored, func(r ref, o *object) bool { return existing[r] == nil && !endOfGrant(o).IsZero() })
	for _, namespace := range result.Namespaces {
		switch {
		case slices.Contains(stored.namespaces(), namespace):
		case areNamed && !slices.Contains(existing.namespaces(), namespace) && !c.hasSecrets(ctx, namespace):
			return failure.New("check the spelling and the context; no file was changed", "the namespace %s has nothing to export", namespace)
		default:
			c.Noticef("the namespace %s has nothing to export", namespace)
		}
	}
	if err := c.omitGrantsToCreatedPeople(ctx, stored, existing); err != nil {
		return err
	}
	stored.joinLinks()
	texts := map[string]string{}
	for _, namespace := range result.Namespaces {
		addExportedList(texts, dir, namespace, stored)
	}
	for _, r := range stored.sorted() {
		text := render(r, makeExplicit(r, stored[r], stored))
		switch file := files[r]; {
		case file == "":
			result.Created, texts[r.path()] = append(result.Created, r.path()), text
		case c.isCurrent(dir, file, r, stored):
			result.Unchanged++
		default:
			result.Replaced, texts[file] = append(result.Replaced, file), text
		}
	}
	for _, r := range existing.sorted() {
		if stored[r] == nil && slices.Contains(namespaces, r.namespace) {
			result.Deleted = append(result.Deleted, files[r])
		}
	}
	if lost := slices.Concat(result.Replaced, result.Deleted); len(lost) > 0 {
		replaced := output.Count(len(result.Replaced), "file")
		err := c.Confirm(o.yes, "replace %s and delete %d in %s: %s", replaced, len(result.Deleted), dir, strings.Join(lost, ", "))
		if err != nil {
			return err
		}
	}
	if err := writeFolder(dir, texts, result.Deleted); err != nil {
		return failure.New("the folder is incomplete: repeat the command before you apply it", "write to %s: %w", dir, err)
	}
	if len(foreign) > 0 {
		c.Noticef("warder apply refuses the folder while it has files that belong to no object: %s", strings.Join(foreign[:min(len(foreign), 10)], ", "))
	}
	return c.Show(result, func(t *output.Table) {
		t.Row("namespaces", strings.Join(result.Namespaces, " "))
		t.Rows("created", result.Created)
		t.Rows("replaced", result.Replaced)
		t.Rows("deleted", result.Deleted)
		t.Row("unchanged", output.Count(result.Unchanged, "file"))
	})
}

// hasSecrets reports whether the user sees a secret in a namespace. Its name is then no typo.
func (c *cluster) hasSecrets(ctx context.Context, namespace string) bool {
	reply, _ := c.Credentials.ListCredentials(ctx, &warderv1.ListCredentialsRequest{Namespace: namespace}) // empty after an error
	return len(reply.GetCredentials()) > 0
}

// readNamespace adds a namespace's objects to all. A device that enrols counts only if it has a file, because its enrolment sets its groups.
func (c *cluster) readNamespace(ctx context.Context, all objects, namespace string, existing objects, withRoles bool) error {
	some := kindsIn(existing, namespace)
	if withRoles {
		some = kinds
	}
	omissions, err := c.listForFolder(ctx, all, namespace, existing, some)
	for _, omission := range omissions {
		c.Notice(omission)
	}
	if err == nil && !c.Cmd.Flags().Changed("database-roles") {
		err = c.addRolesOfSources(ctx, all, namespace)
	}
	if err != nil || !all.hasKind(namespace, device) {
		return err
	}
	fleet := client.Service(c.Client.Client, warderv1connect.NewFleetServiceClient)
	inventory, err := pages.FetchAll(ctx, fleet.ListDevices, &warderv1.ListDevicesRequest{Namespace: namespace})
	if errors.Is(err, client.ErrProductOff) { // all devices are revoked
		maps.DeleteFunc(all, func(r ref, _ *object) bool { return r.kind == device && existing[r] == nil })
	} else if err != nil {
		return fmt.Errorf("read the inventory of %s: %w", namespace, err)
	}
	for _, d := range inventory.GetDevices() {
		if r := (ref{kind: device, namespace: namespace, name: d.GetName()}); existing[r] == nil && d.GetProfile()+d.GetCertificateSerial() != "" {
			delete(all, r)
		}
	}
	return nil
}

// isCurrent reports whether a file says what the cluster has, in the explicit form.
func (c *cluster) isCurrent(dir, file string, r ref, all objects) bool {
	stored := all[r]
	o, err := readObject(dir, file, r, c.audience)
	if err != nil {
		return false
	}
	if !proto.Equal(o.settings, makeExplicit(r, o, all).settings) {
		return false
	}
	resolveProviderOnly(o, nil) // the file must also rebuild the issuer
	resolveListedOnly(o, nil)
	return resolveClientSecret(o, stored, func(string) string { return "" }) == nil && matches(o, stored)
}

// writeFolder replaces each file in one step. No symbolic link can lead it out of the folder.
func writeFolder(dir string, texts map[string]string, stale []string) error {
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return err
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	for file, text := range texts {
		temporary := path.Join(path.Dir(file), "."+path.Base(file)+".new")
		if err := root.MkdirAll(path.Dir(file), 0o750); err != nil {
			return err
		}
		if err := root.WriteFile(temporary, []byte(text), 0o640); err != nil {
			return err
		}
		if err := root.Rename(temporary, file); err != nil {
			return err
		}
	}
	return each(stale, nil, root.Remove)
}
