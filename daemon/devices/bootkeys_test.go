package devices_test

import (
	"bytes"
	"crypto/ed25519"
	"crypto/sha512"
	"crypto/x509"
	"encoding/binary"
	"encoding/pem"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/cli"
	"warder/hsm/hsmtest"
	"warder/internal/ihex"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testcluster"
	"warder/internal/testkit/testnode"
)

const (
	sampleImages = "../../internal/mcuboot/testdata/"
	bootKeyFlags = " --purpose firmware --owner workload:default/build"
)

// runAtTerminal runs a command at a terminal at which the user types a line, or without a terminal if that is empty. It matches all output.
func runAtTerminal(f *testnode.Fixture, typed, command string, wantCode int, patterns ...string) {
	f.T.Helper()
	var output bytes.Buffer
	env := cli.Env{Network: memnet.Of(f.T), Args: strings.Fields(strings.ReplaceAll(command, "$DIR", f.Dir) + " --timeout 1m"), Stdin: strings.NewReader(""), Stdout: &output, Stderr: &output}
	env.Getenv = func(name string) string {
		return map[string]string{"HOME": f.Dir, "WARDER_ENDPOINT": "https://" + f.Node.Config.API.Advertise}[name]
	}
	if typed != "" {
		keyboard, terminal := testcluster.OpenTerminal(f.T)
		defer keyboard.Close()
		defer terminal.Close()
		fmt.Fprintln(keyboard, typed)
		env.Stdin = terminal
	}
	if code := cli.Run(f.T.Context(), env); code != wantCode {
		f.T.Fatalf("warder %s: exit code %d\n%s", command, code, &output)
	}
	f.Match(command, output.String(), patterns)
}

func TestBootKeySignsWithEachVersionUntilItIsDestroyed(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.Warder("key create boot" + bootKeyFlags)
		shipped, _ := pem.Decode([]byte(f.Warder("key show --public boot")))
		files := 0
		sign := func(flags string) string {
			files++
			return fmt.Sprintf("firmware sign boot %s --out $DIR/%d%s", newerImage, files, flags)
		}
		wantBoots := func(want bool) {
			t.Helper()
			if bootloaderAccepts([]byte(f.ReadFile(fmt.Sprint(files))), shipped.Bytes) != want {
				t.Errorf("a shipped device must boot image %d: %v", files, want)
			}
		}
		runAtTerminal(f, "no question", sign(""), 0, "!warning|Which")
		const depends = `version 1 has signed 1 image \(the last has version 1.2.0\+0\) and 0 digests, last at`
		runAtTerminal(f, "no", "key rotate boot", 1, "(?s)"+depends+".*does not know which devices.*Type yes")
		f.Warder("key show boot", "active version +1")
		runAtTerminal(f, "yes", "key rotate boot", 0, "active version +2")
		runAtTerminal(f, "", "key rotate --yes boot", 0, depends, "version 2 has signed 0 images", "!version 3 has signed")
		runAtTerminal(f, "no", "key rotate boot --yes", 0, "active version +4")

		for _, command := range []string{sign(""), "key sign boot " + newerImage, "agent sign boot --input $DIR/1 -- true"} {
			f.Fails(command, "(?s)several versions.*--key-version")
		}
		runAtTerminal(f, "", sign(" --key-version 4"), 0, "!warning")
		wantBoots(false)
		runAtTerminal(f, "", sign(" --key-version 1"), 0, "key version +1", "!warning")
		wantBoots(true)
		runAtTerminal(f, "1", sign(""), 0, "Type one of 1 2 3 4", "!warning")
		wantBoots(true)
		runAtTerminal(f, "5", sign(""), 1, "did not choose")
		f.Fails(sign(" --key-version 5"), "NOT_FOUND")
		f.Fails("firmware sign boot "+olderImage+" --key-version 2 --out $DIR/older", "is a rollback")
		f.Warder("key sign boot - --key-version 1 --format json", `"version": 1`)
		runAtTerminal(f, "", "key sign boot - --key-version 4", 0, "!warning")
		if certificate := f.Warder("firmware certify boot --subject CN=old --key-version 1"); certificate != f.Warder("key show boot --pem --version 1") {
			t.Error("version 1 has not got the certificate")
		}
		f.Warder("agent sign boot --key-version 1 --input $DIR/1 -- openssl dgst -sha256 -engine pkcs11 -keyform engine -sign pkcs11:token=warder -out $DIR/sig $DIR/1")
		f.Warder("firmware list boot", ` 1 +grant `)
		f.Warder("audit search --action key.sign", "allow.*version 1.*level grant")

		runAtTerminal(f, "no", "key destroy boot 1 --stop-programs", 1,
			"(?s)version 1 has signed 3 images .* and 2 digests.*all updates for the devices.*Type yes")
		f.Fails("key destroy boot 1 --yes", "stops version 1")
		f.Fails("key destroy boot 1 --stop-programs", "has signed 3 images", "add --yes")
		f.Fails("key destroy boot 4 --yes", "last signed")
		f.Warder("key destroy boot 4 --yes --stop-programs")
		f.Fails(sign(" --key-version 4"), "KEY_DESTROYED")
		runAtTerminal(f, "1", sign(""), 0, "Type one of 1 2 3:")
		wantBoots(true)

		f.Warder("key create order --purpose order --owner workload:default/build")
		runAtTerminal(f, "no", "key rotate --yes order", 0, "!warning|Type yes")
		f.Fails("key sign order - --key-version 1", "only a key for firmware")
	})
}

