//go:build e2e

package e2e_test

import (
	"os"
	"testing"
)

// fleetJudges defines what the steps of TestAFleetsSecondYear do and check. A device is a directory, and a feed is NAME.feed.
//
// admitted and rejected ask Mosquitto and openssl. counts and void ask jose, and expect the same from warder feed verify.
const fleetJudges = publish + `
	fails_with() {
		local want=$1 out; shift
		if out=$("$@" 2>&1); then echo "accepted: $*"; exit 1; fi
		grep -Eq "$want" <<<"$out" || { echo "$*: $out"; exit 1; }
	}
	name_of() { openssl x509 -in $1/certificate.pem -noout -subject | sed 's/.*= *//'; }
	check_chain() { openssl verify -CAfile devices.pem -CRLfile devices.crl -crl_check $1/certificate.pem; }
	admitted() { for d; do check_chain $d; out=$(publish $d $(name_of $d) 2>&1); test -z "$out"; done; }
	rejected() { why=$1; shift; for d; do fails_with "$why" check_chain $d; refused publish $d $(name_of $d); done; }
	sign() { warder feed token --context $1/context.yaml --out $1.json; echo '42.7 kWh' | warder feed sign --token-file $1.json >>$2.feed; }
	jose() { node $SOURCE/internal/e2e/clients/feed.mjs ${2:-trust.json} $1.feed; }
	verify() { warder feed verify --max-age 0 --trust trust.json $1.feed; }
	trust() { warder feed trust -n plant --out trust.json; }
	counts() { trust; test "$(jose $2)" = $1; test "$(verify $2 | wc -l)" = $1; }
	void() { trust; fails_with "$1" jose $2; refused verify $2; }
	token_of() { grep -o 'wet1[^ ]*'; }
	renew() { for d; do warder identity renew --context $d/context.yaml; done; }
	`

// TestAFleetsSecondYear takes one fleet through a swap, a resale, two leaks, rotations of its CA and its delegation key, and a restore.
func TestAFleetsSecondYear(t *testing.T) {
	s := newDeviceShell(t)
	node := s.Nodes[0]
	s.startMosquitto(t)
	do := func(script string, patterns ...string) { t.Helper(); s.run(t, fleetJudges+script, patterns...) }
	expect := func(script string) { t.Helper(); s.await(t, fleetJudges+script) } // the broker follows its agent

	t.Log("The first year ends with a backup.")
	do(`new_key() { openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc "$@"; }
		new_key -x509 -keyout maker.key -subj /CN=maker -out maker.pem
		mkdir forged; new_key -keyout forged/key.pem -subj /CN=forged -out forged.csr
		openssl x509 -req -in forged.csr -CA maker.pem -CAkey maker.key -out forged-by-maker.pem
		warder device profile put plant/meters --issuer devices --group meters --manufacturer maker.pem --listed-only=false
		printf '%s\n' name,id,batch steady,A,1 broken,B,1 resold,C,1 recalled,D,7 spare,E,7 |
			warder device import - -n plant --profile meters --keep-column batch
		for d in steady broken recalled; do warder device token plant/$d >$d.token; enrol $d; sign $d $d; done
		warder device token plant/resold --group first-customer >resold.token; enrol resold; sign resold first-customer
		warder recovery setup --socket $SOCKET --threshold 2 --holder a --holder b --holder c --yes --out shares
		warder backup create | awk '$1 == "backup" { print $2 }' >first-year`)
	expect(`admitted steady broken resold recalled; counts 1 broken; counts 1 first-customer`)

	t.Log("A broken board is swapped, and its readings stay.")
	do(`warder device replace plant/broken --id B2 --keep-readings --yes | token_of >swapped.token
		enrol swapped; sign swapped broken; counts 2 broken
		fails_with WRONG_KEY warder feed token --context broken/context.yaml --out none.json`, "old hardware's key can still sign")
	expect(`admitted swapped; rejected revoked broken`)

	t.Log("A device is revoked, and sold again without its former groups.")
	do(`warder device revoke plant/resold --yes; void revoked first-customer
		warder device token plant/resold >unsafe.token
		warder device token plant/resold --drop-groups >bought.token
		refused enrol unsafe; enrol bought; sign bought second-customer; counts 1 second-customer; void revoked first-customer
		refused grep first-customer <(warder identity show device:plant/resold)`, "stop verifying", "keeps its own groups: first-customer")
	expect(`admitted bought; rejected revoked resold`)

	t.Log("The tokens of a recall leak, and so does the manufacturer's CA.")
	do(`warder device replace plant/recalled --keep-readings=false --yes | token_of >thief1.token
		warder device token plant/spare >thief2.token
		warder device token -n plant --label batch=7 --revoke-earlier | token_of >spare.token
		refused enrol thief1; refused enrol thief2; enrol spare; void revoked recalled
		curl -sSf --cacert ca.pem --cert forged-by-maker.pem --key forged/key.pem --data-binary @forged.csr \
			$NODE/.well-known/est/plant.meters/simpleenroll | base64 -d | openssl pkcs7 -inform DER -print_certs -out forged/certificate.pem`,
		"skipped, because revoked: plant/recalled")
	expect(`admitted spare forged; rejected revoked recalled`)
	do(`warder device profile put plant/meters --issuer devices --group meters --manufacturer none 2>&1 | tee warning
		warder $(grep -o 'device revoke .*' warning) --yes`, "keep renewing: forged;")
	expect(`rejected revoked forged; admitted steady spare`)

	t.Log("The CA and the delegation key are rotated. One device renews, and one does not.")
	do(`warder device ca create plant/second; warder device ca rotate plant/devices --to second --yes; warder feed rotate-key --yes
		renew steady; openssl x509 -in steady/certificate.pem -noout -issuer
		sign steady rotated; counts 1 rotated; counts 1 steady; counts 2 broken
		cp trust.json before-restore.json; warder backup create`, "issuer=CN ?= ?second")
	expect(`admitted steady swapped bought; rejected revoked broken resold recalled forged`)

	t.Log("The first year's backup is restored.")
	node.Stop()
	if err := os.RemoveAll(node.Data); err != nil {
		t.Fatal(err)
	}
	node.Start(t)
	expect(`warder operator status --socket $SOCKET | grep sha256:`) // the node has opened its HSM
	do(`warder backup restore --original-is-gone $(cat first-year) --socket $SOCKET --from $BACKUPS --yes --undo-revocations`,
		`unconfirmed +device CA plant/second.*\n +affected +device:plant/steady\n`,
		`unconfirmed +delegation key version 2.*\n +affected .*device:plant/steady`,
		"undoes +device profile plant/meters", "undoes +identity device:plant/resold .*group", "keeps +device plant/recalled was revoked")
	expect(`warder device list -n plant | grep 'plant/steady: .*lost its CA second'
		rejected 'unable to get local issuer' steady; rejected revoked broken resold recalled forged; admitted swapped bought spare`)
	do(`void JWKSNoMatchingKey rotated; test $(jose rotated before-restore.json) = 1
		counts 2 broken; counts 1 second-customer; void revoked first-customer; void revoked recalled
		refused enrol thief1; refused enrol thief2`)

	t.Log("The plan's steps bring the fleet back. Then the swapped board is stolen, which voids the kept readings too.")
	do(`warder device profile put plant/meters --issuer devices --group meters --manufacturer none
		warder identity groups device:plant/resold meters
		renew steady; sign steady steady; counts 2 steady
		refused grep lost <(warder device list -n plant)
		warder backup acknowledge --yes
		warder device revoke plant/broken --yes; void revoked broken`)
	expect(`admitted steady bought spare; rejected revoked swapped`)
}
