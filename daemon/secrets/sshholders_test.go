package secrets_test

import (
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/ssh/agent"

	"warder/cli"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testnode"
)

func TestRefusedAndIssuedSSHCertificates(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		addSSHSigner(f)
		checkARefusedSSHCertificateIsNotInUse(f)
		checkEachAccountOfAnSSHCertificateGetsItsFile(t, f)
	})
}

func checkARefusedSSHCertificateIsNotInUse(f *testnode.Fixture) {
	f.Fails(certify+" --ttl 2h", "PERMISSION_DENIED")
	time.Sleep(3 * time.Second)
	f.Warder("policy review --namespace shop --since 1s", "workload +shop/web", "signer +shop/servers")
}

func checkEachAccountOfAnSSHCertificateGetsItsFile(t *testing.T, f *testnode.Fixture) {
	variables := map[string]string{"HOME": f.Dir, "SSH_AUTH_SOCK": f.Dir + "/s", "WARDER_CONTEXT": f.Dir + "/web/context.yaml"}
	listener, err := memnet.Of(t).Listen("unix", variables["SSH_AUTH_SOCK"])
	f.Check(err)
	defer listener.Close()
	go func() {
		if connection, err := listener.Accept(); err == nil {
			defer connection.Close()
			agent.ServeAgent(agent.NewKeyring(), connection)
		}
	}()
	code := cli.Run(t.Context(), cli.Env{
		Args: strings.Fields("ssh shop/servers --user web --user deploy"), Network: memnet.Of(t), Stdout: t.Output(), Stderr: t.Output(),
		Getenv: func(name string) string { return variables[name] },
	})
	const dir = ".ssh/warder/" + testnode.TrustDomain + "/shop.servers/"
	if code != 0 || f.ReadFile(dir+"web-cert.pub") != f.ReadFile(dir+"deploy-cert.pub") {
		t.Errorf("exit code %d; want 0, and the same certificate for both accounts", code)
	}
}
