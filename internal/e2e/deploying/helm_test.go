//go:build e2e && root

package deploying_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"warder/internal/testkit/localkms"
	"warder/internal/testkit/programs"
	"warder/internal/testkit/testcluster"
	"warder/internal/version"
)

// TestHelmChart follows the manual's section on Kubernetes: see testdata/helm.sh.
func TestHelmChart(t *testing.T) {
	source, dir := extractManual(t)
	kubernetes := programs.StartKubernetes(t)
	kubernetes.StartControllers(t, "statefulset")

	script := exec.CommandContext(t.Context(), "bash", source+"/internal/e2e/deploying/testdata/helm.sh")
	script.Dir, script.Env = dir, []string{
		"PATH=" + filepath.Dir(os.Getenv(testcluster.BinaryEnv)) + ":" + filepath.Dir(programs.Path(t, "helm")) + ":" + os.Getenv("PATH"),
		"HOME=" + dir, "SOURCE=" + source, "RELEASE=" + source + "/.build/image", "VERSION=" + version.Release, "KUBECONFIG=" + kubernetes.Config,
		"KMS=" + strings.TrimPrefix(localkms.Start(t).URL, "http://"), "REGION=" + localkms.Region, "S3=" + programs.StartMinIO(t, "backups"),
		"AWS_ACCESS_KEY_ID=" + programs.MinIOAccessKey, "AWS_SECRET_ACCESS_KEY=" + programs.MinIOSecretKey, "AWS_EC2_METADATA_DISABLED=true",
	}
	out, err := script.CombinedOutput()
	t.Logf("%s", out)
	must(t, err)
}

// TestHelmUpgrade upgrades the chart of 0.5.0 under the real controllers: see testdata/upgrade.sh.
func TestHelmUpgrade(t *testing.T) {
	source, dir := extractManual(t)
	kubernetes := programs.StartKubernetes(t)
	kubernetes.StartControllers(t, "statefulset", "disruption")

	script := exec.CommandContext(t.Context(), "bash", source+"/internal/e2e/deploying/testdata/upgrade.sh") //nolint:gosec // our own script
	script.Dir, script.Env = dir, []string{
		"PATH=" + filepath.Dir(programs.Path(t, "helm")) + ":" + os.Getenv("PATH"),
		"HOME=" + dir, "SOURCE=" + source, "VERSION=" + version.Release, "KUBECONFIG=" + kubernetes.Config,
	}
	out, err := script.CombinedOutput()
	t.Logf("%s", out)
	must(t, err)
}

// extractManual writes the code blocks of the manual's page on the chart to a new directory. It also returns the repository's path.
func extractManual(t *testing.T) (source, dir string) {
	source, err := filepath.Abs("../../..")
	must(t, err)
	dir = t.TempDir()
	page, err := os.ReadFile(source + "/docs/reference/helm.md")
	must(t, err)
	blocks := regexp.MustCompile("(?s)```\\w+\n(.*?)```").FindAllStringSubmatch(string(page), -1)
	names := []string{
		"values.yaml", "install.sh", "create.sh", "drill.sh", "role.sh",
		"hooks.sh", "upgrade.sh", "patch.sh", "hold.sh", "repair.sh", "release.sh",
	}
	for i, name := range names {
		must(t, os.WriteFile(filepath.Join(dir, name), []byte(blocks[i][1]), 0o600))
	}
	return source, dir
}
