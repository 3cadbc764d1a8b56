package kvread_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"warder/daemon/core/storage/kvread"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

func TestAwaitAnyWaitsOnlyWhileNoRecordHasThePrefix(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, _ := keystoretest.Open(t)
		put := func(key kv.Key) {
			if err := db.Update(t.Context(), func(tx *kv.Tx) error { return kvjson.Put(tx, key, 1) }); err != nil {
				t.Error(err)
			}
		}
		// waits writes a record after a minute, and reports whether AwaitAny still waits a minute later.
		waits := func(written kv.Key) bool {
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
			defer cancel()
			writing := time.AfterFunc(time.Minute, func() { put(written) })
			defer writing.Stop()
			kvread.AwaitAny(ctx, db, kv.K("user"))
			return ctx.Err() != nil
		}
		if !waits(kv.K("user-count", "a")) {
			t.Error("a record with another prefix has ended the wait")
		}
		if waits(kv.K("user", "a")) {
			t.Error("a new record has not ended the wait")
		}
		if waits(kv.K("other", "a")) {
			t.Error("it waits although a record exists")
		}
	})
}
