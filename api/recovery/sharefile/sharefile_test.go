package sharefile_test

import (
	"bytes"
	"errors"
	"fmt"
	"image/png"
	"slices"
	"strings"
	"testing"

	"filippo.io/age"
	"filippo.io/age/plugin"
	"github.com/makiuchi-d/gozxing"
	"github.com/makiuchi-d/gozxing/qrcode"
	"github.com/rogpeppe/go-internal/testscript"

	"warder/api/recovery"
	"warder/api/recovery/sharefile"
	"warder/internal/testkit/usertexttest"
)

const pluginPIN = "123456"

// TestMain puts this test binary into $PATH as an age plugin.
func TestMain(m *testing.M) { testscript.Main(m, map[string]func(){"age-plugin-test": runPlugin}) }

// runPlugin imitates a hardware key: it has an X25519 key, and asks for a PIN before it decrypts.
func runPlugin() {
	p, err := plugin.New("test")
	if err != nil {
		panic(err)
	}
	p.HandleRecipient(func(data []byte) (age.Recipient, error) { return age.ParseX25519Recipient(string(data)) })
	p.HandleIdentity(func(data []byte) (age.Identity, error) {
		key, err := age.ParseX25519Identity(string(data))
		return identityWithPIN{key, p}, err
	})
	p.Main()
}

type identityWithPIN struct {
	key    age.Identity
	plugin *plugin.Plugin
}

func (i identityWithPIN) Unwrap(stanzas []*age.Stanza) ([]byte, error) {
	if pin, err := i.plugin.RequestValue("PIN", true); err != nil || pin != pluginPIN {
		return nil, errors.New("wrong PIN")
	}
	return i.key.Unwrap(stanzas)
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// testShare returns the same share in every run.
func testShare(t testing.TB) recovery.Share {
	key, err := recovery.ParseKey([]byte("thirty-two bytes for a test key."))
	must(t, err)
	shares, err := recovery.Split(key, 1, 1)
	must(t, err)
	return shares[0]
}

func checkContainsTestShare(t *testing.T, file []byte, identities []age.Identity) {
	t.Helper()
	shares, err := sharefile.Parse(file, identities)
	if err != nil || len(shares) != 1 || !slices.Equal(shares[0].Words(), testShare(t).Words()) {
		t.Errorf("got %d shares, %v; want the test share", len(shares), err)
	}
}

func TestAnotherLibraryReadsTheQRCode(t *testing.T) {
	file, err := sharefile.QRCode(testShare(t))
	must(t, err)
	image, err := png.Decode(bytes.NewReader(file))
	must(t, err)
	bitmap, err := gozxing.NewBinaryBitmapFromImage(image)
	must(t, err)
	scanned, err := qrcode.NewQRCodeReader().Decode(bitmap, nil)
	must(t, err)
	checkContainsTestShare(t, []byte(scanned.GetText()), nil)
}

func TestOnlyTheHolderDecryptsAShare(t *testing.T) {
	classic, err := age.GenerateX25519Identity()
	must(t, err)
	hybrid, err := age.GenerateHybridIdentity()
	must(t, err)
	stranger, err := age.GenerateX25519Identity()
	must(t, err)
	ui := &plugin.ClientUI{RequestValue: func(string, string, bool) (string, error) { return pluginPIN, nil }}
	for name, c := range map[string]struct{ recipient, identity string }{
		"X25519":       {classic.Recipient().String(), classic.String()},
		"post-quantum": {hybrid.Recipient().String(), hybrid.String()},
		"plugin":       {plugin.EncodeRecipient("test", []byte(classic.Recipient().String())), plugin.EncodeIdentity("test", []byte(classic.String()))},
	} {
		t.Run(name, func(t *testing.T) {
			recipient, err := sharefile.ParseRecipient(c.recipient, ui)
			must(t, err)
			file, err := sharefile.Encrypt(sharefile.Text(testShare(t), "prod", "alice"), recipient)
			must(t, err)
			if _, err := sharefile.Parse(file, []age.Identity{stranger}); !errors.Is(err, sharefile.ErrNoIdentity) {
				t.Errorf("with another identity: got %v; want %v", err, sharefile.ErrNoIdentity)
			}
			identities, err := sharefile.ParseIdentities([]byte("# comment\r\n"+c.identity+"\r\n"), ui)
			must(t, err)
			checkContainsTestShare(t, file, identities)
		})
	}
}

func FuzzParse(f *testing.F) {
	identity, err := age.GenerateX25519Identity()
	must(f, err)
	text := sharefile.Text(testShare(f), "prod", "alice")
	encrypted, err := sharefile.Encrypt(text, identity.Recipient())
	must(f, err)
	f.Add(text)
	f.Add(encrypted)
	f.Add([]byte(identity.String()))
	f.Fuzz(func(t *testing.T, file []byte) {
		if shares, err := sharefile.Parse(file, []age.Identity{identity}); (err == nil) != (len(shares) > 0) {
			t.Errorf("got %d shares and error %v", len(shares), err)
		}
		if identities, err := sharefile.ParseIdentities(file, nil); err != nil && len(identities) > 0 {
			t.Errorf("got identities and error %v", err)
		}
	})
}

func TestSharesAsHoldersSaveThem(t *testing.T) {
	share := testShare(t)
	identity, err := age.GenerateX25519Identity()
	must(t, err)
	page := sharefile.Text(share, "prod", "ann")
	encrypted, err := sharefile.Encrypt(page, identity.Recipient())
	must(t, err)
	texts := []string{string(page), string(encrypted), strings.Join(share.Words(), ",")}
	for _, format := range []string{"%d) %s\n", "%d.%s ", "(%d) %s; ", "%02d: %s\n", "- %[2]s\n", "%d\t\"%s\"\n"} {
		text := ""
		for i, word := range share.Words() {
			text += fmt.Sprintf(format, i+1, word)
		}
		texts = append(texts, text)
	}
	for _, text := range texts {
		for name, saved := range usertexttest.Saved(text) {
			got, err := sharefile.Parse(saved, []age.Identity{identity})
			if err != nil || len(got) != 1 || !slices.Equal(got[0].Words(), share.Words()) {
				t.Errorf("%.20q, %s: got %d shares, %v", text, name, len(got), err)
			}
		}
	}
}
