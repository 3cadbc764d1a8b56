package watch

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/daemon/alerts/watch/detect"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/storage/kvread"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// Response is what the cluster does about an alert.
type Response string

// The responses. Each one after Notify also notifies.
const (
	Record   Response = "record"
	Notify   Response = "notify"
	Throttle Response = "throttle"
	Halt     Response = "halt"
	Suspend  Response = "suspend"
)

const (
	// MaxMute is the longest mute.
	MaxMute = 30 * 24 * time.Hour
	// MaxSettings is how many rules, mutes and decoys a namespace can have together.
	MaxSettings = 1000

	settingsPrefix = "alert-settings"
)

// Selector selects the alerts of a kind, about one identity or about all.
type Selector struct {
	Kind     detect.Kind        `json:"kind"`
	Identity identity.Principal `json:"identity,omitzero"`
}

// Rule sets a response.
type Rule struct {
	Selector
	Response Response `json:"response"`
}

// Mute makes the cluster only record alerts.
type Mute struct {
	Selector
	Until time.Time          `json:"until"`
	By    identity.Principal `json:"by"`
}

// Settings are those of one namespace. Their key is alert-settings/<namespace>.
type Settings struct {
	Namespace identity.Name   `json:"namespace"`
	Rules     []Rule          `json:"rules,omitempty"`
	Mutes     []Mute          `json:"mutes,omitempty"`
	Decoys    []identity.Name `json:"decoys,omitempty"`
}

// ReadSettings returns the settings of a namespace as a transaction sees them.
func ReadSettings(tx *kv.Tx, namespace identity.Name) (Settings, error) {
	s := Settings{Namespace: namespace}
	_, err := kvjson.Find(tx, kv.K(settingsPrefix, namespace.String()), &s)
	return s, err
}

// ResponseTo returns the response to an alert. A rule for the identity comes before that for the namespace.
func (s *Settings) ResponseTo(alert Selector) Response {
	for _, selector := range []Selector{alert, {Kind: alert.Kind}} {
		if at := slices.IndexFunc(s.Rules, func(r Rule) bool { return r.Selector == selector }); at >= 0 {
			return s.Rules[at].Response
		}
	}
	return Notify
}

// IsWeakerThan reports whether a response can leave a bot or a person without something that another one does.
func (r Response) IsWeakerThan(other Response) bool {
	return r != other && (r == Record || other != Record && other != Notify) // a throttle, a halt and a suspension stop different things
}

// decide sets a new alert's response.
func (s *Settings) decide(a *Alert, isForeign bool) {
	own, all := Selector{a.Kind, a.Identity}, Selector{Kind: a.Kind}
	a.Muted = slices.ContainsFunc(s.Mutes, func(m Mute) bool { return (m.Selector == own || m.Selector == all) && a.Raised.Before(m.Until) })
	switch a.Response = s.ResponseTo(own); {
	case a.Muted:
		a.Response = Record
	case a.Response == Record || a.Response == Notify:
	case isForeign: // it has tried a decoy of this namespace
		a.Response, a.Outcome = Notify, fmt.Sprintf("The response %s is left out, because the identity belongs to another namespace.", a.Response)
	case a.Response == Throttle:
		a.Outcome = ThrottleOutcome
	}
}

// isAboutForeigner reports whether the alert is about an identity that its namespace must not stop. A member of one of the namespace's
// mapped groups belongs to it, unless that is an operator of the namespace system.
func (a *Alert) isAboutForeigner(tx *kv.Tx) (bool, error) {
	if a.Identity == (identity.Principal{}) || a.Identity.Namespace == a.Namespace {
		return false, nil
	}
	known, err := registry.GetTx(tx, a.Identity)
	if errors.Is(err, registry.ErrNotFound) || a.Identity.Namespace == policy.SystemNamespace() {
		return true, nil
	}
	return !known.SeenGroups.HasNamespace(a.Namespace), err
}

func isAboutIdentity(kind detect.Kind) bool {
	return kind != detect.BadPrice && !kind.IsAboutAccount()
}

func (s Selector) check(namespace identity.Name) error {
	switch {
	case !s.Kind.Exists():
		return fmt.Errorf(`%w: there is no kind %q; "warder alert settings" lists the kinds`, ErrInvalid, s.Kind)
	case s.Identity == (identity.Principal{}):
		return nil
	case !isAboutIdentity(s.Kind):
		return fmt.Errorf("%w: alerts of the kind %s are about no identity; leave the identity out", ErrInvalid, s.Kind)
	case s.Identity.Namespace != namespace:
		return fmt.Errorf("%w: %s is not in the namespace %s", ErrInvalid, s.Identity, namespace)
	}
	return nil
}

