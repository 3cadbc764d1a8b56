package broker_test

import (
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"hash"
	"maps"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/fixmsg"
	"warder/daemon/exchange/secretfield"
	"warder/daemon/exchange/wire"
)

// fixCases returns a Logon for each profile. The tests sign it by their own code.
func fixCases() map[string]fixCase {
	b64 := base64.StdEncoding.EncodeToString
	leaseKey := ed25519.NewKeyFromSeed(make([]byte, 32))
	der, _ := x509.MarshalPKCS8PrivateKey(leaseKey)
	generic := func(begin, version, more string) fixCase {
		return fixCase{
			profile: "fix", address: "fix.example.com:9880", lease: map[string]string{"api_key": "LEASE", "secret": "lease-secret"},
			credential: map[string]string{
				"api_key": "bob", "secret": "REAL-password", "host": "fix.example.com", "port": "9880", "version": version, "sender_comp_id": "FIRM", "target_comp_id": "VENUE",
			},
			logon: "8=" + begin + "|35=A|34=1|49=BOT|52=" + fixTime + "|56=AGENT|98=0|108=30|553=LEASE|554=lease-secret" + more,
			want:  "8=" + begin + "|35=A|34=1|49=FIRM|52=" + fixTime + "|56=VENUE|98=0|108=30|553=bob|554=REAL-password" + more + "|141=Y",
		}
	}
	mac := func(newHash func() hash.Hash, key, text string) string {
		h := hmac.New(newHash, []byte(key))
		h.Write([]byte(text))
		return b64(h.Sum(nil))
	}
	sum := func(text string) string {
		digest := sha256.Sum256([]byte(text))
		return string(digest[:])
	}
	keys := func(owner string, isBase64, hasPassphrase bool) map[string]string {
		fields := map[string]string{"api_key": owner + "-api-key", "secret": owner + "-secret"}
		if isBase64 {
			fields["secret"] = b64([]byte(fields["secret"]))
		}
		if hasPassphrase {
			fields["passphrase"] = owner + "-phrase"
		}
		return fields
	}
	exchange := func(owner, cancels string) string {
		signature := mac(sha256.New, owner+"-secret", fixTime+"\x01A\x011\x01"+owner+"-api-key\x01Coinbase\x01"+owner+"-phrase")
		return "8=FIXT.1.1|35=A|34=1|49=" + owner + "-api-key|52=" + fixTime + "|56=Coinbase|95=44|96=" + signature + "|98=0|108=30|141=Y|553=" + owner + "-api-key|554=" +
			owner + "-phrase|1137=9|8013=" + cancels
	}
	prime := func(owner, length string) string {
		return "8=FIX.4.2|35=A|34=1|49=SERVICE|52=" + fixTime + "|56=COIN|1=portfolio|" + length + "96=" +
			mac(sha256.New, owner+"-secret", fixTime+"A1"+owner+"-api-keyCOIN"+owner+"-phrase") + "|98=0|108=30|141=Y|554=" + owner + "-phrase|9407=" + owner + "-api-key"
	}
	kraken := func(owner, nonce string) string {
		password := mac(sha512.New, owner+"-secret", sum("35=A\x0134=1\x0149=FIRM\x0156=KRAKEN-TRD\x01553="+owner+"-api-key\x01"+nonce))
		return "8=FIX.4.4|35=A|34=1|49=FIRM|52=" + fixTime + "|56=KRAKEN-TRD|98=0|108=30|141=Y|553=" + owner + "-api-key|554=" + password + "|5025=" + nonce
	}
	const deribit, rawData = "8=FIX.4.4|35=A|34=1|49=BOT|52=" + fixTime + "|56=DERIBITSERVER|", "1719487045000.AAECAwQFBgcICQoLDA0ODw=="
	return map[string]fixCase{
		"coinbase-exchange": {
			"coinbase-exchange", "fix-ord.exchange.coinbase.com:6121", keys("lease", true, true), keys("real", true, true), exchange("lease", "Y"), exchange("real", "S"),
		},
		"coinbase-prime": {"coinbase-prime", "fix.prime.coinbase.com:4198", keys("lease", false, true), keys("real", false, true), prime("lease", ""), prime("real", "95=44|")},
		"kraken":         {"kraken", "fix.kraken.com:4001", keys("lease", true, false), keys("real", true, false), kraken("lease", "1719487045000"), kraken("real", "1719487045223")},
		"deribit": {
			"deribit", "fix.deribit.com:9883", keys("lease", false, false), keys("real", false, false),
			deribit + "96=" + rawData + "|108=30|553=lease-api-key|554=" + b64([]byte(sum(rawData+"lease-secret"))) + "|9004=app|9005=signed",
			deribit + "95=58|96=1719487045223.*|108=30|553=real-api-key|554=*",
		},
		"fix": generic("FIX.4.4", "4.4", ""), "fix 4.2": generic("FIX.4.2", "4.2", ""), "fix 5.0": generic("FIXT.1.1", "5.0SP2", "|1137=9"),
		"binance": { // want is the published example
			profile: "binance", address: "fix-oe.binance.com:9000",
			lease:      map[string]string{"api_key": "LEASE", "ed25519_key": string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}))},
			credential: map[string]string{"api_key": "sBRXrJx2DsOraMXOaUovEhgVRcjOvCtQwnWj8VxkOh1xqboS02SPGfKi2h8spZJb", "ed25519_key": binanceFIXKey},
			logon: "8=FIX.4.4|35=A|34=7|49=EXAMPLE|52=20240627-11:17:24|56=SPOT|95=88|96=" + b64(ed25519.Sign(leaseKey, []byte("A\x01EXAMPLE\x01SPOT\x017\x0120240627-11:17:24"))) +
				"|98=0|108=30|141=Y|553=LEASE|25035=2",
			want: "8=FIX.4.4|35=A|34=1|49=EXAMPLE|52=" + fixTime + "|56=SPOT|95=88|96=4MHXelVVcpkdwuLbl6n73HQUXUf1dse2PCgT1DYqW9w8AVZ1RACFGM+5UdlGPrQHrgtS3CvsRURC1oj73j8gCA==" +
				"|98=0|108=30|141=Y|553=sBRXrJx2DsOraMXOaUovEhgVRcjOvCtQwnWj8VxkOh1xqboS02SPGfKi2h8spZJb|25035=2",
		},
	}
}

