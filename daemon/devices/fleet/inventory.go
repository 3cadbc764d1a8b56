package fleet

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/requests/product"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/devices/ca"
	"warder/daemon/devices/delegation"
	"warder/daemon/secrets/signingkey"
	"warder/internal/lazy"
	"warder/internal/slicesx"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// The limits of an entry. Texts are measured in characters.
const (
	maxText   = 64 // an ID or model; it must fit into a certificate's subject
	maxLabel  = 256
	maxLabels = 32
)

// Status describes a device.
type Status struct {
	Entry
	State             State
	Contact, NotAfter time.Time
	HasEnrolled       bool
	MayHaveReadings   bool // see [delegation.MayHaveTokens]
	// LostCA is the CA of an active device's latest certificate, if the cluster no longer has it, or the device's profile never had.
	LostCA identity.Name
}

// Get returns a device, or [ErrNotFound].
func (s *Store) Get(ctx context.Context, p identity.Principal) (Status, error) {
	return kvread.View(ctx, s.cfg.DB, func(tx *kv.Tx) (Status, error) {
		issuers, err := readIssuers(tx, p.Namespace)
		if err != nil {
			return Status{}, err
		}
		return s.status(tx, p, issuers)
	})
}

// GetAll returns the devices of a namespace with the given names. It leaves out those that were deleted since they were listed.
func (s *Store) GetAll(ctx context.Context, namespace identity.Name, names []identity.Name) ([]Status, error) {
	return kvread.View(ctx, s.cfg.DB, func(tx *kv.Tx) (all []Status, _ error) {
		issuers, err := readIssuers(tx, namespace)
		if err != nil {
			return nil, err
		}
		for _, name := range names {
			if one, err := s.status(tx, Principal(namespace, name), issuers); err == nil {
				all = append(all, one)
			} else if !errors.Is(err, ErrNotFound) {
				return nil, err
			}
		}
		return all, nil
	})
}

func (s *Store) status(tx *kv.Tx, p identity.Principal, issuers issuerSet) (Status, error) {
	r, err := readExisting(tx, p)
	if err != nil {
		return Status{}, err
	}
	contact, err := storedContact(tx, r.Entry)
	if recent, ok := s.contacts.Load(r.Principal); ok {
		contact = recent.(time.Time)
	}
	newest, _ := r.known.NewestKey()
	status := Status{Entry: r.Entry, State: r.state(s.cfg.Clock()), Contact: contact, NotAfter: newest.Ends, HasEnrolled: r.registered}
	status.AdmittedBy = r.admittedBy()
	if status.State == Active {
		status.LostCA = issuers.findLostCA(r.Entry)
	}
	if err == nil {
		status.MayHaveReadings, err = delegation.MayHaveTokens(tx, r.Principal, r.known.Created)
	}
	return status, err
}

// Row is a device to import. An empty field keeps its stored value, and the label "key=" removes that label.
type Row struct {
	Name, ID, Model, Profile string
	Labels                   []string
}

// Outcome says what an import did with a row.
type Outcome struct {
	Name             identity.Name
	Created, Changed bool
	Refusal          error
}

// Import applies the valid rows in one transaction, and returns an outcome for each row.
func (s *Store) Import(ctx context.Context, namespace identity.Name, rows []Row, dryRun bool) (outcomes []Outcome, err error) {
	run := s.cfg.DB.Update
	if dryRun {
		run = s.cfg.DB.View
	}
	err = run(ctx, func(tx *kv.Tx) error {
		outcomes = make([]Outcome, len(rows))
		for i, row := range rows {
			err := importRow(tx, namespace, row, &outcomes[i])
			if kind, _ := problem.KindOf(err); err != nil && !kind.Public {
				return err
			}
			outcomes[i].Refusal = err
		}
		return product.Require(tx, product.Devices)
	})
	return outcomes, err
}

