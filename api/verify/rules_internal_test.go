package verify

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/ruletest"
)

func TestWhichNamesOfLogsAreValid(t *testing.T) {
	name := Origin{Node: "a", Log: [8]byte{0xab}}.String()
	parse := func(text string) error { return ruletest.Err(ParseOrigin(text)) }
	ruletest.Accepted(t, map[string]error{"a node's log": parse(name)})
	ruletest.Refused(t, map[string]error{
		"no prefix":         parse("a/ab00000000000000"),
		"a short ID":        parse(strings.TrimSuffix(name, "00")),
		"upper case":        parse(strings.Replace(name, "ab00", "AB00", 1)),
		"no name of a node": parse(Origin{Node: "a b"}.String()),
	})
}

func TestOnlyRefusalsOfStrangersAreCombined(t *testing.T) {
	now := time.Unix(10_000, 0)
	check := func(change func(*Record)) error {
		return checkCombinedRefusals(ruletest.With(Record{Time: now, First: now, Count: 2, Decision: Deny}, change))
	}
	ruletest.Accepted(t, map[string]error{"two refusals": check(nil)})
	ruletest.Refused(t, map[string]error{
		"permitted requests":           check(func(r *Record) { r.Decision = Allow }),
		"a known caller":               check(func(r *Record) { r.Principal = "operator:a/ann" }),
		"the first is after the last":  check(func(r *Record) { r.First = now.Add(time.Second) }),
		"a first time without a count": check(func(r *Record) { r.Count = 0 }),
	})
}

func TestWhichKeysOfWitnessesAreValid(t *testing.T) {
	encode := func(name string, kind byte, size int) string {
		key := append([]byte{kind}, make([]byte, size)...)
		hash := sha256.Sum256(append([]byte(name+"\n"), key...))
		return fmt.Sprintf("%s+%x+%s", name, hash[:4], base64.StdEncoding.EncodeToString(key))
	}
	parse := func(text string) error { return ruletest.Err(ParseWitness(text)) }
	ruletest.Accepted(t, map[string]error{"a key for cosignatures": parse(encode("w", 4, 32))})
	ruletest.Refused(t, map[string]error{
		"no name":                    parse(encode("", 4, 32)),
		"a space":                    parse(encode("a b", 4, 32)),
		"a control character":        parse(encode("a\tb", 4, 32)),
		"a key for plain signatures": parse(encode("w", 1, 32)),
		"a short key":                parse(encode("w", 4, 31)),
		"the ID of another name":     parse("x" + encode("w", 4, 32)),
	})
}

func TestACosignatureNeedsATimeThatFitsAnInt64(t *testing.T) {
	key := ed25519.NewKeyFromSeed(make([]byte, 32))
	witness := cosignatureVerifier{key: key.Public().(ed25519.PublicKey)}
	verifies := func(seconds uint64) bool {
		signature := ed25519.Sign(key, fmt.Appendf(nil, "cosignature/v1\ntime %d\nnote", seconds))
		return witness.Verify([]byte("note"), append(binary.BigEndian.AppendUint64(nil, seconds), signature...))
	}
	ruletest.True(t, map[string]bool{"the latest time": verifies(math.MaxInt64)})
	ruletest.False(t, map[string]bool{"a later one": verifies(math.MaxInt64 + 1), "no time": witness.Verify([]byte("note"), []byte{1})})
}
