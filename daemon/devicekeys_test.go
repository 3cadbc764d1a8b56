package daemon_test

import (
	"crypto/sha256"
	"fmt"
	"os"
	"testing"
)

func TestAuditLogSaysWhatWasSigned(t *testing.T) {
	f := newOperatorFixture(t)
	const content = "version 1.2"
	for name, flags := range map[string]string{"p256": "", "ed": " --algorithm ed25519"} {
		f.warder("key create shop/" + name + " --owner workload:shop/build --purpose firmware --custody sealed" + flags)
		f.warder("key rotate shop/" + name)
		f.pipe(content, "key sign shop/"+name+" -"+flags)
		f.warder("audit search --action key.sign --resource key:shop/"+name, fmt.Sprintf(`allow.*sha256 %x +version 2 `, sha256.Sum256([]byte(content))))
	}
}

func TestUnusualCertificateRequests(t *testing.T) {
	f := newOperatorFixture(t)
	dir, err := os.Getwd()
	f.check(err)
	requests := dir + "/../internal/pkcs10/testdata/"
	f.warder("identity create device:plant/one --csr "+requests+"without-attributes.der", "BEGIN CERTIFICATE")
	f.fails("identity create device:plant/two --csr "+requests+"brainpoolP256r1.der", "curve brainpoolP256r1")
}
