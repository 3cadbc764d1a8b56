// SPDX-License-Identifier: Apache-2.0

package secretfile_test

import (
	"maps"
	"strings"
	"testing"

	"warder/cli/internal/secretfile"
	"warder/internal/usertext"
)

func FuzzEditedFields(f *testing.F) {
	for _, value := range []string{
		"", "null", "0123", "it's \"one\" # <b>&amp;", "a\r\nb\r", "-----BEGIN-----\nAAAA\n\n  b\n-----END-----\n",
		"a\nb", "a \nb\n\n", "\x00\xff\xfe",
		"\u00a0\u2028\ufeff\u0085ü\U0001F511\ufffd\x7f", "a\n=======\n# b\n---\nc", "a: b\n", strings.Repeat("long ", 500),
	} {
		f.Add(value)
	}
	f.Fuzz(func(t *testing.T, value string) {
		_, _ = secretfile.ParseFields([]byte(value))
		text := secretfile.FormatField("true", value) + secretfile.FormatField("1.0", value)
		for _, saved := range []string{text, strings.ReplaceAll(text, "\n", "\r\n"), strings.ReplaceAll(text, "\n  \n", "\n\n")} {
			got, err := secretfile.ParseFields(usertext.Normalize([]byte(saved)))
			if err != nil || !maps.Equal(got, map[string]string{"true": value, "1.0": value}) {
				t.Errorf("%q is read as %q: %v", saved, got, err)
			}
		}
	})
}

func TestAnEditedValueIsStoredAsItLooks(t *testing.T) {
	for _, value := range []string{"null", "~", "0123", "1e3", "yes", "a#b", "postgres://a:b@c/d?e=f", "ENC[x]"} {
		if got, err := secretfile.ParseFields([]byte("a: " + value + "\n")); err != nil || got["a"] != value {
			t.Errorf("%s is read as %q: %v", value, got["a"], err)
		}
	}
	for _, text := range []string{
		"a: hunter2 #3", "a: #hunter2", "a:", "a: !hunter2", "a: !hunter2 b", "a: ! hunter2", "a: &hunter2 b", "a: *hunter2", "a: [hunter2]",
		"a: {hunter2}", "a: b\na: hunter2", "a=hunter2", "a: \"hunter2", "a=hunter2: b", "a: !!binary hunter2", "a: hunter2\n  b=c",
	} {
		if got, err := secretfile.ParseFields([]byte(text + "\n")); err == nil || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q is read as %q: %v", text, got, err)
		}
	}
}

func TestEditorRefusesLinesThatYAMLWouldJoin(t *testing.T) {
	for _, text := range []string{
		"key: \"-----BEGIN KEY-----\nAAAA\n-----END KEY-----\"\n", "key: 'one\n  two'\n", "key: one\n  two\n", "key: >\n  one\n  two\n",
	} {
		if fields, err := secretfile.ParseFields([]byte(text)); err == nil || !strings.Contains(err.Error(), "write | after the colon") {
			t.Errorf("%q: got %q, %v", text, fields, err)
		}
	}
}
