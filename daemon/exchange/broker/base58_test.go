package broker_test

import (
	"errors"
	"strings"
	"testing"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/secretfield"
)

// The first two texts are 32 bytes of which the last ones are 0 and 255. The others have another length or invalid characters.
func TestSeedsInBase58(t *testing.T) {
	p, err := broker.Load([]byte(strings.Replace(small, "secret: ", "seed: seed base58, secret: ", 1)))
	if err != nil {
		t.Fatal(err)
	}
	zeros := strings.Repeat("1", 32)
	for text, valid := range map[string]bool{
		zeros: true, strings.Repeat("1", 31) + "5Q": true, "ed25519:" + zeros: true,
		zeros[1:]: false, zeros + "1": false, "0" + zeros[1:]: false, strings.Repeat("z", 44): false, "1" + strings.Repeat("1", 31) + "5Q": false,
	} {
		_, err := p.DecodeFields(map[string][]byte{"api_key": []byte("k"), "secret": []byte("AAAA"), "seed": []byte(text)})
		if valid != (err == nil) || err != nil && !errors.Is(err, secretfield.ErrInvalid) {
			t.Errorf("%s: got %v; want valid: %v", text, err, valid)
		}
	}
}
