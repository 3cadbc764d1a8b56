package secrets_test

import (
	"fmt"
	"maps"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"warder/internal/testkit/testnode"
	"warder/internal/testkit/usertexttest"
)

const (
	userKey = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAABAgMEBQYHCAkKCwwNDg8QERITFBUWFxgZGhscHR4f"
	certify = "ssh shop/servers --public-key $DIR/id.pub --context $DIR/web/context.yaml"
)

// addSSHSigner adds shop/servers, and permits the principals web and deploy.
func addSSHSigner(f *testnode.Fixture) {
	f.Warder("identity create workload:shop/web --out $DIR/web")
	f.Warder("signer put shop/servers --ssh")
	f.WriteFile("id.pub", []byte(userKey))
	f.Pipe(`permit (principal, action, resource);
		permit (principal, action == Action::"ssh.sign", resource == Signer::"shop/servers")
		when { [principal.name, "deploy"].contains(context.ssh_principal) && context.ttl <= 3600 };`, "policy put shop/ssh -")
}

func sshCertificate(f *testnode.Fixture, flags string) *ssh.Certificate {
	f.T.Helper()
	f.Warder(certify + " " + flags)
	parsed, _, _, _, err := ssh.ParseAuthorizedKey([]byte(f.ReadFile("id-cert.pub")))
	f.Check(err)
	return parsed.(*ssh.Certificate)
}

func TestPoliciesDecideWhatAnSSHCertificateSays(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		addSSHSigner(f)
		c := sshCertificate(f, "")
		f.Check(new(ssh.CertChecker).CheckCert("web", c))
		if got := fmt.Sprint(c.ValidPrincipals, c.Extensions, c.ValidBefore-c.ValidAfter, c.CertType); got != "[web] map[permit-pty:] 3660 1" ||
			c.SignatureKey.Type() != ssh.KeyAlgoECDSA256 {
			t.Errorf("the certificate has %s, from a key of the type %s", got, c.SignatureKey.Type())
		}
		who, request, _ := strings.Cut(sshCertificate(f, "--user deploy --user web").KeyId, " request ")
		f.Match("the key ID", who, []string{"workload.shop/web"})
		f.Warder("audit search --action ssh.sign --format json", request, "deploy,web", "SHA256:")

		for _, flags := range []string{"--user root", "--user deploy --user root", "--ttl 61m", "--forward-ports", "--forward-agent", "--forward-x11"} {
			f.WantExit(2, certify+" "+flags, "PERMISSION_DENIED")
		}
		f.Fails("ssh shop/servers --public-key $DIR/id.pub", "PERMISSION_DENIED") // an administrator
		f.Fails(certify+" --user deploy,root", "one name")
		f.Fails(certify+" --public-key $DIR/id-cert.pub", "give one public key")
		f.Fails("ssh shop/servers", "no ssh-agent")
		f.Fails("ssh deploy@web-1", "wants a signer")
		f.Node.CheckReason(t, "no principals", asOperator(f).Operator, "/warder.v1.SignerService/SignSSHKey",
			`{"namespace":"shop","name":"servers","publicKey":"`+userKey+`"}`, "INVALID_ARGUMENT")

		f.Pipe(`permit (principal, action == Action::"ssh.forward", resource) unless { context.forwards_agent || context.ssh_principal != "web" };
			permit (principal, action == Action::"token.federate", resource);`, "policy put shop/more -")
		f.Fails(certify+" --forward-ports --user web --user deploy", "also needs ssh.forward")
		_, denial, _ := f.Try(certify+" --forward-ports --forward-agent", "")
		f.Match("the refusal", denial, []string{"also needs ssh.forward"})
		for _, incident := range []string{request, regexp.MustCompile(`[A-Z0-9]{26}`).FindString(denial)} {
			f.Warder("policy explain --incident "+incident, "ssh.forward for forwarding", "!now +allow", "!before all facts")
		}
		if got := sshCertificate(f, "--forward-ports").Extensions; !maps.Equal(got, map[string]string{"permit-pty": "", "permit-port-forwarding": ""}) {
			t.Errorf("the extensions are %v", got)
		}
		f.Fails("token federate shop/servers --audience a --context $DIR/web/context.yaml", "is for SSH")
		f.Fails("key show shop/servers", "NOT_FOUND")
		f.Warder("policy review signer:shop/servers", "workload:shop/web", "ssh.sign")

		f.Warder("identity create operator:shop/ann --out $DIR/ann")
		f.Fails("signer rotate shop/servers --context $DIR/ann/context.yaml", "PERMISSION_DENIED")
		f.Warder("identity issue workload:shop/web --out $DIR/twin")
		f.Pipe(`@approvals("1") forbid (principal, action == Action::"ssh.sign", resource);`, "policy put shop/four-eyes - --socket $SOCKET")
		_, refusal, _ := f.Try(certify, "")
		f.Warder("approval approve --yes " + testnode.PendingHash(t, refusal))
		f.WriteFile("id.pub", []byte(strings.Replace(userKey, "HR4f", "HR4g", 1))) // as with an agent, the next run has another key
		f.Fails(strings.Replace(certify, "/web/", "/twin/", 1), "APPROVAL_REQUIRED")
		f.Warder(certify)
		f.Fails(certify, "APPROVAL_REQUIRED")
	})
}

