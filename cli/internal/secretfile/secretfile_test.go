package secretfile_test

import (
	"fmt"
	"strings"
	"testing"

	"warder/cli/internal/secretfile"
	"warder/internal/usertext"
)

func describe(entries []secretfile.Entry) (text string) {
	for _, e := range entries {
		text += fmt.Sprintf("%d %s=%q; ", e.Line, strings.Join(e.Path, "/"), e.Value)
	}
	return text
}

func TestParse(t *testing.T) {
	long := strings.Repeat("x", 80) // kubectl and PyYAML wrap such a line
	for _, c := range []struct{ fileType, text, want string }{
		{"env", "# note\n\nA=1\nexport B = two words  # note\nC=\nD= # note\nE=#ff0", `3 A="1"; 4 B="two words"; 5 C=""; 6 D=""; 7 E="#ff0"; `},
		{"env", "A=pa$$w0rd#1\nB='${HOME} \\n'\nC=\"a\\n\\\"\\${b} \\\\d\" # note\nD=a=b\n", `1 A="pa$$w0rd#1"; 2 B="${HOME} \\n"; 3 C="a\n\"${b} \\d"; 4 D="a=b"; `},
		{"env", "KEY=\"one\ntwo\"\nNEXT='three\n# four'\nKEY=again", `1 KEY="one\ntwo"; 3 NEXT="three\n# four"; 5 KEY="again"; `},
		{"json", "{\"a\": 1e3,\n\t\"b\": {\"c\": \"\\ud83d\\udd11\\/\", \"d\": {}, \"e\": null}, \"a\": true}", `1 a="1e3"; 2 b/c="🔑/"; 2 b/e=""; 2 a="true"; `},
		{"yaml", "a: " + long + "\n  b\nc: 'one\n\n  two'\nd: \"x\\\n  y\"\ne: 'it''s' # note\n",
			`1 a="` + long + ` b"; 3 c="one\ntwo"; 6 d="xy"; 8 e="it's"; `},
		{"yaml", "a: 0123\nb:\n  c: no\n  d:\n  e: |\n    one\n    two\nf: !!binary /wA=\ng: 2026-01-31", `1 a="0123"; 3 b/c="no"; 4 b/d=""; 5 b/e="one\ntwo\n"; 8 f="\xff\x00"; 9 g="2026-01-31"; `},
	} {
		if entries, err := secretfile.Parse(c.fileType, []byte(c.text)); err != nil || describe(entries) != c.want {
			t.Errorf("%q:\n got %s, %v\nwant %s", c.text, describe(entries), err, c.want)
		}
	}
}

func TestErrorsNameTheLineAndNoValue(t *testing.T) {
	for _, c := range []struct{ fileType, text, want string }{
		{"env", "A=1\ns3cr3t\n", "line 2: expected NAME=VALUE"},
		{"env", "A=1\nB=\"s3cr3t\n", "line 2: B: the closing quote is missing"},
		{"env", "A='s3cr3t's'", "line 1: A: text follows"},
		{"env", "A=s3cr3t${B}", "refers to a variable"},
		{"env", `A="s3cr3t\\${B}"`, "refers to a variable"},
		{"env", `A="C:\new\s3cr3t"`, "a backslash in double quotes"},
		{"env", "A=`s3cr3t`", "backticks"},
		{"env", "A=MIIEvQIBADANBgkqhkiG\ns3cr3t==\n", "line 2: looks like the end"},
		{"json", "{\n\"a\": \"s3cr3t\\ud800\"}", "line 2: a text is not valid Unicode"},
		{"yaml", "a: \"-----BEGIN KEY-----\ns3cr3t\n-----END KEY-----\"\n", "line 1: YAML would join the lines"},
		{"yaml", "a:\n  b: '-----BEGIN KEY-----\n    s3cr3t'\n", "line 2: YAML would join the lines"},
		{"yaml", "a:\n  -----BEGIN KEY-----\n  s3cr3t\n", "line 1: YAML would join the lines"},
		{"yaml", "a: {s3cr3t}", "line 1: a key has no value"},
		{"yaml", "a: #s3cr3t\nb: 1", "line 1: a key has no value"},
		{"json", "{\n\"a\": s3cr3t}", "line 2: invalid JSON"},
		{"json", "", "line 1: invalid JSON"},
		{"json", `{"a": ["s3cr3t"]}`, `"a" is a list`},
		{"json", `"s3cr3t"`, "keys with values"},
		{"json", strings.Repeat(`{"a":`, 17) + "1" + strings.Repeat("}", 17), "16 deep"},
		{"yaml", "a: 1\nb: *s3cr3t", "invalid YAML"},
		{"yaml", "a: 1\nb: !s3cr3t", "line 2: anchors, aliases and tags"},
		{"yaml", "a: &s3cr3t", "line 1: anchors, aliases and tags"},
		{"yaml", "a: [s3cr3t]", `"a" is a list`},
		{"env", "A=ENC[AES256_GCM,data:s3cr3t,type:str]\nsops_mac=ENC[AES256_GCM,data:x,type:str]\n", "sops decrypt"},
		{"yaml", "a: ENC[AES256_GCM,data:s3cr3t]\nsops:\n    age:\n        - recipient: x\n    mac: ENC[AES256_GCM,data:x]\n", "sops decrypt"},
		{"json", `{"a": "ENC[AES256_GCM,data:s3cr3t]", "sops": {"mac": "ENC[AES256_GCM,data:x]"}}`, "sops decrypt"},
		{"yaml", "a: 1\n---\nb: s3cr3t", "more than one"},
	} {
		if _, err := secretfile.Parse(c.fileType, []byte(c.text)); err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "s3cr3t") {
			t.Errorf("%q: got %v, want %q", c.text, err, c.want)
		}
	}
}

