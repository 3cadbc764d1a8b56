package config_test

import (
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"warder/daemon/core/base/config"
	"warder/daemon/core/base/problem"
	"warder/internal/testkit/usertexttest"
)

const minimal = "node: n1\ntrust_domain: example.org\ndev: true\n"

func TestMinimalFileGetsDefaults(t *testing.T) {
	c, err := config.Parse([]byte(minimal))
	if err != nil {
		t.Fatal(err)
	}
	if c.DataDir != "/var/lib/warder" || c.Limits.BodyBytes != 2<<20 || c.Cluster.Advertise != "127.0.0.1:8444" ||
		c.Audit.Mode != "durable" || c.Staleness != 5*time.Second || c.HSM != (config.HSM{}) {
		t.Errorf("the minimal file does not get all defaults: %+v", c)
	}
	again, err := c.ValidateWithDefaults()
	if err != nil || !reflect.DeepEqual(again, c) {
		t.Errorf("Complete changed a complete configuration: %+v, %v", again, err)
	}
}

// The example must have every key, with its default.
func TestExampleShowsEveryKeyAndDefault(t *testing.T) {
	shown, err := config.Parse([]byte(config.Example()))
	if err != nil {
		t.Fatal(err)
	}
	defaults, err := config.Parse([]byte("node: node-1\ntrust_domain: example.org\nhsm:\n  module: " + shown.HSM.Module +
		"\n  label: " + shown.HSM.Label + "\n  pin: " + shown.HSM.PIN + "\n"))
	if err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(shown, defaults) {
		t.Errorf("the example shows\n%+v\nthe defaults are\n%+v", shown, defaults)
	}
	for path := range keys(reflect.TypeFor[config.Config](), "") {
		parts := strings.Split(path, ".")
		line := "\n" + strings.Repeat("  ", len(parts)-1) + parts[len(parts)-1] + ":"
		if !strings.Contains(config.Example(), line) {
			t.Errorf("the example does not show %s", path)
		}
	}
}

func keys(t reflect.Type, prefix string) map[string]bool {
	all := map[string]bool{}
	for field := range t.Fields() {
		path := prefix + field.Tag.Get("yaml")
		all[path] = true
		if field.Type.Kind() == reflect.Struct {
			for k := range keys(field.Type, path+".") {
				all[k] = true
			}
		}
	}
	return all
}

