// SPDX-License-Identifier: Apache-2.0

package secrets

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

// copyFields is "warder secret copy --field".
func copyFields(c *session.Client, original revealedSecret, to secretName, names []string) error {
	for _, name := range names {
		if _, exists := original.values[name]; !exists { // the flag may have a value by mistake, so do not quote it
			return failure.Refusal("choose from "+strings.Join(slices.Sorted(maps.Keys(original.values)), ", "),
				"not done: --field names a field that %s does not have", original.name)
		}
	}
	maps.DeleteFunc(original.values, func(name, _ string) bool { return !slices.Contains(names, name) })
	copier := secretCopier{c, describedSecret{revealedSecret: original}, to}
	result, err := copier.update()
	if errors.Is(err, client.ErrNotFound) {
		return failure.Refusal("check the name; to create the secret, copy it without --field, or run warder secret put",
			"not done: %s does not exist", to)
	}
	if err != nil {
		return fmt.Errorf("store %s: %w", to, err)
	}
	result.Fields = slices.Sorted(maps.Keys(original.values))
	result.LeftOut = []string{"other fields", "description, owner and expiry date"}
	return copier.report(result, func(t *output.Table) { t.Row("copied fields", strings.Join(result.Fields, " ")) })
}

// update stores a version of an existing secret that keeps its other fields.
func (r secretCopier) update() (copyResult, error) {
	stored, err := getCredential(r.Client, r.to)
	if err != nil {
		return copyResult{}, err
	}
	if stored.GetProfile() != staticProfile {
		return copyResult{}, failure.Refusal("choose another name", "not done: it is a key of the exchange %s", stored.GetProfile())
	}
	present, err := revealForCopy(r.Client, r.to)
	if failure.IsTemporary(err) {
		return copyResult{}, err
	}
	if changes := compareFields(present.values, r.original.values); len(changes.Changed)+len(changes.Added) == 0 {
		return r.recordCopy(describedSecret{present, stored}, r.recordAsUpdate)
	}
	reply, err := r.Credentials.RotateCredential(r.Context(), &warderv1.RotateCredentialRequest{
		Namespace: r.to.namespace, Name: r.to.name, Fields: r.original.fields(), KeepOtherFields: true, CopiedFrom: r.original.source,
	})
	noteWhoRestores(r.Client, reply.GetRestorableUntil())
	result := copyResult{Outcome: "updated", Warnings: reply.GetWarnings(), stored: reply.GetCredential()}
	result.addRows = func(t *output.Table) { addReplacementRows(t, reply.GetCredential(), reply.GetRestorableUntil()) }
	return result, err
}
