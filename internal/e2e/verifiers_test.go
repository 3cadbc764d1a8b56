//go:build e2e

package e2e_test

import (
	"os"
	"testing"

	"warder/internal/testkit/testcluster"
)

// feedJudges defines counts and void, which ask a verifier that follows the guide, and "feed verify" of the last release.
const feedJudges = `
	add() { warder device token plant/$1 --profile meters >$1.token; enrol $1; }
	sign() { warder feed token --context $1/context.yaml --out $1.json; echo '42,7 m³' | warder feed sign --token-file $1.json >>$1.feed; }
	by_guide() { /usr/bin/python3 $SOURCE/internal/e2e/clients/feed.py $NODE ca.pem plant $1.feed; }
	shipped() { $OLD feed trust -n plant --out trust.json >&2; $OLD feed verify --trust trust.json $1.feed; }
	counts() { test "$(by_guide $2)" = $1; test "$(shipped $2 | wc -l)" = $1; }
	void() { for judge in by_guide shipped; do refused $judge $1 2>refusal; grep 'revoked token' refusal; done; }
	set_up_backups() { warder recovery setup --socket $SOCKET --threshold 2 --holder a --holder b --exclude-hsm-keys --out shares; }
	`

// restoreNewest empties the node, and restores its newest backup.
func (s deviceShell) restoreNewest(t *testing.T) {
	node := s.Nodes[0]
	node.Stop()
	if err := os.RemoveAll(node.Data); err != nil {
		t.Fatal(err)
	}
	node.Program = os.Getenv(testcluster.BinaryEnv)
	node.Start(t)
	s.await(t, `warder operator status --socket $SOCKET | grep sha256:`) // the node has opened its HSM
	s.run(t, `warder backup restore --original-is-gone --socket $SOCKET --from $BACKUPS --yes`)
	s.run(t, `warder backup acknowledge --yes`) // no device has renewed since the backup
}

func TestOtherVerifiersSeeHoldsAndRevocations(t *testing.T) {
	t.Parallel()
	old := testcluster.BuildLastRelease(t)
	t.Run("this release", func(t *testing.T) {
		s := newDeviceShell(t)
		s.env = append(s.env, "OLD="+old)
		s.run(t, feedJudges+`add held; add bystander; add forgotten; sign held; sign bystander; counts 1 held
			warder device suspend plant/held; void held; counts 1 bystander
			echo 'during the hold' | warder feed sign --token-file held.json >>held.feed
			warder device resume plant/held; counts 2 held
			warder device revoke plant/held --yes; void held
			set_up_backups; warder backup create; sign forgotten`)
		s.restoreNewest(t)
		s.run(t, feedJudges+`void held; counts 1 forgotten
			warder device revoke plant/forgotten --yes; void forgotten; counts 1 bystander`)
	})
	t.Run("a backup of release 0.8.0", func(t *testing.T) { // that release chose each series at random
		earlier := testcluster.BuildRelease080(t)
		s := newDeviceShellWith(t, earlier)
		s.env = append(s.env, "OLD="+old, "EARLIER="+earlier)
		s.run(t, feedJudges+`WARDER_E2E_BINARY=$EARLIER
			add known; add forgotten; sign known; set_up_backups; warder backup create; sign forgotten`)
		s.restoreNewest(t)
		s.run(t, feedJudges+`for d in known forgotten; do warder device revoke plant/$d --yes && exit 1 || test $? = 3; done
			void known; counts 1 forgotten
			warder feed rotate-key --drop-old --yes; refused shipped forgotten
			warder device revoke plant/forgotten --yes`, "readings of plant/forgotten may still verify", "--drop-old")
	})
}

// TestOpenSSLCASignsADeviceCA uses the stock configuration, whose policy demands the country, state and organization of the root.
func TestOpenSSLCASignsADeviceCA(t *testing.T) {
	newDeviceShell(t).run(t, `mkdir -p demoCA/newcerts; touch demoCA/index.txt
		openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -keyout root.key -days 9000 -out root.pem \
			-subj '/C=DE/ST=Berlin/O=Acme/CN=Acme root'
		sign() { openssl ca -batch -notext -create_serial -cert root.pem -keyfile root.key -days 7000 "$@"; }
		warder device ca create plant/second --external --subject 'C=DE,ST=Berlin,O=Acme,CN=Acme devices'
		warder device ca show plant/second --request >second.csr
		printf 'basicConstraints=critical,CA:true,pathlen:0\nkeyUsage=critical,keyCertSign,cRLSign\n' >ca.ext
		sign -in second.csr -extfile ca.ext -out second.pem
		warder device ca install plant/second second.pem root.pem
		warder device profile put plant/sensors --issuer second
		warder device token plant/a --profile sensors >a.token; enrol a
		openssl verify -CAfile root.pem -untrusted second.pem a/certificate.pem

		warder key create plant/releases --purpose firmware --owner workload:plant/build
		warder firmware certify plant/releases --request --subject 'C=DE,ST=Berlin,O=Acme,CN=Acme releases' >releases.csr
		sign -in releases.csr -out releases.pem`, "a/certificate.pem: OK")
}
