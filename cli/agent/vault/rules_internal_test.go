package vault

import (
	"encoding/json"
	"io"
	"strings"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/ruletest"
)

func TestHowLongAChildTokenLasts(t *testing.T) {
	create := func(operation Operation, path, body string) (time.Duration, error) {
		return ChildTTL(&Request{Operation: operation, Path: path, body: io.NopCloser(strings.NewReader(body))})
	}
	ruletest.Equal(t, "its ttl", ruletest.Must(create(Write, "", `{"ttl":60,"explicit_max_ttl":90}`)), time.Minute)
	ruletest.Equal(t, "its maximum", ruletest.Must(create(Write, "", `{"ttl":90,"explicit_max_ttl":60}`)), time.Minute)
	ruletest.Refused(t, map[string]error{
		"a read":      ruletest.Err(create(Read, "", "")),
		"with a role": ruletest.Err(create(Write, "role", "")),
	})
}

func TestTheInnermostFolderChoosesTheNamespace(t *testing.T) {
	kv := &KV{Folders: map[string]string{"a/": "outer", "a/b/": "middle", "a/b/c/": "inner", "": "all"}}
	for range 20 { // the order of a map is random
		ruletest.Equal(t, "the namespace", kv.namespaceOf("a/b/c/key"), "inner")
		_, rest, _ := longestPrefix(map[string]int{"a": 1, "a/b": 2, "a/b/c": 3, "a/b/c/k": 4}, "a/b/c/key")
		ruletest.Equal(t, "the rest after the mount", rest, "key")
	}
}

func TestASecretsTTLChoosesItsRefreshIfItIsPositive(t *testing.T) {
	for text, want := range map[string]int{`60`: 60, `"2m"`: 120, `0`: defaultTTL, `"-1m"`: defaultTTL} {
		ruletest.Equal(t, text, refreshInterval(map[string]json.RawMessage{"ttl": []byte(text)}), want)
	}
}

func TestWhichVersionsOfATransitKeyAreUsable(t *testing.T) {
	versions := []*warderv1.KeyVersion{{Number: 1}, {Number: 2}, {Number: 3, State: warderv1.VersionState_VERSION_STATE_DESTROYED}}
	ruletest.Equal(
		t, "from the minimum on", transitKey{Key: &warderv1.Key{Versions: versions, MinVersion: 2}}.usableVersions(), versions[1:2],
	)
}
