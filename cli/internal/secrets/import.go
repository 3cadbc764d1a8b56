package secrets

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/secretfile"
	"warder/cli/internal/session"
	"warder/internal/vaultorigin"
)

// maxImport is the largest file to import, in bytes.
const maxImport = 16 << 20

const staticProfile = "static"

// importedCredential is a credential that an import stores. Its JSON is a part of the command's output.
type importedCredential struct {
	Namespace string          `json:"namespace"`
	Name      string          `json:"name"`
	Action    string          `json:"action"` // create, or the value of --existing
	Fields    []importedField `json:"fields"`

	source string // the keys that have become the name
	values []*warderv1.SecretField
	// had are the fields of the active version. kept are those of them that stay, because the file's value is empty.
	had, kept []string
}

type importedField struct {
	Name string   `json:"name"`
	From []string `json:"from"` // the keys in the file
	Line int      `json:"line"`
	// IsKept means that the stored value stays, because the file's value is empty.
	IsKept bool `json:"kept,omitempty"`
}

func (i *importedCredential) String() string { return output.FullName(i.Namespace, i.Name) }

func newCredentialImportCmd(sess *session.Session) *cobra.Command {
	var fileType, existing string
	var isDryRun, allowEmpty bool
	var vault vaultImportOptions
	cmd := &cobra.Command{
		Use:   "import [FILE] [NAME]",
		Short: "Store the secrets of a .env, JSON or YAML file, or of a running Vault",
		Long: `Store the secrets of a file, or of stdin (-), with the profile "static". The command prints where each value goes, but no value.

With NAME, all values become fields of that credential. Nested keys are joined with dots, and other characters than letters, digits and
"._-" become underscores.

Without NAME, each group of values becomes a credential of the namespace. Its keys are joined with hyphens, in lower case: prod/db becomes
prod-db. A value at the top becomes the field "value" of its own credential: DATABASE_URL becomes database-url.

The command checks the whole file first, and stores nothing if two keys would get the same name. An empty value leaves an existing
field as it is, unless you add --allow-empty. Of a Kubernetes Secret, or of the output of "vault kv get -format=json" or
"aws secretsmanager get-secret-value", it takes only the values.

With --from-vault, the command copies the current version of each secret below a path of Vault or OpenBao, and then compares both sides. It
reads VAULT_ADDR, VAULT_TOKEN or ~/.vault-token, VAULT_NAMESPACE, VAULT_CACERT, VAULT_CLIENT_CERT and VAULT_CLIENT_KEY, or their BAO_ forms.
secret/prod/db becomes prod-db, and "warder agent secrets" serves it with its path, keys and JSON types. A second run copies what has changed
in Vault, and keeps what was changed or deleted only in Warder. A change on both sides is a conflict: --existing skip leaves those secrets out, and
--existing replace overwrites every change in Warder. The fields that a secret's source rotates always stay.
The exit code is 2 if a secret or a folder cannot be copied.
You need the actions credential.write, credential.rotate, credential.read and credential.reveal.`,
		Example: `  warder credential import .env shop/app --dry-run
  warder credential import .env shop/app
  warder credential import secrets.yaml --namespace shop --existing skip
  warder credential import --from-vault secret/prod --namespace shop --dry-run`,
		RunE: func(cmd *cobra.Command, args []string) error {
			switch isFromVault := cmd.Flags().Changed("from-vault"); {
			case isFromVault && (len(args) > 0 || strings.Trim(vault.path, "/") == ""):
				return failure.New("write it as in --from-vault secret/prod --namespace shop", "--from-vault needs a path, and no argument")
			case vault.draftsPrefix != "" && vault.drafts == "":
				return failure.New("add --drafts, or leave it out", "--drafts-prefix needs --drafts")
			case len(vault.draftsIssuers) > 0 && vault.drafts == "":
				return failure.New("add --drafts, or leave it out", "--drafts-issuer needs --drafts")
			case vault.withKeys && vault.drafts == "":
				return failure.New("add --drafts, or leave it out", "--with-keys needs --drafts")
			case isFromVault:
				if err := input.CheckOneOf("--existing", existing, "refuse", "skip", "replace"); err != nil {
					return err
				}
				vault.existing, vault.isDryRun = existing, isDryRun
				return importFromVault(sess, vault)
			case len(args) == 0:
				return failure.New("name a file, or add --from-vault", "missing argument FILE")
			case vault.drafts != "":
				return failure.New("leave it out for a file", "--drafts needs --from-vault")
			case vault.renameCollisions:
				return failure.New("rename the keys in the file", "--rename-collisions needs --from-vault")
			}
			if err := input.CheckOneOf("--existing", existing, "refuse", "skip", "replace", "update"); err != nil {
				return err
			}
			if len(args) > 1 && args[1] == "" {
				return failure.New("name a credential, or leave the argument out", "the argument NAME is empty")
			}
			if suggestion := suggestName(args[len(args)-1]); len(args) > 1 && suggestion != "" {
				return failure.New("try "+suggestion, "invalid name %q: a name has lower-case letters, digits and single hyphens", args[1])
			}
			file, err := readEntries(sess, args[0], fileType)
			if err != nil {
				return err
			}
			if len(args) == 1 && file.Name != "" {
				args = append(args, toName(file.Name))
			}
			return sess.WithClient(func(c *session.Client) error {
				plan, err := planImport(file.Entries, c.Settings.Namespace, args[1:])
				if err != nil {
					return err
				}
				if err := c.WithProgress(func(report output.ReportFunc) error {
					if err := chooseActions(c, plan, existing, allowEmpty, report); err != nil {
						return err
					}
					if err := checkImport(c, plan); err != nil || isDryRun {
						return err
					}
					return storeAll(c, plan, report)
				}); err != nil {
					return err
				}
				return c.Show(map[string]any{"dryRun": isDryRun, "credentials": plan}, func(t *output.Table) { addImportRows(t, plan, isDryRun) })
			})
		},
	}
	cmd.Flags().StringVar(&fileType, "type", "", "type of the file: env, json or yaml (default: by the file's name)")
	command.CompleteFlagValues(cmd, "type", secretfile.Env, secretfile.JSON, secretfile.YAML)
	cmd.Flags().StringVar(&existing, "existing", "refuse", "what to do with a credential that exists: refuse, skip, replace (a new version with only these fields) or update (keep its other fields)")
	session.AddStopProgramsFlag(cmd, new(bool))
	cmd.Flags().BoolVar(&isDryRun, "dry-run", false, "only print what the command would store")
	cmd.Flags().BoolVar(&allowEmpty, "allow-empty", false, "let an empty value replace that of an existing field")
	cmd.Flags().StringVar(&vault.path, "from-vault", "", "copy a mount, folder or secret at this `path` of Vault's KV engine, instead of a file")
	cmd.Flags().BoolVar(&vault.renameCollisions, "rename-collisions", false, "with --from-vault: add a hash of the path to a name that is taken")
	cmd.Flags().StringVar(&vault.drafts, "drafts", "",
		"with --from-vault: new `directory` for drafts of Vault's policies and roles, for warder apply")
	cmd.Flags().StringVar(&vault.draftsPrefix, "drafts-prefix", "", "with --drafts: `text` to put before the names of the drafted workloads")
	cmd.Flags().StringArrayVar(&vault.draftsIssuers, "drafts-issuer", nil,
		"with --drafts: the claim iss of an auth mount's tokens, if Vault does not know it, as `MOUNT=URL`; may be repeated")
	cmd.Flags().BoolVar(&vault.withKeys, "with-keys", false,
		"with --drafts: copy the transit keys, which makes them exportable for good, and let Vault sign new CAs")
	command.NotList(cmd, "drafts-issuer")
	cmd.MarkFlagsMutuallyExclusive("from-vault", "type")
	command.CompleteFlagValues(cmd, "existing", "refuse", "skip", "replace", "update")
	return cmd
}

