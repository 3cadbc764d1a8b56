package vaultorigin_test

import (
	"encoding/json"
	"maps"
	"slices"
	"testing"

	"warder/internal/vaultorigin"
)

// patched stores the data of a secret, and returns what a client reads after a patch.
func patched(t *testing.T, stored, patch string) (data string, given []string, _ error) {
	t.Helper()
	var object map[string]json.RawMessage
	_ = json.Unmarshal([]byte(stored), &object) // other JSON stands for an empty secret
	fields, err := vaultorigin.Origin{Mount: "secret", Path: "a"}.Fields(object)
	if err != nil || vaultorigin.CheckData(object) != nil {
		return "", nil, err
	}
	read := func(field string) string { return fields[field] }
	set, removed, err := vaultorigin.Of(fields).Patch(slices.Collect(maps.Keys(fields)), read, []byte(patch))
	if err != nil {
		return "", nil, err
	}
	maps.DeleteFunc(fields, func(field, _ string) bool { return slices.Contains(removed, field) })
	maps.Copy(fields, set)
	object, err = vaultorigin.Of(fields).Data(fields)
	if err != nil || len(object) != len(fields)-1 {
		t.Fatalf("no client can read %q: %v", fields, err)
	}
	text, err := json.Marshal(object)
	return string(text), slices.Sorted(maps.Keys(set)), err
}

// TestPatch begins with the examples of RFC 7386, appendix A, in which both sides are objects.
func TestPatch(t *testing.T) {
	for _, example := range [][3]string{
		{`{"a":"b"}`, `{"a":"c"}`, `{"a":"c"}`},
		{`{"a":"b"}`, `{"b":"c"}`, `{"a":"b","b":"c"}`},
		{`{"a":"b"}`, `{"a":null}`, `{}`},
		{`{"a":"b","b":"c"}`, `{"a":null}`, `{"b":"c"}`},
		{`{"a":["b"]}`, `{"a":"c"}`, `{"a":"c"}`},
		{`{"a":"c"}`, `{"a":["b"]}`, `{"a":["b"]}`},
		{`{"a":{"b":"c"}}`, `{"a":{"b":"d","c":null}}`, `{"a":{"b":"d"}}`},
		{`{"a":[{"b":"c"}]}`, `{"a":[1]}`, `{"a":[1]}`},
		{`{"e":null}`, `{"a":1}`, `{"a":1,"e":null}`},
		{`{}`, `{"a":{"bb":{"ccc":null}}}`, `{"a":{"bb":{}}}`},

		{`{"a":1}`, `{"a":"1","none":null}`, `{"a":"1"}`},
		{`{"a":"{\"b\":1}"}`, `{"a":{"c":2}}`, `{"a":{"c":2}}`},
		{`{"a b":1}`, `{"a_b":2}`, `{"a b":1,"a_b":2}`},
		{`{"a b":1}`, `{"a b":null,"a_b":2}`, `{"a_b":2}`},
		{`{"a":1}`, `{"warder.vault":"x"}`, `{"a":1,"warder.vault":"x"}`},
	} {
		if got, _, err := patched(t, example[0], example[1]); got != example[2] {
			t.Errorf("%s with %s: got %s and %v, want %s", example[0], example[1], got, err, example[2])
		}
	}
	if _, given, _ := patched(t, `{"a":1,"b":2}`, `{"b":3}`); !slices.Equal(given, []string{"b", vaultorigin.Field}) {
		t.Errorf("the patch gives the fields %q", given)
	}
}

// FuzzPatch checks that a patch is refused, or that a client can read each key of its result.
func FuzzPatch(f *testing.F) {
	f.Add(`{"c":{"d":1,"e":[]},"a_b":2}`, `{"a b":1,"c":{"d":null},"warder.vault":"x"}`)
	f.Add(`null`, `"text"`)
	f.Fuzz(func(t *testing.T, stored, patch string) { _, _, _ = patched(t, stored, patch) })
}
