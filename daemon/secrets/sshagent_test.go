package secrets_test

import (
	"errors"
	"strings"
	"testing"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/agent"

	"warder/cli"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testnode"
)

// neverRemoves responds like gpg-agent 2.2.40, which the suite federation runs.
type neverRemoves struct{ agent.Agent }

func (neverRemoves) Remove(ssh.PublicKey) error { return nil }

type dropsCertificates struct{ agent.Agent }

func (a dropsCertificates) Add(key agent.AddedKey) error {
	key.Certificate = nil
	return a.Agent.Add(key)
}

type readOnlyAgent struct{ agent.Agent }

func (readOnlyAgent) Add(agent.AddedKey) error { return errors.ErrUnsupported }

// certifyInto runs "warder ssh" with an agent, and returns the agent's keys.
func certifyInto(f *testnode.Fixture, keys agent.Agent, user string, wantCode int, patterns ...string) []*agent.Key {
	f.T.Helper()
	variables := map[string]string{"HOME": f.Dir, "SSH_AUTH_SOCK": f.T.TempDir() + "/s", "WARDER_CONTEXT": f.Dir + "/web/context.yaml"}
	listener, err := memnet.Of(f.T).Listen("unix", variables["SSH_AUTH_SOCK"])
	f.Check(err)
	defer listener.Close()
	go func() {
		if connection, err := listener.Accept(); err == nil {
			defer connection.Close()
			agent.ServeAgent(keys, connection)
		}
	}()
	var out strings.Builder
	code := cli.Run(f.T.Context(), cli.Env{
		Args: []string{"ssh", "shop/servers", "--user", user}, Network: memnet.Of(f.T), Stdout: &out, Stderr: &out,
		Getenv: func(name string) string { return variables[name] },
	})
	if code != wantCode {
		f.T.Errorf("%T: exit code %d, want %d", keys, code, wantCode)
	}
	f.Match("ssh", out.String(), patterns)
	listed, err := keys.List()
	f.Check(err)
	return listed
}

func TestOnlyASuitableSSHAgentGetsAKey(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, keys := testnode.NewOperatorFixture(t), agent.NewKeyring()
		addSSHSigner(f)
		for _, unsuitable := range []agent.Agent{neverRemoves{keys}, dropsCertificates{keys}, readOnlyAgent{keys}} {
			if left := certifyInto(f, unsuitable, "web", 1, "cannot hold SSH certificates", "--public-key"); len(left) > 0 {
				t.Errorf("%T keeps %d keys", unsuitable, len(left))
			}
		}
		f.Warder("audit search --action ssh.sign", "!shop/web")

		const dir = ".ssh/warder/" + testnode.TrustDomain + "/shop.servers/"
		certifyInto(f, keys, "web", 0, `IdentityFile ".*/`+dir+`%r-cert.pub"`)
		certifyInto(f, keys, "deploy", 0)
		listed := certifyInto(f, keys, "web", 0)
		if len(listed) != 2 {
			t.Fatalf("the agent has %v, want one key for each account", listed)
		}
		for _, key := range listed {
			user := strings.Fields(key.Comment)[3]
			if strings.Fields(f.ReadFile(dir + user + "-cert.pub"))[1] != strings.Fields(key.String())[1] {
				t.Errorf("the file for %s has another certificate than the agent", user)
			}
		}
	})
}
