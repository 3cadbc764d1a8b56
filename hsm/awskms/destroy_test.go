package awskms_test

import (
	"context"
	"testing"

	"warder/hsm"
	"warder/hsm/awskms"
)

func TestDestroyingAYoungKeyOutlastsStaleResponses(t *testing.T) {
	withMock(t, func(t *testing.T, m *mock, c awskms.Config) {
		token := open(t, c)
		root, err := hsm.Await(t.Context(), func(ctx context.Context) (hsm.RootKey, error) { return token.CreateRootKey(ctx, "root") })
		must(t, err)
		m.isStale = func(operation string) bool { return operation == "ScheduleKeyDeletion" && m.staleResponses < 2 }
		must(t, token.DestroyKey(t.Context(), root.Fingerprint()))
		m.wantKeys(t, "PendingDeletion")
	})
}
