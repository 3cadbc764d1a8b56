package credential_test

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/secrets/credential"
	"warder/keystore"
	"warder/keystore/kv"
)

// write stores a version from a text such as "key=one host=a". With "+" as its first word, it keeps the other fields.
func (f *secretFixture) write(text string, change credential.Change) {
	f.t.Helper()
	text, change.Keep = strings.CutPrefix(text, "+ ")
	change.Values = values(strings.FieldsFunc(text, func(r rune) bool { return r == ' ' || r == '=' })...)
	if change.Ending == nil {
		change.Grace = time.Hour
	}
	if f.history().Exists() {
		f.check(f.AddVersion(f.t.Context(), f.name, change, f.now))
	} else {
		f.check(f.CreateIn(f.t.Context(), f.name, credential.Static, "", change, f.now))
	}
}

func (f *secretFixture) destroy(number uint32, mayCompare bool) *credential.Ending {
	f.t.Helper()
	ending := &credential.Ending{MayCompare: mayCompare, WithSharing: true}
	f.check(f.Destroy(f.t.Context(), f.name, credential.Selector{Number: number}, ending, f.now))
	return ending
}

func TestWhichVersionsADestructionReaches(t *testing.T) {
	for _, c := range []struct {
		versions        string
		destroyed       uint32
		reader, blindly []uint32
	}{
		{"key=leak host=a, + host=b, + key=new", 2, []uint32{1}, []uint32{1}},
		{"key=leak host=a, + host=b, + key=new", 1, []uint32{2}, []uint32{2}},
		{"key=old host=a, + key=leak, + key=new", 2, nil, nil},                          // the active version has the host
		{"key=leak host=a, key=leak host=b, key=new", 2, []uint32{1}, nil},              // a blind writer could test guesses with this
		{"key=leak host=a, + key=leak, + key=new", 2, []uint32{1}, nil},                 // and with this
		{"key=12345678, moved=12345678, moved=new", 2, []uint32{1}, nil},                // another field
		{"debug=1234567, retry=1234567, retry=new", 2, nil, nil},                        // a coincidence
		{"key=guess host=a, + host=b, + key=guess", 2, nil, []uint32{1}},                // the result must not confirm the guess
		{"warder.vault={} key=old, + key=leak, + key=new warder.vault=[]", 2, nil, nil}, // the path is no secret
	} {
		for mayCompare, want := range map[bool][]uint32{true: c.reader, false: c.blindly} {
			f := openSecret(t)
			for i, text := range strings.Split(c.versions, ", ") {
				f.write(text, credential.Change{})
				f.pass(time.Duration(i) * time.Hour) // so that one is kept, and one is retired
			}
			if got := f.destroy(c.destroyed, mayCompare).AlsoDestroyed; !slices.Equal(got, want) {
				t.Errorf("%s: destroying %d (may compare: %t) reaches %v, want %v", c.versions, c.destroyed, mayCompare, got, want)
			}
			f.wantStored(2 - len(want))
		}
	}
}

func TestOnlyVersionsThatLoseNothingElseGoUnasked(t *testing.T) {
	for versions, want := range map[string]string{
		"key=leak host=a, + host=b, + key=new":                   "[2] []",
		"key=leak host=a, + key=leak, + key=new host=b":          "[2] []",
		"key=leak host=a, + key=own, + key=new":                  "[] []",
		"key=leak host=a, + key=own, + key=new host=b":           "[] [{2 [host]}]",
		"key=leak host=a, + host=b, + host=c, + key=new":         "[3] [{2 [key]}]",
		"key=leak host=a, + token=own, key=new host=b token=new": "[] [{2 [host key]}]",
	} {
		f := openSecret(t)
		for text := range strings.SplitSeq(versions, ", ") {
			f.write(text, credential.Change{})
		}
		ending := &credential.Ending{MayCompare: true}
		f.check(f.Destroy(t.Context(), f.name, credential.Selector{Number: 1}, ending, f.now))
		if got := fmt.Sprint(ending.AlsoDestroyed, ending.Sharing); got != want {
			t.Errorf("%s: destroyed and left are %s, want %s", versions, got, want)
		}
	}
}

func TestARefusalTestsNoGuess(t *testing.T) {
	f := openSecret(t)
	f.write("key=right", credential.Change{By: ann})
	f.other("shop/copy").copyFrom(f, "key=right")
	for _, ending := range []credential.Ending{{}, {Operator: ann}, {MayCompare: true}} {
		for _, guess := range []string{"wrong", "right"} {
			ending.RefusesIfHeld = true
			change := credential.Change{Values: values("key", guess), Ending: new(ending)}
			if _, err := f.AddVersion(t.Context(), f.name, change, f.now); !errors.Is(err, credential.ErrHeld) {
				t.Errorf("%+v with the %s guess: %v", ending, guess, err)
			}
		}
	}
	ending := &credential.Ending{MayCompare: true}
	f.write("key=right", credential.Change{Ending: ending})
	if !ending.KeepsAllValues {
		t.Error("a value that stays has ended")
	}
}

