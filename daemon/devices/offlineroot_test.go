package devices_test

import (
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/pem"
	"os/exec"
	"testing"
	"time"

	"warder/internal/testkit/testnode"
	"warder/internal/testkit/virtualtime"
)

// openssl runs a script in the fixture's folder. Its function sign lets root.pem certify ca.csr.
func (f fleetFixture) openssl(script string, patterns ...string) {
	f.T.Helper()
	shell := exec.CommandContext(f.T.Context(), "bash", "-euc", `printf 'basicConstraints=critical,CA:true,pathlen:0\nkeyUsage=critical,keyCertSign,cRLSign\n' >ca.ext
		root() { openssl req -x509 -key root.key -subj /CN=root -days 9000 -out root.pem "$@"; }
		sign() { openssl x509 -req -in ca.csr -CA root.pem -CAkey root.key -days 7000 -extfile ca.ext -out own.pem "$@"; }
		`+script)
	shell.Dir = f.Dir
	out, err := shell.CombinedOutput()
	if err != nil {
		f.T.Fatalf("%s: %v\n%s", script, err, out)
	}
	virtualtime.CatchUp()
	f.Match(script, string(out), patterns)
}

//suite:slow
func TestChainsAsOpenSSLMakesThem(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) {
		f := newFleetFixture(t, "")
		f.Warder("device ca create plant/second --external")
		f.Warder("device profile put plant/meters --issuer second --group meters")
		f.WriteFile("ca.csr", []byte(f.Warder("device ca show plant/second --request")))
		f.openssl("openssl genrsa -out root.key 2048")
		const install, pss = "device ca install --yes plant/second $DIR/own.pem $DIR/root.pem", " -sigopt rsa_padding_mode:pss"
		for script, cause := range map[string]string{
			"root; sign -sha1": "is signed with SHA1-RSA",
			"root; sign -extfile <(echo basicConstraints=CA:false; echo keyUsage=keyCertSign,cRLSign)":            "needs basicConstraints",
			"root; sign -extfile <(echo basicConstraints=CA:true; echo keyUsage=keyCertSign)":                     "needs basicConstraints",
			"root; sign" + pss + " -sigopt rsa_pss_saltlen:max":                                                   "rsa_pss_saltlen:digest",
			"root -addext keyUsage=digitalSignature; sign":                                                        "may not issue certificates",
			"root; sign; openssl req -x509 -newkey ed25519 -noenc -keyout other.key -subj /CN=root -out root.pem": "signed by another key",
		} {
			f.openssl(script)
			f.Fails(install, cause)
		}
		const subject = " -subj /O=Acme/CN=installed"
		for i, script := range []string{"root -sha1; sign", "root" + pss + "; sign -sigopt rsa_padding_mode:pss -sigopt rsa_pss_saltlen:digest"} {
			f.openssl(script + subject)
			f.Warder(install, "subject +CN=installed,O=Acme")
			f.enrol(string(rune('a' + i)))
		}
		f.Fails("device ca install --yes plant/second $DIR/own.pem", "self-signed root")
		f.openssl("cp own.pem kept.pem; sign -subj /CN=renamed")
		f.Fails(install, "must keep the subject")
		f.openssl("mv kept.pem own.pem")
		f.Warder("device ca show plant/second", "subject +CN=installed,O=Acme")
		f.Warder("device ca list -n plant", "plant/second +CN=installed,O=Acme")
		const bundle = "openssl crl2pkcs7 -nocrl -certfile root.pem -certfile own.pem "
		for _, form := range []string{"-out chain.p7b", "-outform DER -out chain.p7b", "| sed s/PKCS7/CERTIFICATE/ >chain.p7b"} {
			f.openssl(bundle + form)
			f.Warder("device ca install --yes plant/second $DIR/chain.p7b")
		}
	})
}

