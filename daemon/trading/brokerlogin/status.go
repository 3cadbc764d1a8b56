package brokerlogin

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/attention"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/exchange/loginspec"
	"warder/daemon/secrets/credential"
	"warder/keystore/kv"
)

// State says whether a login needs attention.
type State int

// The states of a login.
const (
	Working   State = iota + 1
	Unused          // the cluster logs in at the first request
	Ending          // a person must log in again soon
	Failing         // the last renewal has failed, and the cluster tries again
	LoggedOut       // a person must log in now; the last tokens may still work
)

// maxNotice is how long before its end a login gets a warning, unless that is more than half of its lifetime.
const maxNotice = 3 * 24 * time.Hour

// Status describes a login without its tokens. Unknown times are zero.
type Status struct {
	Credential              credential.Handle
	Profile, Recipe, Host   string
	Grant                   loginspec.Grant
	State                   State
	Began, Renewed, Expires time.Time
	Ends                    time.Time           // when a person must have logged in again
	Trouble                 attention.Condition // zero if the login needs no attention
}

// ends returns when a person must have logged in again, or the zero time.
func (l *login) ends() time.Time {
	lifetime := l.recipe.Lifetime
	if l.Rotation == rotates {
		lifetime = cmp.Or(l.recipe.RotatingLifetime, lifetime)
	}
	switch {
	case !l.canRenew():
		return l.Expires
	case lifetime > 0:
		return l.Began.Add(lifetime)
	}
	return time.Time{}
}

func (l *login) status(now time.Time) Status {
	s := Status{
		Credential: l.Credential, Profile: l.key.Profile.Name, Recipe: l.Recipe, Host: l.Host, Grant: l.recipe.Grant, State: Working,
		Began: l.Began, Renewed: l.Renewed, Expires: l.Expires, Ends: l.ends(),
	}
	warn := func(state State, format string, args ...any) {
		remedy := "run warder credential login " + l.Credential.String()
		if state == Failing && !l.IsRefused {
			remedy = "the cluster tries again; check the exchange and the nodes' connections to it"
		} else if state == Failing {
			remedy = "check the credential's fields and environment, and " + remedy
		}
		s.State, s.Trouble = state, attention.New(remedy, "the login of %s at %s %s", l.Credential, l.key.Profile.Title, fmt.Sprintf(format, args...))
	}
	format := func(t time.Time) string { return t.UTC().Format(time.RFC3339) }
	rest := ""
	if l.works(now) {
		rest = "; its last token works until " + format(l.Expires)
	}
	switch {
	case !l.isStored && !l.NeedsPerson:
		s.State = Unused
	case !l.isStored:
		warn(LoggedOut, "needs a person")
	case !l.canRenew():
		warn(LoggedOut, "cannot be renewed, because %s%s", cmp.Or(l.Problem, "the exchange has issued no refresh token"), rest)
	case l.isStuck(now):
		warn(LoggedOut, "is lost unless the node %s stores the refresh that it began at %s%s", l.Claim.Node, format(l.Claim.At), rest)
	case l.IsUncertain:
		warn(LoggedOut, "is probably lost, because %s%s", l.Problem, rest)
	case !s.Ends.IsZero() && !now.Before(s.Ends):
		warn(LoggedOut, "has reached its end at %s%s", format(s.Ends), rest)
	case l.Problem != "" && (l.IsRefused || l.Failures > 1):
		warn(Failing, "has failed, because %s%s", l.Problem, rest)
	case !s.Ends.IsZero() && s.Ends.Sub(now) <= min(maxNotice, s.Ends.Sub(l.Began)/2):
		warn(Ending, "ends at %s, and only a person can renew it", format(s.Ends))
	}
	return s
}

// List returns the logins of all credentials whose profile has a recipe, sorted by credential. A credential without a login has one entry.
func (k *Keeper) List(ctx context.Context) (all []Status, err error) {
	credentials, err := k.cfg.Credentials.ListWithHosts(ctx)
	if err != nil {
		return nil, err
	}
	stored, _, err := k.readAll(ctx, nil)
	slices.SortFunc(stored, func(a, b *login) int { return cmp.Or(cmp.Compare(a.Recipe, b.Recipe), cmp.Compare(a.Host, b.Host)) })
	now := k.cfg.Clock()
	for _, c := range credentials {
		if len(c.Profile.Logins) == 0 {
			continue
		}
		own := slices.DeleteFunc(slices.Clone(stored), func(l *login) bool { return l.Credential != c.Handle })
		if len(own) == 0 {
			recipe := &c.Profile.Logins[0]
			own = []*login{{Credential: c.Handle, Recipe: recipe.Name, NeedsPerson: recipe.NeedsPerson(), recipe: recipe}}
			own[0].key.Profile = c.Profile
		}
		for _, l := range own {
			// If a credential states no environment, the node tries each. Only one of them knows the account.
			isElsewhere := func(other *login) bool { return other.Host != l.Host && !other.Began.IsZero() }
			if !l.Began.IsZero() || !slices.ContainsFunc(own, isElsewhere) {
				all = append(all, l.status(now))
			}
		}
	}
	return all, err
}

// loginPatience is the time in which a renewal may still succeed.
const loginPatience = time.Minute

// Troubles returns the logins that end soon, fail or have ended. permits says what a handler's caller may do.
func Troubles(all []Status, permits func(context.Context, policy.Action, policy.Resource) bool) (troubles []attention.Condition) {
	for _, s := range all {
		t := s.Trouble
		t.Subject, t.Namespace, t.Patience = fmt.Sprintln(s.Credential, s.Recipe, s.Host), s.Credential.Namespace, loginPatience
		t.IsShownTo = func(ctx context.Context) bool { return permits(ctx, policy.CredentialRead, s.Credential.Resource()) }
		switch {
		case s.Trouble.Problem == "":
			continue
		case s.Began.IsZero(): // it has never worked, which is no news to the person who sets it up
		case s.State == Ending:
			t.Kind, t.Title, t.Patience = attention.LoginEnding, "ends soon", 0
		case s.State == Failing:
			t.Kind, t.Title = attention.LoginFailing, "fails"
		default:
			t.Kind, t.Title = attention.LoginEnded, "needs a person"
		}
		t.Title = fmt.Sprintf("the login of %s %s", s.Credential, t.Title)
		troubles = append(troubles, t)
	}
	return troubles
}

// FindExposed returns the logins whose tokens a removed node had.
func FindExposed(ctx context.Context, db *kv.DB, removal inventory.Removal) (all []inventory.Key, _ error) {
	records, err := kvread.List[record](ctx, db, kv.K(prefix))
	for _, r := range records {
		if len(r.Tokens) > 0 && removal.Exposes(r.Began) {
			all = append(all, inventory.Key{Name: r.Credential.String(), Part: r.Host, Created: r.Began, Affected: []string{"its bots"}})
		}
	}
	return all, err
}