func TestAVersionThatWentWithAnotherCanStillBeDestroyed(t *testing.T) {
	f := openSecret(t)
	for _, text := range []string{"key=leak", "+ token=leak", "+ key=new"} {
		f.write(text, credential.Change{})
	}
	first := f.destroy(1, false).AlsoDestroyed
	f.write("+ token=new", credential.Change{})
	ending := &credential.Ending{RefusesIfHeld: true, WithSharing: true}
	f.check(f.Destroy(t.Context(), f.name, credential.Selector{Number: 2}, ending, f.now))
	if second := ending.AlsoDestroyed; !slices.Equal(first, []uint32{2}) || !slices.Equal(second, []uint32{3}) {
		t.Errorf("the first destruction reaches %v, and the second %v", first, second)
	}
	f.wantStored(1)
}

func TestNoSuccessForAVersionWhoseValuesAreForgotten(t *testing.T) {
	f := openSecret(t)
	f.write("key=old host=a", credential.Change{})
	f.write("+ key=leak", credential.Change{})
	f.other("shop/copy").copyFrom(f, "key=leak")
	f.write("key=new host=b", credential.Change{})
	f.destroy(1, true) // version 2 goes too, because of the host
	_, err := f.Destroy(t.Context(), f.name, credential.Selector{Number: 2}, &credential.Ending{RefusesIfHeld: true}, f.now)
	if !strings.Contains(fmt.Sprint(err), "no longer knows") {
		t.Errorf("the copy has the key of version 2, whose destruction returns %v", err)
	}
	f.destroy(2, true) // without RefusesIfHeld
}

func TestWhenANewVersionMustEndAValue(t *testing.T) {
	for _, c := range []struct {
		field, text        string
		mayRead, isRefused bool
	}{{"kye", "new", false, true}, {"key", "leak", true, true}, {"key", "leak", false, false}, {"key", "new", true, false}} {
		f := openSecret(t)
		f.write("key=leak", credential.Change{})
		ending := &credential.Ending{MustEndAValue: true, MayCompare: true, MayReadNow: c.mayRead}
		_, err := f.AddVersion(t.Context(), f.name, credential.Change{Values: values(c.field, c.text), Keep: true, Ending: ending}, f.now)
		if endsTheKey := c.field == "key" && c.text == "new"; (err != nil) != c.isRefused || ending.KeepsAllValues == endsTheKey {
			t.Errorf("%+v: got %v, and it keeps all values: %t", c, err, ending.KeepsAllValues)
		}
	}
	f := openSecret(t)
	f.check(f.CreateIn(t.Context(), f.name, credential.Static, "", credential.Change{Values: values("key", "")}, f.now))
	f.write("key=first", credential.Change{Ending: &credential.Ending{MustEndAValue: true}}) // it had no value to keep
}

func TestAnOperatorWhoMayNotReadTestsNoGuess(t *testing.T) {
	bob := identity.Principal{Kind: identity.Operator, Namespace: ann.Namespace, Name: identity.MustName("bob")}
	for _, c := range []struct {
		first, second identity.Principal
		isFrom090     bool
		reached       int
	}{{bob, bob, false, 2}, {ann, ann, false, 2}, {bob, ann, false, 1}, {bob, ann, true, 2}} {
		f := openSecret(t)
		f.write("key=leak host=a", credential.Change{By: c.first})
		f.write("key=leak host=b", credential.Change{By: c.second})
		if c.isFrom090 {
			f.check(nil, f.db.Update(t.Context(), func(tx *kv.Tx) error {
				entry, _ := keystore.Get(tx, f.name.Ref())
				entry.Versions[1].Info = bytes.Replace(entry.Versions[1].Info, []byte(`,"since":[]`), nil, 1)
				_, err := keystore.SetInfo(tx, entry, entry.Info)
				return err
			}))
		}
		f.write("+ host=c", credential.Change{By: bob}) // the key stays its author's
		f.write("key=new host=c", credential.Change{By: ann})
		ending := &credential.Ending{Operator: ann, WithSharing: true}
		f.check(f.Destroy(t.Context(), f.name, credential.Selector{Number: 3}, ending, f.now))
		if len(ending.AlsoDestroyed) != c.reached {
			t.Errorf("%+v: it reaches %v", c, ending.AlsoDestroyed)
		}
	}
}

func TestOnlyProgramsThatUseAnEndedFieldLoseTheirVersion(t *testing.T) {
	for _, wait := range []time.Duration{0, day} {
		f := openSecret(t)
		for _, text := range []string{"key=leak host=a", "+ host=b", "+ key=new"} {
			f.write(text, credential.Change{})
		}
		f.pass(wait)
		f.destroy(1, true)
		secret := f.get()
		for used, want := range map[string]bool{"key": true, "host": false} {
			if got := secret.HasDestroyed(2, secret.Versions[1].Created, func(field string) bool { return field == used }); got != want {
				t.Errorf("after %s, for a program that uses the %s of version 2: got %t", wait, used, got)
			}
		}
	}
}

