package broker_test

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"warder/daemon/exchange/fixmsg"
	"warder/daemon/exchange/wire"
)

// fixFrame adds the length and the checksum to a body, in which "|" is the separator.
func fixFrame(body string) []byte {
	return withFIXChecksum(fmt.Sprintf("8=FIX.4.4|9=%d|%s", len(body), body))
}

func withFIXChecksum(text string) []byte {
	frame, sum := []byte(strings.ReplaceAll(text, "|", "\x01")), 0
	for _, c := range frame {
		sum += int(c)
	}
	return fmt.Appendf(frame, "10=%03d\x01", sum%256)
}

func TestParseFIX(t *testing.T) {
	// From fix-api.md of github.com/binance/binance-spot-api-docs.
	const news = "8=FIX.4.4|9=0000113|35=B|49=SPOT|56=OE|34=4|52=20240924-21:07:35.773537|148=Your connection is about to be closed. Please reconnect.|"
	for frame, want := range map[string]string{
		string(withFIXChecksum(news)):                      strings.Replace(news[:len(news)-1], "9=0000113|", "", 1),
		string(fixFrame("35=A|95=10|96=a|10=000|b|98=0|")): "8=FIX.4.4|35=A|95=10|96=a\x0110=000\x01b|98=0",
		string(fixFrame("35=A|96=a=b|58=|")):               "8=FIX.4.4|35=A|96=a=b|58=",
	} {
		if m, err := fixmsg.Parse([]byte(frame)); err != nil || fixText(m) != want {
			t.Errorf("%q: got %q, %v", frame, fixText(m), err)
		}
	}
	for _, frame := range [][]byte{
		nil, fixFrame(""), fixFrame("34=1|35=0|"), fixFrame("35=0|038=1|"), fixFrame("35=0|+38=1|"), fixFrame("35=0|=1|"), fixFrame("35=0|38|"), fixFrame("35=0|10=1|"),
		fixFrame("35=0|4294967334=1|"), fixFrame("35=A|95=9|96=a|"), fixFrame("35=A|95=-1|96=a|"), fixFrame("35=A|95=1|96=ab|"), fixFrame("35=0"),
		withFIXChecksum("8=FIX.4.4|9=6|35=0|"), bytes.Replace(fixFrame("35=0|"), []byte("35=0"), []byte("35=1"), 1),
	} {
		if _, err := fixmsg.Parse(frame); !errors.Is(err, wire.ErrMalformed) {
			t.Errorf("%q: got %v", frame, err)
		}
	}
}

// FuzzFIX checks that an exchange gets exactly the fields that Warder has read, and that no message of either side causes a panic.
func FuzzFIX(f *testing.F) {
	names := []string{"binance", "coinbase-exchange", "coinbase-prime", "kraken", "deribit", "fix"}
	for _, row := range fixOrders() {
		f.Add(uint8(slices.Index(names, row[0])), row[1]+"|", "35=8|11=a|37=7|150=0|354=1|355=||") //nolint:gosec // a small index
	}
	cases := fixCases()
	f.Fuzz(func(t *testing.T, profile uint8, body, answer string) {
		_, _ = fixmsg.Parse([]byte(body))
		m, err := fixmsg.Parse(fixFrame(body))
		if err != nil {
			return
		}
		if again, err := fixmsg.Parse(m.Encode()); err != nil || !slices.Equal(again, m) {
			t.Fatalf("encoding changes the message: %v", err)
		}
		r, _ := newFIXRig(t, cases[names[int(profile)%len(names)]])
		for _, refusal := range r.Refusal(m, "no", fixNow) {
			if _, err := fixmsg.Parse(append(fixOf("8=FIX.4.4"), refusal...).Encode()); err != nil {
				t.Fatalf("the refusal is invalid: %v", err)
			}
		}
		if _, signed, err := r.sign(m); err == nil {
			isReplaced := func(f fixmsg.Field) bool { return f.Tag == 1128 || f.Tag == 553 || f.Tag == 9407 }
			if sent := r.Outgoing(signed); !slices.Equal(slices.DeleteFunc(sent, isReplaced), slices.DeleteFunc(m.Body(), isReplaced)) {
				t.Fatalf("the exchange gets %q", fixText(sent))
			}
			r.Expect(signed, 2)
		}
		if report, err := fixmsg.Parse(fixFrame(answer)); err == nil {
			r.Read(report)
			r.Read(report)
			r.Redact(report).Encode()
		}
	})
}

func BenchmarkFIXOrder(b *testing.B) {
	r := openFIX(b, "binance")
	order := fixFrame("35=D|34=2|49=BOT|52=" + fixTime + "|56=SPOT|11=a|38=5|40=2|44=10|54=1|55=LTCBNB|59=4|")
	report := fixFrame("35=8|34=2|49=SPOT|52=" + fixTime + "|56=BOT|11=a|14=0|17=144|32=0|37=76|38=5.0|39=0|40=2|44=10.0|54=1|55=LTCBNB|59=4|150=0|151=5|636=Y|")
	for b.Loop() {
		m, _ := fixmsg.Parse(order)
		_, signed, _ := r.sign(m)
		request := r.Expect(signed, 2)
		r.Outgoing(signed)
		m, _ = fixmsg.Parse(report)
		r.Read(m)
		r.Redact(m)
		signed.Placement(request.Answer())
	}
}
