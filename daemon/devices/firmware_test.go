package devices_test

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	"crypto/x509"
	"encoding/binary"
	"encoding/pem"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"warder/hsm/hsmtest"
	"warder/internal/testkit/stubissuer"
	"warder/internal/testkit/testnode"
)

// imgtool has made these images.
const (
	olderImage  = "../../internal/tools/demo/meter-1.1.bin"
	newerImage  = "../../internal/tools/demo/meter-1.2.bin"
	paddedImage = "../../internal/mcuboot/testdata/padded.bin"
)

// bootloaderAccepts verifies an image as MCUboot does. It shares no code with the signer.
func bootloaderAccepts(image, spki []byte) bool {
	u16 := func(at int) int { return int(binary.LittleEndian.Uint16(image[at:])) }
	signed, tlvs := u16(8)+u16(10)+int(binary.LittleEndian.Uint32(image[12:])), map[int][]byte{}
	for at := signed + 4; at < signed+u16(signed+2); at += 4 + u16(at+2) {
		tlvs[u16(at)] = image[at+4:][:u16(at+2)]
	}
	kind, digest := crypto.SHA256, tlvs[0x10]
	if digest == nil {
		kind, digest = crypto.SHA384, tlvs[0x11]
	}
	hashesTo := func(data, want []byte) bool {
		hash := kind.New()
		hash.Write(data)
		return bytes.Equal(hash.Sum(nil), want)
	}
	isSigned := false
	switch public, _ := x509.ParsePKIXPublicKey(spki); key := public.(type) {
	case *ecdsa.PublicKey:
		isSigned = ecdsa.VerifyASN1(key, digest, tlvs[0x22])
	case ed25519.PublicKey:
		isSigned = ed25519.Verify(key, digest, tlvs[0x24])
	case *rsa.PublicKey:
		spki, isSigned = x509.MarshalPKCS1PublicKey(key), rsa.VerifyPSS(key, kind, digest, tlvs[0x23], &rsa.PSSOptions{SaltLength: 32}) == nil
	}
	return isSigned && u16(signed) == 0x6907 && hashesTo(image[:signed], digest) && hashesTo(spki, tlvs[0x01])
}

func TestSignedImagesVerify(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		key, err := hsmtest.NewRSAKey()
		f.Check(err)
		f.WriteFile("rsa", pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)}))
		const flags = " --purpose firmware --owner workload:default/build"
		f.Fails("key import rsa $DIR/rsa"+flags, "rsa-3072-pkcs1-sha256 or rsa-3072-pss-sha256")
		padded, err := os.ReadFile(paddedImage)
		f.Check(err)
		for name, create := range map[string]string{
			"p256": "create p256", "p384": "create p384 --algorithm ecdsa-p384-sha384", "ed": "create ed --algorithm ed25519 --custody sealed",
			"rsa": "import rsa $DIR/rsa --algorithm rsa-3072-pss-sha256",
		} {
			f.Warder("key " + create + flags)
			block, _ := pem.Decode([]byte(f.Warder("key show --public " + name)))
			for i, source := range []string{paddedImage, "$DIR/" + name + "1"} { // the second has a signature already
				out := fmt.Sprint(name, i+1)
				f.Warder("firmware sign "+name+" "+source+" --out $DIR/"+out, `version +1.3.0\+7`)
				if got := []byte(f.ReadFile(out)); !bootloaderAccepts(got, block.Bytes) || len(got) != len(padded) || !bytes.HasSuffix(got, padded[len(padded)-64:]) {
					t.Errorf("%s is not accepted, or has lost its trailer", out)
				}
			}
		}
		f.Warder("key import pkcs1 $DIR/rsa --algorithm rsa-3072-pkcs1-sha256"+flags, "active, imported")
		f.Fails("firmware sign pkcs1 "+newerImage+" --out $DIR/x", "MCUboot cannot verify rsa-3072-pkcs1")
		f.Fails("firmware sign p256 $DIR/rsa --out $DIR/x", "does not begin with an MCUboot header")
	})
}