func TestUnwrap(t *testing.T) {
	const answer = `{"request_id": "1", "lease_id": "", "lease_duration": 0, "renewable": false, "warnings": null, "data": %s}`
	for _, c := range []struct{ fileType, text, want string }{
		{"json", fmt.Sprintf(answer, `{"data": {"user": "ann"}, "metadata": {"custom_metadata": null, "version": 3}}`), `1 user="ann"; `},
		{"json", fmt.Sprintf(answer, `{"data": "x", "user": "ann"}`), `1 data="x"; 1 user="ann"; `},
		{"yaml", "apiVersion: v1\nkind: Secret\nmetadata: {name: db}\ndata:\n  a: YQ==\n  b: YQ==\nstringData:\n  b: YQ==\n", `db5 a="a"; 8 b="YQ=="; `},
		{"yaml", "kind: Secret\ndata:\n  a: YQ==\n", `1 kind="Secret"; 3 data/a="YQ=="; `},
	} {
		entries, err := secretfile.Parse(c.fileType, []byte(c.text))
		got, unwrapErr := secretfile.Unwrap(entries)
		if err != nil || unwrapErr != nil || got.Name+describe(got.Entries) != c.want {
			t.Errorf("%q:\n got %s%s, %v, %v\nwant %s", c.text, got.Name, describe(got.Entries), err, unwrapErr, c.want)
		}
	}
}

func TestWhatOtherToolsWouldReadDifferently(t *testing.T) {
	for value, want := range map[string]bool{
		`postgres://app:$DB_PASSWORD@db/shop`: true, `"$(cat key)"`: true, `$(cat key)`: true, `"\$(cat key)"`: false, `x$Y7z`: false,
		`$a`: true, `"x:$a/y"`: true, `$HOME/bin`: true, `'$a'`: false, `"\$a"`: false, `pa$$w0rd`: false, `$2b$12$abc`: false, `x # $a`: false,
	} {
		if entries, err := secretfile.Parse("env", []byte("a=1\nb="+value)); (err != nil) != want {
			t.Errorf("reading %s: got %+v, %v; want a refusal: %t", value, entries, err, want)
		}
	}
	for value, want := range map[string]bool{`it's $5`: true, `it's "x"`: true, `${A}`: true, `a\\b`: true, `it's`: false, `$5 "x" \n`: false} {
		if secretfile.IsAmbiguousInEnv(value) != want {
			t.Errorf("writing %s: want a warning: %t", value, want)
		}
	}
}

// FuzzFiles parses any text, and checks that it comes back unchanged as the value in a file of each type.
func FuzzFiles(f *testing.F) {
	for _, seed := range []string{"", "a=1", `{"a":{"b":1}}`, "a: b", "it's \"${x}\"\r\n\\n`", "\xff\x00", " null\n", "\uFEFF\u2028", "sops:\n  mac: ENC[AES256_GCM,data:x]"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, value string) {
		for _, fileType := range []string{secretfile.Env, secretfile.JSON, secretfile.YAML} {
			parsed, _ := secretfile.Parse(fileType, []byte(value))
			secretfile.Unwrap(parsed)
			text, err := secretfile.Format(fileType, []secretfile.Entry{{Path: []string{"a"}, Value: value}, {Path: []string{"b"}, Value: "last"}})
			if err != nil && fileType != secretfile.YAML && usertext.Check([]byte(value)) != nil {
				continue
			}
			if fileType == secretfile.Env && strings.Contains(value, "\r") {
				if err == nil {
					t.Fatalf("the shell would read another value from %q", text)
				}
				continue
			}
			entries, parseErr := secretfile.Parse(fileType, usertext.Normalize(text))
			if err != nil || parseErr != nil || len(entries) != 2 || entries[0].Value != value || entries[1].Value != "last" {
				t.Fatalf("%q became %q, and then %s; %v, %v", value, text, describe(entries), err, parseErr)
			}
		}
	})
}

