// Package rotation rotates a secret at the system that accepts it, and revokes the old value when its last consumer has switched.
//
// Package machine decides the steps. Each is stored before it runs, in one transaction with the secret's versions. The leader runs the
// steps at databases (leader.go), and "warder agent rotate" claims those for a user's program (program.go).
package rotation

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/core/storage/kvwrite"
	"warder/daemon/secrets/consumer"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/database"
	"warder/daemon/secrets/rotation/machine"
	"warder/internal/hours"
	"warder/internal/vaultorigin"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const (
	usernameField, passwordField = "username", "password"
	maxFieldSize                 = 16 << 10
	defaultOverlap               = 5 * time.Minute
)

var (
	errNoSource = problem.Public(problem.NotFound, "the secret has no source", problem.Hint("set one with warder rotation source"))
	errSettings = problem.Public(problem.InvalidArgument, "invalid source", problem.Hint("see warder rotation source --help"))
	errState    = problem.Public(problem.IllegalState, "nothing was changed", problem.Hint("see warder rotation status"))
)

// Settings are those of warder.v1.SourceSettings. Zero fields have their defaults.
type Settings struct {
	Role              identity.Name `json:"role,omitzero"`
	Fields            []string      `json:"fields,omitempty"`
	Every             time.Duration `json:"every,omitempty"`
	Overlap           time.Duration `json:"overlap,omitempty"`
	RevokeAfter       time.Duration `json:"revoke_after,omitempty"`
	URLParameters     string        `json:"url_parameters,omitempty"`
	Window            hours.Hours   `json:"window,omitzero"`
	IgnoreSilentAfter time.Duration `json:"ignore_silent_after,omitempty"`
}

// Record is a secret's source, with the state of its rotation.
type Record struct {
	Secret   credential.Handle `json:"secret"`
	Settings Settings          `json:"settings"`
	Fields   []string          `json:"fields"`          // all that the source sets; package credential guards them
	Pair     string            `json:"pair,omitempty"`  // the stem of the names of two database logins
	Paired   time.Time         `json:"paired,omitzero"` // when Pair was last replaced
	// Former is the login from before the source, until the server refuses it.
	Former         string `json:"former,omitempty"`
	FormerPassword string `json:"former_password,omitempty"` // only release 0.6.0 sets and uses it
	// The values of the versions from First to Revoked are revoked.
	First   uint32 `json:"first,omitempty"`
	Revoked uint32 `json:"revoked,omitempty"`

	machine.State
	Findings
	ID       string   `json:"id,omitempty"`       // of the last rotation
	Password string   `json:"password,omitempty"` // for the step machine.Creating
	WaitsFor []string `json:"waits_for,omitempty"`
	// Stale has the other fields that contained a replaced value while a rotation waited, and when each got that content.
	Stale map[string]time.Time `json:"stale_fields,omitempty"`
	// CopiedTo has the other secrets that had the replaced value at the last wait. Not every caller may see their names.
	CopiedTo []credential.Handle `json:"copied_to,omitempty"`
	// Forecast counts only until the first rotation.
	Forecast Forecast `json:"forecast,omitzero"`
	// Expired counts the consumers of earlier values that had only expired at the last wait.
	Expired int `json:"expired,omitempty"`
	// Ignored describes the quiet consumers that the last rotation has stopped waiting for.
	Ignored []string `json:"ignored,omitempty"`
	// Unasked names the consumers with a probe that were silent when the last rotation ended its wait.
	Unasked string `json:"unasked,omitempty"`
	// Expected is until when the last wait needed no person: all its blockers would end by themselves, or a person had just taken a step.
	Expected time.Time `json:"expected,omitzero"`
	// LockedLogin is the name of the other login while a lock test may have locked it.
	LockedLogin string `json:"locked_login,omitempty"`
	// AcceptsLosses means that a person has started the rotation although the new login may lack rights.
	AcceptsLosses bool `json:"accepts_losses,omitempty"`
	// Watch may be about an earlier wait: see [Record.watch].
	Watch Watch `json:"watch,omitzero"`
	// Lost has the states of the consumers that the last wait could not see, and that only a person can give up.
	Lost []consumer.State `json:"lost,omitempty"`
	// Error is why the present step could not be taken or stored.
	Error string `json:"error,omitempty"`
	// UsesKeystore means that the stored record lacks the values: see [Load].
	UsesKeystore bool `json:"keystore,omitempty"`
}

// Format prints no value.
func (r *Record) Format(f fmt.State, _ rune) { _, _ = fmt.Fprintf(f, "source of %s", r.Secret) }

// HasRevoked reports whether the source refuses the value of a version.
func (r *Record) HasRevoked(version uint32) bool { return r.First <= version && version <= r.Revoked }