func TestRollbackIsRefused(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.Warder("key create boot --purpose firmware --owner workload:default/build")
		f.Warder("firmware sign boot " + olderImage + " --out $DIR/1")
		f.Warder("firmware sign boot " + newerImage + " --out $DIR/2")
		f.Warder("key rotate --yes boot")
		f.Fails("firmware sign boot "+olderImage+" --key-version 2 --out $DIR/3", "has signed version 1.2.0")
		f.Fails("firmware sign boot "+paddedImage+" --key-version 2 --out $DIR/3", `version 1.3.0\+7 and security counter 0`)
		f.Warder("firmware reset boot --yes")
		f.Warder("firmware sign boot " + olderImage + " --key-version 2 --out $DIR/3")
		f.Pipe("text", "key sign boot - --key-version 2")
		f.Warder("firmware list boot", `(?s)1 +exact .*1\.1\.0.*1 +exact .*1\.2\.0.* reset .*2 +exact .*1\.1\.0.*2 +digest +- +982d9e3e`)
		f.Warder("audit search --action key.sign", "allow.*level exact", "allow.*level digest", "deny.*illegal-state.*level exact")
	})
}

//suite:slow
func TestRestoreListsWhatDevicesWouldRegain(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := setUpFleet(testnode.NewBackupFixture(t), "")
		asDevice := f.enrol("a")
		f.Warder("feed token --out $DIR/feed" + asDevice)
		f.Warder("key create boot --purpose firmware --owner workload:default/build")
		old := f.BackUp("", "full")
		f.Warder("device revoke plant/a --yes")
		f.Warder("device profile put plant/meters --issuer devices --group none")
		f.Warder("firmware sign boot " + newerImage + " --out $DIR/signed")
		f.BackUp("", "incremental")
		f.LoseDisk()
		restore := "backup restore --original-is-gone " + old + " --socket $SOCKET --from $DIR/backups --yes"
		f.Fails(restore, "keeps +device plant/a was revoked", "keeps +the delegated tokens", "undoes +device profile plant/meters was changed")
		restore += " --readmit-devices"
		f.Fails(restore, "undoes +device plant/a was revoked", "undoes +the delegated tokens of series",
			"keeps +key default/boot has signed version 1.2.0")
		f.Warder(restore + " --undo-revocations")
		f.wantRevoked()
		f.Warder("identity renew" + asDevice)
	})
}

// TestApprovalsOfBothLevels runs a CI job that has no stored secret.
func TestApprovalsOfBothLevels(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.Warder("identity create workload:plant/build")
		f.Warder("key create plant/boot --purpose firmware --owner workload:plant/build")
		stub := stubissuer.New(t)
		f.WriteFile("keys", []byte(stub.JWKS()))
		f.Warder("issuer add plant/ci --preset jwt --url " + stub.URL + " --keys-file $DIR/keys --audience warder --require sub=job --identity workload:plant/build")
		f.Pipe(`permit (principal is Workload, action, resource);
		@approvals("1") forbid (principal, action == Action::"key.sign", resource);
		forbid (principal, action == Action::"key.sign", resource) when { context.level == "digest" };`, "policy put plant/build -")
		jobs := 0
		asJob := func(command string) string {
			jobs++
			f.WriteFile("proof", []byte(stub.Token("warder", stubissuer.Claims{"sub": "job", "jti": fmt.Sprint(jobs)})))
			return strings.Replace(command, "JOB", "--sign-in plant/ci --proof @$DIR/proof", 1)
		}
		approve := func(command string, shown ...string) string {
			t.Helper()
			_, stderr, _ := f.Try(asJob(command), "")
			hash := regexp.MustCompile(`request ([0-9a-f]{32}) is pending`).FindStringSubmatch(stderr)
			if hash == nil {
				t.Fatalf("%s: %s", command, stderr)
			}
			f.Warder("approval show "+hash[1], shown...)
			f.Warder("approval approve --yes " + hash[1])
			return hash[1]
		}
		const exact = "firmware sign JOB --out $DIR/signed plant/boot "
		hash := approve(exact+olderImage, `image_version: "1.1.0\+0"`, `security_counter: "1"`)
		f.Fails(asJob(exact+newerImage), "APPROVAL_REQUIRED")
		f.Warder(asJob(exact + olderImage))
		f.Fails(asJob("key sign JOB plant/boot "+olderImage), "PERMISSION_DENIED")

		f.WriteFile("tool", []byte(`for i in 1 2; do echo $i | openssl dgst -sha256 -engine pkcs11 -keyform engine -sign pkcs11:token=warder || exit; done`))
		const tool = "agent sign JOB plant/boot --signatures 2 --input $DIR/tool -- sh $DIR/tool"
		grantHash := approve(tool, "signatures: 2", `command: "sh `, `input: "sha256:`)
		f.Fails(asJob(strings.Replace(tool, "2", "3", 1)), "APPROVAL_REQUIRED")
		f.Warder(asJob(tool))
		f.Fails(asJob(tool), "APPROVAL_REQUIRED")
		f.Warder("firmware list plant/boot", `(?s)exact +`+hash+`.*grant +`+grantHash+`.*grant +`+grantHash)
		f.Warder("audit search --action key.sign", "allow.*sha256 .*level grant.*"+grantHash)
	})
}