// OpenSSL's -crl_check_all is what nginx does.
//
//suite:slow
func TestAgentAddsTheRootsList(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) {
		f := newFleetFixture(t, "")
		f.Warder("device ca create plant/second --external")
		f.WriteFile("ca.csr", []byte(f.Warder("device ca show plant/second --request")))
		f.openssl(`openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out root.key; root; sign
		printf '[ca]\ndefault_ca=root\n[root]\ndatabase=root.db\ndefault_md=sha256\n' >root.cnf; touch root.db
		list() { openssl ca -config root.cnf -gencrl -keyfile root.key "$@"; }
		list -cert root.pem -crldays 365 | tee root.crl | openssl crl -outform DER -out root.der
		list -cert root.pem -crl_lastupdate 20200101000000Z -crl_nextupdate 20210101000000Z -out expired.crl
		root -subj /CN=other -out other.pem; list -cert other.pem -crldays 365 -out other.crl`)
		f.Warder("device ca install --yes plant/second $DIR/own.pem $DIR/root.pem")
		f.Warder("device profile put plant/meters --issuer second --group meters")
		f.enrol("good")
		f.enrol("stolen")
		const agent = "agent crl plant/second --once --out $DIR/lists --ca-out $DIR/chains"
		const verify = "openssl verify -CAfile chains -CRLfile lists -crl_check_all good/certificate.pem stolen/certificate.pem || true"
		f.Warder(agent)
		f.openssl(verify, "unable to get certificate CRL")
		for _, file := range []string{"root.der", "root.crl"} {
			noticesOf(f.Fixture, agent+" --root-crl $DIR/"+file, "!ends on")
			f.openssl(verify, "good/certificate.pem: OK", "stolen/certificate.pem: OK")
		}

		t.Log("A bad file neither removes the root's list, nor holds up a revocation.")
		f.Warder("device revoke plant/stolen --yes")
		for file, cause := range map[string]string{"other.crl": "from no CA above", "root.pem": "one revocation list", "none": "no such file", "lists": "file of --out"} {
			f.Fails(agent+" --root-crl $DIR/"+file, cause)
		}
		f.openssl(verify, "good/certificate.pem: OK", "certificate revoked")
		f.Fails(agent+" --root-crl $DIR/expired.crl", "has expired on 2021-01-01")
	})
}

func TestFirmwareChainsAreChecked(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.Warder("key create releases" + bootKeyFlags)
		block, _ := pem.Decode([]byte(f.Warder("firmware certify releases --subject CN=releases --request")))
		request, err := x509.ParseCertificateRequest(block.Bytes)
		f.Check(err)
		const install = "firmware certify releases --replace --install $DIR/chain"
		write := func(change func(leaf, middle, root *x509.Certificate)) {
			leaf := x509.Certificate{RawSubject: request.RawSubject, NotBefore: time.Now().Add(-2 * time.Hour), NotAfter: time.Now().Add(testnode.Year)}
			middle := x509.Certificate{Subject: pkix.Name{CommonName: "middle"}, NotBefore: leaf.NotBefore, NotAfter: leaf.NotAfter, IsCA: true, BasicConstraintsValid: true}
			root, middleKey, rootKey := middle, newDeviceKey(t), newDeviceKey(t)
			root.Subject = pkix.Name{CommonName: "root"}
			change(&leaf, &middle, &root)
			issue := func(template, issuer *x509.Certificate, public any, key deviceKey) string {
				der, err := x509.CreateCertificate(rand.Reader, template, issuer, public, key.PrivateKey)
				f.Check(err)
				return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
			}
			f.WriteFile("chain", []byte(issue(&leaf, &middle, request.PublicKey, middleKey)+issue(&middle, &root, middleKey.Public(), rootKey)+issue(&root, &root, rootKey.Public(), rootKey)))
		}
		past, forServers := time.Now().Add(-time.Hour), []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}
		unknown := []pkix.Extension{{Id: asn1.ObjectIdentifier{2, 999, 1}, Critical: true, Value: asn1.NullBytes}}
		for cause, change := range map[string]func(leaf, middle, root *x509.Certificate){
			`"CN=releases" is valid only`:            func(leaf, _, _ *x509.Certificate) { leaf.NotAfter = past },
			`"CN=middle" is valid only`:              func(_, middle, _ *x509.Certificate) { middle.NotAfter = past },
			`path length of "CN=root"`:               func(_, _, root *x509.Certificate) { root.MaxPathLenZero = true },
			`lacks digitalSignature`:                 func(leaf, _, _ *x509.Certificate) { leaf.KeyUsage = x509.KeyUsageKeyAgreement },
			`extendedKeyUsage of "CN=releases"`:      func(leaf, _, _ *x509.Certificate) { leaf.ExtKeyUsage = forServers },
			`extendedKeyUsage of "CN=middle"`:        func(_, middle, _ *x509.Certificate) { middle.ExtKeyUsage = forServers },
			`"CN=releases" has the unknown critical`: func(leaf, _, _ *x509.Certificate) { leaf.ExtraExtensions = unknown },
			`"CN=root" has the unknown critical`:     func(_, _, root *x509.Certificate) { root.ExtraExtensions = unknown },
			`"CN=root" permits only subjects`:        func(_, _, root *x509.Certificate) { constrainSubjects(0, "Acme")(root) },
		} {
			write(change)
			f.Fails(install, cause)
		}
		write(func(leaf, middle, root *x509.Certificate) {
			leaf.KeyUsage, leaf.ExtKeyUsage = x509.KeyUsageDigitalSignature, []x509.ExtKeyUsage{x509.ExtKeyUsageCodeSigning}
			middle.MaxPathLenZero, root.MaxPathLen = true, 1
		})
		f.Warder(install)
	})
}