func TestErrorMessages(t *testing.T) {
	hsm := "node: n1\ntrust_domain: example.org\nhsm:\n  module: /m.so\n  label: l\n"
	for name, c := range map[string]struct{ text, want string }{
		"unknown key":           {minimal + "data-dir: /x\n", `line 4: unknown key "data-dir": use one of node, data_dir`},
		"unknown key, nested":   {minimal + "log:\n  levle: info\n", `line 5: log: unknown key "levle": use one of level, format`},
		"unknown key, secret":   {minimal + "hunter2-4711: x\n", "line 4: unknown key: use one of node"},
		"twice":                 {minimal + "node: n2\n", "line 4: node: is also on line 1"},
		"number as duration":    {minimal + "staleness_bound: 5\n", "line 4: staleness_bound: must be a duration with a unit"},
		"text as number":        {minimal + "limits:\n  streams: many\n", "line 5: limits.streams: must be a whole number"},
		"number as text":        {"node: 17\n", "line 1: node: must be text: put it in double quotes"},
		"yes as bool":           {"node: n1\ntrust_domain: e.org\ndev: yes\n", "line 3: dev: must be true or false"},
		"mapping as list":       {minimal + "api:\n  listen: 127.0.0.1:1\n", "line 5: api.listen: must be a list"},
		"list as mapping":       {minimal + "log: [info]\n", "line 4: log: must contain keys with values"},
		"list as text":          {"node: [n1]\n", "line 1: node: must be a single value"},
		"alias":                 {"node: &a n1\ntrust_domain: *a\ndev: true\n", "line 1: node: anchors and aliases are not supported"},
		"tag":                   {"node: !!str n1\ntrust_domain: e.org\ndev: true\n", "line 1: node: tags (!...) are not supported"},
		"two documents":         {minimal + "---\nnode: n2\n", "more than one YAML document"},
		"not YAML":              {"node: \"n1\n", "invalid YAML"},
		"tab":                   {"log:\n\tlevel: info\n", "line 2: YAML allows no tab"},
		"empty":                 {" \n", "the file is empty"},
		"comment only":          {"# nothing\n", "the file has no keys"},
		"node name":             {"node: N_1\ntrust_domain: e.org\ndev: true\n", "line 1: node: must have 1 to 63"},
		"relative data dir":     {minimal + "data_dir: var\n", "line 4: data_dir: must be an absolute path"},
		"climbing data dir":     {minimal + "data_dir: /var/../etc\n", "line 4: data_dir: must be an absolute path"},
		"address without port":  {minimal + "api:\n  listen: [localhost]\n", "line 5: api.listen[0]: must be host:port"},
		"advertise unspecified": {minimal + "cluster:\n  listen: 0.0.0.0:1\n", "cluster.advertise: must be the host:port"},
		"no token":              {"node: n1\ntrust_domain: e.org\n", "hsm: is required: configure module, label and pin"},
		"both tokens":           {hsm + "  pin: prompt\ndev: true\n", "line 7: dev: dev and hsm exclude each other"},
		"small root key":        {hsm + "  pin: prompt\n  root_key_bits: 1024\n", "hsm.root_key_bits: must be 3072 or 2048"},
		"token and KMS":         {hsm + "  aws_kms: {region: eu-west-1}\n", "hsm.aws_kms: excludes module"},
		"KMS without region":    {hsm + "  aws_kms: {credentials_file: /c}\n", "hsm.aws_kms.region: must name a region"},
		"KMS without TLS":       {hsm + "  aws_kms: {endpoint: 'http://kms.example'}\n", "hsm.aws_kms.endpoint: must be https://"},
		"HSM without PIN":       {hsm, "hsm.pin: must name the source of the PIN"},
		"too many sessions":     {hsm + "  pin: prompt\n  sessions: 65\n", "line 7: hsm.sessions: must be a number from 1 to 64"},
		"old TLS":               {minimal + "tls:\n  min_version: \"1.1\"\n", "line 5: tls.min_version: must be 1.2 or 1.3"},
		"too little memory":     {minimal + "limits:\n  memory: 1000000\n", "line 5: limits.memory: must be a number from 2162688 to 68719476736"},
		"too little for one":    {minimal + "limits:\n  memory_per_address: 1000000\n", "line 5: limits.memory_per_address: must be a number from 2162688 to 536870912"},
		"limit too large":       {minimal + "limits:\n  body_bytes: 1000000000\n", "line 5: limits.body_bytes: must be a number from 1024 to 67108864"},
		"negative duration":     {minimal + "clock_skew_bound: -5s\n", "line 4: clock_skew_bound: must be a duration from 1s to 30s"},
		"audit mode":            {minimal + "audit:\n  mode: off\n", "audit.mode: "},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := config.Parse([]byte(c.text))
			if !errors.Is(err, config.ErrInvalid) || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got  %v\nwant %s", err, c.want)
			}
		})
	}
}

func TestAllErrorsAreReportedTogether(t *testing.T) {
	_, err := config.Parse([]byte("node: N\ntrust_domain: E\ndev: true\nlog:\n  level: loud\n"))
	for _, want := range []string{"line 1: node", "line 2: trust_domain", "line 5: log.level"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q is missing in %v", want, err)
		}
	}
}

// TestPINIsNeverRepeated writes a PIN into many wrong places. No error message may contain it.
func TestPINIsNeverRepeated(t *testing.T) {
	const canary = "73915842"
	hsm := "node: n1\ntrust_domain: example.org\nhsm:\n  module: /m.so\n  label: l\n"
	for _, line := range []string{
		"  pin: " + canary, "  pin: \"" + canary + "\"", "  pin: file:" + canary, "  pin: env:" + canary, "  pin: fd:" + canary,
		"  pin: [" + canary + "]", "  pin: {" + canary + ": x}", "  " + canary + ": pin", "  sessions: x" + canary, "  timeout: " + canary + "x",
		"  pin: \"" + canary, "  pin: *p" + canary, "  pin: !p" + canary + " x", "  pin: prompt\nnode: n" + canary, "  pin: 'file:relative/" + canary + "'",
		"  pin:" + canary, "  pin: |\n   " + canary, "  module: " + canary, "  " + canary,
	} {
		_, err := config.Parse([]byte(hsm + line + "\n"))
		if !errors.Is(err, config.ErrInvalid) {
			t.Errorf("%q: got %v, want %v", line, err, config.ErrInvalid)
		} else if strings.Contains(err.Error(), canary) {
			t.Errorf("the error for %q contains the PIN: %v", line, err)
		}
	}
}

