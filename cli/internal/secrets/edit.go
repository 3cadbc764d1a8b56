// SPDX-License-Identifier: Apache-2.0

package secrets

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/editor"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/secretfile"
	"warder/cli/internal/session"
	"warder/internal/vaultorigin"
)

func newSecretEditCmd(sess *session.Session) *cobra.Command {
	cmd := &cobra.Command{
		Use: "edit NAME", Short: "Change, add and remove fields in your editor",
		Long: `Open a secret's fields as YAML in $VISUAL or $EDITOR, and store your changes as one new version. The command names the changed
fields, and prints no value. It needs credential.read, credential.reveal and credential.rotate. The editor must wait until you close
the file, as "code --wait" does. To cancel, empty the file.

If somebody else has changed the secret meanwhile, the editor opens again with the changes of
you both, and marks a field that both have changed as Git does.

The file is in a private folder, in memory where the system has one, and the command removes it. But editors keep histories of their own,
such as Vim's viminfo and undo files, or the local history of VS Code. For Vim, set EDITOR='vim -n -i NONE -c "set noundofile"'.`,
		Example: "  warder secret edit shop/app",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) (err error) {
			e := secretEdit{Client: c}
			if e.base, err = readToEdit(c, secretName{namespace, name}); err != nil {
				return err
			}
			opened, err := editor.Open(sess)
			if err != nil {
				return err
			}
			defer func() { err = errors.Join(err, opened.Close()) }()
			return e.run(opened)
		}),
	}
	session.AddStopProgramsFlag(cmd, new(bool))
	return cmd
}

// readToEdit returns a secret with its revision, which check-and-set needs.
func readToEdit(c *session.Client, name secretName) (describedSecret, error) {
	stored, err := getCredential(c, name)
	if err != nil {
		return describedSecret{}, failure.WithHint(err, client.ErrNotFound, "check the name, or create the secret with warder secret put")
	}
	if stored.GetProfile() != staticProfile {
		return describedSecret{}, failure.Refusal("use warder credential update",
			"not done: %s is a key of the exchange %s", name, stored.GetProfile())
	}
	revealed, err := reveal(c, name) // if it is of a later version, the older revision causes a conflict
	return describedSecret{revealed, stored}, err
}

// secretEdit is one run of "warder secret edit".
type secretEdit struct {
	*session.Client
	base describedSecret // the version that the text changes
}

// notePrefix begins the lines that the command adds to the file.
const notePrefix = "# warder: "

func (e *secretEdit) run(opened *editor.Editor) error {
	note := fmt.Sprintf("%s, version %d. Delete a line to remove its field. To cancel, empty the file.", e.base.name, e.base.version)
	text, failedText := mergeFields(e.base.values, e.base.values, e.base.values), ""
	for {
		edited, err := opened.Edit(e.base.name.name+".yaml", notePrefix+note+"\n"+text)
		if err != nil {
			return err
		}
		values, err := secretfile.ParseFields([]byte(edited))
		if err == nil {
			err = e.store(values)
		}
		if err == nil {
			return nil
		}
		text = withoutNote(edited)
		var latest describedSecret
		if errors.Is(err, client.ErrConflict) {
			latest, err = readToEdit(e.Client, e.base.name)
		}
		switch {
		case err == nil:
			note = fmt.Sprintf("not stored yet: somebody else has changed %s. This text has the changes of you both.",
				compareFields(e.base.values, latest.values))
			text, e.base = mergeFields(e.base.values, values, latest.values), latest
		case text == failedText, isNotPermitted(err):
			return explainFailedEdit(err)
		default:
			note, failedText = "not stored: "+output.Safe(failure.Summary(err)), text
		}
		e.Notice(note)
	}
}

func withoutNote(text string) string {
	if strings.HasPrefix(text, notePrefix) {
		_, text, _ = strings.Cut(text, "\n")
	}
	return text
}

func explainFailedEdit(err error) error {
	if _, isFromNode := errors.AsType[*client.Error](err); isFromNode || failure.IsTemporary(err) {
		return err
	}
	return failure.New("repeat the command", "nothing was changed: %w", err)
}

