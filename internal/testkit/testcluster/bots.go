package testcluster

import (
	"bytes"
	"encoding/json"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"
)

// CreateLease creates a lease for a credential as the identity in the context file, and returns the lease's fields by name.
func (c *Cluster) CreateLease(t testing.TB, contextFile, credential string, flags ...string) map[string]string {
	t.Helper()
	var created struct {
		Fields []struct {
			Name  string
			Value []byte
		}
	}
	output := c.Run(t, append([]string{"lease", "create", credential, "--context", contextFile, "--format", "json"}, flags...)...)
	if err := json.Unmarshal([]byte(output), &created); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	fields := map[string]string{}
	for _, field := range created.Fields {
		fields[field.Name] = string(field.Value)
	}
	return fields
}

// Agent is a running "warder agent".
type Agent struct {
	Address string
	CAFile  string // the CA certificate for bots that use the agent as an HTTPS proxy
	PID     int
}

// StartAgent starts an agent for the identity in the context file, and stops it at the end of the test. env are further environment
// variables.
func StartAgent(t testing.TB, contextFile string, env ...string) *Agent {
	t.Helper()
	return StartAgentWithFlags(t, contextFile, nil, env...)
}

// StartAgentWithFlags is [StartAgent] with further flags.
func StartAgentWithFlags(t testing.TB, contextFile string, flags []string, env ...string) *Agent {
	t.Helper()
	address, dir := FreeAddress(t), t.TempDir()
	command := exec.Command(os.Getenv(BinaryEnv), append([]string{"agent", "--context", contextFile, "--listen", address, "--dir", dir}, flags...)...)
	command.Env = append(os.Environ(), env...)
	output := &bytes.Buffer{}
	command.Stdout, command.Stderr = output, output
	if err := command.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = command.Process.Signal(os.Interrupt)
		if err := command.Wait(); err != nil || t.Failed() {
			t.Errorf("the agent has ended (%v); its output was:\n%s", err, output)
		}
	})
	Eventually(t, "the agent answers", time.Minute, func() error {
		response, err := http.Get("http://" + address)
		if err == nil {
			err = response.Body.Close()
		}
		return err
	})
	return &Agent{Address: address, CAFile: filepath.Join(dir, "ca.pem"), PID: command.Process.Pid}
}
