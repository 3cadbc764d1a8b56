package ca

import (
	"net/netip"
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/seal"
	"warder/internal/testkit/ruletest"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

func serviceProfile(change func(*Profile)) *Profile {
	return ruletest.With(Profile{
		Namespace: identity.MustName("shop"), Subject: "CN={name}", Server: true, Lifetime: day,
		Services: &ServiceRules{
			DNS:      []string{"*.shop.example", "db.example", "{name}.own.example", "api-*.eu.example"},
			Networks: []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")},
		},
	}, change)
}

func TestNamesThatAProfileAllows(t *testing.T) {
	as := func(caller string, change func(*Profile), names ...string) error {
		return serviceProfile(change).CheckNames(ruletest.Must(identity.ParsePrincipal(caller)), names)
	}
	ask := func(names ...string) error { return as("workload:shop/web", nil, names...) }
	wildcard := func(name string) error {
		return as("workload:shop/web", func(p *Profile) { p.Services.Wildcards = true }, name)
	}
	ruletest.Accepted(t, map[string]error{
		"subdomains": ask("a.shop.example", "a.b.shop.example"), "a plain name": ask("db.example"), "its own name": ask("web.own.example"),
		"a star inside a label": ask("api-1.eu.example"), "an address": ask("10.255.0.1"),
		"a wildcard": wildcard("*.shop.example"), "a deeper wildcard": wildcard("*.a.shop.example"),
	})
	ruletest.RefusedAs(t, ErrNotAllowed, map[string]error{
		"the bare domain": ask("shop.example"), "a longer label": ask("evilshop.example"), "another suffix": ask("a.shop.example.org"),
		"below a plain name": ask("a.db.example"), "one name of two": ask("db.example", "other.example"),
		"another workload's name": ask("mail.own.example"), "another network": ask("11.0.0.1"), "IPv6": ask("::a00:1"),
		"a namesake of another namespace": as("workload:mail/web", nil, "web.own.example"),
		"an operator of that name":        as("operator:shop/web", nil, "web.own.example"),
		"an address under a star":         as("workload:shop/web", func(p *Profile) { p.Services.DNS = []string{"*"} }, "11.0.0.1"),
		"a wildcard without the switch":   ask("*.shop.example"),
		"a wildcard above a plain name":   wildcard("*.example"),
		"a wildcard above its own name":   wildcard("*.own.example"),
		"a wildcard above a partial star": wildcard("*.eu.example"),
	})
	ruletest.RefusedAs(t, ErrForDevices, map[string]error{
		"a profile for devices": as("workload:shop/web", func(p *Profile) { p.Services = nil }, "db.example"),
	})
}

func TestNoServiceGetsANodesName(t *testing.T) {
	db, _ := keystoretest.Open(t)
	profile := serviceProfile(func(p *Profile) { p.Services.DNS, p.Services.Wildcards = []string{"*"}, true })
	member := seal.Member{Address: "10.0.0.1:8444", Endpoint: "https://warder.shop.example", TLS: seal.TLSReport{Hosts: "localhost"}}
	check := func(common string, others ...string) error {
		return db.View(t.Context(), func(tx *kv.Tx) error {
			if err := kvjson.Put(tx, kv.K(seal.MemberRecordsPrefix().Parts()[0], "one"), member); err != nil {
				return err
			}
			return ServiceOrder{Profile: *profile, CommonName: common, AltNames: others}.Check(tx)
		})
	}
	ruletest.Accepted(t, map[string]error{"a neighbour": check("api.shop.example", "10.0.0.2"), "localhost": check("", "localhost")})
	ruletest.RefusedAs(t, errNodeName, map[string]error{
		"its name": check("", "warder.shop.example"), "as the common name": check("warder.shop.example", "api.shop.example"),
		"its address": check("", "10.0.0.1"), "a wildcard": check("", "*.shop.example"),
	})
}

func TestLifetimesThatAProfileAllows(t *testing.T) {
	short := serviceProfile(func(p *Profile) { p.Services.DefaultLifetime = time.Hour })
	ruletest.Equal(t, "no default", ruletest.Must(serviceProfile(nil).LifetimeFor(0)), day)
	ruletest.Equal(t, "the default", ruletest.Must(short.LifetimeFor(0)), time.Hour)
	ruletest.Equal(t, "the longest", ruletest.Must(short.LifetimeFor(day)), day)
	shortened, err := short.LifetimeFor(day + time.Second)
	ruletest.Equal(t, "too long", shortened, day)
	ruletest.RefusedAs(t, ErrNotAllowed, map[string]error{"too long": err})
}

func TestSettingsOfAProfileForServices(t *testing.T) {
	check := func(change func(*Profile)) error { return serviceProfile(change).check() }
	pattern := func(text string) error { return check(func(p *Profile) { p.Services.DNS = []string{text} }) }
	ruletest.Accepted(t, map[string]error{
		"usual": check(nil), "any name": pattern("*"), "only networks": check(func(p *Profile) { p.Services.DNS = nil }),
		"only for clients": check(func(p *Profile) { p.Server, p.Services.Client = false, true }),
	})
	ruletest.Refused(t, map[string]error{
		"upper case": pattern("*.Shop.example"), "a class of characters": pattern("[a-z].example"), "another placeholder": pattern("{id}.a"),
		"no name":        check(func(p *Profile) { p.Services = &ServiceRules{} }),
		"no purpose":     check(func(p *Profile) { p.Server = false }),
		"a long default": check(func(p *Profile) { p.Services.DefaultLifetime = day + 1 }),
		"a device's ID":  check(func(p *Profile) { p.Subject = "CN={id}" }),
		"a bad subject":  check(func(p *Profile) { p.Subject = "CN={other}" }),
		"a fixed name":   check(func(p *Profile) { p.DNSNames = []string{"a.example"} }),
		"a manufacturer": check(func(p *Profile) { p.Manufacturers = [][]byte{{1}} }),
		"ACME":           check(func(p *Profile) { p.ACME = true }),
	})
}
