package secrets_test

import (
	"crypto/rand"
	"testing"

	"warder/internal/testkit/testnode"
)

func TestLargestSecretSurvivesABackupAndARestore(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, value := testnode.NewBackupFixture(t), make([]byte, 1<<20)
		_, _ = rand.Read(value)
		f.WriteFile("value", value)
		f.Warder("secret put first --field value=@$DIR/value")
		f.BackUp("--full", "full")
		f.Warder("secret put second --field value=@$DIR/value")
		f.Restore(f.BackUp("", "incremental"))
		for _, name := range []string{"first", "second"} {
			if got := f.Warder("secret get " + name + " value"); got != string(value) {
				t.Errorf("%s has %d other bytes", name, len(got))
			}
		}
	})
}
