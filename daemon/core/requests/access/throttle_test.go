package access_test

import (
	"context"
	"testing"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/access/accesstest"
	"warder/daemon/core/requests/ratelimit"
	"warder/internal/testkit/memnet"
)

func TestThrottlingNearAFullDisk(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		v := newVisitor(t, identity.Operator, 0)
		v.PutPolicy(t, "default", `permit (principal, action in [Action::"credential.reveal", Action::"trading.halt"], resource);`)
		v.FillDisk(t)
		ask := func(change func(*access.Operation)) error {
			operation := reveal()
			change(operation)
			headers := []string{v.header}
			if !operation.NeedsToken {
				headers = nil
			}
			grant, err := v.ask(t, operation, headers...)
			if err == nil {
				grant.Release()
			}
			return err
		}
		throttled := func(change func(*access.Operation)) (count int) {
			for range 400 {
				if err := ask(change); err != nil {
					expect(t, "a flood", err, access.ErrThrottled)
					count++
				}
			}
			return count
		}
		if count := throttled(func(*access.Operation) {}); count == 0 || count > 280 || v.Audit.Size() != uint64(400-count) {
			t.Errorf("%d of 400 reads were throttled, and the log has %d records", count, v.Audit.Size())
		}
		exit := func(o *access.Operation) {
			o.Resolve = func(context.Context, access.Caller, any) (access.Target, error) {
				return access.Target{Resource: credential, Priority: access.Urgent}, nil
			}
		}
		if count := throttled(exit); count > 0 {
			t.Errorf("%d urgent requests were throttled", count)
		}
		expect(t, "another class", ask(func(o *access.Operation) { o.Limit = ratelimit.Write }), nil)
		_, err := v.Authorize(t.Context(), reveal(), &access.Request{ID: "one", Evidence: accesstest.CallerNamed(identity.Operator, "default", "quiet")})
		expect(t, "another caller", err, nil)
	})
}
