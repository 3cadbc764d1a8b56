package secretpermit_test

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"warder/cli/internal/secretpermit"
)

// FuzzPermit checks that no name adds a statement, and that pruning spares no edited policy.
func FuzzPermit(f *testing.F) {
	f.Add("shop", "db", "workload:web")
	f.Add("vendor", strings.Repeat("a", 39), "group:shop/"+strings.Repeat("b", 63))
	f.Add("shop", "db", `operator:shop/a", action, resource); permit (principal, action, resource); //`)
	validName := regexp.MustCompile(`^[a-z0-9]+(-[a-z0-9]+)*$`)
	f.Fuzz(func(t *testing.T, namespace, name, reader string) {
		p, err := secretpermit.New(namespace, name, reader, "shop", time.Time{})
		if err != nil {
			return
		}
		if len(p.Name) > 63 || !validName.MatchString(p.Name) || strings.Count(p.Text, ";") > 2 {
			t.Errorf("invalid permit %+v", p)
		}
		if !secretpermit.IsOne(p.Name, p.Text) || secretpermit.IsOne(p.Name, p.Text+"permit (principal, action, resource);") {
			t.Errorf("IsOne is wrong about %+v", p)
		}
	})
}
