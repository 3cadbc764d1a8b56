package secrets

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

func newSecretCopyCmd(sess *session.Session) *cobra.Command {
	var overwrites bool
	var fields []string
	cmd := &cobra.Command{
		Use: "copy NAME NEW-NAME", Short: "Copy a secret, also to another namespace",
		Long: `Store the values of a secret's active version under another name, with its description, owner and expiry date. The copy
does not follow later changes. It gets no earlier versions, policies, rotation source, schedule or path in Vault. The policies for
NEW-NAME decide who can read it.

The values pass through this command, which prints none. It needs credential.reveal and credential.read for NAME, and credential.write for
NEW-NAME. Without credential.read, it copies only the values.

If NEW-NAME exists, the command fails. With --overwrite, it stores a new version there, which needs credential.read and
credential.rotate. That version has only the fields and the expiry date of NAME, and the old one is kept as with "warder secret rotate".
NEW-NAME keeps its own description and owner.

With --field, the command copies only these fields, as from staging to production. It replaces or adds them in NEW-NAME, which keeps
all else. NEW-NAME must exist.

If you may reveal NEW-NAME, and it already is such a copy, the command stores no version and succeeds. So you can repeat it after an
unclear answer. That also tells Warder of a copy that was made by hand or before release 0.10.0, so that "warder secret destroy"
names it.`,
		Example: "  warder secret copy staging/db shop/db\n  warder secret copy staging/db shop/db --overwrite\n" +
			"  warder secret copy staging/app shop/app --field API_URL",
		RunE: sess.Call(func(c *session.Client) error {
			from, to := parseSecretName(c, c.Args[0]), parseSecretName(c, c.Args[1])
			if from == to {
				return failure.New("choose another name or namespace for the copy", "both names mean %s", from)
			}
			if err := checkDestination(c, from, to); err != nil {
				return err
			}
			original, err := readOriginal(c, from)
			if err != nil {
				return err
			}
			if len(fields) > 0 {
				return copyFields(c, original.revealedSecret, to, fields)
			}
			copier := secretCopier{c, original, to}
			result, err := copier.run(overwrites)
			if err != nil {
				const repeat = "repeat the command; if you may reveal the copy, it sees whether that is stored, and then changes nothing"
				return failure.WithHint(fmt.Errorf("store %s: %w", to, err), client.ErrOutcomeUnknown, repeat)
			}
			return copier.show(result)
		}),
	}
	session.AddStopProgramsFlag(cmd, new(bool))
	cmd.Flags().BoolVar(&overwrites, "overwrite", false, "if NEW-NAME exists, store the copy as its next version")
	cmd.Flags().StringSliceVar(&fields, "field", nil, "`name` of a field to copy, while NEW-NAME keeps its others; may be repeated")
	return cmd
}

// describedSecret is a secret with what a copy keeps of it.
type describedSecret struct {
	revealedSecret
	stored *warderv1.Credential // nil if the caller may reveal the secret, but not read it
}

func readDescribed(c *session.Client, name secretName) (secret describedSecret, err error) {
	if secret.revealedSecret, err = revealForCopy(c, name); err != nil {
		return secret, err
	}
	secret.stored, err = getIfPermitted(c, name)
	return secret, err
}

func readOriginal(c *session.Client, name secretName) (describedSecret, error) {
	stored, err := getIfPermitted(c, name)
	if err != nil {
		return describedSecret{}, err
	}
	if stored != nil && stored.GetProfile() != staticProfile { // its copy would have no limits, and whoever may read secrets would get it
		return describedSecret{}, failure.Refusal("to use it for another bot, see --credential of warder bot add",
			"not done: %s is a key of the exchange %s", name, stored.GetProfile())
	}
	revealed, err := revealForCopy(c, name)
	if err == nil && stored != nil && stored.GetActiveVersion() != revealed.version {
		err = failure.Refusal("repeat the command", "not done: %s changed while the command read it", name)
	}
	return describedSecret{revealed, stored}, err
}

// versionMetadata returns what belongs to the values: their expiry date.
func (s describedSecret) versionMetadata() *warderv1.SecretMetadata {
	metadata := &warderv1.SecretMetadata{}
	if at := s.stored.GetExpiresAt(); at != nil {
		metadata.Expiry = &warderv1.SecretMetadata_ExpiresAt{ExpiresAt: at}
	} else if s.stored != nil {
		metadata.Expiry = &warderv1.SecretMetadata_NeverExpires{NeverExpires: true}
	}
	return metadata
}

