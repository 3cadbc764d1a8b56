package vaultorigin_test

import (
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"warder/internal/vaultorigin"
)

var (
	credentialName = regexp.MustCompile(`^[a-z0-9]+(-[a-z0-9]+)*$`)
	fieldName      = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$`)
)

func FuzzDataComesBack(f *testing.F) {
	f.Add(`{}`)
	f.Add(`{"n": 1.50, "big": 12345678901234567890123, "yes": true, "no": null, "list": [1, "a"], "map": {"a": {}}, "text": "5432", "empty": "", "s": "<ü>\n"}`)
	f.Add(`{"a b": 1, "a_b": 2, "a?b": 3, "a_b_2": 4, ".dockerconfigjson": "x", "": 5, "密码": 6, "field": 7, "warder.vault": {"mount": "x"}, "` + strings.Repeat("k", 70) + `": 8}`)
	f.Fuzz(func(t *testing.T, text string) {
		var data map[string]json.RawMessage
		if json.Unmarshal([]byte(strings.ToValidUTF8(text, "?")), &data) != nil {
			return
		}
		fields, err := vaultorigin.Origin{Mount: "secret", Path: "app"}.Fields(data)
		if err != nil || len(vaultorigin.Values(fields)) != len(data) {
			t.Fatalf("got %q, %v", fields, err)
		}
		for name := range fields {
			if !fieldName.MatchString(name) {
				t.Errorf("a node refuses the field %q", name)
			}
		}
		if back, err := vaultorigin.Of(fields).Data(fields); err != nil || !maps.EqualFunc(back, data, vaultorigin.Equal) {
			t.Errorf("got back %s, %v", back, err)
		}
	})
}

func FuzzNames(f *testing.F) {
	for _, path := range []string{"prod/db", "密码/x", "-/-", strings.Repeat("a", 53) + "/b/" + strings.Repeat("c", 20)} {
		f.Add(path)
	}
	f.Fuzz(func(t *testing.T, path string) {
		folder := path[:strings.LastIndex(path, "/")+1]
		for _, name := range vaultorigin.Names("secret", path) {
			if len(name) > 63 || !credentialName.MatchString(name) || !strings.HasPrefix(name, vaultorigin.NamePrefix(folder)) {
				t.Errorf("a node refuses the name %q, or lists miss it", name)
			}
		}
	})
}

func TestNamesNeverChange(t *testing.T) {
	if got := vaultorigin.Names("secret", "Prod/my_db"); !slices.Equal(got, []string{"prod-my-db", "prod-my-db-3cce2162"}) {
		t.Errorf("got %q", got)
	}
}

func TestAChangedValueKeepsItsTypeIfItCan(t *testing.T) {
	origin := vaultorigin.Origin{Mount: "secret", Types: map[string]string{"a": "number", "b": "number", "c": "number", "d": "null"}}
	data, err := origin.Data(map[string]string{"a": "5433", "b": "0123", "c": "true", "d": "set", "new": "1"})
	if got, _ := json.Marshal(data); err != nil || string(got) != `{"a":5433,"b":"0123","c":"true","d":"set","new":"1"}` {
		t.Errorf("got %s, %v", got, err)
	}
}