// MayHaveRevoked is like HasRevoked, and also counts a revocation that has begun.
func (r *Record) MayHaveRevoked(version uint32) bool {
	return r.HasRevoked(version) || r.IsRevoking && r.First <= version && version < r.Active.Version
}

// AwaitsOperator reports whether running programs keep their later values after a restore. They must not once those may be revoked.
func (r *Record) AwaitsOperator() bool { return r.IsUnconfirmed || r.HoldsBack(r.Settings.RevokeAfter) }

func (r *Record) isDatabase() bool { return !r.Settings.Role.IsZero() }

func (r *Record) role() database.ID {
	return database.ID{Namespace: r.Secret.Namespace, Name: r.Settings.Role}
}

// Store keeps sources, and runs their rotations. It is safe for concurrent use.
type Store struct {
	DB        *kv.DB
	Databases *database.Store
	Consumers *consumer.Tracker
	Clock     func() time.Time
	Leads     func() bool
	Logger    *slog.Logger
	// SteadyClock decides when a scheduled rotation is due.
	SteadyClock func() time.Time
	// Audit records a step that the leader is about to take. After an error, it does not.
	Audit func(ctx context.Context, step string, secret credential.Handle) error
	// Explain returns the text of an error that callers may see.
	Explain func(error) string

	holders holderIndex
}

// Find returns a secret's source. It may lack the values.
func Find(tx *kv.Tx, h credential.Handle) (r Record, found bool, err error) {
	found, err = kvjson.Find(tx, Key(h), &r)
	return r, found, err
}

// Load returns a secret's source with its values. After an error, the record has what could be read.
func Load(tx *kv.Tx, h credential.Handle) (*Record, error) {
	r, err := kvread.Require[Record](tx, Key(h), fmt.Errorf("%w: %s", errNoSource, h))
	if err == nil {
		err = r.loadValues(tx)
	}
	return &r, err
}

// Get is [Load] in a transaction of its own.
func (s *Store) Get(ctx context.Context, h credential.Handle) (*Record, error) {
	return kvread.View(ctx, s.DB, func(tx *kv.Tx) (*Record, error) { return Load(tx, h) })
}

// List returns the sources of all namespaces, sorted by their secrets. They may lack the values.
func (s *Store) List(ctx context.Context) ([]*Record, error) {
	all, err := kvread.List[*Record](ctx, s.DB, kv.K(prefix))
	slices.SortFunc(all, func(a, b *Record) int { return strings.Compare(a.Secret.String(), b.Secret.String()) })
	return all, err
}

func (s *Store) newRecord(h credential.Handle, settings Settings) Record {
	r := Record{Secret: h, Settings: settings}
	for _, mapping := range settings.Fields {
		name, _, _ := strings.Cut(mapping, "=")
		r.Fields = append(r.Fields, name)
	}
	if r.isDatabase() {
		r.Pair, r.Fields = s.Databases.NewPair(h.Name.String()), append(r.Fields, usernameField, passwordField)
	} else if len(r.Fields) == 0 {
		r.Fields = []string{passwordField}
	}
	r.Fields = slices.Compact(slices.Sorted(slices.Values(r.Fields)))
	return r
}

func (r *Record) hasOtherFieldsThan(wanted *Record) bool {
	isRemapped := func(field string) bool { return r.part(field) != wanted.part(field) }
	return !slices.Equal(r.Fields, wanted.Fields) || slices.ContainsFunc(wanted.Fields, isRemapped)
}

func errOtherSource(h credential.Handle) error {
	return fmt.Errorf("%w: %s has another source or other fields; first remove it with --off", errSettings, h)
}

// CreateFunc creates a secret if it is missing, and reports whether it was.
type CreateFunc func(tx *kv.Tx) (isNew bool, _ error)

// Put sets a secret's source, or changes its times. If create makes the secret, its first rotation starts at once.
// With triesFirst, the secret must exist, and a source at a database must pass [Store.trySource].
func (s *Store) Put(
	ctx context.Context, h credential.Handle, settings Settings, create CreateFunc, triesFirst bool,
) (r *Record, warnings []string, err error) {
	if kvwrite.LeavesOut(ctx, "whether the secret's values fit the source") {
		return nil, nil, kvwrite.Update(ctx, s.DB, func(tx *kv.Tx) error { return s.checkWithoutValues(ctx, tx, h, settings, create) })
	}
	if !settings.Role.IsZero() && len(settings.Fields) == 0 {
		if settings.Fields, err = s.chooseFields(ctx, h, settings); err != nil {
			return nil, nil, err
		}
	}
	wanted := s.newRecord(h, settings)
	if err := wanted.checkFields(); err != nil {
		return nil, nil, err
	}
	if wanted.isDatabase() {
		if _, err := s.nextLogin(ctx, &wanted); err != nil {
			return nil, nil, err
		}
	}
	if wanted.isDatabase() && triesFirst {
		if warnings, err = s.trySource(ctx, wanted); err != nil {
			return nil, nil, err
		}
	}
	ended, aboutFormer := s.endedFormer(ctx, h, settings)
	err = kvwrite.Update(ctx, s.DB, func(tx *kv.Tx) error {
		isNew, err := create(tx)
		if err != nil {
			return err
		}
		if r, _, err = storedOrAdopted(tx, wanted); err != nil {
			return err
		}
		if err := r.dropFormer(tx, ended, s.Clock()); err != nil {
			return err
		}
		r.Settings = settings
		if err := r.checkSchedule(tx); err != nil {
			return err
		}
		if isNew {
			if err := s.start(ctx, r, machine.Urgency{}, s.Clock()); err != nil {
				return err
			}
		}
		return r.store(tx, s.Clock())
	})
	return r, append(warnings, aboutFormer...), err
}

