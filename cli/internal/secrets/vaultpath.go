package secrets

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/spf13/cobra"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/internal/vaultorigin"
)

// vaultPathOptions are the flags with which "credential put" adds a secret to a folder that agents serve to Vault's clients.
type vaultPathOptions struct{ path, mount string }

func (o *vaultPathOptions) addFlags(cmd *cobra.Command) {
	cmd.Flags().StringVar(&o.path, "vault-path", "", "`MOUNT/PATH` at which agents serve the secret to Vault's clients, if they serve its folder")
	cmd.Flags().StringVar(&o.mount, "vault-mount", "", "`MOUNT` of --vault-path, if it has slashes")
}

// addOrigin adds the field that records the path. Agents derive the name from the path, so it refuses any other name.
func (o vaultPathOptions) addOrigin(request *warderv1.PutCredentialRequest) error {
	if o == (vaultPathOptions{}) {
		return nil
	}
	first, _, _ := strings.Cut(o.path, "/")
	mount := cmp.Or(strings.TrimSuffix(o.mount, "/"), first)
	path, isBelow := strings.CutPrefix(o.path, mount+"/")
	switch names := vaultorigin.Names(mount, path); {
	case request.GetProfile() != staticProfile:
		return failure.New("leave it out for an exchange's key", "--vault-path needs --profile static")
	case !isBelow || slices.Contains(strings.Split(o.path, "/"), "") || !utf8.ValidString(o.path) || strings.ContainsFunc(o.path, unicode.IsControl):
		return failure.New("name a secret below the mount, as in --vault-path secret/prod/db", "invalid --vault-path %q", o.path)
	case !slices.Contains(names, request.GetName()):
		for i, name := range names {
			names[i] = output.FullName(request.GetNamespace(), name)
		}
		return failure.New("name it "+strings.Join(names, " or, if that is taken, ")+"; a mount with slashes needs --vault-mount",
			"agents would not find the path %q of the mount %s under the name %s", path, mount, request.GetName())
	}
	for _, field := range request.GetFields() {
		if field.GetName() == vaultorigin.Field {
			return failure.New("choose another name", "--vault-path needs the field %s for itself", vaultorigin.Field)
		}
		if !utf8.Valid(field.GetValue()) {
			return failure.New("store it in base64", "field %s is not text, so Vault's API cannot return it", field.GetName())
		}
	}
	record, err := json.Marshal(vaultorigin.Origin{Mount: mount, Path: path, StoredAs: 1, Created: time.Now().UTC()})
	if err != nil {
		return err
	}
	request.Fields = append(request.Fields, &warderv1.SecretField{Name: vaultorigin.Field, Value: record})
	return checkSize(request.GetFields())
}