func TestABootKeyTakesNoScheduleAndKeepsItsVersions(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, _ := testnode.NewRotationFixture(t)
		f.Warder("key create boot" + bootKeyFlags)
		f.Warder("firmware sign boot " + olderImage + " --out $DIR/1")
		f.Fails("rotation schedule boot --every 1d", "takes no schedule", "warder key rotate")
		for version := 2; version <= 3; version++ { // the hourly jobs that delete things run too
			f.Warder("key rotate boot --yes", fmt.Sprint("active version +", version))
			f.ClockOffset.Add(int64(25 * time.Hour))
			time.Sleep(time.Minute)
		}
		f.Warder("key show boot", "!destroyed")
		f.Warder("firmware sign boot " + newerImage + " --key-version 1 --out $DIR/2")
	})
}

func TestSignedImagesKeepTheirOptions(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		private := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)) // imgtool has signed the samples with it
		der, err := x509.MarshalPKCS8PrivateKey(private)
		f.Check(err)
		f.WriteFile("private", der)
		f.Warder("key import boot $DIR/private --custody sealed" + bootKeyFlags)
		const sign = "firmware sign boot " + sampleImages
		for out, input := range map[string]string{
			"sha512.bin": "sha512.bin", "pure-unsigned.bin": "pure-unsigned.bin", "confirmed.hex": "confirmed.hex", "plain.bin": "plain.hex",
			"plain.hex": "plain.bin --hex-address 0xfff0", "full-key.bin": "plain.bin --public-key-format full",
		} {
			f.Warder(sign + input + " --new-boot-loader --out $DIR/" + out) // some have an ECDSA signature
			want, err := os.ReadFile(sampleImages + "signed/" + out)
			if memory, notHex := ihex.Parse(want); notHex == nil { // imgtool ends its lines elsewhere
				want = memory.Encode()
			}
			if err != nil || f.ReadFile(out) != string(want) {
				t.Errorf("%s differs from the file of imgtool (%v)", out, err)
			}
		}
		signatures := f.Warder("firmware list boot")
		f.WantExit(2, sign+"full-key.bin --out $DIR/other", "signed with ECDSA.*boot loader for Ed25519", "--new-boot-loader")
		if f.Warder("firmware list boot") != signatures {
			t.Error("the key has signed for another boot loader")
		}
		f.Warder(sign + "signed/plain.bin --out $DIR/other")

		runAtTerminal(f, "", sign+"plain.bin --out $DIR/at-0.hex", 1, "give the slot's address with --hex-address")
		f.Warder(sign + "plain.bin --out $DIR/at-0.hex --hex-address 0")
		if memory, err := ihex.Parse([]byte(f.ReadFile("at-0.hex"))); err != nil || string(memory.Segments[0].Data) != f.ReadFile("plain.bin") {
			t.Errorf("the HEX file at address 0 differs from the binary (%v)", err)
		}

		// A pure signature covers more than Ed25519 keys sign otherwise.
		large := slices.Concat([]byte(f.ReadFile("plain.bin")[:32]), make([]byte, 200<<10))
		binary.LittleEndian.PutUint32(large[12:], 200<<10)
		sum := sha512.Sum512(large)
		f.WriteFile("large", slices.Concat(large, []byte{7, 0x69, 77, 0, 0x12, 0, 64, 0}, sum[:], []byte{0x25, 0, 1, 0, 1}))
		f.Warder("firmware sign boot $DIR/large --out $DIR/large.bin", fmt.Sprintf("digest +%x", sum))
		if !strings.HasSuffix(f.ReadFile("large.bin"), string(ed25519.Sign(private, large))) {
			t.Error("the large image has no pure signature")
		}

		f.Warder("key create p256" + bootKeyFlags)
		f.WriteFile("damaged", []byte(strings.Replace(f.ReadFile("plain.bin"), "text", "TExt", 1)))
		for arguments, cause := range map[string]string{
			"$DIR/damaged --out $DIR/x":                     "it is damaged",
			sampleImages + "nearly-full.bin --out $DIR/x":   "swap trailer(.|\n)*--trailer-size",
			sampleImages + "pure.bin --out $DIR/x":          "--pure, which needs a key for ed25519",
			sampleImages + "confirmed.hex --out $DIR/x.bin": "has a gap",
		} {
			f.Fails("firmware sign p256 "+arguments, cause)
		}
		f.Warder("firmware list p256", "!exact")
		if written, _ := filepath.Glob(f.Dir + "/x*"); len(written) > 0 {
			t.Errorf("a refused command has written %s", written)
		}
		f.Warder("firmware sign p256 " + sampleImages + "nearly-full.bin --trailer-size 432 --out $DIR/x")
	})
}

// TestToolChoosesTheSalt asks for the longest salt, as mkimage does. Some versions of U-Boot verify no other.
func TestToolChoosesTheSalt(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		key, err := hsmtest.NewRSAKey()
		f.Check(err)
		f.WriteFile("rsa", pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)}))
		f.WriteFile("tool", []byte(`dgst="openssl dgst -sha256 -sigopt rsa_padding_mode:pss -sigopt rsa_pss_saltlen:350"
		$dgst -engine pkcs11 -keyform engine -sign pkcs11:token=warder -out $1.sig $1 && $dgst -prverify $1 -signature $1.sig $1`))
		for _, custody := range []string{"hsm", "sealed"} {
			f.Warder("key import " + custody + " $DIR/rsa --algorithm rsa-3072-pss-sha256 --custody " + custody + bootKeyFlags)
			f.Warder("agent sign "+custody+" --input $DIR/rsa -- sh $DIR/tool $DIR/rsa", "Verified OK")
		}
	})
}