// storedOrAdopted returns the secret's source with its values. If the secret has none, or an unused one with other fields, the result is
// wanted with the secret's present value, and isNew is true.
func storedOrAdopted(tx *kv.Tx, wanted Record) (_ *Record, isNew bool, _ error) {
	stored, found, err := Find(tx, wanted.Secret)
	if err != nil {
		return nil, false, err
	}
	hasOtherFields, hasSameRole := stored.hasOtherFieldsThan(&wanted), stored.Settings.Role == wanted.Settings.Role
	switch {
	case !found, hasOtherFields && stored.isUnused() && hasSameRole:
		if err := wanted.adopt(tx); err != nil {
			return nil, false, err
		}
		return &wanted, true, refusal(wanted.obstacle(tx))
	case hasOtherFields, !hasSameRole:
		return nil, false, errOtherSource(wanted.Secret)
	}
	return &stored, false, stored.loadValues(tx)
}

// adopt takes the secret's present value as the active one.
func (r *Record) adopt(tx *kv.Tx) error {
	secret, err := credential.Read(tx, r.Secret)
	if err != nil {
		return err
	}
	if secret.Profile != credential.Static {
		return fmt.Errorf("%w: %s is the key of an exchange", errSettings, r.Secret)
	}
	values, active, err := credential.ActiveValues(tx, r.Secret)
	if err != nil {
		return err
	}
	defer values.Wipe()
	fields := map[string]string{}
	for _, name := range r.Fields {
		value, exists := values[name]
		if name == vaultorigin.Field || exists && !isText(string(value.Reveal())) {
			return fmt.Errorf("%w: the field %s must be a password or key of 1 byte to 16 KiB in UTF-8", errSettings, name)
		} else if exists {
			fields[name] = string(value.Reveal())
		}
	}
	r.Adopt(machine.Value{Fields: fields, IsManaged: !r.isDatabase(), Stored: active.Created})
	r.First = active.Number
	if r.isDatabase() {
		r.Former = r.login(r.Active).Name
		err = r.changeLogin(tx, r.Former, false, func(k *database.KnownLogin) {
			isOwn := !k.IsAdopted && k.Secrets[0] == r.Secret.Name && k.Role == r.Settings.Role // an earlier source of this secret made it
			if isOwn && len(r.logins(fields)) == 1 {
				r.Former = ""
				r.Adopt(machine.Value{Fields: fields, IsManaged: true, Stored: active.Created})
			}
		})
	} else if len(fields) < len(r.Fields) {
		err = fmt.Errorf("%w: %s must have the fields that the program replaces: %s", errSettings, r.Secret, strings.Join(r.Fields, ", "))
	}
	return err
}

func isText(field string) bool {
	return field != "" && len(field) <= maxFieldSize && utf8.ValidString(field)
}

// Delete removes a source, and returns its last state.
func (s *Store) Delete(ctx context.Context, h credential.Handle) (r *Record, err error) {
	err = s.DB.Update(ctx, func(tx *kv.Tx) (err error) {
		r, err = Load(tx, h)
		if err != nil && !r.UsesKeystore { // a source with damaged values can be removed
			return err
		}
		if r.IsUnconfirmed {
			return fmt.Errorf("%w: programs would get a value from a backup; first confirm or replace it: see warder rotation status", errState)
		}
		return errors.Join(r.leaveLock(tx), deleteRecord(tx, h), credential.ReleaseHeld(tx, h, false, s.Clock()))
	})
	return r, err
}

// CheckUnused returns an error if a database role is a source, or is needed to unlock a login.
func CheckUnused(tx *kv.Tx, role database.ID) error {
	all, err := kvjson.List[*Record](tx, kv.K(prefix, role.Namespace.String()))
	if at := slices.IndexFunc(all, func(r *Record) bool { return r.role() == role }); at >= 0 {
		return fmt.Errorf("%w: the role is a source; first run warder rotation source %s --off", database.ErrInUse, all[at].Secret)
	}
	return errors.Join(err, checkNoLeftLock(tx, role))
}