func TestFIXLogonsAreSignedAgain(t *testing.T) {
	for name, c := range fixCases() {
		r, err := newFIXRig(t, c)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		address, logon, err := r.logOn(1, true, fixNow)
		pattern := strings.ReplaceAll(regexp.QuoteMeta(c.want), `\*`, "[^|]+")
		if err != nil || address != c.address || !regexp.MustCompile("^"+pattern+"$").MatchString(fixText(logon)) {
			t.Errorf("%s: got %s at %s, %v\nwant %s", name, fixText(logon), address, err, c.want)
		}
	}
}

func TestDeribitFIXPasswordFitsTheNewRawData(t *testing.T) {
	r, _ := newFIXRig(t, fixCases()["deribit"])
	_, logon, err := r.logOn(1, true, fixNow)
	if want := sha256.Sum256([]byte(logon.Get(96) + "real-secret")); err != nil || logon.Get(554) != base64.StdEncoding.EncodeToString(want[:]) {
		t.Errorf("got %s, %v", fixText(logon), err)
	}
}

func TestBinanceFIXLogonHasThePublishedLengthAndChecksum(t *testing.T) {
	frame := string(fixOf(fixCases()["binance"].want).Encode())
	if !strings.HasPrefix(frame, "8=FIX.4.4\x019=247\x0135=A\x01") || !strings.HasSuffix(frame, "\x0110=227\x01") {
		t.Errorf("got %q", frame)
	}
}

