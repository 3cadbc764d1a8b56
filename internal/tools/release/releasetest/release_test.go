//go:build release

package releasetest

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"
)

// release is a release that the test has built.
type release struct {
	dir string
	key string // file with the private key that signed it
}

func TestRelease(t *testing.T) {
	key := t.TempDir() + "/key"
	run(t, "ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key)
	r := build(t, source, key, "022")

	t.Run("SameBytesTwice", r.testSameBytesTwice)
	t.Run("BillOfMaterials", r.testBillOfMaterials)
	t.Run("Signature", func(t *testing.T) {
		r.runScript(t, "signature.sh", map[string]string{
			"release-key.pub": readFile(t, key+".pub"), "verify.sh": shellBlocks(t, "docs/operate/install.md", "Verify a release")[0],
		})
	})
	t.Run("DebianPackage", func(t *testing.T) {
		install, _, _ := strings.Cut(shellBlocks(t, "docs/operate/install.md", "Set up one machine")[0], "\n")
		const storeAndRead = `export WARDER_CONTEXT=~/dev/client/context.yaml
			printf 'my first secret' | warder secret put example --field password=-
			warder secret get example password`
		r.runScript(t, "debian.sh", map[string]string{
			"terminal-1.sh": install + "\ncd\n" + shellBlocks(t, "docs/first-secret.md", "1. Start a node")[0], "terminal-2.sh": storeAndRead,
			"softhsm.sh": shellBlocks(t, "docs/reference/release.md", "Let the service use your HSM")[0],
			"guest.sh":   readFile(t, "testdata/debian-guest.sh"),
		})
	})
	t.Run("OneFile", r.testOneFile)
	t.Run("Pods", func(t *testing.T) {
		objects, err := json.Marshal(parseManifests(t, readFile(t, manifests)))
		must(t, err)
		r.runScript(t, "pods.sh", map[string]string{
			"manifests.json": string(objects), "create-cluster.sh": readFile(t, "testdata/create-cluster.sh"),
		})
	})
	t.Run("Arm64", func(t *testing.T) { r.runScript(t, "arm64.sh", nil) })
}

// TestOneMachine builds the package alone, and follows the page for one machine on a new system.
func TestOneMachine(t *testing.T) {
	const page = "docs/operate/install.md"
	build, _, _ := strings.Cut(shellBlocks(t, page, "Get the package")[0], "\n")
	run(t, "env", "--chdir", source, "sh", "-c", build)
	restore := shellBlocks(t, page, "Restore on a new machine")
	release{dir: absolute(t, source+"/.build/release")}.runScript(t, "debian.sh", map[string]string{
		"guest.sh": readFile(t, "testdata/setup-guest.sh"), "install.sh": shellBlocks(t, page, "Set up one machine")[0],
		"program.sh": strings.Join(shellBlocks(t, page, "Run a program with its secrets"), ""),
		"restore.sh": strings.Join(restore, ""), "administrator.sh": restore[2],
		"service.sh": serviceScript(t),
	})
}

// serviceScript returns a script that runs its arguments as the service web, with the settings that the guide to secrets recommends.
func serviceScript(t *testing.T) string {
	t.Helper()
	const page = "docs/guides/secrets.md"
	_, recipe, _ := strings.Cut(readFile(t, source+"/"+page), "**In a systemd service**")
	recipe, _, _ = strings.Cut(recipe, "\n#")
	settings := regexp.MustCompile(`(?m)^(Restart|RestartSec|SuccessExitStatus)=\w+$`).FindAllString(recipe, -1)
	if len(settings) == 0 || !strings.Contains(recipe, "`--wait`") {
		t.Fatalf("%s lacks --wait or the settings for a systemd service", page)
	}
	return `systemd-run --unit web --uid web --property ` + strings.Join(settings, " --property ") + ` "$@"`
}

// testOneFile checks that a file that is built alone is the same as in the whole release.
func (r release) testOneFile(t *testing.T) {
	name, out := "warder-client_"+version(t)+"_windows_amd64.zip", t.TempDir()+"/release"
	run(t, "go", "run", "-C", "..", ".", "-source", absolute(t, source), "-debian", "/none", "-out", out, "-time", releaseTime, "-file", name)
	run(t, "cmp", r.dir+"/"+name, out+"/"+name)
	if files, err := os.ReadDir(out); err != nil || len(files) != 2 {
		t.Errorf("got %v, %v; want the file and its checksum", files, err)
	}
}

// releaseTime is the last second of 2026 in UTC, so that another time zone has another date.
const releaseTime = "1798761599"

// build builds a release from the source in dir, with a umask and additional environment variables.
func build(t *testing.T, dir, key, umask string, env ...string) release {
	t.Helper()
	r := release{dir: t.TempDir() + "/release", key: key}
	command := append([]string{"sh", "-c", `umask "$0" && exec env "$@"`, umask}, env...)
	run(t, append(command, "go", "run", "-C", dir+"/internal/tools/release", ".",
		"-source", absolute(t, dir), "-debian", absolute(t, source+"/.build/debian"), "-out", r.dir, "-key", key,
		"-time", releaseTime)...)
	return r
}

// testSameBytesTwice builds again from a copy without Git. The copy has other file modes and times, and the build has other settings.
// Without -short, it also has an empty build cache.
func (r release) testSameBytesTwice(t *testing.T) {
	dir := t.TempDir()
	run(t, "bash", "-o", "pipefail", "-c",
		`cd "$0" && git ls-files -z --cached --others --exclude-standard | tar -c --null -T - --mode go-rwx | tar -x --touch -C "$1"`, source, dir)
	env := []string{"TZ=Pacific/Auckland", "LC_ALL=C", "TMPDIR=" + t.TempDir(), "GOARM64=v9.0"}
	if !testing.Short() {
		env = append(env, "GOCACHE="+t.TempDir())
	}
	run(t, "diff", "--recursive", r.dir, build(t, dir, r.key, "077", env...).dir)
}

// testBillOfMaterials validates the bills against the CycloneDX schema, and compares them with the programs and the image.
func (r release) testBillOfMaterials(t *testing.T) {
	dir, schemas := moduleDir(t, "github.com/CycloneDX/cyclonedx-go")+"/schema/", jsonschema.NewCompiler()
	for _, name := range []string{"bom-1.6.schema.json", "spdx.schema.json", "jsf-0.82.schemax.json"} {
		schema := parseJSON[object](t, readFile(t, dir+name))
		must(t, schemas.AddResource(schema["$id"].(string), schema))
	}
	schema, err := schemas.Compile("http://cyclonedx.org/schema/bom-1.6.schema.json")
	must(t, err)
	for _, arch := range []string{"amd64", "arm64"} {
		must(t, schema.Validate(parseJSON[object](t, readFile(t, fmt.Sprintf("%s/warder_%s_%s.cdx.json", r.dir, version(t), arch)))))
	}
	r.runScript(t, "contents.sh", nil)
}

// runScript runs a script of testdata in a new directory with the files. The script has its own namespaces for mounts and processes, so
// both end with it.
func (r release) runScript(t *testing.T, name string, files map[string]string) {
	t.Helper()
	dir, testdata := t.TempDir(), absolute(t, "testdata")
	must(t, os.Chmod(filepath.Dir(dir), 0o755)) // apt and the containers run as other users
	for name, text := range files {
		writeFile(t, filepath.Join(dir, name), text)
	}
	run(t, "env", "--chdir", dir, "RELEASE="+r.dir, "VERSION="+version(t), "TESTDATA="+testdata,
		"timeout", "--foreground", "--signal", "KILL", "20m", "unshare", "--pid", "--mount-proc", "--kill-child", "bash", filepath.Join(testdata, name))
}

// version returns the version in the source.
func version(t *testing.T) string {
	t.Helper()
	return regexp.MustCompile(`Release = "(.*)"`).FindStringSubmatch(run(t, "go", "doc", "-C", source, "./internal/version", "Release"))[1]
}

// shellBlocks returns the shell commands below a heading of a page.
func shellBlocks(t *testing.T, page, heading string) []string {
	t.Helper()
	_, section, _ := strings.Cut(readFile(t, source+"/"+page), "## "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n##")
	var blocks []string
	for _, match := range regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllStringSubmatch(section, -1) {
		blocks = append(blocks, match[1])
	}
	if len(blocks) == 0 {
		t.Fatalf("%s has no commands below %q", page, heading)
	}
	return blocks
}

func absolute(t *testing.T, path string) string {
	t.Helper()
	path, err := filepath.Abs(path)
	must(t, err)
	return path
}