// importRow writes nothing for a row that it refuses.
func importRow(tx *kv.Tx, namespace identity.Name, row Row, outcome *Outcome) (err error) {
	switch {
	case row.Name != "":
		if outcome.Name, err = identity.ParseName(row.Name); err != nil {
			err = fmt.Errorf("the column name has %.80q, but %w; for free text, give that column another heading", row.Name, err)
		}
	case row.ID != "":
		outcome.Name, err = nameForID(tx, namespace, row.ID)
	default:
		err = fmt.Errorf("%w: a device needs a name or an ID", signingkey.ErrInput)
	}
	if err != nil {
		return err
	}
	r, err := read(tx, Principal(namespace, outcome.Name))
	if err != nil {
		return err
	}
	before := r.Entry
	r.Model = cmp.Or(row.Model, r.Model)
	if err := checkText("model", row.Model, maxText); err != nil {
		return err
	}
	if err := r.setLabels(row.Labels); err != nil {
		return err
	}
	if err := r.setProfile(tx, row.Profile); err != nil {
		return err
	}
	if row.ID != "" && !strings.EqualFold(row.ID, r.ID) {
		if err := r.setFirstID(tx, row.ID); err != nil {
			return err
		}
	}
	outcome.Created, outcome.Changed = !r.listed && !r.registered, !reflect.DeepEqual(before, r.Entry)
	if !outcome.Created && !outcome.Changed {
		return nil
	}
	return r.put(tx)
}

func checkText(what, text string, longest int) error {
	if !utf8.ValidString(text) || utf8.RuneCountInString(text) > longest || strings.ContainsFunc(text, unicode.IsControl) || strings.TrimSpace(text) != text {
		return fmt.Errorf("%w: the %s must be one line of at most %d characters, without spaces around it", signingkey.ErrInput, what, longest)
	}
	return nil
}

func (e *Entry) setLabels(labels []string) error {
	for _, label := range labels {
		key, value, found := strings.Cut(label, "=")
		if !found || key == "" {
			return fmt.Errorf("%w: write a label as key=value", signingkey.ErrInput)
		}
		if err := checkText("label", label, maxLabel); err != nil {
			return err
		}
		hasKey := func(old string) bool { return strings.HasPrefix(compose(old), compose(key)+"=") }
		e.Labels = slices.DeleteFunc(slices.Clone(e.Labels), hasKey)
		if value != "" {
			e.Labels = append(e.Labels, label)
		}
	}
	if slices.Sort(e.Labels); len(e.Labels) > maxLabels {
		return fmt.Errorf("%w: a device can have at most %d labels", signingkey.ErrInput, maxLabels)
	}
	return nil
}

// setProfile moves a device to a profile. That changes no group, now or at the next renewal, because an importer may not give rights.
// Only a device whose profile a restore has lost gets the groups at its renewal, if the profile is one of its CA.
func (r *record) setProfile(tx *kv.Tx, text string) (err error) {
	if text == "" {
		return nil
	}
	before, wasLost := r.Profile, r.awaitsImport()
	if r.Profile, err = identity.ParseName(text); err != nil {
		return fmt.Errorf("profile: %w", err)
	}
	profile, err := ca.GetProfile(tx, r.Principal.Namespace, r.Profile)
	if profile.IsForServices() {
		return ca.ErrForServices
	}
	isReturn := wasLost && profile.HasNamed(r.Certificates[len(r.Certificates)-1].CA)
	if err == nil && r.registered && r.Profile != before && !isReturn {
		r.ProfileGroups = storableGroups(profile)
	}
	return err
}

// setFirstID gives a device without an ID one that no device has had. So an import cannot undo a revocation or a replacement, and cannot let
// other hardware act as an enrolled device. An ID that a deleted device has left barred can be used again, but then needs a token.
func (r *record) setFirstID(tx *kv.Tx, id string) error {
	known, err := findID(tx, r.Principal.Namespace, id)
	if err != nil {
		return err
	}
	if known.holder.listed {
		return known.refuseImport(id)
	}
	if r.ID != "" {
		return fmt.Errorf("%w: %s has the ID %q, and only a replacement, which revokes that hardware, can change it; "+
			"to add other hardware, give it another name", signingkey.ErrInput, r.Principal, r.ID)
	}
	r.NeedsToken = r.NeedsToken || r.registered || known.exists()
	return setID(tx, &r.Entry, id)
}

