//go:build e2e

package certificates_test

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/testcluster"
)

// TestLitewitness registers a node's log as the manual says, and then puts the node's folder back from a snapshot.
func TestLitewitness(t *testing.T) {
	t.Parallel()
	w, address := newShell(t, "").with("SSH_AUTH_SOCK=agent.sock"), testcluster.FreeAddress(t)
	w.start("ssh-agent", "ssh-agent -D -a agent.sock")
	w.run("ssh-keygen -q -t ed25519 -N '' -f key")
	testcluster.Eventually(t, "ssh-agent has the key", time.Minute, func() error { _, err := w.try("ssh-add key"); return err })
	w.start("litewitness", `litewitness -name witness.example -ssh-agent agent.sock -key "$(ssh-keygen -lf key | cut -d' ' -f2)" -listen `+address)
	var key string
	testcluster.Eventually(t, "the witness listens", time.Minute, func() error {
		match := regexp.MustCompile(`(?s)vkeys="?([^"\s]+).*listening`).FindStringSubmatch(w.read("litewitness.log"))
		if match == nil {
			return errors.New("it has logged no key")
		}
		key = match[1]
		return nil
	})

	cluster := testcluster.New(t, testcluster.Options{Nodes: 1, Config: func(testing.TB, *testcluster.Node) string {
		return fmt.Sprintf("dev: true\naudit: {witnesses: [{url: 'http://%s', key: '%s'}]}\n", address, key)
	}})
	node := cluster.Nodes[0]
	s := newShell(t, cluster.ContextFile()).with("KEY="+key, "DATA="+node.Data)
	whileStopped := func(script string) {
		node.Stop()
		s.run(script)
		node.Start(t)
		cluster.WaitReady(t, node)
	}
	const verify = `warder audit verify --witness "$KEY" --checkpoints "$(mktemp -u -p .)"` // as an auditor who remembers nothing
	log := s.fails(verify, `register the origin (\S+) with the key (\S+)`)
	w.with("ORIGIN="+log[1], "KEY="+log[2]).run(`witnessctl add-log -origin "$ORIGIN" && witnessctl add-key -origin "$ORIGIN" -key "$KEY"`)
	s.run(verify)
	whileStopped(`cp -a --sparse=always "$DATA" snapshot`)
	s.run("for i in $(seq 20); do warder policy list; done")
	if out := s.run(verify); !strings.Contains(out, "by witness.example") {
		t.Errorf("no cosignature:\n%s", out)
	}

	whileStopped(`rm -r "$DATA" && mv snapshot "$DATA"`)
	s.fails(verify, `NOT PROVED.*witness.example refuses`)
	s.run("for i in $(seq 100); do warder policy list; done")
	s.fails(verify, `the log does not continue the \d+ entries that it has cosigned \(status 422\)`)
	s.fails("warder diagnose", "the witness witness.example refuses the audit log")
}
