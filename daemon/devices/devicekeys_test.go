package devices_test

import (
	"crypto/sha256"
	"fmt"
	"os"
	"testing"

	"warder/internal/testkit/testnode"
)

func TestAuditLogSaysWhatWasSigned(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		const content = "version 1.2"
		for name, flags := range map[string]string{"p256": "", "ed": " --algorithm ed25519"} {
			f.Warder("key create shop/" + name + " --owner workload:shop/build --purpose firmware --custody sealed" + flags)
			f.Warder("key rotate --yes shop/" + name)
			f.Pipe(content, "key sign shop/"+name+" - --key-version 2"+flags)
			f.Warder("audit search --action key.sign --resource key:shop/"+name, fmt.Sprintf(`allow.*sha256 %x +version 2 `, sha256.Sum256([]byte(content))))
		}
	})
}

func TestUnusualCertificateRequests(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		dir, err := os.Getwd()
		f.Check(err)
		requests := dir + "/../../internal/pkcs10/testdata/"
		f.Warder("identity create device:plant/one --csr "+requests+"without-attributes.der", "BEGIN CERTIFICATE")
		f.Fails("identity create device:plant/two --csr "+requests+"brainpoolP256r1.der", "curve brainpoolP256r1")
	})
}