func readEntries(sess *session.Session, path, fileType string) (file secretfile.Unwrapped, err error) {
	if fileType = cmp.Or(fileType, secretfile.TypeOf(path)); fileType == "" {
		return file, failure.New("add --type env, json or yaml", "the name %s does not show the file's type", path)
	}
	if err := input.CheckOneOf("--type", fileType, secretfile.Env, secretfile.JSON, secretfile.YAML); err != nil {
		return file, err
	}
	text, err := sess.ReadLongText("file to import", path, maxImport)
	if err != nil {
		return file, err
	}
	entries, err := secretfile.Parse(fileType, text)
	if err == nil {
		file, err = secretfile.Unwrap(entries)
	}
	if err == nil && len(file.Entries) == 0 {
		err = errors.New("the file has no value")
	}
	if err != nil {
		return file, failure.New("correct the file; nothing was stored", "%s: %w", path, err)
	}
	if file.Kind != "" {
		sess.Noticef("%s is %s, so only the secret's own values count", path, file.Kind)
	}
	return file, nil
}

// planImport gives each entry a credential and a field. only has the name of the one credential, or is empty.
func planImport(entries []secretfile.Entry, namespace string, only []string) (plan []*importedCredential, err error) {
	const hint = "rename the key in the file; nothing was stored"
	byName := map[string]*importedCredential{}
	for _, e := range entries {
		own, last := &importedCredential{Namespace: namespace}, len(e.Path)-1
		field := toFieldName(e.Path[last:])
		switch {
		case len(only) > 0:
			own.Namespace, own.Name = input.SplitName(only[0], namespace)
			field = toFieldName(e.Path)
		case last == 0:
			own.source, own.Name, field = e.Path[0], toName(e.Path[0]), "value"
		default:
			own.source = strings.Join(e.Path[:last], "/")
			own.Name = toName(own.source)
		}
		key := strings.Join(e.Path, "/")
		if own.Name == "" || field == "" || len(own.Name) > maxName || len(field) > maxName {
			return nil, failure.New(hint, "line %d: %.200q gives no name with 1 to %d Latin letters or digits", e.Line, key, maxName)
		}
		if earlier := byName[own.Name]; earlier == nil {
			byName[own.Name], plan = own, append(plan, own)
		} else if earlier.source != own.source {
			return nil, failure.New(hint, "line %d: %q and %q (line %d) would both become the credential %s", e.Line, own.source, earlier.source, earlier.Fields[0].Line, own)
		}
		own = byName[own.Name]
		if at := slices.IndexFunc(own.Fields, func(f importedField) bool { return f.Name == field }); at >= 0 {
			return nil, failure.New(hint, "line %d: %q and the key in line %d would both become the field %s of %s", e.Line, key, own.Fields[at].Line, field, own)
		}
		own.Fields = append(own.Fields, importedField{Name: field, From: e.Path, Line: e.Line})
		own.values = append(own.values, &warderv1.SecretField{Name: field, Value: []byte(e.Value)})
		if err := checkSize(own.values); err != nil {
			return nil, fmt.Errorf("line %d: credential %s: %w", e.Line, own, err)
		}
	}
	return plan, nil
}

