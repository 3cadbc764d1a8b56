//go:build e2e && root

package federation_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/signin/factor/factortest"
	"warder/internal/testkit/programs"
	"warder/internal/testkit/testcluster"
	"warder/internal/testkit/testnode"
)

func TestSSHDAdmitsOnlyTheRightCertificate(t *testing.T) {
	t.Parallel()
	s := newScene(t, 1)
	s.run(s.guideBlock("--ssh") + "warder signer put lab/servers --ssh")
	sshd := programs.StartSSHD(t, strings.Replace(s.guideBlock("TrustedUserCAKeys"), "/etc/ssh", s.dir, 1))
	permit := s.guideBlock("ssh.sign")
	s.write("shop.cedar", permit+strings.Replace(permit, "deploy", programs.SSHUser, 1))
	s.write("lab.cedar", `permit (principal, action == Action::"ssh.sign", resource) when { context.ssh_principal like "*" };`)
	s.run(`warder policy put shop/ssh shop.cedar; warder policy put lab/ssh lab.cedar
		warder identity create operator:shop/ann --group developers; warder identity create workload:lab/job --out job
		ssh-keygen -q -t ed25519 -N '' -f id`)
	s = s.with("SSH_AUTH_SOCK=" + s.path("agent"))
	s.start("agent", "ssh-agent -D -a $SSH_AUTH_SOCK")
	s.await("test -S agent")
	ann, ssh, certify := s.logIn("operator:shop/ann"), "ssh -F "+sshd.Config+" ", "warder ssh shop/servers --user "
	refused := func(flags, logged string) {
		t.Helper()
		s.fails(ssh+flags+" host true", "Permission denied")
		s.run("cat "+sshd.Log, logged)
	}

	ann.fails(certify+"root", "PERMISSION_DENIED")
	ann.run(certify + "deploy")
	refused("", "not a listed principal")
	s.run("ssh-add -D; warder ssh lab/servers --context job/context.yaml --user " + programs.SSHUser)
	s.fails(ssh+"-v host true", "(?s)Offering public key: warder .*lab/servers.*Permission denied")
	s.fails(certify+"deploy --context job/context.yaml", "NAMESPACE_FOREIGN")
	s.run("ssh-add -D")

	certify += programs.SSHUser
	ann.run(certify + "; " + certify)
	s.run("ssh-add -l | wc -l", `\A1\n`)
	s.run(ssh+"host echo admitted", "admitted")
	const logged = `Accepted publickey .* ID operator:shop/ann request (\S+)`
	s.run("warder audit search --action ssh.sign --format json", regexp.MustCompile(logged).FindStringSubmatch(s.run("cat "+sshd.Log, logged))[1])
	forward := ssh + "-o ExitOnForwardFailure=yes -R 0:" + testcluster.FreeAddress(t) + " host true"
	s.fails(forward, "forwarding failed")
	s.run("sed s/ssh.sign/ssh.forward/ lab.cedar | warder policy put shop/forward -")
	ann.run(certify + " --forward-ports; " + forward)

	const withFile = "-o IdentityAgent=none -i id"
	ann.run(certify + " --public-key id.pub; " + ssh + withFile + " host true")
	ann.run(certify + " --public-key id.pub --ttl 5s; " + certify + " --ttl 5s")
	s.await("! ssh-add -l") // the agent forgets the key
	testcluster.Sleep(t, time.Second)
	refused(withFile, "Certificate invalid: expired")
}

func TestSSHBesideOtherKeysAgentsAndCAs(t *testing.T) {
	t.Parallel()
	s := newScene(t, 1)
	guide := func(text string) string {
		return strings.NewReplacer("/etc/ssh", s.dir, "~", s.dir, "deploy", programs.SSHUser, "example.com", testcluster.TrustDomain).
			Replace(s.guideBlock(text))
	}
	s.write("all.cedar", `permit (principal, action == Action::"ssh.sign", resource) when { context.ssh_principal like "*" };`)
	s.run(guide("--ssh") + `warder policy put system/ssh all.cedar
		for key in vault old gpg; do ssh-keygen -q -t ed25519 -N '' -f $key; done
		tr -d '\n' <vault.pub >trusted-user-ca-keys.pem
		ssh-keygen -q -s vault -I old -n ` + programs.SSHUser + " old.pub\n" + guide("user-cas.pub") + guide("principals-deploy"))
	sshd := programs.StartSSHD(t, "TrustedUserCAKeys "+s.path("user-cas.pub"), guide("Match User"))
	ssh := "ssh -F " + sshd.Config + " "
	s.run(ssh + "-i old web-1 true")

	s = s.with("SSH_AUTH_SOCK=" + s.path("agent"))
	s.start("agent", "ssh-agent -D -a $SSH_AUTH_SOCK")
	s.await("test -S agent")
	const certify = "warder ssh shop/servers --user "
	s.run(certify + "ann; " + ssh + "web-1 true; ssh-add -D")
	s.run("for user in a b c d e f; do " + certify + "$user; done")
	printed := regexp.MustCompile("IdentityFile .*").FindString(s.run(certify + programs.SSHUser))
	s.fails(ssh+"web-1 true", "Too many authentication failures")
	for _, lines := range []string{printed, guide("Host web-*")} {
		s.write("config", "Include "+sshd.Config+"\n"+lines)
		s.run("ssh -F config web-1 true; " + certify + programs.SSHUser + "; ssh -F config -o IdentitiesOnly=yes web-1 true")
	}

	s.write("pinentry", "#!/bin/sh\necho OK; while read -r line; do echo OK; done") // chooses no passphrase
	s.write("script", "if "+certify+"ann; then exit 1; fi; test -z \"$(ls gnupg/private-keys-v1.d)\"; ssh-add gpg; rm gpg\n"+
		strings.Replace(strings.TrimSpace(guide("agent.pub")), "\nssh ", "\n"+ssh, 1)+" echo admitted")
	s.run(`chmod +x pinentry; mkdir -m 700 gnupg
		gpg-agent --homedir $PWD/gnupg --enable-ssh-support --disable-scdaemon --pinentry-program $PWD/pinentry --daemon bash -e script`,
		"cannot hold SSH certificates", "admitted")
}

// logIn gives an operator an authenticator app, and runs "warder login".
func (s scene) logIn(operator string) scene {
	invitation := s.run("warder factor invite " + operator + " --socket " + s.Nodes[0].Socket() + ` --format json 2>/dev/null | sed -n 's/.*"token": *"\([^"]*\)".*/\1/p'`)
	var request warderv1.AddFactorRequest
	s.check(protojson.Unmarshal([]byte(testnode.AddAppBody(invitation)), &request))
	added, err := s.Client.Factors.AddFactor(s.t.Context(), &request)
	s.check(err)
	s.write("typed", added.GetPassword()+"\n"+factortest.Code([]byte(testnode.AppSecret), time.Now().Add(30*time.Second)))
	person := s.with()
	person.env = slices.DeleteFunc(person.env, func(variable string) bool { return strings.HasPrefix(variable, "WARDER_CONTEXT=") })
	person.run("warder login --totp --ca job/ca.pem --trust-domain "+testcluster.TrustDomain+" <typed", operator)
	return person
}