func TestLoad(t *testing.T) {
	path := filepath.Join(t.TempDir(), "warder.yaml")
	if _, err := config.Load(path); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("loading an absent file: got %v, want %v", err, os.ErrNotExist)
	}
	if err := os.WriteFile(path, []byte(minimal), 0o600); err != nil {
		t.Fatal(err)
	}
	if c, err := config.Load(path); err != nil || c.Node != "n1" {
		t.Errorf("loading the minimal file: got %+v, %v", c, err)
	}
	if err := os.Chmod(path, 0o666); err != nil {
		t.Fatal(err)
	}
	if _, err := config.Load(path); !errors.Is(err, config.ErrInvalid) || !strings.Contains(err.Error(), "chmod") {
		t.Errorf("loading a file that others can write: got %v; want %v with advice to run chmod", err, config.ErrInvalid)
	}
	if _, err := config.Parse(make([]byte, config.MaxFile+1)); !errors.Is(err, config.ErrInvalid) {
		t.Errorf("parsing a file that is too long: got %v, want %v", err, config.ErrInvalid)
	}
}

// A configuration that Parse accepts must be complete.
func FuzzParse(f *testing.F) {
	f.Add([]byte(minimal))
	f.Add([]byte(config.Example()))
	f.Fuzz(func(t *testing.T, text []byte) {
		c, err := config.Parse(text)
		if err != nil {
			if !errors.Is(err, config.ErrInvalid) {
				t.Fatalf("error is not ErrInvalid: %v", err)
			}
			return
		}
		if again, err := c.ValidateWithDefaults(); err != nil || !reflect.DeepEqual(again, c) {
			t.Fatalf("Complete changed a parsed configuration: %v", err)
		}
	})
}

func TestConfigurationAsEditorsSaveIt(t *testing.T) {
	for name, saved := range usertexttest.Saved("node: n1 # Zürich\ntrust_domain: example.org\ndev: True\n") {
		if c, err := config.Parse(saved); err != nil || c.Node != "n1" || !c.Dev {
			t.Errorf("%s: got the node %q, dev %t, %v", name, c.Node, c.Dev, err)
		}
	}
	if _, err := config.Parse([]byte(minimal + "# Z\xfcrich\n")); err == nil || !strings.Contains(err.Error(), "line 4 is not text in UTF-8") {
		t.Errorf("Latin-1: %v", err)
	}
}

// These are the smallest values that release 0.1.0 accepts with its default of body_bytes.
func TestLittleMemoryKeepsTheSmallerBody(t *testing.T) {
	for text, want := range map[string]int64{"memory: 2162688": 1 << 20, "memory_per_address: 2162688": 1 << 20, "streams: 1": 2 << 20} {
		if c, err := config.Parse([]byte(minimal + "limits:\n  " + text + "\n")); err != nil || c.Limits.BodyBytes != want {
			t.Errorf("%s: got %d, %v, want %d", text, c.Limits.BodyBytes, err, want)
		}
	}
}

// The operator who initialises a node must learn that the file is the cause, and not Warder.
func TestAnUnusableFileOfAuthoritiesIsNamed(t *testing.T) {
	for _, file := range []string{filepath.Join(t.TempDir(), "missing.pem"), "config.go"} {
		_, err := config.ReadAuthorities("brokers.ca_file", file)
		if kind, _ := problem.KindOf(err); !kind.Public || kind.Reason != problem.IllegalState || !strings.Contains(err.Error(), file) {
			t.Errorf("%s: got %v of the kind %+v", file, err, kind)
		}
	}
}