// refuseImport refuses an ID whose device is still listed. Its advice never touches that device, which may have new hardware in use.
func (k knownID) refuseImport(id string) error {
	holder := k.holder.Principal
	if !k.isCurrent() {
		return fmt.Errorf("%w: %s had this ID before it was replaced; to use the old hardware as another device, import a new name "+
			"without an ID, and then run: warder device replace %s/NEW-NAME --id %q", signingkey.ErrInput, holder, holder.Namespace, id)
	}
	var state string
	if k.holder.Revoked {
		state = ", and is revoked"
	}
	if !strings.EqualFold(k.spelling, id) {
		return fmt.Errorf("%w: %s has this address as %q%s; to change that device, write its ID in the same way",
			signingkey.ErrInput, holder, k.holder.ID, state)
	}
	return fmt.Errorf("%w: %s has this ID%s; to use its former hardware as another device, import a new name without an ID",
		signingkey.ErrInput, holder, state)
}

// setID gives a device an ID that no other device of its namespace has. The caller stores the entry.
func setID(tx *kv.Tx, e *Entry, id string) error {
	if err := checkText("ID", id, maxText); err != nil {
		return err
	}
	var holder identity.Name
	key := idKey(e.Principal.Namespace, id)
	found, err := kvjson.Find(tx, key, &holder)
	if err == nil && found && holder != e.Principal.Name {
		var other record
		if other, err = read(tx, Principal(e.Principal.Namespace, holder)); strings.EqualFold(other.ID, id) {
			err = fmt.Errorf("%w: %s has this ID", signingkey.ErrInput, other.Principal)
		}
	}
	if err != nil {
		return err
	}
	e.ID = id
	return kvjson.Put(tx, key, e.Principal.Name)
}

var notInName = lazy.Regexp(`[^a-z0-9]+`)

// nameForID returns the name of the device that has or had an ID. For a new ID, it returns a free name that resembles it.
func nameForID(tx *kv.Tx, namespace identity.Name, id string) (name identity.Name, err error) {
	if found, err := kvjson.Find(tx, idKey(namespace, id), &name); found || err != nil {
		return name, err
	}
	id = strings.ToLower(id)
	base, sum := strings.Trim(notInName().ReplaceAllString(id, "-"), "-"), sha256.Sum256([]byte(id))
	for _, text := range []string{base, fmt.Sprintf("%s-%x", strings.TrimRight(cmp.Or(base[:min(len(base), 50)], "device"), "-"), sum[:6])} {
		if name, err = identity.ParseName(text); err != nil {
			continue
		}
		if r, err := read(tx, Principal(namespace, name)); err != nil || !r.listed && !r.registered {
			return name, err
		}
	}
	return name, fmt.Errorf("%w: other devices have the names for this ID, so give it a name", signingkey.ErrInput)
}

// Namespaces returns those that have a device CA or a device, in no order.
func (s *Store) Namespaces(ctx context.Context) ([]string, error) {
	if err := s.index.Reload(ctx); err != nil {
		return nil, err
	}
	found := s.index.Current().namespaces()
	for known := range s.cfg.Identities.All() {
		if known.Principal.Kind == identity.Device {
			found[known.Principal.Namespace] = true
		}
	}
	err := s.cfg.DB.View(ctx, func(tx *kv.Tx) error {
		all, err := ca.List(tx, identity.Name{})
		for i := range all {
			found[all[i].Namespace] = true
		}
		return err
	})
	return slicesx.Map(slices.Collect(maps.Keys(found)), identity.Name.String), err
}