func TestFIXLogonsNeedTheLeaseAndTheTime(t *testing.T) {
	for name, c := range fixCases() {
		try := func(c fixCase, now time.Time) error {
			r, err := newFIXRig(t, c)
			if err == nil {
				_, _, err = r.logOn(1, true, now)
			}
			return err
		}
		for _, offset := range []time.Duration{3 * time.Minute, -time.Minute} {
			if err := try(c, fixNow.Add(offset)); !errors.Is(err, broker.ErrClock) {
				t.Errorf("%s after %s: got %v", name, offset, err)
			}
		}
		for field := range c.lease {
			other := c
			other.lease = maps.Clone(c.lease)
			other.lease[field] = c.credential[field]
			if err := try(other, fixNow); !errors.Is(err, wire.ErrLease) {
				t.Errorf("%s with another %s: got %v", name, field, err)
			}
		}
		for _, more := range []string{"|925=new-password", "|108=5", "|115=OTHER"} {
			other := c
			other.logon += more
			if err := try(other, fixNow); !errors.Is(err, wire.ErrMalformed) {
				t.Errorf("%s with %s: got %v", name, more, err)
			}
		}
		other := c
		other.address = "elsewhere.example.com:9000"
		if err := try(other, fixNow); !errors.Is(err, broker.ErrHost) {
			t.Errorf("%s at another address: got %v", name, err)
		}
	}
}

// A proxy reads these hosts as 127.0.0.1, but the node's check of private addresses would take them for names.
func TestFIXHostCannotHideAnAddress(t *testing.T) {
	p := profile(t, "fix")
	for host, isValid := range map[string]bool{
		"2130706433": false, "127.1": false, "0x7f.0.0.1": false, "0177.0.0.1": false, "127.0.0.01": false, "0x7f000001": false, "127.0.0.256": false,
		"127.0.0.1": true, "1st.example.com": true, "gateway": true,
	} {
		given := map[string][]byte{}
		for name, text := range fixCases()["fix"].credential {
			given[name] = []byte(text)
		}
		given["host"] = []byte(host)
		if _, err := p.DecodeFields(given); (err == nil) != isValid {
			t.Errorf("%s: got %v", host, err)
		}
	}
}

func TestBinanceFIXNamesTheKeyThatItNeeds(t *testing.T) {
	c := fixCases()["binance"]
	c.lease = map[string]string{"api_key": "LEASE", "secret": "for HMAC"}
	r, _ := newFIXRig(t, c)
	if _, _, err := r.logOn(1, true, fixNow); !errors.Is(err, broker.ErrNoScheme) || !strings.Contains(err.Error(), "--key-type ed25519") {
		t.Errorf("got %v", err)
	}
}

func TestFIXVersionMustBeTheCredentials(t *testing.T) {
	c := fixCases()["fix"]
	c.logon = fixCases()["fix 4.2"].logon
	r, _ := newFIXRig(t, c)
	if _, _, err := r.logOn(1, true, fixNow); err == nil || !strings.Contains(err.Error(), "the credential is for FIX.4.4") {
		t.Errorf("got %v", err)
	}
}

func TestFIXLogonContinuesNumbers(t *testing.T) {
	c := fixCases()["fix"]
	c.logon += "|141=Y"
	r, _ := newFIXRig(t, c)
	if _, logon, err := r.logOn(42, false, fixNow); err != nil || logon.Get(34) != "42" || logon.Get(141) != "N" {
		t.Errorf("got %s, %v", fixText(logon), err)
	}
}

func TestSettingsOfFIXCredentialsAreChecked(t *testing.T) {
	p := openFIX(t, "fix").Profile()
	for field, value := range map[string]string{"host": "fix.example.com:9880", "port": "65536", "version": "4.3", "sender_comp_id": "é"} {
		given := map[string][]byte{}
		for name, text := range fixCases()["fix"].credential {
			given[name] = []byte(text)
		}
		given[field] = []byte(value)
		if _, err := p.DecodeFields(given); !errors.Is(err, secretfield.ErrInvalid) || !strings.Contains(err.Error(), field) {
			t.Errorf("%s=%s: got %v", field, value, err)
		}
	}
	lease, err := p.LeaseFields("LEASE", func(string) [64]byte { return [64]byte{} })
	if _, asCredential := p.DecodeFields(lease); err != nil || len(lease) != 2 || asCredential == nil {
		t.Errorf("the lease has %d fields, %v; as a credential: %v", len(lease), err, asCredential)
	}
}

