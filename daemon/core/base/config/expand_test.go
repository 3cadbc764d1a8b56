package config_test

import (
	"errors"
	"os"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"warder/daemon/core/base/config"
)

func TestKubernetesConfigurationNamesEachPod(t *testing.T) {
	text, err := os.ReadFile("../../../../deploy/kubernetes/warder.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var configMap struct{ Data map[string]string } // the file's first document
	if err := yaml.Unmarshal(text, &configMap); err != nil {
		t.Fatal(err)
	}
	t.Setenv("POD_NAME", "warder-2")
	t.Setenv("POD_NAMESPACE", "prod")
	c, err := config.Parse([]byte(configMap.Data["warder.yaml"]))
	if err != nil || c.Node != "warder-2" || c.HSM.Label != "warder-2" || c.Cluster.Advertise != "warder-2.warder-nodes.prod.svc:8444" {
		t.Errorf("got %+v, %v", c, err)
	}
}

func TestInvalidVariablesAreRefused(t *testing.T) {
	for value, want := range map[string]string{
		"":                     "line 1: node: uses an environment variable that is empty or not set",
		"n1\ndata_dir: /other": "line 1: node: must have", // a variable cannot add a setting
		"${OTHER}":             "line 1: node: must have", // its value is not expanded again
	} {
		t.Setenv("NODE", value)
		t.Setenv("OTHER", "n1")
		_, err := config.Parse([]byte("node: ${NODE}\ntrust_domain: example.org\ndev: true\n"))
		if !errors.Is(err, config.ErrInvalid) || !strings.Contains(err.Error(), want) {
			t.Errorf("NODE=%q: got %v, want %q", value, err, want)
		}
	}
}