// metadata returns what a new secret gets besides the values. An existing one keeps its description and owner, which have no history.
func (s describedSecret) metadata() *warderv1.SecretMetadata {
	metadata := s.versionMetadata()
	if description := s.stored.GetDescription(); description != "" {
		metadata.Description = &description
	}
	if owner := s.stored.GetOwner(); owner != "" {
		metadata.Owner = &owner
	}
	return metadata
}

// hasVersionOf reports whether s has the values of the original, and their expiry date.
func (s describedSecret) hasVersionOf(original describedSecret) bool {
	hasExpiry := original.stored == nil || output.Time(s.stored.GetExpiresAt()) == output.Time(original.stored.GetExpiresAt())
	return hasExpiry && maps.Equal(s.values, original.values)
}

// isCopyOf reports whether s has all that a new copy of the original would get.
func (s describedSecret) isCopyOf(original describedSecret) bool {
	isKept := func(has, wanted string) bool { return wanted == "" || has == wanted }
	return s.hasVersionOf(original) &&
		isKept(s.stored.GetDescription(), original.stored.GetDescription()) && isKept(s.stored.GetOwner(), original.stored.GetOwner())
}

func (s describedSecret) fields() []*warderv1.SecretField {
	return selectFields(s.values, slices.Collect(maps.Keys(s.values)))
}

func selectFields(values map[string]string, names []string) (fields []*warderv1.SecretField) {
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) { // an approval covers the exact request
		fields = append(fields, &warderv1.SecretField{Name: name, Value: []byte(values[name])})
	}
	return fields
}

// leftOut names what a copy lacks.
func (s describedSecret) leftOut() []string {
	parts := []string{"earlier versions", "policies", "any rotation source and schedule"}
	if s.origin.Mount != "" {
		parts = append(parts, "the path in Vault")
	}
	if s.stored == nil {
		parts = append(parts, "description, owner and expiry date (you lack credential.read)")
	}
	return parts
}

// secretCopier is one run of "warder secret copy".
type secretCopier struct {
	*session.Client
	original describedSecret
	to       secretName
}

// copyResult is the result of "warder secret copy".
type copyResult struct {
	From        string         `json:"from"`
	FromVersion uint32         `json:"fromVersion"`
	To          string         `json:"to"`
	Outcome     string         `json:"outcome"`              // created, overwritten, updated or unchanged
	Credential  json.Marshaler `json:"credential,omitempty"` // the copy, without values
	Fields      []string       `json:"fields,omitempty"`     // with --field
	LeftOut     []string       `json:"leftOut"`
	Warnings    []string       `json:"warnings"`

	stored  *warderv1.Credential
	addRows func(*output.Table)
}

func (r secretCopier) run(overwrites bool) (copyResult, error) {
	if overwrites {
		result, err := r.overwrite()
		if errors.Is(err, client.ErrNotFound) {
			return r.create()
		}
		return result, err
	}
	result, err := r.create()
	if !errors.Is(err, client.ErrAlreadyExists) {
		return result, err
	}
	if present, unread := readDescribed(r.Client, r.to); unread == nil && present.isCopyOf(r.original) {
		return r.recordCopy(present, func(source *warderv1.CopySource) error {
			_, err := r.put(source)
			return err
		})
	}
	hint := fmt.Sprintf("compare them with warder secret diff %s %s; to replace its values, add --overwrite", r.original.name, r.to)
	return result, failure.WithHint(err, client.ErrAlreadyExists, hint)
}

func (r secretCopier) put(source *warderv1.CopySource) (*warderv1.PutCredentialResponse, error) {
	return r.Credentials.PutCredential(r.Context(), &warderv1.PutCredentialRequest{
		Namespace: r.to.namespace, Name: r.to.name, Profile: staticProfile, Fields: r.original.fields(), Metadata: r.original.metadata(),
		CopiedFrom: source,
	})
}

func (r secretCopier) create() (copyResult, error) {
	reply, err := r.put(r.original.source)
	addRows := func(t *output.Table) { addCreationRows(t, reply.GetCredential()) }
	return copyResult{Outcome: "created", Warnings: reply.GetWarnings(), stored: reply.GetCredential(), addRows: addRows}, err
}

