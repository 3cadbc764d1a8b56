package broker_test

import (
	"strings"
	"testing"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/trade"
)

func TestBuiltinProfilesHaveNoMistakes(t *testing.T) {
	for p := range builtinProfiles(t).All() {
		for _, mistake := range catalog.Mistakes(p) {
			t.Errorf("%s: %s", p.Name, mistake)
		}
	}
}

// shopWithAttribute returns a profile whose orders have one more attribute. A cancellation without params has the same attributes.
func shopWithAttribute(attribute string) string {
	return strings.NewReplacer(
		"qty: param('how_many')}}", "qty: param('how_many'), "+attribute+"}, stop: {price: param('at')}}",
		"params: what side note}", "params: 'what side note margin x stop{stop} options{options}'}",
		"params: {line:", "params: {stop: at, options: hidden, line:",
		"endpoints:\n", "endpoints:\n  - {methods: [DELETE], paths: [/order], class: cancel, attributes: order}\n",
	).Replace(ownProfile)
}

func shopRefusing(condition string) string {
	return shopWithAttribute(`refuse: [{if: "` + condition + `", because: not so}]`)
}

func TestMistakesAreRefusedButKeepLoading(t *testing.T) {
	const absent = "attributes: order: refuse 1: if: the whole expression is false or empty while param('x') is absent, so it does not apply; write opt(param('x'))"
	changed := func(from, to string) string { return strings.Replace(ownProfile, from, to, 1) }
	for _, c := range []struct{ file, want string }{
		{shopRefusing("any(on('margin'), eq(param('x'),'1'))"), absent},
		{shopRefusing("not(eq(param('x'), '1'))"), absent},
		{shopRefusing("not(all(on('margin'), eq(param('x'), '1')))"), absent},
		{shopRefusing("empty(param('x'))"), absent},
		{shopRefusing("eq(param('x'), '')"), absent},
		{shopRefusing("if(eq(param('x'), '1'), on('note'), on('margin'))"), absent},
		{shopRefusing("if(on('note'), any(on('margin'), positive(param('x'))), not(yes))"), absent},
		{shopRefusing("eq(lookup(param('x'), 'a', '1', 'b'), 'a')"), absent},
		{shopRefusing("any(on('margin'), eq(header('X'), '1'))"), "while header('X') is absent"},
		{shopRefusing("any(on('margin'), eq(json('/x'), '1'))"), "while json('/x') is absent"},
		{shopRefusing("not(eq(capture(opt(param('x')), '^a(.)'), 'b'))"), "while capture("},
		{shopWithAttribute(`borrows: "any(on('margin'), eq(param('x'), '1'))"`), "order: borrows: the whole"},
		{shopWithAttribute(`no_value: "not(positive(param('x')))"`), "order: no_value: the whole"},
		{shopWithAttribute(`leverage: "max(param('x'), opt(param('margin')))"`), "order: leverage: the whole"},
		{shopWithAttribute(`derived: {a: "if(eq(param('x'), '1'), '', 'b')"}`), "order: derived: a: the whole"},
		{shopWithAttribute(`parts: [{role: attached, if: "not(eq(param('x'), '1'))", attributes: "stop{stop}"}]`), "order: parts 1: if: the whole"},

		{shopRefusing("on('margn')"), `attributes: order: refuse 1: if: on('margn') reads "margn", which the params of its endpoints do not list; correct the name, or add it to params; did you mean margin?`},
		{shopRefusing("on('Margin')"), "did you mean margin?"},
		{shopRefusing("is('y', '1')"), `reads "y"`},
		{shopRefusing("on('hidden')"), `reads "hidden"`},
		{shopRefusing("on('options/hiden')"), "did you mean hidden?"},
		{shopRefusing("eq(json('/options/other'), '1')"), `reads "/options/other"`},
		{shopRefusing("eq(param('x', 'yy'), '1')"), `reads "yy"`},
		{strings.Replace(shopRefusing("on('margn')"), "margin x", "margin x *", 1), "did you mean margin?"},
		{shopRefusing("eq(path, '/ordr')"), "no endpoint has the path /ordr"},
		{shopRefusing("starts_with(path, '/ordr')"), "no endpoint has a path that starts with /ordr"},
		{shopRefusing("starts_with(path, 'order')"), "no endpoint has a path that starts with order"},
		{shopRefusing("starts_with(path, '/batch/')"), "no endpoint has a path that starts with /batch/"},
		{shopRefusing("eq(param_named('margn'), '1')"), "did you mean margin?"},
		{shopRefusing("eq(method, 'post')"), `there is no method "post"`},
		{shopRefusing("eq(host, 'shop.example.org')"), `there is no host "shop.example.org"`},
		{shopRefusing("eq(recall('a', 'b'), '1')"), `incoming.remember named "b"`},
		{shopWithAttribute(`kind: "'margn'"`), `order: kind: there is no kind of market "margn"; use one of: futures, margin`},
		{shopWithAttribute(`margin_mode: "'isolate'"`), `there is no margin mode "isolate"`},
		{shopWithAttribute(`exits_in_mode: "'one-way'"`), `account.modes named "one-way"`},
		{shopWithAttribute(`parts: [{role: attached, attributes: "stp{stop}"}]`), "parts 1: attributes: no endpoint with these attributes has the object stp"},
		{changed(`attributes: "lines[order]"`, `attributes: "line[order]"`), "the params of /batch have no line"},
		{changed("attributes: {", "attributes: {spare: {refuse: [{if: on('note'), because: no}]}, "), "spare: refuse: no endpoint uses"},
		{changed("name: bearer,", `name: bearer, require: ["not(on('notes'))"], match: {paths: [/item]},`), "schemes 1: match: no endpoint has the path /item"},
		{changed("name: bearer,", `name: bearer, require: ["not(on('howmany'))", "empty(opt(stripped('header:Ky')))"],`), "add the place to strip"},
		{ownProfile + "no_exits: [future]", `no_exits: there is no kind of market "future"`},
		{ownProfile + "order_id: [id]", "order_id: "},
		{ownProfile + "rate_limits: [{paths: [/ordr], per: address}]", "rate_limits 1: no endpoint has the path /ordr"},
	} {
		if _, err := builtinProfiles(t).CheckFile([]byte(c.file)); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("want %q, got %v", c.want, err)
		}
		if p, err := builtinProfiles(t).LoadStored([]byte(c.file), 1); err != nil || len(p.Misfits) == 0 {
			t.Errorf("%s: the stored profile must load, and name its mistake: %v", c.want, err)
		}
	}
}

