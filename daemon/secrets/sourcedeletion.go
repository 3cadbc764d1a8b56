package secrets

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/effect"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/requests/access"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/database"
	"warder/daemon/secrets/rotation"
	"warder/keystore/kv"
)

// A source is deleted and restored with its secret. Each needs what "warder rotation source" needs for the same change.

var (
	setsSource = effect.Loosens("sets where and when the secret is rotated; its readers get the source's values").AsTyped()
	endsSource = effect.Loosens("ends the secret's rotations, and leaves its values working")
)

func judgeDeletedSource(_ context.Context, tx *kv.Tx, change *access.Change) error {
	secret := change.Target.Resource
	r, exists, damage := rotation.Find(tx, credential.Handle{Namespace: secret.Namespace, Name: secret.Name})
	if exists || damage != nil {
		change.Replaces(r.Settings)
		change.AddQuoting("", endsSource)
		change.Needs = append(change.Needs, access.Permission{Action: rotationConfigure, Resource: secret})
	}
	return nil
}

func (s secretService) judgeRestoredSource(_ context.Context, tx *kv.Tx, change *access.Change) error {
	secret := change.Target.Resource
	history, _ := credential.ReadHistory(tx, credential.Handle{Namespace: secret.Namespace, Name: secret.Name}, s.clock())
	version, _ := history.Find(selectorOf(change.Message))
	kept, _ := rotation.Returning(tx, history.Handle, version) // the handler returns these three errors
	if kept == nil {
		return nil
	}
	change.AddQuoting("", setsSource)
	change.Needs = append(change.Needs, access.Permission{Action: rotationConfigure, Resource: secret})
	if name := kept.Settings.Role; !name.IsZero() {
		role := policy.Resource{Type: policy.DatabaseRole, Namespace: secret.Namespace, Name: name}
		change.Needs = append(change.Needs, access.Permission{Action: databaseWrite, Resource: role})
	}
	return nil
}

// restoreSource brings back the source that was deleted with a version. A present source stays, with its values.
// It returns what will not work.
func (s secretService) restoreSource(tx *kv.Tx, h credential.Handle, version credential.PastVersion) (faults []string, _ error) {
	if fields, _ := (rotation.Manager{}).Fields(tx, h); len(fields) > 0 { // Returning fails for a damaged source
		return nil, nil
	}
	kept, err := rotation.Returning(tx, h, version)
	if err != nil {
		return nil, err
	}
	if kept == nil { // the secret may be a copy of one that has rotated since
		return rotation.RevokedLogins(tx, h)
	}
	err = s.sources.Undelete(tx, h, kept)
	if errors.Is(err, database.ErrNoRole) {
		const format = "its source cannot come back, because the database role %s is deleted; set one with warder rotation source"
		return []string{fmt.Sprintf(format, kept.Settings.Role)}, nil
	}
	return nil, err
}

var errRevokedLogin = problem.Public(problem.IllegalState, "nothing was changed, because the earlier version would stop programs",
	problem.Hint("to return to that version anyway, run warder secret restore with --version and --partial"))

// refuseRevokedLogins returns an error if a secret has returned to a login that Warder has revoked. A source guards its own fields.
func refuseRevokedLogins(tx *kv.Tx, h credential.Handle) error {
	if fields, _ := (rotation.Manager{}).Fields(tx, h); len(fields) > 0 { // the write has failed for a damaged source
		return nil
	}
	revoked, err := rotation.RevokedLogins(tx, h)
	if len(revoked) > 0 {
		return fmt.Errorf("%w: %s", errRevokedLogin, strings.Join(revoked, "; "))
	}
	return err
}
