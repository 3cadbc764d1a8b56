package source

import (
	"testing"

	"warder/daemon/secrets/source/machine"
)

func TestURLKeepsWhatOverridesNoLogin(t *testing.T) {
	const one, two = "postgresql://new:pw@db:5432/shop", "postgresql://new:pw@a:1,b:2/shop?target_session_attrs="
	for _, c := range []struct{ present, generated, parameters, want, user, password string }{
		{"", one, "", one, "", ""},
		{"host=x password=a;b sslmode=verify-full options='-c a=b'", one, "", one + "?options=-c%20a%3Db&sslmode=verify-full", "", ""},
		{"server=x;pwd=p", one, "", one, "", ""},
		{"host=db user=old", one, "a=1", one + "?a=1", "old", ""},
		{`user = 'old' password='a user=b\'\\' host=db`, one, "", one, "old", `a user=b'\`},
		{"postgresql://x/y?sslmod=require&a=", one, "sslmod=&b=YQ==", one + "?b=YQ==&a=", "", ""},
		{"postgresql://old:p%40@x/y?options=-c%20a%3Db&a=1&a=2\n", one, "", one + "?options=-c%20a%3Db&a=1&a=2", "old", "p@"},
		{"postgresql://old:a@b?c%@x/y?a=m@n", one, "", one + "?a=m@n", "old", "a@b?c%"},
		{"postgresql:///y?user=old&pass%77ord=p&HOST=x&hostaddr=x&port=1&dbname=z&a", one, "", one + "?a", "old", "p"},
		{"postgresql://x/y?sslmode=prefer&a=1", one, "sslmode=verify-ca", one + "?sslmode=verify-ca&a=1", "", ""},
		{"postgresql://old@[::1]:1,b:2/y?target_session_attrs=any", two + "read-write", "", two + "any", "old", ""},
		{"postgresql+psycopg://old:p@x", one, "", "postgresql+psycopg://new:pw@db:5432/shop", "old", "p"},
		{"jdbc:postgresql://x/y?user=old&password=p&a=1", one, "", "jdbc:postgresql://db:5432/shop?a=1&user=new&password=pw", "old", "p"},
	} {
		r := Record{Settings: Settings{Fields: []string{"url=DATABASE_URL"}, URLParameters: c.parameters}, Fields: []string{"url"}}
		if got := r.nextURL(c.generated, c.present); got != c.want {
			t.Errorf("%s becomes %s, want %s", c.present, got, c.want)
		}
		if got := r.login(machine.Value{Fields: map[string]string{"url": c.present}}); got.Name != c.user || got.Password != c.password {
			t.Errorf("%s has the login %s:%s", c.present, got.Name, got.Password)
		}
	}
}