func TestRulesThatAbsenceCannotTurnOffAreAccepted(t *testing.T) {
	for _, condition := range []string{
		"any(on('margin'), is('x', '1'))",
		"any(on('margin'), eq(opt(param('x')), '1'))",
		"eq(param('x'), '1')",
		"all(on('margin'), positive(param('x')))",
		"any(eq(param('x'), '1'), eq(param('x'), '2'))",
		"all(on('x'), not(eq(param('x'), '1')))",
		"if(is('x', ''), on('margin'), not(eq(param('x'), '1')))",
		"all(on('options/hidden'), eq(path, '/order'), eq(method, 'POST'))",
		"all(starts_with(path, '/'), starts_with(path, '/ord'), starts_with(path, '/order'), eq(param_named('x'), '1'))",
	} {
		checkedFile(t, shopRefusing(condition))
	}
	checkedFile(t, shopWithAttribute(`reduce_only: "not(eq(param('x'), '1'))"`))
	checkedFile(t, shopWithAttribute(`derived: {lent: "param('margin')"}, borrows: "on('lent')"`))
	checkedFile(t, strings.Replace(shopRefusing("on('unlisted')"), "margin x", "margin x *", 1))
}

func TestStoredRulesDecideDespiteAbsentOperands(t *testing.T) {
	stored := func(file string) *broker.Profile {
		p, err := builtinProfiles(t).LoadStored([]byte(file), 1)
		if err != nil {
			t.Fatal(err)
		}
		return p
	}
	const order = "POST shop.example.com/order what=A&side=buy"
	for _, condition := range []string{"any(on('margin'), eq(param('x'),'1'))", "not(all(not(eq(param('x'),'1')), not(on('margin'))))"} {
		expectClasses(t, stored(shopRefusing(condition)), map[string]broker.Class{
			order + "&margin=true": "", order + "&x=1": "", order: broker.ClassTrade, order + "&x=2": broker.ClassTrade,
		})
	}
	// A rule that exempts an order gains nothing.
	const either = `"any(on('margin'), eq(param('x'),'1'))"`
	call, err := stored(shopWithAttribute("borrows: " + either + ", reduce_only: " + either)).Parse(plainRequest(order + "&margin=true"))
	if err != nil {
		t.Fatal(err)
	}
	if o := call.Orders()[0]; !o.Borrows || o.Effect != trade.Increases {
		t.Errorf("the order must borrow and must not reduce: %+v", o)
	}
}