// TestNoSecretOfAFIXLogonReachesTheBot lets the exchange repeat the whole Logon: as fields, in a text, and in a data field.
func TestNoSecretOfAFIXLogonReachesTheBot(t *testing.T) {
	for name, c := range fixCases() {
		r, _ := newFIXRig(t, c)
		_, logon, err := r.logOn(1, true, fixNow)
		if err != nil {
			t.Fatal(err)
		}
		text := fixText(logon)
		echo := append(logon, fixOf("354=0")...)
		echo = append(echo, fixmsg.Field{Tag: 355, Value: text}, fixmsg.Field{Tag: 58, Value: text})
		got, err := fixmsg.Parse(r.Redact(echo).Encode())
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		for _, secret := range []string{c.credential["api_key"], c.credential["secret"], c.credential["passphrase"], logon.Get(554), logon.Get(96)} {
			if secret != "" && strings.Contains(fixText(got), secret) {
				t.Errorf("%s: %s is in %s", name, secret, fixText(got))
			}
		}
		if key := c.credential["api_key"]; len(key) >= 8 {
			if text := r.Redact(fixmsg.Message{{Tag: 58, Value: strings.ToUpper(key) + " " + url.QueryEscape(strings.ToLower(key))}}).Get(58); text != "removed-by-warder removed-by-warder" {
				t.Errorf("%s: the key in another case has become %s", name, text)
			}
		}
		if got.Get(553) != fixOf(c.logon).Get(553) || got.Get(108) != "30" {
			t.Errorf("%s: the bot gets %s", name, fixText(got))
		}
	}
}

func TestFIXGatewaysThatOnlyRead(t *testing.T) {
	const order, subscription = "35=D|11=a|55=X|54=1|38=1|40=1", "35=V|262=a|263=1|146=2|55=X|55=Y"
	for _, row := range [][4]string{ // a profile, its address, further fields of the Logon, and a message
		{"binance", "fix-dc.binance.com:9000", "|9406=Y", "35=XLQ|6136=a"},
		{"binance", "fix-md.binance.com:9000", "", subscription + "|264=1|266=Y|267=2|269=0|269=1"},
		{"binance", "fix-md.testnet.binance.vision:9000", "", "35=x|320=a|559=0|55=X"},
		{"coinbase-exchange", "fix-dc.exchange.coinbase.com:6122", "|9406=Y", ""},
		{"coinbase-exchange", "fix-md.exchange.coinbase.com:6121", "", subscription},
	} {
		c := fixCases()[row[0]]
		c.address, c.logon = row[1], strings.Replace(c.logon, "|8013=Y", "", 1)+row[2]
		r, err := newFIXRig(t, c)
		if err != nil {
			t.Errorf("%s: %v", row[1], err)
			continue
		}
		if address, logon, err := r.logOn(1, true, fixNow); err != nil || address != row[1] || !strings.Contains(fixText(logon), row[2]) {
			t.Errorf("%s: the Logon goes to %s: %v", row[1], address, err)
		}
		if call, _, err := r.sign(fixOf(row[3])); row[3] != "" && (err != nil || call.Class() != broker.ClassRead) {
			t.Errorf("%s: %s: %v", row[1], row[3], err)
		}
		if _, _, err := r.sign(fixOf(order)); !errors.Is(err, broker.ErrUnclassified) {
			t.Errorf("%s: an order: %v", row[1], err)
		}
	}
}

func TestKrakensLogonCanAskForRebasedQuantities(t *testing.T) {
	c := fixCases()["kraken"]
	c.logon += "|5051=Y"
	r, _ := newFIXRig(t, c)
	if _, logon, err := r.logOn(1, true, fixNow); err != nil || logon.Get(5051) != "Y" {
		t.Errorf("got %s: %v", fixText(logon), err)
	}
}
