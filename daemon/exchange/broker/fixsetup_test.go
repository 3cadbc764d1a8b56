package broker_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/fixmsg"
	"warder/daemon/exchange/fixsession"
	"warder/daemon/exchange/secretfield"
)

var fixNow = time.Date(2024, 6, 27, 11, 17, 25, 223e6, time.UTC)

const (
	fixTime = "20240627-11:17:25.223"
	// binanceFIXKey is the example in fix-api.md of github.com/binance/binance-spot-api-docs.
	binanceFIXKey = "-----BEGIN PRIVATE KEY-----\nMC4CAQAwBQYDK2VwBCIEIIJEYWtGBrhACmb9Dvy+qa8WEf0lQOl1s4CLIAB9m89u\n-----END PRIVATE KEY-----\n"
)

// fixOf parses fields that are separated by "|".
func fixOf(text string) (m fixmsg.Message) {
	for field := range strings.SplitSeq(text, "|") {
		name, value, _ := strings.Cut(field, "=")
		tag, _ := strconv.Atoi(name)
		m = append(m, fixmsg.Field{Tag: tag, Value: value})
	}
	return m
}

func fixText(m fixmsg.Message) string {
	var fields []string
	for _, f := range m {
		fields = append(fields, fmt.Sprintf("%d=%s", f.Tag, f.Value))
	}
	return strings.Join(fields, "|")
}

// fixCase is a Logon that is signed with a lease, and the Logon that the exchange must get for it.
type fixCase struct {
	profile, address  string
	lease, credential map[string]string
	logon             string
	want              string // a regular expression
}

// fixRig is a session with its keys.
type fixRig struct {
	*fixsession.Session
	t                 testing.TB
	lease, credential *secretfield.Fields
	seq               int
}

func newFIXRig(t testing.TB, c fixCase) (*fixRig, error) {
	t.Helper()
	registry, err := catalog.Builtin()
	if err != nil {
		t.Fatal(err)
	}
	p, err := registry.Get(c.profile)
	if err != nil {
		t.Fatal(err)
	}
	decode := func(decode func(map[string][]byte) (*secretfield.Fields, error), texts map[string]string) *secretfield.Fields {
		values := map[string][]byte{}
		for name, text := range texts {
			values[name] = []byte(text)
		}
		fields, err := decode(values)
		if err != nil {
			t.Fatal(err)
		}
		return fields
	}
	r := &fixRig{t: t, lease: decode(p.DecodeLeaseFields, c.lease), credential: decode(p.DecodeFields, c.credential), seq: 1}
	r.Session, err = fixsession.New(p, c.address, fixOf(c.logon))
	return r, err
}

// logOn takes the Logon through the steps of the order path.
func (r *fixRig) logOn(seq int, reset bool, now time.Time) (address string, logon fixmsg.Message, err error) {
	call, err := r.ParseLogon()
	if err != nil {
		return "", nil, err
	}
	leased, err := call.Verify(r.lease, now)
	if err == nil {
		leased, err = r.RealLogon(leased, seq, reset, now)
	}
	if err != nil {
		return "", nil, err
	}
	signed, err := leased.Resign(r.credential, now)
	if err != nil {
		return "", nil, err
	}
	return r.Open(&signed)
}

// openFIX returns a session that has logged on.
func openFIX(t testing.TB, name string) *fixRig {
	t.Helper()
	r, err := newFIXRig(t, fixCases()[name])
	if err == nil {
		_, _, err = r.logOn(1, true, fixNow)
	}
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// sign takes an application message through the steps of the order path.
func (r *fixRig) sign(m fixmsg.Message) (*broker.Call, *broker.Signed, error) {
	call, err := r.Parse(m)
	if err != nil {
		return nil, nil, err
	}
	leased, err := call.Verify(r.lease, fixNow)
	if err != nil {
		return nil, nil, err
	}
	signed, err := leased.Resign(r.credential, fixNow)
	return call, &signed, err
}