func TestOwnerSigns(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFleetFixture(t, "")
		owner, other := f.enrol("a"), f.enrol("b")
		f.Pipe(`permit (principal is Device, action == Action::"key.sign", resource) when { context.owner == "device:a" };`, "policy put plant/all -")
		for name, flags := range map[string]string{"own": "", "shared": " --shared", "order": " --purpose order"} {
			f.Warder("key create plant/" + name + " --owner device:plant/a" + flags)
			f.Warder("key sign plant/" + name + " -" + owner)
		}
		f.Fails("key sign plant/own -"+other, "belongs to another identity: device:plant/a")
		f.Fails("key sign plant/order -"+other, "belongs to another identity")
		f.Fails("key sign plant/own -", "belongs to another identity")
		f.Warder("key sign plant/shared -" + other)
		f.Warder("key sign plant/order -")
	})
}

func TestFeedsFollowRevocations(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFleetFixture(t, "--lifetime 2h")
		a, b := f.enrol("a"), f.enrol("b")
		f.Fails("feed token --out $DIR/a.json --purpose order"+a, "PERMISSION_DENIED")
		f.Fails("feed token --out $DIR/a/key.pem"+a, "not a file of warder feed token")
		sign := func(device, flags string) (id string) {
			id = strings.Fields(f.Warder("feed token --out $DIR/" + device + ".json" + flags))[1]
			f.WriteFile("feed", []byte(f.Pipe("one\r\n\ntwo \x1b[2J", "feed sign --token-file $DIR/"+device+".json")))
			return id
		}
		const verify = "feed verify --trust $DIR/trust $DIR/feed"
		fetch := func() { f.Warder("feed trust -n plant --out $DIR/trust") }
		sign("a", a)
		id := sign("a", a+" --encoding cwt")
		f.Try("token revoke "+id+b, "")
		fetch()
		f.Warder(verify, "device:plant/a 3 .* one\n.* 4 .* two", "!\x1b")
		f.Fails(verify+" --from device:plant/b", "wrong purpose or subject")
		if signed, _, code := f.Try("feed sign --token-file $DIR/a.json", "21 \xb0C\n22 C\n"); code != 2 || !strings.Contains(signed, `"seq":5`) || !strings.Contains(signed, "22 C") {
			t.Errorf("after a line that is not UTF-8: exit code %d: %s", code, signed)
		}
		f.Warder("feed rotate-key --yes")
		fetch()
		f.Warder(verify)
		f.Warder("token revoke " + id)
		fetch()
		f.Fails(verify, "revoked token", "valid readings: 0")
		sign("a", a)
		f.Warder("device suspend plant/a")
		fetch()
		f.Fails(verify, "revoked token, until its device is resumed")
		f.Warder("device resume plant/a")
		fetch()
		f.Warder(verify)
		f.Warder("feed rotate-key --yes --drop-old")
		fetch()
		f.Fails(verify, "does not have its key")
		ends, err := time.Parse(time.RFC3339, strings.Fields(f.Warder("feed token --ttl 7d --out $DIR/b.json" + b))[4])
		if err != nil || time.Until(ends) > 2*time.Hour {
			t.Errorf("the token outlives the certificate: %s (%v)", ends, err)
		}
	})
}
