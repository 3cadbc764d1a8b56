package consumer_test

import (
	"context"
	"testing"
	"testing/synctest"

	"warder/api/verify"
	"warder/daemon/core/base/identity"
	"warder/daemon/secrets/consumer"
	"warder/daemon/secrets/credential"
	"warder/keystore/keystoretest"
)

// Each header that a node accepts must come back from the audit log as the same read.
func FuzzHeader(f *testing.F) {
	for _, header := range []string{"", "none", "a/0", "a-1/007", "a/", "/1", "A/1", "a/-1", "a/18446744073709551616"} {
		f.Add(header)
	}
	f.Fuzz(func(t *testing.T, header string) {
		shop, web := identity.MustName("shop"), identity.MustName("web")
		reader := identity.Principal{Kind: identity.Workload, Namespace: shop, Name: web}
		read, err := consumer.NewRead(reader, credential.Handle{Namespace: shop, Name: web}, header)
		if err != nil {
			return
		}
		read.Version = consumer.Version{Number: 3, Stored: 7}
		notes := map[string]string{}
		read.Describe(notes)
		record := verify.Record{Principal: reader.String(), Resource: verify.Resource{Namespace: "shop", Name: "web"}, Decision: verify.Allow}
		for name, text := range notes {
			record.Inputs = append(record.Inputs, verify.Input{Name: name, Text: text})
		}
		if got, isRead := consumer.RecordedRead(&record); !isRead || got != read {
			t.Errorf("got %v, want %v", got, read)
		}
		record.Decision = verify.Deny
		if _, isRead := consumer.RecordedRead(&record); isRead {
			t.Error("a refusal counts as a read")
		}
	})
}

// A caller can disconnect while its audit record is written. A read that ended twice would also end another one, or crash the node.
func TestCancelledReadEndsOnce(t *testing.T) {
	db, _ := keystoretest.Open(t)
	synctest.Test(t, func(t *testing.T) {
		defer func() {
			if cause := recover(); cause != nil {
				t.Errorf("the end of a cancelled read panics: %v", cause)
			}
		}()
		ctx, cancel := context.WithCancel(t.Context())
		end := consumer.New(consumer.Config{DB: db}).BeginRead(ctx)
		cancel()
		synctest.Wait()
		end()
	})
}
