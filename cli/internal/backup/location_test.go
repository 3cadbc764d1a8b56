package backup

import (
	"context"
	"io"
	"io/fs"
	"testing"

	"warder/api/archive/storage"
	"warder/cli/internal/session"
)

// lockedBucket refuses to list its deleted files.
type lockedBucket struct{ storage.Versioned }

func (lockedBucket) ListDeleted(context.Context, string) (map[string]string, error) {
	return nil, fs.ErrPermission
}

func TestABucketThatMayHideBackupsIsUnchecked(t *testing.T) {
	sess := &session.Session{Stderr: io.Discard}
	var got location
	err := withDeleted(t.Context(), sess, lockedBucket{}, func(l location) error { got = l; return nil })
	if err != nil || len(got.unchecked) != 1 {
		t.Errorf("got %q and %v", got.unchecked, err)
	}
}
