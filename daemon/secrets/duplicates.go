package secrets

import (
	"context"
	"fmt"

	"warder/daemon/core/policy"
	"warder/daemon/core/rpc"
	"warder/daemon/secrets/credential"
)

// DuplicateKeyWarnings returns a warning for each other credential with the same API key. It names only those that the caller may read.
func DuplicateKeyWarnings(ctx context.Context, credentials *credential.Store, stored credential.Credential, values credential.Values) (warnings []string) {
	const consequence = "limits and halts apply to one name, so those of %s do not cover orders with %s"
	duplicates, err := credentials.WithSameKey(ctx, stored, values)
	if err != nil { // the credential is stored, so the request must not fail
		rpc.PipelineOf(ctx).Logger.Error("cannot compare an API key with those of other credentials", "credential", stored.Handle, "error", err)
		return []string{"cannot check whether another credential has the same API key"}
	}
	hasUnnamed := false
	for _, other := range duplicates {
		if !rpc.Permits(ctx, policy.CredentialRead, other.Resource()) {
			hasUnnamed = true
			continue
		}
		warnings = append(warnings, fmt.Sprintf("the credential %s has the same API key; "+consequence, other, other, stored.Handle))
	}
	if hasUnnamed {
		warnings = append(warnings, fmt.Sprintf("a credential that you may not read has the same API key; "+consequence, "that credential", stored.Handle))
	}
	return warnings
}
