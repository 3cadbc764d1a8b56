package hsm_test

import (
	"context"
	"fmt"

	"warder/hsm"
	"warder/hsm/softtoken"
)

// Anybody can encrypt a data key for a root key. Only the token can decrypt it.
func Example() {
	ctx := context.Background()
	// For a real HSM, call pkcs11.Open.
	token, err := softtoken.Open(softtoken.Config{})
	if err != nil {
		panic(err)
	}
	defer token.Close()

	created, err := token.CreateRootKey(ctx, "example")
	if err != nil {
		panic(err)
	}
	encrypted, err := hsm.EncryptOAEP(created.Public(), created.Hash(), []byte("a data key"))
	if err != nil {
		panic(err)
	}

	// Store the fingerprint with the encrypted key, to find the root key again.
	root, err := token.RootKey(ctx, created.Fingerprint())
	if err != nil {
		panic(err)
	}
	decrypted, err := root.Decrypt(ctx, encrypted)
	if err != nil {
		panic(err)
	}
	fmt.Println(string(decrypted))
	// Output: a data key
}
