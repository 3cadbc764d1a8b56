package secrets_test

import (
	"testing"
	"time"

	"warder/internal/testkit/testnode"
)

func TestEqualNamesStayApart(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		checkFilteredListsStayInTheirNamespace(f)
		checkDisallowSparesReadersOfTheSameName(f)
	})
}

func checkDisallowSparesReadersOfTheSameName(f *testnode.Fixture) {
	f.PutSecret("vendor/db")
	readers := []struct{ name, as string }{
		{"workload:shop/web", identityIn(f, "workload:shop/web", "")},
		{"operator:shop/web", identityIn(f, "operator:shop/web", "")},
		{"group:shop/web", identityIn(f, "workload:shop/job", "--group web")},
		{"group:mail/web", identityIn(f, "workload:mail/job", "--group web")},
	}
	for _, r := range readers {
		f.Warder("secret allow vendor/db " + r.name)
	}
	for _, r := range readers {
		f.Warder("secret get vendor/db"+r.as, testnode.CanarySecret)
		f.Warder("secret disallow vendor/db " + r.name)
		f.Fails("secret get vendor/db" + r.as)
	}
}

func checkFilteredListsStayInTheirNamespace(f *testnode.Fixture) {
	f.Warder("secret put shop/db --generate a --expires 1d")
	f.Warder("secret put mail/db --generate a --expires 1d")
	f.Warder("secret list -n shop --expiring", "shop/db", "!mail")
	f.Warder("secret delete shop/db --yes")
	f.Warder("secret delete mail/db --yes")
	f.Warder("secret list -n shop --deleted", "shop/db", "!mail")
}

func TestSecretsWithTheSameExpiryDateEachGetAReminder(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewNotifiedFixture(t)
		f.AddReceiver("shop/desk", "slack")
		date := time.Now().Add(3 * testnode.Day).Format(time.DateOnly)
		for _, name := range []string{"shop/api", "shop/db"} {
			f.Warder("secret put " + name + " --generate a --expires " + date)
			time.Sleep(15 * time.Second)
			f.Await("slack", name)
		}
	})
}
