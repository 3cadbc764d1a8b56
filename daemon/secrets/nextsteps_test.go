package secrets_test

import (
	"testing"
	"time"

	"warder/internal/testkit/testnode"
)

func TestMessagesAboutSecretsNameTheNextStep(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.Fails("secret put x password=abc", "--field NAME=-", "!abc")
		f.Fails("secret undelete x", "warder secret restore")

		f.WriteFile("cut", []byte("-----BEGIN CERTIFICATE-----\nMIIB\n"))
		f.Says("secret put shop/db --field tls=@$DIR/cut --generate api-key,1st", "warning: field tls .*unreadable")
		f.Warder("secret get shop/db", "argument tls", "!--field")
		f.Warder("secret show shop/db --reveal", "--field tls")
		f.Fails("secret export shop/db --type env", "1st is no name for a variable", "--type docker or json", "!BEGIN")
		f.Says("secret export shop/db --type json", "!warning")

		f.Says("secret list", "--all-namespaces lists 1 more", "!also lists")
		f.PutSecret("default/own")
		f.Says("secret list", "--all-namespaces lists 1 more")
		f.Says("secret list --search db", "--all-namespaces lists 1 more")
		f.Says("secret list -n shop", "!--all-namespaces")

		const expires = "secret annotate shop/db --expires "
		f.Says(expires+"1y", time.Now().AddDate(1, 0, 0).Format(time.DateOnly), "!warning")
		f.Says(expires+"6W", time.Now().AddDate(0, 0, 42).Format(time.DateOnly))
		f.Fails(expires+"0", "--expires never")
		f.Says(expires+"Never", "!(?m)^expires", "!warning")

		f.Warder("secret rotate shop/db --generate api-key --grace 1s")
		time.Sleep(2 * time.Second)
		f.Fails("secret get shop/db --version 1", "KEY_DESTROYED", "warder secret restore", "!cannot be")
		f.Warder("secret destroy shop/db 1 --yes")
		f.Fails("secret get shop/db --version 1", "cannot be recovered", "!secret restore")
	})
}