func TestAnEndingReachesMoreThanFitsOneTransaction(t *testing.T) {
	f := openSecret(t)
	f.write("key=leak a=1", credential.Change{})
	f.flood(240)
	revision, ending := f.get().Revision, &credential.Ending{WithSharing: true}
	f.write("+ key=new", credential.Change{Ending: ending, IfRevision: &revision})
	if len(ending.AlsoDestroyed) != 240 {
		t.Errorf("it reports %d further versions", len(ending.AlsoDestroyed))
	}
	f.wantStored(1)
}

func (f *secretFixture) other(name string) *secretFixture {
	other := *f
	other.name, _ = credential.ParseHandle(name)
	return &other
}

func (f *secretFixture) copyFrom(source *secretFixture, text string) {
	active := source.get().Active()
	original, err := f.ReadOriginal(f.t.Context(), source.name, active.Number, active.Created, f.now)
	f.check(nil, err)
	f.write(text, credential.Change{CopiedFrom: original})
}

func wantCopies(t *testing.T, ending *credential.Ending, want string) {
	t.Helper()
	var got []string
	for _, c := range ending.Copies {
		got = append(got, fmt.Sprint(c.Secret.Name, c.Versions[0].Number))
	}
	if strings.Join(got, ", ") != want {
		t.Errorf("the copies are %q, want %q", got, want)
	}
}

func TestAnEndingNamesTheCopiesOfItsOwnFamily(t *testing.T) {
	f := openSecret(t)
	b, c, joined := f.other("shop/b"), f.other("shop/c"), f.other("shop/joined")
	unrelated, itsCopy := f.other("shop/unrelated"), f.other("shop/its-copy")
	for _, root := range []*secretFixture{f, joined, unrelated} {
		root.write("key=leak", credential.Change{})
	}
	itsCopy.copyFrom(unrelated, "key=leak")
	b.copyFrom(f, "key=leak guess=other")
	c.copyFrom(joined, "key=leak")
	c.copyFrom(b, "key=leak")
	c.remove(credential.Deletion{})

	ending := &credential.Ending{}
	b.remove(credential.Deletion{IsFinal: true, Ending: ending})
	wantCopies(t, ending, "c 2, db 1, joined 1")

	f.write("key=new", credential.Change{})
	f.write("key=leak", credential.Change{})
	f.write("key=other", credential.Change{})
	wantCopies(t, f.destroy(3, false), "") // it may be a guess
	wantCopies(t, f.destroy(1, false), "c 2, joined 1")
	wantCopies(t, c.destroy(2, true), "joined 1")

	wantMarks := func(want int) {
		t.Helper()
		f.check(nil, f.db.View(t.Context(), func(tx *kv.Tx) error {
			for range tx.Scan(kv.K("secret-copy")) {
				want--
			}
			return nil
		}))
		if want != 0 {
			t.Errorf("the number of marks is off by %d", -want)
		}
	}
	wantMarks(3)
	itsCopy.remove(credential.Deletion{})
	f.check(nil, f.ForgetCopies(t.Context(), f.now.Add(29*day)))
	wantMarks(3)
	f.check(nil, f.ForgetCopies(t.Context(), f.now.Add(30*day)))
	wantMarks(2)
}

func TestAnUndoPassesLaterRotations(t *testing.T) {
	for later, passes := range map[string]bool{"rotation": true, "rotation colleague": false, "colleague rotation": false, "note": false} {
		f := openSecret(t)
		f.write("a=right password=one", credential.Change{By: ann})
		f.write("+ a=mistake", credential.Change{By: ann})
		undo := credential.Change{IfRevision: new(f.get().Revision), Grace: time.Hour}
		for step := range strings.FieldsSeq(later) {
			switch step {
			case "colleague":
				f.write("+ b=x", credential.Change{By: ann})
			case "note":
				f.check(f.Annotate(t.Context(), f.name, credential.Metadata{Owner: new("bob")}, nil))
			default:
				f.check(nil, f.db.Update(t.Context(), func(tx *kv.Tx) error {
					_, err := credential.ReplaceFields(tx, f.name, []string{"password"}, map[string]string{"password": "two"}, f.now)
					return err
				}))
			}
		}
		if _, _, err := f.Restore(t.Context(), f.name, credential.Selector{Number: 1}, undo, f.now); (err == nil) != passes {
			t.Errorf("after %s: %v", later, err)
		}
	}
}

var ann = identity.Principal{Kind: identity.Operator, Namespace: identity.MustName("shop"), Name: identity.MustName("ann")}
