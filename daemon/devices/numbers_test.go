package devices_test

import (
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"math/big"
	"testing"
	"time"

	"warder/internal/testkit/testnode"
)

func TestWarningsAboutTheRootBeginWhenTheManualSays(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		const day, chainWarning = testnode.Day, "chain of a device CA ends within a year"
		f := newFleetFixture(t, "")
		f.Warder("device ca create plant/second --external")
		root, request := newMakersRoot(f.Fixture, "root", 20*testnode.Year), f.Warder("device ca show plant/second --request")
		f.WriteFile("chain", certify(f.Fixture, root, request, time.Now().Add(365*day+time.Hour)))
		f.Warder("device ca install --yes plant/second $DIR/chain")
		root.certificate.KeyUsage = x509.KeyUsageCRLSign
		for lifetime, notice := range map[time.Duration]time.Duration{365 * day: 30 * day, 30 * day: 10 * day} {
			for margin, pattern := range map[time.Duration]string{time.Minute: "!ends on", -time.Minute: "root.crl ends on"} {
				end := time.Now().Add(notice + margin)
				list := &x509.RevocationList{Number: big.NewInt(1), ThisUpdate: end.Add(-lifetime), NextUpdate: end}
				der, err := x509.CreateRevocationList(rand.Reader, list, root.certificate, root.key.(crypto.Signer))
				f.Check(err)
				f.WriteFile("root.crl", der)
				noticesOf(f.Fixture, "agent crl plant/second --once --out $DIR/lists --root-crl $DIR/root.crl", pattern)
			}
		}
		f.Says("status", "!"+chainWarning)
		f.skip(2 * time.Hour)
		f.Says("status", chainWarning)
	})
}

func TestEnrolmentTokensLastAsLongAsTheManualSays(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFleetFixture(t, "")
		f.Warder("device token plant/longest --profile meters --ttl 30d")
		f.Fails("device token plant/longer --profile meters --ttl 30d1s", "ttl")
		early, late := f.token("early"), f.token("late")
		f.skip(59 * time.Minute)
		f.Pipe(early, "device enrol --enrolment-token - --out $DIR/early")
		f.skip(2 * time.Minute)
		if _, _, code := f.Try("device enrol --enrolment-token - --out $DIR/late", late); code == 0 {
			t.Error("a token works after 61 minutes")
		}
	})
}
