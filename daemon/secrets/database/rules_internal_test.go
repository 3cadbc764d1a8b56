package database

import (
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/secrets/database/engine"
	"warder/internal/testkit/ruletest"
)

var noon = time.Date(2027, 1, 4, 12, 0, 0, 0, time.UTC)

func TestHowARolesUsersMustConnect(t *testing.T) {
	protection := func(ofRole, ofDatabase engine.TLS) Protection {
		return Role{TLS: ofRole}.Protection(Database{TLS: ofDatabase, CA: "ca"})
	}
	ruletest.Equal(t, "inherited", protection(InheritTLS, engine.VerifyFull), Protection{engine.VerifyFull, "ca"})
	ruletest.Equal(t, "Warder itself uses no TLS", protection(InheritTLS, engine.NoTLS), Protection{})
	ruletest.Equal(t, "not set", protection("", engine.VerifyFull), Protection{})
	ruletest.Equal(t, "its own, with a check", protection(engine.VerifyCA, engine.NoTLS), Protection{engine.VerifyCA, "ca"})
	ruletest.Equal(t, "its own, without one", protection(engine.Unverified, engine.VerifyFull), Protection{TLS: engine.Unverified})
}

func TestWhichTLSModeARoleStores(t *testing.T) {
	stored := Role{Name: identity.MustName("app"), TLS: engine.VerifyFull}
	ruletest.Equal(t, "a new role", ruletest.Must(chooseTLS(Role{}, Role{}, Database{})), InheritTLS)
	ruletest.Equal(t, "no change", ruletest.Must(chooseTLS(Role{}, stored, Database{})), engine.VerifyFull)
	ruletest.Equal(t, "unset", ruletest.Must(chooseTLS(Role{TLS: UnsetTLS}, stored, Database{})), "")
	ruletest.Equal(t, "verify-ca", ruletest.Must(chooseTLS(Role{TLS: engine.VerifyCA}, stored, Database{CA: "ca"})), engine.VerifyCA)
	ruletest.RefusedAs(t, ErrSettings, map[string]error{
		"verify-ca without a CA": ruletest.Err(chooseTLS(Role{TLS: engine.VerifyCA}, stored, Database{})),
	})
}

func TestWhenTheAdministratorsPasswordIsDue(t *testing.T) {
	next := func(every time.Duration, rotated time.Time) time.Time {
		return Database{Schedule: Schedule{Every: every}, Rotated: rotated}.NextRotation(noon)
	}
	ruletest.Equal(t, "no schedule", next(0, noon), time.Time{})
	ruletest.Equal(t, "just rotated", next(time.Hour, noon), noon.Add(time.Hour))
	ruletest.Equal(t, "a person has set it", next(time.Hour, time.Time{}), noon)
}

func TestAUserDoesNotOutlastItsHolder(t *testing.T) {
	later := noon.Add(time.Hour)
	ruletest.Equal(t, "the holder ends first", Holder{NotAfter: noon}.limit(later), noon)
	ruletest.Equal(t, "the user ends first", Holder{NotAfter: later}.limit(noon), noon)
	ruletest.Equal(t, "the holder has no end", Holder{}.limit(later), later)
	ruletest.True(t, map[string]bool{"ending": User{State: Ending}.isEnding(), "locked": User{State: Locked}.isEnding()})
	ruletest.False(t, map[string]bool{"any other": User{}.isEnding()})
}

func TestWithStandbysAgentsRenewEveryTenSeconds(t *testing.T) {
	within := func(ttl time.Duration, standbys ...string) time.Duration {
		store := Store{cfg: Config{Clock: func() time.Time { return noon }}}
		return store.lease(Role{TTL: ttl}, Database{Standbys: standbys}, User{}).RenewWithin
	}
	ruletest.Equal(t, "no standby", within(time.Hour), 5*time.Minute)
	ruletest.Equal(t, "a standby", within(time.Hour, "b:5432"), 10*time.Second)
	ruletest.Equal(t, "a short lifetime", within(time.Minute, "b:5432"), 5*time.Second)
}

func TestWhichSettingsOfALoginAreNoticed(t *testing.T) {
	old, added := engine.Setting{Name: "work_mem", Value: "1"}, engine.Setting{Name: "search_path", Value: "a"}
	first := OwnSettings{}.update([]engine.Setting{old}, nil, noon)
	both := []engine.Setting{old, added}
	second := first.update(both, nil, noon)
	week := noon.AddDate(0, 0, 7)
	ruletest.Equal(t, "at the first look", len(first.Noticed), 0)
	ruletest.Equal(t, "a new one", second.Noticed, map[string]time.Time{"search_path": noon})
	ruletest.Equal(t, "after a week", len(second.update(both, nil, week).Noticed), 1)
	ruletest.Equal(t, "later", len(second.update(both, nil, week.Add(time.Second)).Noticed), 0)
	ruletest.Equal(t, "the role has it too", len(first.update(both, both[1:], noon).Noticed), 0)
	ruletest.Equal(
		t, "the role gets another value", len(second.update(both, []engine.Setting{{Name: "search_path", Value: "b"}}, noon).Noticed), 0,
	)
	ruletest.Equal(t, "Warder's own", len(first.update([]engine.Setting{{Name: "role", Value: "app"}}, nil, noon).Noticed), 0)
}
