package signingkey_test

import (
	"bytes"
	"errors"
	"testing"

	"warder/daemon/secrets/signingkey"
	"warder/keystore"
)

func TestImportExtendsOnlyTheKeyThatItContains(t *testing.T) {
	keys, _, _ := newKeys(t)
	version := func(number uint32, fill byte, size int) signingkey.ImportedVersion {
		return signingkey.ImportedVersion{Number: number, Material: keystore.NewSecret(bytes.Repeat([]byte{fill}, size))}
	}
	own := func(number byte) signingkey.ImportedVersion { return version(uint32(number), number, 32) }
	type versions = []signingkey.ImportedVersion
	for _, step := range []struct {
		name      string
		imported  versions
		mayExtend bool
		want      error
	}{
		{"descending", versions{own(2), own(1)}, false, signingkey.ErrInput},
		{"repeated", versions{own(1), own(1)}, false, signingkey.ErrInput},
		{"short", versions{version(1, 1, 16)}, false, signingkey.ErrInput},
		{"first", versions{own(1), own(2)}, false, nil},
		{"existing", versions{own(1), own(2), own(3)}, false, keystore.ErrExists},
		{"another newest version", versions{own(1), version(2, 9, 32), own(3)}, true, signingkey.ErrOtherKey},
		{"another old version", versions{version(1, 9, 32), own(2), own(3)}, true, signingkey.ErrOtherKey},
		{"only a new version", versions{own(3)}, true, signingkey.ErrOtherKey},
		{"only an old version", versions{own(1)}, true, signingkey.ErrOtherKey},
		{"extended", versions{own(2), own(3)}, true, nil},
	} {
		key, err := keys.CreateForEncryption(t.Context(), name("shop"), name("cards"), step.imported, step.mayExtend)
		if !errors.Is(err, step.want) {
			t.Fatalf("%s: got %v, want %v", step.name, err, step.want)
		}
		if newest := step.imported[len(step.imported)-1].Number; err == nil && key.Newest().Number != newest {
			t.Errorf("%s: the newest version is %d, want %d", step.name, key.Newest().Number, newest)
		}
	}
}
