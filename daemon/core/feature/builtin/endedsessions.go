package builtin

import (
	"context"
	"fmt"
	"time"

	"warder/daemon/core/policy"
	"warder/daemon/core/rpc"
)

// endedSessions returns a warning for each credential whose session the broker has refused, if the caller may read the credential.
func (t *Trading) endedSessions(ctx context.Context) (warnings []string) {
	ended, _ := t.Credentials.EndedSessions(ctx) // a node that cannot read its records reports that as a problem of its own
	for _, e := range ended {
		if rpc.Permits(ctx, policy.CredentialRead, policy.Resource{Type: policy.Credential, Namespace: e.Credential.Namespace, Name: e.Credential.Name}) {
			warnings = append(warnings, fmt.Sprintf("the session in %s has ended: the exchange has refused logins with it since %s; "+
				"log in with a browser, and give the new session to warder credential update %[1]s --field api_key=-", e.Credential, e.At.UTC().Format(time.RFC3339)))
		}
	}
	return warnings
}
