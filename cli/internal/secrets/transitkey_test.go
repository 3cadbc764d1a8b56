package secrets

import (
	"strings"
	"testing"
)

const (
	transitDescription = `{"data":{"name":"a","type":"aes256-gcm96","derived":false,"keys":{"9":1,"10":2},"min_available_version":0,"min_decryption_version":9}}`
	transitExport      = `{"data":{"name":"a","type":"aes256-gcm96","keys":{"9":"c2VjcmV0c2VjcmV0c2VjcmV0c2VjcmV0c2VjcmV0MDk=","10":"c2VjcmV0c2VjcmV0c2VjcmV0c2VjcmV0c2VjcmV0MTA="}}}`
)

func TestParseTransitKey(t *testing.T) {
	const both = transitExport + "\n" + transitDescription
	versions, warnings, err := parseTransitKey([]byte(both))
	if err != nil || len(versions) != 2 || versions[1].GetNumber() != 10 || !strings.HasSuffix(string(versions[1].GetKey()), "secret10") || len(warnings) != 1 {
		t.Fatalf("got %d versions, the warnings %q and the error %v", len(versions), warnings, err)
	}
	for text, want := range map[string]string{
		transitExport:        "needs one description",
		transitDescription:   "needs one description",
		both + transitExport: "needs one description",
		both[:80]:            "not Vault's JSON",
		strings.Replace(both, "false", "true", 1):                     "is derived",
		strings.ReplaceAll(both, "aes256-gcm96", "chacha20-poly1305"): "imports only aes256-gcm96",
		strings.Replace(both, `"a"`, `"b"`, 1):                        "another key",
		strings.Replace(both, `"9":1`, `"8":1,"9":1`, 1):              "same versions",
		strings.Replace(both, "c2VjcmV0", "", 1):                      "not 32 bytes",
	} {
		if _, _, err := parseTransitKey([]byte(text)); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "c2Vj") {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

func FuzzParseTransitKey(f *testing.F) {
	f.Add([]byte(transitDescription + transitExport))
	f.Fuzz(func(t *testing.T, text []byte) {
		versions, _, err := parseTransitKey(text)
		if (err == nil) != (len(versions) > 0) { // without versions, the cluster would generate a key
			t.Fatalf("%d versions, and the error %v", len(versions), err)
		}
	})
}

func FuzzVerifyTransitKey(f *testing.F) {
	versions, _, err := parseTransitKey([]byte(transitDescription + transitExport))
	if err != nil {
		f.Fatal(err)
	}
	for _, sample := range []string{"", "vault:v9:", "vault:v9:AAAA", "vault:v9:?", "vault:v1:AAAA", "vault:v10:" + strings.Repeat("A", 40)} {
		f.Add(sample)
	}
	f.Fuzz(func(t *testing.T, sample string) {
		if verifyTransitKey(versions, sample) == nil {
			t.Fatal("the key has not encrypted this text")
		}
	})
}

func TestTransitImportNamesTheSettingsThatItDrops(t *testing.T) {
	for setting, want := range map[string]string{
		`"auto_rotate_period":2592000`: "rotation schedule KEY --every 720h", `"auto_rotate_period":3600`: "--every 24h", `"min_encryption_version":10`: "min_encryption_version, 10",
		`"auto_rotate_period":0,"min_encryption_version":0`: "",
	} {
		_, warnings, err := parseTransitKey([]byte(transitExport + strings.Replace(transitDescription, `"min_decryption_version":9`, setting, 1)))
		if got := strings.Join(warnings, "\n"); err != nil || !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("%s: got %q and %v, want %q", setting, got, err, want)
		}
	}
}
