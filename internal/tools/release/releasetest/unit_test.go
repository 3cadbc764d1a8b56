package releasetest

import (
	"regexp"
	"strings"
	"testing"
)

const unit = source + "/deploy/systemd/warder.service"

// systemd only warns about a setting that it does not know. So a spelling mistake would turn a protection off.
func TestUnitHasNoWarnings(t *testing.T) {
	path := t.TempDir() + "/warder.service"
	writeFile(t, path, strings.Replace(readFile(t, unit), "/usr/bin/warder", "/bin/true", 1)) // the program must exist
	if out := run(t, "sh", "-c", `systemd-analyze verify "$0" 2>&1`, path); strings.Contains(out, "warder.service") {
		t.Error(out)
	}
}

func TestUnitIsNoMoreExposedThanDocumented(t *testing.T) {
	stated := regexp.MustCompile(`exposure level for warder.service: (\d)\.(\d)`)
	score := stated.FindStringSubmatch(readFile(t, source+"/docs/reference/release.md"))
	if score == nil {
		t.Fatal("docs/reference/release.md shows no exposure level")
	}
	run(t, "systemd-analyze", "security", "--offline=true", "--threshold="+score[1]+score[2], unit)
}
