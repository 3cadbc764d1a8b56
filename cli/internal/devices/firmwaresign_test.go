package devices

import (
	"os"
	"strings"
	"testing"

	"warder/internal/mcuboot"
)

func TestAdviceForImagesThatWarderDoesNotSign(t *testing.T) {
	for name, want := range map[string]string{"encrypted": "without --encrypt", "compressed": "without --compression", "big-endian": "without --endian big"} {
		data, err := os.ReadFile("../../../internal/mcuboot/testdata/" + name + ".bin")
		if err != nil {
			t.Fatal(err)
		}
		if _, err := mcuboot.Load(data); !strings.Contains(adviceForInput(err), want) {
			t.Errorf("%s: got %q, want %q", name, adviceForInput(err), want)
		}
	}
}
