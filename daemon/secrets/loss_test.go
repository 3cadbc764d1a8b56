package secrets_test

import (
	"fmt"
	"testing"

	"warder/internal/testkit/testnode"
)

func TestRotateDropsAFieldOnlyIfItIsToldTo(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.Pipe("https://pay", "secret put shop/pay --field url=- --generate token")
		for i, rotate := range []string{"secret rotate", "secret rotate --yes", "credential rotate"} {
			f.Pipe("new", rotate+" shop/pay --field token=-", "unchanged +url\n")
			f.Warder(fmt.Sprintf("secret destroy shop/pay %d --yes --keep-copies", i+1))
			f.Warder("secret get shop/pay", "token +new", "url +https://pay")
		}
		f.Warder("secret rotate shop/pay --generate token --replace", "fields +token\n")
	})
}

func TestVersionNumbersContinueAfterADeletion(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.Pipe("leaked", "secret put shop/db --field password=-")
		f.Pipe("good", "secret rotate shop/db --field password=-")
		f.Warder("secret delete shop/db --yes")
		f.Warder("secret restore shop/db", "active version +3")
		f.Warder("secret destroy shop/db 1 --yes")
		f.WantExit(2, "secret destroy shop/db 3 --yes", "the version is active", "secret delete --destroy")
		f.Warder("secret get shop/db password", "^good$")

		f.Warder("secret delete shop/db --yes")
		f.Warder("secret put shop/db --generate password", "active version +4")
		f.Warder("secret restore shop/db --version 2", "active version +5")
		f.Warder("secret get shop/db password", "^good$")
	})
}

func TestEncryptionKeyKeepsItsActiveVersion(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.Warder("key create shop/cards --purpose encryption")
		f.WantExit(2, "key destroy shop/cards 1 --yes", "the version is active", "warder key rotate")
		f.Warder("key rotate shop/cards")
		f.WantExit(2, "key destroy shop/cards 1 --yes", "still decrypts", "warder key min-version")
		f.Warder("key min-version shop/cards 1")
		f.WantExit(2, "key destroy shop/cards 1 --yes", "still decrypts")
		f.Warder("key min-version shop/cards 2")
		f.Warder("key destroy shop/cards 1 --yes")
	})
}

func TestOverwrittenKeyComesBackBesideARotatedLogin(t *testing.T) {
	for _, undo := range []string{"secret restore shop/app --version 2", "credential rollback shop/app 2"} {
		testnode.Subtest(t, undo, func(t *testing.T) {
			f := newSourceFixture(testnode.NewOperatorFixture(t)).serve()
			f.Pipe("right", "secret update shop/app --field api_key=-")
			f.Pipe("wrong", "secret update shop/app --field api_key=-", "warder secret restore shop/app --version 2")
			f.Warder("rotation start shop/app --timeout 10m")
			rotated := f.Warder("secret get shop/app password")
			if rotated == firstPassword {
				t.Fatal("the password has not rotated")
			}
			f.Warder(undo)
			f.Warder("secret get shop/app", "api_key +right", "password +"+rotated)
		})
	}
}
