package secrets

import (
	"context"
	"fmt"

	"warder/daemon/secrets/credential"
)

// loginWarnings says that a new version of a credential works only after a person has logged in, if that is so.
func loginWarnings(ctx context.Context, credentials *credential.Store, stored credential.Credential) []string {
	if p, err := credentials.Profiles().Find(ctx, stored.Pin()); err == nil && p.NeedsPerson() {
		return []string{fmt.Sprintf("this version works only after a person has logged in at %s: run warder credential login %s", p.Title, stored.Handle)}
	}
	return nil
}