func (r secretCopier) overwrite() (copyResult, error) {
	stored, err := getCredential(r.Client, r.to)
	if err != nil {
		return copyResult{}, err
	}
	if stored.GetProfile() != staticProfile {
		return copyResult{}, failure.Refusal("choose another name", "not done: it is a key of the exchange %s", stored.GetProfile())
	}
	// A second version with the same values would take the place of the one that "credential rollback" brings back.
	revealed, err := revealForCopy(r.Client, r.to)
	if present := (describedSecret{revealed, stored}); err == nil && present.hasVersionOf(r.original) {
		return r.recordCopy(present, r.recordAsUpdate)
	}
	if failure.IsTemporary(err) {
		return copyResult{}, err
	}
	request := &warderv1.RotateCredentialRequest{
		Namespace: r.to.namespace, Name: r.to.name, Fields: r.original.fields(), Metadata: r.original.versionMetadata(),
		IfRevision: new(stored.GetRevision()), CopiedFrom: r.original.source,
	}
	if err := r.CheckUsersGoOn(request); err != nil {
		return copyResult{}, err
	}
	reply, err := r.Credentials.RotateCredential(r.Context(), request)
	noteWhoRestores(r.Client, reply.GetRestorableUntil())
	result := copyResult{Outcome: "overwritten", Warnings: reply.GetWarnings(), stored: reply.GetCredential()}
	result.addRows = func(t *output.Table) { addReplacementRows(t, reply.GetCredential(), reply.GetRestorableUntil()) }
	return result, err
}

// recordCopy tells the node that a secret with the same values now is a copy. send needs the right that storing them would have needed.
func (r secretCopier) recordCopy(present describedSecret, send func(*warderv1.CopySource) error) (copyResult, error) {
	from := r.original.source
	err := send(&warderv1.CopySource{Secret: from.GetSecret(), Tag: from.GetTag(), PresentTag: present.source.GetTag()})
	return unchangedCopy(present), err
}

func (r secretCopier) recordAsUpdate(source *warderv1.CopySource) error {
	_, err := r.Credentials.RotateCredential(r.Context(), &warderv1.RotateCredentialRequest{
		Namespace: r.to.namespace, Name: r.to.name, Fields: r.original.fields(), KeepOtherFields: true, CopiedFrom: source,
	})
	return err
}

func unchangedCopy(present describedSecret) copyResult {
	return copyResult{Outcome: "unchanged", stored: present.stored, addRows: func(t *output.Table) {
		t.Row("secret", present.name)
		t.Row("unchanged", fmt.Sprintf("its version %d already is such a copy", present.version))
	}}
}

// checkDestination refuses a copy to another namespace that the command does not name.
func checkDestination(c *session.Client, from, to secretName) error {
	isNamed := c.Flags.Namespace != "" || strings.Contains(c.Args[1], "/")
	if isNamed || to.namespace == from.namespace {
		return nil
	}
	next := fmt.Sprintf("for the namespace %s, write %s; for a new name, write %s or %s",
		to.name, secretName{to.name, from.name}, secretName{from.namespace, to.name}, to)
	return failure.New(next, "not done: %s can be a namespace or a name", to.name)
}

func (r secretCopier) show(result copyResult) error {
	result.LeftOut = r.original.leftOut()
	if result.Outcome == "overwritten" {
		result.LeftOut = append(result.LeftOut, "description and owner ("+r.to.String()+" keeps its own)")
	}
	return r.report(result, func(t *output.Table) { t.Row("not copied", strings.Join(result.LeftOut, "; ")) })
}

// report prints a result. addLastRow says what the copy has or lacks.
func (r secretCopier) report(result copyResult, addLastRow func(*output.Table)) error {
	result.From, result.FromVersion, result.To = r.original.name.String(), r.original.version, r.to.String()
	result.Warnings = append([]string{}, result.Warnings...)
	if result.stored != nil {
		result.Credential = output.MessageJSON(result.stored)
	}
	r.LogWarnings(result.Warnings)
	return r.Show(result, func(t *output.Table) {
		result.addRows(t)
		t.Row("copied from", fmt.Sprintf("%s, version %d; the copy does not follow later changes", result.From, result.FromVersion))
		addLastRow(t)
	})
}