// signerKey returns the newest key in a command's output that has the state.
func signerKey(output, state string) (id string) {
	for line := range strings.Lines(output) {
		if fields := strings.Fields(line); len(fields) > 3 && fields[3] == state {
			id = fields[2]
		}
	}
	return id
}

// expectSSHKeys checks which keys are exported, and that the first of them signs.
func expectSSHKeys(f *testnode.Fixture, ids ...string) {
	f.T.Helper()
	f.Warder("signer export shop/servers --out $DIR")
	exported := f.ReadFile("shop.servers.pub")
	f.Match("signer export", exported, ids)
	signing := strings.TrimSpace(string(ssh.MarshalAuthorizedKey(sshCertificate(f, "").SignatureKey)))
	if strings.Count(exported, "\n") != len(ids) || !strings.Contains(exported, signing+" shop/servers "+ids[0]+"\n") {
		f.T.Errorf("want the keys %s, but %s signs, and the export has:\n%s", ids, signing, exported)
	}
}

func TestSignersRotateInTwoStepsAndWaitAfterARestore(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewBackupFixture(t)
		addSSHSigner(f)
		f.Warder("signer put shop/cloud --issuer-url https://id.example.com")
		keys := f.Warder("signer rotate shop/servers")
		first, second := signerKey(keys, "active"), signerKey(keys, "next")
		f.Warder("signer rotate shop/servers")
		expectSSHKeys(f, first, second)
		f.Warder("signer activate shop/servers " + second)
		expectSSHKeys(f, second, first)
		f.Warder("signer put shop/full --ssh")
		for range 7 { // Google accepts 8 keys
			f.Warder("signer activate shop/full " + signerKey(f.Warder("signer rotate shop/full"), "next"))
		}
		f.Fails("signer rotate shop/full", "has 8 keys", "list -n")
		backup := f.BackUp("", "full")

		f.Fails("signer drop shop/servers "+second, "the active key.*remain: "+first, "--yes")
		f.Warder("signer drop shop/servers --yes " + second)
		f.Fails(certify, "active key was dropped")
		f.Says("status", "shop/servers signs nothing")
		f.Warder("signer activate shop/servers " + first)
		expectSSHKeys(f, first)
		f.BackUp("", "incremental")

		f.LoseDisk()
		f.Says("backup restore --original-is-gone "+backup+" --socket $SOCKET --from $DIR/backups --yes --undo-revocations",
			"signer confirm shop/servers", second+".*was dropped")
		f.Says("status", "signer confirm shop/servers", "signer confirm shop/cloud")
		for _, command := range []string{certify, "signer export shop/servers --out $DIR", "signer export shop/cloud --out $DIR", "signer activate shop/servers " + first} {
			f.Fails(command, "nothing after the restore")
		}
		third := signerKey(f.Warder("signer rotate shop/servers"), "next")
		f.Fails(certify, "nothing after the restore")
		f.Warder("signer activate shop/servers " + third)
		expectSSHKeys(f, third)
		f.Warder("signer confirm shop/cloud --yes")
		f.Warder("signer export shop/cloud --out $DIR")
		f.Warder("signer rotate shop/full", "next")
		f.Warder("signer confirm shop/full --yes", "!next")
		f.Says("status", "!signer")
		f.Warder("signer drop shop/servers --yes " + third)
		f.Warder("signer export shop/servers --out $DIR") // so that the servers trust no dropped key
		f.Match("export", f.ReadFile("shop.servers.pub"), []string{`\A\z`})
	})
}

