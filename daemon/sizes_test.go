package daemon_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testnode"
)

// storedSize is a limit on the size of one stored value. NAME in a command stands for the object's name.
type storedSize struct {
	page    string // the words in limits.md
	largest int
	// store returns the command that stores a value of a size, and the content of $DIR/input.
	store func(size int) (command, input string)
	show  string
}

func numbered(count int, format, separator string) string {
	parts := make([]string, count)
	for i := range parts {
		parts[i] = fmt.Sprintf(format, i)
	}
	return strings.Join(parts, separator)
}

func incompressible(size int) string {
	value := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{}).Read(value)
	return string(value)
}

const sizedStatement = `permit (principal == Workload::"default/w%d", action == Action::"token.issue", resource);`

var storedSizes = []storedSize{
	{"whose values total at most 1 MiB", 1 << 20, func(size int) (string, string) {
		return "secret put NAME --field value=@$DIR/input", incompressible(size)
	}, "secret get NAME value"},
	{"A secret has at most 500 fields", 500, func(size int) (string, string) {
		return "secret put NAME " + numbered(size, "--field f%d=@$DIR/input", " "), incompressible(2000)
	}, "secret export NAME"},
	{"A name has at most 63 characters", 63, func(size int) (string, string) {
		return "secret put " + strings.Repeat("n", size) + " --field " + strings.Repeat("f", size) + "=@$DIR/input", "a"
	}, "secret export " + strings.Repeat("n", 63)},
	{"a policy: 64 KiB", 64 << 10, func(size int) (string, string) {
		statement := fmt.Sprintf(sizedStatement, 0) + "\n"
		return "policy put NAME $DIR/input", "//" + strings.Repeat("<", size-len(statement)-3) + "\n" + statement
	}, "policy show NAME"},
	{"A policy has at most 256 statements", 256, func(size int) (string, string) {
		return "policy put NAME $DIR/input", numbered(size, sizedStatement, "\n")
	}, "policy show NAME"},
	{"An identity has at most 64 groups", 64, func(size int) (string, string) {
		return "identity create workload:NAME --group " + numbered(size, "%063d", ","), ""
	}, "identity show workload:NAME"},
	{"with 500 symbols each", 500, func(size int) (string, string) {
		return "limit set exchange --symbols " + numbered(size, "C%dUSDT", ","), ""
	}, "limit show exchange"},
	{"an ID of 64 characters", 64, func(size int) (string, string) {
		return "device import $DIR/input", "name,id\nlong-id," + strings.Repeat("d", size)
	}, "device show long-id"},
	{"32 labels", 32, func(size int) (string, string) {
		return "device import $DIR/input", "name,id,labels\nlabelled,a," + numbered(size, "key-%d=value", " ")
	}, "device show labelled"},
}

// The test does not run in parallel, because it measures the memory that the process allocates.
//
//suite:slow
func TestLargestValuesSurviveARestoreAndLargerOnesAreRefused(t *testing.T) {
	page, err := os.ReadFile("../docs/reference/limits.md")
	if err != nil {
		t.Fatal(err)
	}
	memnet.Test(t, func(t *testing.T) {
		f := testnode.NewBackupFixture(t)
		f.Warder("credential put exchange --profile binance --field api_key=env:KEY --field secret=env:KEY")
		f.Warder("secret put in-full-backup --field value=" + writeInput(f, incompressible(1<<20)))
		f.BackUp("--full", "full")
		shown := map[string]string{}
		for i, c := range storedSizes {
			if !strings.Contains(string(page), c.page) {
				t.Errorf("limits.md does not say %q", c.page)
			}
			name := strings.NewReplacer("NAME", fmt.Sprint("sized-", i))
			for _, size := range []int{c.largest + 1, 10 * c.largest} {
				command, input := c.store(size)
				writeInput(f, input)
				expectCheapRefusal(f, name.Replace(command), c.page)
			}
			command, input := c.store(c.largest)
			writeInput(f, input)
			f.Warder(name.Replace(command))
			shown[name.Replace(c.show)] = f.Warder(name.Replace(c.show))
		}
		shown["secret get in-full-backup value"] = incompressible(1 << 20)

		f.Restore(f.BackUp("", "incremental"))
		revision := regexp.MustCompile(`revision +\d+`)
		for command, before := range shown {
			f.Retry(command)
			if after := f.Warder(command); revision.ReplaceAllString(after, "") != revision.ReplaceAllString(before, "") {
				t.Errorf("%s shows %.300q after the restore, and before it %.300q", command, after, before)
			}
		}
	})
}

func writeInput(f *testnode.Fixture, content string) (source string) {
	f.WriteFile("input", []byte(content))
	return "@$DIR/input"
}

func expectCheapRefusal(f *testnode.Fixture, command, limit string) {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	_, stderr, code := f.Try(command, "")
	runtime.ReadMemStats(&after)
	if code == 0 || strings.Contains(stderr, "internal") {
		f.T.Errorf("beyond %q: exit code %d\n%.500s", limit, code, stderr)
	}
	if allocated := after.TotalAlloc - before.TotalAlloc; allocated > 256<<20 {
		f.T.Errorf("the refusal beyond %q allocates %d MiB", limit, allocated>>20)
	}
}
