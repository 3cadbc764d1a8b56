package pkcs11_test

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"warder/hsm"
	"warder/hsm/pkcs11"
	"warder/internal/testkit/seedtest"
)

// TestConcurrentKeyGenerationAndSearch generates keys on a SoftHSM token while other callers search it. The engine must not
// let SoftHSM do both at once: a search can damage a key that another session is writing.
func TestConcurrentKeyGenerationAndSearch(t *testing.T) {
	t.Parallel()
	token := open(t, softToken(t))
	generating, stop := context.WithCancel(t.Context())
	var searches sync.WaitGroup
	for range 3 {
		searches.Go(func() {
			for generating.Err() == nil {
				if has, err := token.HasKEK(t.Context(), hsm.KEKID{}); has || err != nil {
					t.Errorf("searching for a key that does not exist: found %t, error %v", has, err)
					return
				}
			}
		})
	}
	for i := range seedtest.Size(5, 15) {
		id := hsm.KEKID{1, byte(i)}
		if err := token.CreateKEK(t.Context(), id); err != nil {
			t.Errorf("generating key %d: %v", i, err)
			break
		}
		if has, err := token.HasKEK(t.Context(), id); !has || err != nil {
			t.Errorf("searching for the new key %d: found %t, error %v", i, has, err)
			break
		}
	}
	stop()
	searches.Wait()
}

// TestCloseDuringLogin closes the token while a new child process hangs in its login. Close must not wait until the time limit of
// the login, which is longer than the test may run.
func TestCloseDuringLogin(t *testing.T) {
	t.Parallel()
	b := newProxiedToken(t, func(c *pkcs11.Config) { c.Timeout = time.Hour })
	logins := b.count(t, "C_Login")
	b.fail(t, "C_Login hang 0", "C_Decrypt crash 0")
	decrypted := make(chan error, 1)
	go func() { decrypted <- b.decrypt(t.Context()) }()
	eventually(t, "the new child logs in", func() bool { return b.count(t, "C_Login") > logins })
	if err := b.token.Close(); err != nil {
		t.Error(err)
	}
	if err := <-decrypted; !errors.Is(err, hsm.ErrUnavailable) {
		t.Errorf("decrypting: got %v, want %v", err, hsm.ErrUnavailable)
	}
}