// chooseActions looks up each credential, and decides what happens to it.
func chooseActions(c *session.Client, plan []*importedCredential, existing string, allowEmpty bool, report output.ReportFunc) error {
	for i, own := range plan {
		report(&warderv1.Progress{Step: "checking", Done: uint64(i), Total: uint64(len(plan)), Unit: "credentials"})
		reply, err := c.Credentials.GetCredential(client.Linearizable(c.Context()), &warderv1.GetCredentialRequest{Namespace: own.Namespace, Name: own.Name})
		switch profile := reply.GetCredential().GetProfile(); {
		case errors.Is(err, client.ErrNotFound):
			own.Action = "create"
		case err != nil:
			return fmt.Errorf("credential %s: %w", own, err)
		case existing == "refuse" && slices.Contains(activeFields(reply.GetCredential()), vaultorigin.Field):
			return failure.Refusal("see who may read it before you add --existing: warder policy review credential:"+own.String(),
				"credential %s exists with a Vault path, whose readers would get the new value; nothing was stored", own)
		case existing == "refuse":
			return failure.Refusal("add --existing skip, replace or update; nothing was stored", "credential %s exists", own)
		case existing != "skip" && profile != staticProfile:
			return failure.Refusal(`change it with "warder credential rotate"; nothing was stored`, "credential %s is a key for %s", own, profile)
		default:
			own.Action = existing
		}
		if own.Action != "skip" && !allowEmpty {
			own.keepFields(reply.GetCredential())
		}
	}
	return nil
}