//suite:slow
func TestEachRestoreNeedsAConfirmationOfEachSigner(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewBackupFixture(t)
		addSSHSigner(f)
		f.Warder("signer put shop/servers-2 --ssh")
		for range 2 {
			f.Restore(f.BackUp("--full", "full"))
			f.Fails(certify, "nothing after the restore")
			f.Warder("signer confirm shop/servers --yes")
			f.Warder(certify)
			f.Fails("signer export shop/servers-2 --out $DIR", "nothing after the restore")
		}
	})
}

//suite:slow
func TestPublicSSHKeysInOtherFormats(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		addSSHSigner(f)
		expect := func(file []byte, want string) {
			f.WriteFile("id.pub", file)
			if got := string(ssh.MarshalAuthorizedKey(sshCertificate(f, "").Key)); strings.Fields(got)[1] != strings.Fields(want)[1] {
				t.Errorf("%q is read as %s", file, got)
			}
		}
		blob := strings.Fields(userKey)[1]
		for _, file := range usertexttest.Saved("---- BEGIN SSH2 PUBLIC KEY ----\nSubject: ann\nComment: \"two \\\nlines\"\n" +
			blob[:64] + "\n" + blob[64:] + "\n---- END SSH2 PUBLIC KEY ----\n") {
			expect(file, userKey)
		}
		keygen := func(args ...string) []byte {
			out, err := exec.CommandContext(t.Context(), "ssh-keygen", append(args, "-f", f.Dir+"/rsa")...).Output()
			f.Check(err)
			return out
		}
		keygen("-t", "rsa", "-b", "2048", "-m", "PEM", "-N", "")
		for _, format := range []string{"RFC4716", "PKCS8", "PEM"} {
			expect(keygen("-e", "-m", format), f.ReadFile("rsa.pub"))
		}
		f.Fails(certify+" --public-key $DIR/rsa", "not a file with a public SSH key")
	})
}

func TestApplyStoresSignersAndNeverDeletesThem(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.Warder("signer put shop/servers --ssh")
		f.Warder("export $DIR/config shop")
		f.Match("the file", f.ReadFile("config/shop/signers/servers.yaml"), []string{`\Assh: true\n\z`})
		f.WriteFile("config/shop/signers/servers.yaml", []byte("ssh: True"))
		f.Warder("signer put shop/other --ssh")
		put := func(text string) { f.WriteFile("config/shop/signers/cloud.yaml", []byte(text)) }
		put("issuer_url: https://a.example.com")
		f.Warder("apply $DIR/config --prune --yes", "signer delete shop/other")
		before := f.Warder("signer list --namespace shop", "a.example.com", "shop/other")
		for text, problem := range map[string]string{
			"ssh: true": "is for tokens", "{}": "either issuer_url or ssh", "issuer_url: http://a.example.com": "write the issuer's URL",
			"issuer_url: https://a.example.com/": "final slash", "issuer_url: https://b.example.com": "accept-risks",
		} {
			put(text)
			f.Fails("apply $DIR/config --yes", problem)
		}
		put("issuer_url: https://b.example.com")
		f.Warder("apply $DIR/config --yes --accept-risks")
		f.Warder("signer list --namespace shop", strings.Replace(before, "a.example", "b.example", 1))
		f.Warder("signer delete shop/other --yes")
		f.Warder("signer list --namespace shop", "!shop/other")
	})
}

func TestTheHolderOfAnSSHCertificateIsInUseUntilItExpires(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		addSSHSigner(f)
		f.Warder(certify + " --ttl 10m")
		time.Sleep(3 * time.Second)
		const review = "policy review --namespace shop --since 1s"
		f.Warder(review, "!workload +shop/web", "!signer +shop/servers")
		f.ClockOffset.Add(int64(11 * time.Minute))
		f.Warder(review, "workload +shop/web", "signer +shop/servers")
	})
}

func TestSSHCertificateEndsWithTheCallersCertificate(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		addSSHSigner(f)
		f.Warder("identity create workload:shop/job --ttl 20m --out $DIR/job")
		certificate := sshCertificate(f, "--user job --ttl 1h --context $DIR/job/context.yaml")
		if left := time.Until(time.Unix(int64(certificate.ValidBefore), 0)); left > 20*time.Minute || left < 19*time.Minute {
			t.Errorf("the SSH certificate is valid for %s, want the 20 minutes of its caller's", left)
		}
	})
}