func TestFilesOfOtherTools(t *testing.T) {
	const aws = `{"ARN": "arn:aws:secretsmanager:a", "Name": "db", "VersionStages": ["AWSCURRENT"], `
	const secret = "apiVersion: v1\nkind: Secret\nmetadata:\n  ownerReferences:\n  - kind: ExternalSecret\n"
	for _, c := range []struct{ fileType, text, want string }{
		{"env", "A=1\nPASSWORD=\"encrypted:BDqs3cr3t==\"", `line 2: "PASSWORD" has no usable value: dotenvx`},
		{"env", "A=op://prod/s3cr3t/password", "op inject"},
		{"yaml", "a: ENC[PKCS7,s3cr3t]", "import the decrypted file"},
		{"yaml", "apiVersion: bitnami.com/v1alpha1\nkind: SealedSecret\nspec:\n  encryptedData:\n    a: s3cr3t", "only encrypted values"},
		{"yaml", "apiVersion: v1\nkind: List\nitems:\n- a: s3cr3t", "a list of Kubernetes objects"},
		{"yaml", secret + "data:\n  a: b25l", `7 a="one"; `},
		{"yaml", secret + "stringData:\n  a: [s3cr3t]", `"a" is a list`},
		{"json", `{"apiVersion": "v1", "kind": "Secret", "metadata": {"finalizers": [[], {}]}, "data": {"a": "b25l"}}`, `1 a="one"; `},
		{"json", aws + `"SecretString": "{\"user\": \"ann\",\n\"port\": 5432}"}`, `1 user="ann"; 1 port="5432"; `},
		{"json", aws + `"SecretString": "{one"}`, `1 value="{one"; `},
		{"json", aws + `"SecretBinary": "/wA="}`, `1 value="\xff\x00"; `},
		{"json", `{"request_id": "1", "lease_duration": 0, "warnings": ["old"], "data": {"a": "one"}}`, `1 a="one"; `},
		{"json", `{"secrets": [{"secretKey": "A", "secretValue": "s3cr3t"}], "imports": []}`, "infisical export"},
		{"json", `[{"key": "A", "workspace": "1", "value": "s3cr3t"}]`, "infisical export"},
		{"yaml", "a:\n\tb: s3cr3t", "line 2: YAML allows no tab"},
		{"json", "{\n// s3cr3t\n}", "line 2: invalid JSON: it allows no comments"},
		{"json", "# s3cr3t\n{}", "line 1: invalid JSON: it allows no comments"},
		{"json", `{"a": "s3cr3t",}`, "check quotes, commas"},
		{"yaml", "a:\u00a0s3cr3t\nb: two", "line 1: a no-break space (U+00A0)"},
		{"yaml", "a:\n\u00a0\u00a0b: s3cr3t", "line 2: a no-break space (U+00A0)"},
		{"yaml", "a: |\n  one\u00a0two: three", `1 a="one\u00a0two: three"; `},
	} {
		entries, err := secretfile.Parse(c.fileType, []byte(c.text))
		var file secretfile.Unwrapped
		if err == nil {
			file, err = secretfile.Unwrap(entries)
		}
		if err == nil && describe(file.Entries) != c.want {
			t.Errorf("%q:\n got %s\nwant %s", c.text, describe(file.Entries), c.want)
		}
		if err != nil && (!strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "s3cr3t")) {
			t.Errorf("%q:\n got %v\nwant %s", c.text, err, c.want)
		}
	}
}

func TestFormsThatDockerReads(t *testing.T) {
	for _, c := range []struct{ fileType, value, want string }{
		{"env", "postgres://ann:pw@db/shop", "A=postgres://ann:pw@db/shop\n"},
		{"env", "red tulip", "A='red tulip'\n"},
		{"docker", ` it's "$A" # \n `, `A= it's "$A" # \n ` + "\n"},
		{"docker", "one\ntwo", ""},
	} {
		text, err := secretfile.Format(c.fileType, []secretfile.Entry{{Path: []string{"A"}, Value: c.value}})
		if string(text) != c.want || (err != nil) != (c.want == "") {
			t.Errorf("%s %q: got %q, %v; want %q", c.fileType, c.value, text, err, c.want)
		}
	}
}