// keepFields notes the existing fields that the file would make empty. An empty value often comes from a template, or from a program that has failed.
func (i *importedCredential) keepFields(existing *warderv1.Credential) {
	i.had = activeFields(existing)
	for at, field := range i.values {
		if len(field.GetValue()) == 0 && slices.Contains(i.had, field.GetName()) {
			i.kept, i.Fields[at].IsKept = append(i.kept, field.GetName()), true
		}
	}
}

// activeFields returns the names of the fields of a credential's active version.
func activeFields(credential *warderv1.Credential) []string {
	for _, version := range credential.GetVersions() {
		if version.GetNumber() == credential.GetActiveVersion() {
			return version.GetFieldNames()
		}
	}
	return nil
}

// rotation returns the request for a new version, or nil if nothing would change.
func (i *importedCredential) rotation() *warderv1.RotateCredentialRequest {
	request := &warderv1.RotateCredentialRequest{
		Namespace: i.Namespace, Name: i.Name, KeepOtherFields: i.Action == "update" || len(i.kept) > 0,
		Fields: slices.DeleteFunc(slices.Clone(i.values), func(f *warderv1.SecretField) bool { return slices.Contains(i.kept, f.GetName()) }),
	}
	if i.Action == "replace" && len(i.kept) > 0 {
		request.RemoveFields = slices.DeleteFunc(slices.Clone(i.had), func(name string) bool {
			return name == vaultorigin.Field || slices.ContainsFunc(i.Fields, func(f importedField) bool { return f.Name == name })
		})
	}
	if len(request.GetFields())+len(request.GetRemoveFields()) == 0 {
		return nil
	}
	return request
}

// checkImport refuses the whole import if one of its new versions would stop a running program.
func checkImport(c *session.Client, plan []*importedCredential) error {
	for _, own := range plan {
		if own.Action == "skip" || own.Action == "create" {
			continue
		}
		if request := own.rotation(); request != nil {
			if err := c.CheckUsersGoOn(request); err != nil {
				return err
			}
		}
	}
	return nil
}

// storeAll stores one credential after the other, and stops at the first error.
func storeAll(c *session.Client, plan []*importedCredential, report output.ReportFunc) (err error) {
	for i, own := range plan {
		report(&warderv1.Progress{Step: "storing", Done: uint64(i), Total: uint64(len(plan)), Unit: "credentials"})
		switch own.Action {
		case "skip":
		case "create":
			_, err = c.Credentials.PutCredential(c.Context(), &warderv1.PutCredentialRequest{Namespace: own.Namespace, Name: own.Name, Profile: staticProfile, Fields: own.values})
		default:
			if request := own.rotation(); request != nil {
				var reply *warderv1.RotateCredentialResponse
				reply, err = c.Credentials.RotateCredential(c.Context(), request)
				for _, warning := range reply.GetWarnings() {
					c.LogWarnings([]string{own.String() + ": " + warning})
				}
			}
		}
		if err != nil && i > 0 {
			return fmt.Errorf("the first %d of %d credentials are done, so a second run needs --existing; credential %s: %w", i, len(plan), own, err)
		}
		if err != nil {
			return fmt.Errorf("credential %s: %w", own, err)
		}
	}
	return nil
}

func addImportRows(t *output.Table, plan []*importedCredential, isDryRun bool) {
	t.Row("KEY", "CREDENTIAL", "FIELD", "ACTION")
	for _, own := range plan {
		for i, field := range own.Fields {
			action := own.Action
			if field.IsKept {
				action = "keep"
			}
			if len(own.values[i].GetValue()) == 0 {
				field.Name += " (empty)"
			}
			t.Row(strings.Join(field.From, "/"), own, field.Name, action)
		}
	}
	if isDryRun {
		t.AppendText("This was a dry run: nothing was stored.\n")
	}
}
