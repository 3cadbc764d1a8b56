//go:build e2e

package workloads_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"warder/internal/testkit/programs"
	"warder/internal/testkit/testcluster"
)

// TestOpenSSLVerifiesMLDSA signs a small file and an image of 20 MB with a generated and an imported key. It verifies with the guide's command.
func TestOpenSSLVerifiesMLDSA(t *testing.T) {
	t.Parallel()
	cluster := testcluster.New(t, testcluster.Options{Nodes: 1})
	page, err := os.ReadFile("../../../docs/guides/firmware.md")
	if err != nil {
		t.Fatal(err)
	}
	script := exec.CommandContext(t.Context(), "bash", "-euo", "pipefail", "-c", `
		verify() { `+regexp.MustCompile(`(?m)^openssl pkeyutl -verify.*`).FindString(string(page))+`; }
		openssl version
		flags='--custody sealed --purpose firmware --owner workload:default/build'
		for set in 44 65 87; do
			warder key create made-$set --algorithm ml-dsa-$set $flags >/dev/null
			openssl genpkey -algorithm ML-DSA-$set -out key.pem
			warder key import imported-$set key.pem $flags && exit 1
			openssl pkey -provparam ml-dsa.output_formats=seed-only -in key.pem | warder key import imported-$set - $flags >/dev/null
			warder key show imported-$set --public | cmp - <(openssl pkey -in key.pem -pubout)
			for test in made:100 made:20000000 imported:100000; do
				head -c ${test#*:} /dev/urandom >signed.bin
				warder key show ${test%:*}-$set --public >updates.pem
				warder key sign ${test%:*}-$set signed.bin --algorithm ml-dsa-$set --out signed.bin.sig
				verify
				echo >>signed.bin
				verify && exit 1
				rm signed.bin.sig
			done
		done`)
	script.Dir = t.TempDir()
	script.Env = []string{
		"HOME=" + script.Dir, "WARDER_CONTEXT=" + cluster.ContextFile(),
		"PATH=" + filepath.Dir(os.Getenv(testcluster.BinaryEnv)) + ":" + filepath.Dir(programs.PathIn(t, "openssl35", "openssl")) + ":" + os.Getenv("PATH"),
	}
	out, err := script.CombinedOutput()
	for text, want := range map[string]int{"Library: OpenSSL 3.5.": 1, "Signature Verified Successfully": 9, "Signature Verification Failure": 9, "only its seed": 3} {
		if err != nil || strings.Count(string(out), text) != want {
			t.Fatalf("%v; want %d times %q:\n%s", err, want, text, out)
		}
	}
}
