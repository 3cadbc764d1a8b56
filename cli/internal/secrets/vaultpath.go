package secrets

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/internal/vaultorigin"
)

// vaultPathOptions are the flags with which "credential put" adds a secret to a folder that agents serve to Vault's clients.
type vaultPathOptions struct{ path, mount string }

func (o *vaultPathOptions) addFlags(cmd *cobra.Command) {
	cmd.Flags().StringVar(&o.path, "vault-path", "", "`MOUNT/PATH` at which agents serve the secret to Vault's clients, if they serve its folder")
	cmd.Flags().StringVar(&o.mount, "vault-mount", "", "`MOUNT` of --vault-path, if it has slashes")
}

func (o vaultPathOptions) split() (mount, path string, isBelow bool) {
	first, _, _ := strings.Cut(o.path, "/")
	mount = cmp.Or(strings.TrimSuffix(o.mount, "/"), first)
	path, isBelow = strings.CutPrefix(o.path, mount+"/")
	return mount, path, isBelow
}

// isDots reports whether a part of a path is one that no client of Vault can request.
func isDots(part string) bool { return part == "." || part == ".." }

type putFunc func(c *session.Client, namespace, name string) (*warderv1.PutCredentialResponse, error)

// putUnderFreeName stores a new secret under the first of its path's names that no other secret has, as an endpoint does.
func (o vaultPathOptions) putUnderFreeName(c *session.Client, put putFunc) (reply *warderv1.PutCredentialResponse, err error) {
	mount, path, _ := o.split()
	for _, name := range vaultorigin.Names(mount, path) {
		reply, err = put(c, c.Settings.Namespace, name)
		if client.Cause(err) != warderv1.ErrorCause_ERROR_CAUSE_OTHER_VAULT_PATH {
			break
		}
	}
	return reply, err
}

// addOrigin adds the field that records the path to a new secret.
func (o vaultPathOptions) addOrigin(request *warderv1.PutCredentialRequest) (err error) {
	if o == (vaultPathOptions{}) {
		return nil
	}
	if request.GetProfile() != staticProfile {
		return failure.New("leave it out for an exchange's key", "--vault-path needs --profile static")
	}
	request.Fields, err = o.withOrigin(request.GetNamespace(), request.GetName(), request.GetFields())
	return err
}

// addFirstOrigin adds the field that records the path to the next version of a secret that has none.
func (o vaultPathOptions) addFirstOrigin(c *session.Client, request *warderv1.RotateCredentialRequest) error {
	if o == (vaultPathOptions{}) {
		return nil
	}
	question := &warderv1.GetCredentialRequest{Namespace: request.GetNamespace(), Name: request.GetName()}
	stored, err := c.Credentials.GetCredential(client.Linearizable(c.Context()), question)
	if err != nil {
		return err
	}
	if slices.Contains(activeVersion(stored.GetCredential()).GetFieldNames(), vaultorigin.Field) {
		return failure.New("to serve it at another path, store it there with warder secret put --vault-path",
			"the secret already has a path in Vault")
	}
	request.Fields, err = o.withOrigin(request.GetNamespace(), request.GetName(), request.GetFields())
	return err
}

// withOrigin returns the fields with the one that records the path. Agents derive the name from the path, so it refuses any other name.
func (o vaultPathOptions) withOrigin(namespace, name string, fields []*warderv1.SecretField) ([]*warderv1.SecretField, error) {
	mount, path, isBelow := o.split()
	switch names := vaultorigin.Names(mount, path); {
	case !isBelow || !vaultorigin.IsPath(o.path), slices.ContainsFunc(strings.Split(path, "/"), isDots):
		return nil, failure.New("name a secret below the mount, as in --vault-path secret/prod/db", "invalid --vault-path %q", o.path)
	case !slices.Contains(names, name):
		for i, name := range names {
			names[i] = output.FullName(namespace, name)
		}
		return nil, failure.New("leave the name out, or name it "+strings.Join(names, " or, if that is taken, ")+
			"; a mount with slashes needs --vault-mount",
			"agents would not find the path %q of the mount %s under the name %s", path, mount, name)
	}
	for _, field := range fields {
		if field.GetName() == vaultorigin.Field {
			return nil, failure.New("choose another name", "--vault-path needs the field %s for itself", vaultorigin.Field)
		}
		if !utf8.Valid(field.GetValue()) {
			return nil, failure.New("store it in base64", "field %s is not text, so Vault's API cannot return it", field.GetName())
		}
	}
	record, err := json.Marshal(vaultorigin.Origin{Mount: mount, Path: path, StoredAs: 1, Created: time.Now().UTC()})
	if err != nil {
		return nil, err
	}
	fields = append(fields, &warderv1.SecretField{Name: vaultorigin.Field, Value: record})
	return fields, checkSize(fields)
}
