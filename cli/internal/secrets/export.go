package secrets

import (
	"cmp"
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"warder/cli/internal/certfile"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/secretfile"
	"warder/cli/internal/session"
	"warder/internal/lazy"
	"warder/internal/vaultorigin"
)

var shellVariable = lazy.Regexp(`^[A-Za-z_]\w*$`)

func newCredentialExportCmd(sess *session.Session) *cobra.Command {
	var fileType, out string
	var isDryRun bool
	types := []string{secretfile.Env, secretfile.Shell, secretfile.Docker, secretfile.JSON, secretfile.YAML}
	cmd := &cobra.Command{
		Use:   "export [NAME]",
		Short: "Write secrets as a .env, JSON or YAML file, without encryption",
		Long: `Write the fields of one credential, or of all credentials of the namespace with the profile "static". "warder credential import"
reads the result. Only YAML can hold binary values, and a .env file holds only one credential.
"docker run --env-file" knows no quotes, so it needs --type docker, which only Docker reads. --type env refuses a value that the shell
and dotenv would read differently; --type shell writes it for the shell.

The command needs credential.reveal for each credential, and writes nothing unless it gets all of them.`,
		Example: `  warder credential export shop/app --out app.env
  warder credential export --namespace shop --type yaml --dry-run`,
		RunE: sess.Call(func(c *session.Client) error {
			if fileType == "" && c.JSON() && out == "" {
				fileType = secretfile.JSON
			}
			fileType = cmp.Or(fileType, secretfile.TypeOf(out), secretfile.YAML)
			if err := input.CheckOneOf("--type", fileType, types...); err != nil {
				return err
			}
			if err := certfile.CheckNotExist(out); err != nil {
				return err
			}
			if fileType != secretfile.JSON && fileType != secretfile.YAML && len(c.Args) == 0 {
				return failure.New("name the credential, or choose --type json or yaml", "a .env file holds only one credential")
			}
			namespace, names, err := chooseExported(c)
			if err != nil {
				return err
			}
			if isDryRun {
				return c.Show(map[string]any{"dryRun": true, "namespace": namespace, "names": names}, func(t *output.Table) {
					for _, name := range names {
						t.Row("would export", output.FullName(namespace, name))
					}
				})
			}
			entries, err := revealAll(c, namespace, names, len(c.Args) == 0)
			if err != nil {
				return err
			}
			for _, e := range entries {
				if fileType == secretfile.Env && secretfile.NeedsQuotesInEnv(e.Value) {
					c.Noticef("%s is in quotes; for docker run --env-file, which would keep them, choose --type docker", e.Path[0])
				}
				if err := checkVariable(fileType, e); err != nil {
					return err
				}
			}
			text, err := secretfile.Format(fileType, entries)
			switch {
			case err != nil:
				return failure.New("choose --type yaml", "%w", err)
			case out != "":
				return certfile.WriteNew(out, text, 0o600)
			case input.IsTerminal(c.Stdout):
				text = []byte(output.Escape(string(text)))
			}
			_, err = c.Stdout.Write(text)
			return err
		}),
	}
	cmd.Flags().StringVar(&fileType, "type", "", "env, shell, docker, json or yaml (default: by the name of --out, else yaml)")
	command.CompleteFlagValues(cmd, "type", types...)
	cmd.Flags().StringVar(&out, "out", "", "new `file` that only you can read (default: stdout)")
	cmd.Flags().BoolVar(&isDryRun, "dry-run", false, "only print which credentials the command would read")
	return cmd
}

// checkVariable refuses a field that the programs which load a file of this type would misread.
func checkVariable(fileType string, e secretfile.Entry) error {
	if fileType != secretfile.Env && fileType != secretfile.Shell {
		return nil
	}
	if !shellVariable().MatchString(e.Path[0]) {
		return failure.Refusal("rename the field, or choose --type docker or json",
			"%s is no name for a variable: a shell that loads the file would print its value in an error", e.Path[0])
	}
	if fileType == secretfile.Env && secretfile.IsAmbiguousInEnv(e.Value) {
		return failure.Refusal("if a shell loads the file, choose --type shell; otherwise choose --type json, or use warder exec",
			"dotenv or python-dotenv would read another value for %s, because of a quote, a backslash or a $", e.Path[0])
	}
	return nil
}

// chooseExported returns the credential that the argument names, or else the static ones of the namespace.
func chooseExported(c *session.Client) (namespace string, names []string, err error) {
	if len(c.Args) > 0 {
		namespace, name := input.SplitName(c.Args[0], c.Settings.Namespace)
		return namespace, []string{name}, nil
	}
	list, err := listCredentials(c.Context(), c, c.Settings.Namespace, false)
	for _, listed := range list.GetCredentials() {
		if listed.GetProfile() == staticProfile && listed.GetActiveVersion() != 0 {
			names = append(names, listed.GetName())
		} else {
			c.Noticef("%s is left out: it is an exchange's key, or has no active version", output.FullName(listed.GetNamespace(), listed.GetName()))
		}
	}
	if err == nil && len(names) == 0 {
		err = failure.New("choose another one with --namespace", "namespace %s has nothing to export", c.Settings.Namespace)
	}
	return c.Settings.Namespace, names, err
}

// revealAll returns the fields of the credentials. If isNested, each path begins with the credential's name.
func revealAll(c *session.Client, namespace string, names []string, isNested bool) (entries []secretfile.Entry, err error) {
	secrets, err := readAll(c, namespace, names)
	if err != nil {
		return nil, err
	}
	for i, secret := range secrets {
		if !isNested { // a program reads the file; that of a namespace is for another import
			secret.Fields = vaultorigin.Values(secret.Fields)
		}
		for _, field := range slices.Sorted(maps.Keys(secret.Fields)) {
			path := []string{field}
			if isNested {
				path = []string{names[i], field}
			}
			entries = append(entries, secretfile.Entry{Path: path, Value: secret.Fields[field]})
		}
	}
	return entries, nil
}
