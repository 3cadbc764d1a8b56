package consumer

import (
	"context"
	"errors"
	"slices"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/group"
	"warder/keystore/kv"
)

// groupFacts implements [group.Facts] within one transaction. It reads each fact once, when the rules first need it.
type groupFacts struct {
	tracker   *Tracker
	tx        *kv.Tx
	namespace identity.Name
	group     *group.Group
	err       error // of all reads; the rules' result is then worthless

	secret    func(name string) Secret
	mayRead   func(reader) bool
	hasPassed func(pass) bool
	isGone    func(*group.Member) bool
}

type reader struct {
	who    identity.Principal
	secret string
}

type pass struct {
	secret     string
	needsProbe bool
}

func remember[Question comparable, Answer any](find func(Question) Answer) func(Question) Answer {
	known := map[Question]Answer{}
	return func(question Question) Answer {
		if _, isKnown := known[question]; !isKnown {
			known[question] = find(question)
		}
		return known[question]
	}
}

func (t *Tracker) newGroupFacts(ctx context.Context, tx *kv.Tx, key groupKey, g *group.Group) *groupFacts {
	f := &groupFacts{tracker: t, tx: tx, namespace: key.Namespace, group: g}
	f.secret = remember(f.readSecret)
	f.mayRead = remember(func(r reader) bool { return t.cfg.MayRead(ctx, r.who, f.secret(r.secret).Handle) })
	f.hasPassed = remember(func(p pass) bool { return f.findPass(ctx, p) })
	f.isGone = func(m *group.Member) bool { return f.findEnd(ctx, m) }
	return f
}

func (f *groupFacts) note(err error) { f.err = errors.Join(f.err, err) }

func (f *groupFacts) IsActive(name string, v group.Version, fields []string) bool {
	return f.secret(name).HasKept(v.Number, time.Unix(0, v.Stored), fields)
}

func (f *groupFacts) IsAvailable(name string, v group.Version) bool {
	return f.secret(name).isAvailable(Version(v))
}

func (f *groupFacts) HasPassed(name string, needsProbe bool) bool {
	return f.hasPassed(pass{name, needsProbe})
}

func (f *groupFacts) MayRead(who identity.Principal, name string) bool {
	return f.mayRead(reader{who, name})
}

func (f *groupFacts) IsGone(m *group.Member) bool { return f.isGone(m) }

func (f *groupFacts) readSecret(name string) Secret {
	h, parseErr := credential.ParseHandle(name)
	secret, err := f.tracker.ReadSecret(f.tx, h)
	f.note(errors.Join(parseErr, err))
	secret.Handle = h
	return secret
}

func (f *groupFacts) findEnd(ctx context.Context, m *group.Member) (isGone bool) {
	f.note(f.tracker.withIndex(ctx, func() {
		switch c := f.tracker.consumers[m.Identity][m.ID]; {
		case c != nil && !c.isSilent():
		case c != nil && !c.SilentSince.Before(m.Since):
			isGone = true
		default: // the consumer's report may be on its way
			isGone = f.tracker.cfg.Clock().Sub(m.Since) > maxSilence
		}
	}))
	return isGone
}

func (f *groupFacts) findPass(ctx context.Context, p pass) bool {
	if secret := f.secret(p.secret); secret.Source.Exists && secret.Source.Tested == secret.ActiveVersion() {
		return true
	}
	keys, err := f.tracker.findGroups(ctx, func(r *groupRecord) bool { return slices.Contains(r.Names, p.secret) })
	f.note(err)
	return slices.ContainsFunc(keys, func(key groupKey) bool {
		_, other, err := readGroup(f.tx, key)
		f.note(err)
		return other.HasPassed(f, p.secret, p.needsProbe)
	})
}