// mergeFields returns the text with two people's changes of a base. It cannot be stored while it has a field that they changed differently.
func mergeFields(base, mine, theirs map[string]string) string {
	var text strings.Builder
	for _, name := range keysOfBoth(mine, theirs) {
		was, my, their := fieldLines(base, name), fieldLines(mine, name), fieldLines(theirs, name)
		switch {
		case their == was, their == my:
			text.WriteString(my)
		case my == was:
			text.WriteString(their)
		default:
			fmt.Fprintf(&text, "<<<<<<< yours\n%s=======\n%s>>>>>>> theirs; keep one side, and delete these three marks\n", my, their)
		}
	}
	return text.String()
}

// fieldLines returns "" for a missing field.
func fieldLines(values map[string]string, name string) string {
	value, exists := values[name]
	if !exists {
		return ""
	}
	return secretfile.FormatField(name, value)
}

// fieldChanges names the fields in which a version differs from an earlier one.
type fieldChanges struct {
	Changed []string `json:"changed"`
	Added   []string `json:"added"`
	Removed []string `json:"removed"`
}

func compareFields(before, after map[string]string) fieldChanges {
	changes := fieldChanges{[]string{}, []string{}, []string{}}
	for _, field := range compareValues(before, after) {
		switch field.Result {
		case differs:
			changes.Changed = append(changes.Changed, field.Name)
		case onlyInSecond:
			changes.Added = append(changes.Added, field.Name)
		case onlyInFirst:
			changes.Removed = append(changes.Removed, field.Name)
		}
	}
	return changes
}

func (c fieldChanges) String() string {
	names := slices.Concat(c.Changed, c.Added, c.Removed)
	if len(names) == 0 {
		return "its settings"
	}
	return strings.Join(names, ", ")
}

// editResult is the result of "warder secret edit".
type editResult struct {
	fieldChanges
	Secret  string `json:"secret"`
	Version uint32 `json:"version"`
}

// store sends only the changed fields. So the others keep what belongs to them, such as a source that rotates them.
func (e *secretEdit) store(values map[string]string) error {
	if _, isSet := values[vaultorigin.Field]; isSet {
		return fmt.Errorf("the field %s is reserved for the secret's path in Vault", vaultorigin.Field)
	}
	if len(values) == 0 { // that cancels
		values = e.base.values
	}
	name := e.base.name
	result := editResult{compareFields(e.base.values, values), name.String(), e.base.version}
	if maps.Equal(values, e.base.values) {
		return e.Show(result, func(t *output.Table) { t.Row("no changes") })
	}
	for _, field := range result.Changed {
		if err := e.base.origin.CheckType(field, values[field]); err != nil {
			return fmt.Errorf("%w; to give them a string instead, use warder secret update", err)
		}
	}
	fields := selectFields(values, slices.Concat(result.Changed, result.Added))
	if err := checkSize(fields); err != nil {
		return err
	}
	request := &warderv1.RotateCredentialRequest{
		Namespace: name.namespace, Name: name.name, Fields: fields, KeepOtherFields: true, RemoveFields: result.Removed,
		IfRevision: new(e.base.stored.GetRevision()),
	}
	if err := e.CheckUsersGoOn(request); err != nil {
		return err
	}
	reply, err := e.Credentials.RotateCredential(e.Context(), request)
	if err != nil {
		return err
	}
	result.Version = reply.GetCredential().GetActiveVersion()
	e.LogWarnings(reply.GetWarnings())
	defer noteWhoRestores(e.Client, reply.GetRestorableUntil())
	return e.Show(result, func(t *output.Table) {
		t.RowIfSet("changed", strings.Join(result.Changed, " "))
		t.RowIfSet("added", strings.Join(result.Added, " "))
		t.RowIfSet("removed", strings.Join(result.Removed, " "))
		addReplacementRows(t, reply.GetCredential(), reply.GetRestorableUntil())
	})
}
