package devices

import (
	"strings"
	"testing"

	"warder/cli/devicekey"
)

func FuzzInventory(f *testing.F) {
	f.Add("sep=;\nSerial;Name;labels;Site\n\"=\"\"007\"\"\";a;b=c d=e;\"x\ny\"\n1E+14;;;;z\n")
	f.Add("Batch 7\n\nid,site\n1,K\xf6ln\nsite,id\nx,2\nTotal,2\n")
	f.Fuzz(func(t *testing.T, text string) {
		file, _ := parseInventory([]byte(text), "", keepAll)
		ids := map[string]bool{}
		for _, r := range file.rows {
			id := strings.ToLower(r.entry.GetId())
			if r.problem == "" && (id != "" && ids[id] || len(id) > 4*maxCell) || r.line < 2 {
				t.Errorf("line %d is accepted: %v", r.line, r.entry)
			}
			ids[id] = true
		}
	})
}

func FuzzKeyNames(f *testing.F) {
	f.Add("pkcs11:token=a;id=%01?pin-source=file:pin")
	f.Add("-----BEGIN TSS2 PRIVATE KEY-----\nMBsGBmeBBQoBA6ADAQH/AgRAAAABBAIAAAQCAAA=\n-----END TSS2 PRIVATE KEY-----\n")
	f.Fuzz(func(t *testing.T, text string) {
		_, _ = devicekey.ParseTPMKey("", []byte(text))
		if !strings.Contains(text, "module-path") { // the test must load no library
			if _, err := devicekey.OpenURI(text); err == nil {
				t.Error("a URI without a module is accepted")
			}
		}
	})
}