// Settings returns the settings of a namespace, without the mutes that have ended.
func (s *Store) Settings(ctx context.Context, namespace identity.Name) (Settings, error) {
	settings, err := kvread.View(ctx, s.db, func(tx *kv.Tx) (Settings, error) { return ReadSettings(tx, namespace) })
	settings.dropEndedMutes(s.clock())
	return settings, err
}

func (s *Settings) dropEndedMutes(now time.Time) {
	s.Mutes = slices.DeleteFunc(s.Mutes, func(m Mute) bool { return !now.Before(m.Until) })
}

func (s *Store) changeSettings(ctx context.Context, namespace identity.Name, change func(*Settings) error) error {
	return s.update(ctx, func(tx *kv.Tx) error {
		settings, err := ReadSettings(tx, namespace)
		if err != nil {
			return err
		}
		settings.dropEndedMutes(s.clock())
		if err := change(&settings); err != nil {
			return err
		}
		if len(settings.Rules)+len(settings.Mutes)+len(settings.Decoys) > MaxSettings {
			return ErrTooMany
		}
		return kvjson.Put(tx, kv.K(settingsPrefix, namespace.String()), settings)
	})
}

// replace removes the matching item, and adds the new one if there is one. It refuses to remove nothing.
func replace[T any](list *[]T, matches func(T) bool, with T, isRemoval bool, what string) error {
	before := len(*list)
	if *list = slices.DeleteFunc(*list, matches); !isRemoval {
		*list = append(*list, with)
	} else if len(*list) == before {
		return fmt.Errorf(`%w: there is no such %s; see "warder alert settings"`, ErrInvalid, what)
	}
	return nil
}

// SetRule stores a rule. A rule without a response deletes the stored one.
func (s *Store) SetRule(ctx context.Context, namespace identity.Name, rule Rule) error {
	if err := rule.check(namespace); err != nil {
		return err
	}
	switch {
	case rule.Kind == detect.BadPrice && slices.Contains([]Response{Throttle, Halt, Suspend}, rule.Response):
		return fmt.Errorf("%w: a bad price always stops the entries that rest on it; choose record or notify", ErrInvalid)
	case rule.Kind.IsAboutAccount() && (rule.Response == Throttle || rule.Response == Suspend):
		return fmt.Errorf("%w: alerts of the kind %s are about no identity; choose record, notify or halt", ErrInvalid, rule.Kind)
	}
	return s.changeSettings(ctx, namespace, func(settings *Settings) error {
		return replace(&settings.Rules, func(r Rule) bool { return r.Selector == rule.Selector }, rule, rule.Response == "", "rule")
	})
}

// Mute mutes new alerts for some time. The duration 0 ends a mute.
func (s *Store) Mute(ctx context.Context, namespace identity.Name, selector Selector, duration time.Duration, by identity.Principal) (Mute, error) {
	if err := selector.check(namespace); err != nil {
		return Mute{}, err
	}
	if duration < 0 || duration > MaxMute {
		return Mute{}, fmt.Errorf("%w: a mute lasts at most 30 days; for longer, set the response record", ErrInvalid)
	}
	mute := Mute{selector, s.clock().Add(duration).UTC(), by}
	return mute, s.changeSettings(ctx, namespace, func(settings *Settings) error {
		return replace(&settings.Mutes, func(m Mute) bool { return m.Selector == selector }, mute, duration == 0, "mute")
	})
}

// SetDecoy makes a credential a decoy, or an ordinary one again.
func (s *Store) SetDecoy(ctx context.Context, namespace, name identity.Name, isDecoy bool) error {
	return s.changeSettings(ctx, namespace, func(settings *Settings) error {
		return replace(&settings.Decoys, func(other identity.Name) bool { return other == name }, name, !isDecoy, "decoy")
	})
}

// FindRevocations reports the rules and decoys that a restore of the earlier state would lose.
func FindRevocations(earlier, later *kv.Tx, report func(object, change string)) error {
	return later.EachChanged(kv.K(settingsPrefix), earlier, func(item kv.Item, earlierValue []byte) error {
		after, err := kvjson.Decode[Settings](item.Value)
		before, _ := kvjson.Decode[Settings](earlierValue) // missing settings are empty
		if err == nil && (!slices.Equal(before.Rules, after.Rules) || !slices.Equal(before.Decoys, after.Decoys)) {
			report("responses to alerts or decoys of namespace "+after.Namespace.String(), "were changed")
		}
		return err
	})
}
