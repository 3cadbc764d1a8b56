package apply

import (
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	warderv1 "warder/api/warder/v1"
)

// FuzzFile checks that an export writes each valid file so that it means the same.
func FuzzFile(f *testing.F) {
	f.Add("a/operators/b.yaml", "groups: [b, a, 'null', 007]\nstate: disabled")
	f.Add("_con/policies/_nul.cedar", "permit (principal, action, resource); // ü\n\n")
	f.Add("a/limits/b.workload.a.c.yaml", "symbols: ['*/USDT', X]\nmax_position: 01.50\nrates: [{kind: value-per-day, limit: 5}]\nsymbol_limits: [{symbol: X, min_price: 0.10}]\ndead_man: 90s")
	f.Add("a/issuers/b.yaml", "preset: jwt\nidentity: workload:c\nsingle_use: false\nkeys: \"\\n\\t{\\r\\n}\"\nconditions: [{claim: '~', values: ['', ' a: #', \"a\\n \\n\"]}]")
	f.Add("a/device-profiles/b.yaml", "{ca: c, subject: 'CN={name}', lifetime: 1d12h, server: true}")
	f.Add("a/device-profiles/b.yaml", "{ca: c, subject: 'CN={name}', services: {dns: ['*.a'], networks: [10.0.0.1], default_lifetime: 1h}}")
	f.Add("a/links/b.operator.a.c.yaml", "account: &a [*a]")
	f.Add("a/workloads/b.yaml", "links: {k8s: {account: system:serviceaccount:a:b, audiences: ['https://a', 'null']}, ci: {account: a}}")
	f.Add("a/workloads/b.yaml", "groups: [a]\nlinks: {k8s: system:serviceaccount:a:b, 'null': '~', 007: 1e3}")
	f.Fuzz(func(t *testing.T, file, text string) {
		r, ok := parsePath(file)
		if !ok {
			return
		}
		if again, ok := parsePath(r.path()); !ok || again != r {
			t.Fatalf("%s has the path %s, which names %s", r, r.path(), again)
		}
		o, err := parse(r, []byte(text))
		if err != nil || r.kind == policy || normalize(o.settings, "") != nil {
			return
		}
		if _, err := proto.Marshal(o.settings); err != nil || settingsOf[*warderv1.IssuerSettings](o).GetPublicClientSecret() != "" {
			return
		}
		written := render(r, o)
		if again, err := parse(r, []byte(written)); err != nil || !matches(again, o) {
			t.Errorf("%v is written as\n%s\nand read as %v: %v", o, written, again, err)
		}
	})
}

// TestFilesCanHoldEachSetting fails if the API gets a setting of a type that files cannot hold.
func TestFilesCanHoldEachSetting(t *testing.T) {
	var check func(m protoreflect.Message)
	check = func(m protoreflect.Message) {
		for _, key := range keysOf(m) {
			switch kind := key.Kind(); {
			case kind == protoreflect.MessageKind && key.IsList():
				check(m.NewField(key).List().NewElement().Message())
			case kind == protoreflect.MessageKind && (key.Message().Name() == "Duration" || key.Message().Name() == "Principal"):
			case kind == protoreflect.MessageKind && key.Message().Name() == "ServiceRules":
				check(m.NewField(key).Message())
			case kind == protoreflect.Uint32Kind:
			case kind != protoreflect.StringKind && kind != protoreflect.BoolKind && kind != protoreflect.EnumKind:
				t.Errorf("files cannot hold %s: hide it in keysOf, or add its type to parseValue and renderValue", key.FullName())
			}
		}
	}
	for _, k := range kinds {
		check(k.newSettings().ProtoReflect())
	}
}

// A file's lone CR becomes a line end. In a stored policy, it leaves the forbid in the comment.
func TestAStoredLoneCRDiffersFromALineEnd(t *testing.T) {
	normalized := func(end string) string {
		p := &warderv1.Policy{Text: "// a comment" + end + "forbid (principal, action, resource);" + end}
		if err := normalize(p, ""); err != nil {
			t.Fatal(err)
		}
		return p.GetText()
	}
	if file := normalized("\n"); normalized("\r\n") != file || normalized("\r") == file {
		t.Errorf("LF: %q, CR LF: %q, CR: %q", file, normalized("\r\n"), normalized("\r"))
	}
}

func TestANameMayHaveItsOwnNamespace(t *testing.T) {
	for file, key := range map[string]string{"shop/sources/db.yaml": "database_role", "shop/device-profiles/a.yaml": "ca"} {
		r, _ := parsePath(file)
		want, _ := parse(r, []byte(key+": app"))
		if got, err := parse(r, []byte(key+": shop/app")); err != nil || !proto.Equal(got.settings, want.settings) {
			t.Errorf("%s: got %v, %v", key, got, err)
		}
		if _, err := parse(r, []byte(key+": other/app")); err == nil {
			t.Errorf("%s accepts another namespace", key)
		}
	}
}
