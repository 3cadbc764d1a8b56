package vault

import (
	"encoding/json"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"warder/internal/vaultorigin"
)

func decodeObject(text string) (object map[string]json.RawMessage) {
	_ = json.Unmarshal([]byte(text), &object)
	return object
}

// TestMergePatch has the examples of RFC 7386, appendix A, in which both sides are objects.
func TestMergePatch(t *testing.T) {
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
	} {
		if got, _ := json.Marshal(mergePatch(decodeObject(example[0]), decodeObject(example[1]))); string(got) != example[2] {
			t.Errorf("%s with %s: got %s, want %s", example[0], example[1], got, example[2])
		}
	}
}

// FuzzWriteBody checks that a body is refused with status 400, or that a read would return its data, also after it is patched into another.
func FuzzWriteBody(f *testing.F) {
	f.Add(`{"data":{"a b":1,"c":{"d":null},"warder.vault":"x"},"options":{"cas":"3"}}`, `{"c":{"d":1,"e":[]}}`)
	f.Add(`{"data":{},"options":{"cas":-1}}`, `null`)
	f.Add(`{"data":"text"}`, `{}`)
	f.Fuzz(func(t *testing.T, body, stored string) {
		data, _, err := readKVBody(newRequest(httptest.NewRequest(http.MethodPut, "/v1/secret/data/a", strings.NewReader(body))))
		if err != nil {
			if StatusOf(err) != http.StatusBadRequest {
				t.Fatalf("status %d", StatusOf(err))
			}
			return
		}
		for _, want := range []map[string]json.RawMessage{data, mergePatch(decodeObject(stored), data)} {
			fields, err := kvPath{"shop", "secret", "a"}.fields(want)
			if err != nil {
				t.Fatal(err)
			}
			texts := map[string]string{}
			for _, field := range fields {
				texts[field.GetName()] = string(field.GetValue())
			}
			got, err := vaultorigin.Of(texts).Data(texts)
			if err != nil || !maps.EqualFunc(got, want, vaultorigin.Equal) {
				t.Fatalf("got %s and %v, want %s", got, err, want)
			}
		}
	})
}
