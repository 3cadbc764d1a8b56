package secrets_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/daemon"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/feature"
	"warder/daemon/secrets/credential"
	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/testnode"
	"warder/keystore"
	"warder/keystore/kv"
)

// writeOften replaces the field "counter" of a secret in the namespace shop, and returns the last version.
func writeOften(f *testnode.Fixture, name string, count int) (version uint32) {
	f.T.Helper()
	for range count {
		reply, err := f.Node.Client.Credentials.RotateCredential(f.T.Context(), &warderv1.RotateCredentialRequest{
			Namespace: "shop", Name: name, KeepOtherFields: true,
			Fields: []*warderv1.SecretField{{Name: "counter", Value: fmt.Append(nil, time.Now().UnixNano())}},
		})
		f.Check(err)
		version = reply.GetCredential().GetActiveVersion()
		time.Sleep(10 * time.Millisecond)
	}
	return version
}

// secretModel is what a user knows about one name.
type secretModel struct {
	active    uint32 // 0 while the secret is deleted
	key       string // the last active value of the field "key"
	oldKeys   map[uint32]string
	lastHours map[uint32]string // the versions that were current for an hour, with their keys
}

type historyWorld struct {
	*testnode.Fixture
	random  *rand.Rand
	db      atomic.Pointer[kv.DB]
	secrets map[string]secretModel
	keys    int

	backup   string
	backedUp map[string]secretModel
}

func cloneModels(secrets map[string]secretModel) map[string]secretModel {
	clone := map[string]secretModel{}
	for name, s := range secrets {
		clone[name] = secretModel{s.active, s.key, maps.Clone(s.oldKeys), maps.Clone(s.lastHours)}
	}
	return clone
}

// stored notes a name's new active version.
func (w *historyWorld) stored(name, key string) {
	shown, err := w.Node.Client.Credentials.GetCredential(w.T.Context(), &warderv1.GetCredentialRequest{Namespace: "shop", Name: name})
	w.Check(err)
	s := w.secrets[name]
	s.active, s.key = shown.GetCredential().GetActiveVersion(), key
	w.secrets[name] = s
}

// holdersOf searches the store itself, and returns the names with a version that has a key.
func (w *historyWorld) holdersOf(key string) (names []string) {
	w.Check(w.db.Load().View(w.T.Context(), func(tx *kv.Tx) error {
		for _, kind := range []string{credential.Kind, "kept-secret"} {
			for entry, err := range keystore.ListAll(tx, kind) {
				w.Check(err)
				for _, v := range entry.Versions {
					if material, _, _ := keystore.Material(tx, entry.Ref, v.Number); bytes.Contains(material.Reveal(), []byte(key)) {
						names = append(names, strings.Split(entry.Ref.Namespace+"/"+entry.Ref.Name, "/")[1])
					}
				}
			}
		}
		return nil
	}))
	return slices.Compact(slices.Sorted(slices.Values(names)))
}

func (w *historyWorld) step(action, name string) {
	s, full := w.secrets[name], "shop/"+name
	if s.active == 0 {
		w.Warder("secret restore " + full)
		w.stored(name, s.key)
		return
	}
	switch action {
	case "write":
		w.keys++
		key := fmt.Sprintf("key-%05d", w.keys)
		s.oldKeys[s.active] = s.key // destroy skips those that a flood has removed
		w.Pipe(key, "secret update "+full+" --field key=-")
		w.stored(name, key)
	case "touch":
		writeOften(w.Fixture, name, 2)
		w.stored(name, s.key)
	case "flood":
		writeOften(w.Fixture, name, 110)
		w.stored(name, s.key)
	case "hour":
		time.Sleep(time.Hour)
		for _, s := range w.secrets {
			if s.active != 0 {
				s.lastHours[s.active] = s.key
			}
		}
	case "delete":
		w.Warder("secret delete " + full + " --yes")
		s.active = 0
		w.secrets[name] = s
	case "copy":
		if target := []string{"a", "b", "c"}[w.random.IntN(3)]; target != name && w.secrets[target].active != 0 {
			w.Warder("secret copy " + full + " shop/" + target + " --field key")
			w.stored(target, s.key)
		}
	case "destroy":
		w.destroy(name)
	case "backup":
		w.backup, w.backedUp = w.BackUp("--full", "full"), cloneModels(w.secrets)
	case "restore":
		w.Restore(w.backup)
		w.secrets = cloneModels(w.backedUp)
		w.step("backup", name)
	}
}

// destroy destroys a version with a replaced key, and checks that the key is nowhere that the command has not named.
func (w *historyWorld) destroy(name string) {
	s := w.secrets[name]
	if len(s.oldKeys) == 0 {
		return
	}
	number := slices.Sorted(maps.Keys(s.oldKeys))[w.random.IntN(len(s.oldKeys))]
	key := s.oldKeys[number]
	delete(s.oldKeys, number)
	command := fmt.Sprintf("secret destroy shop/%s %d --yes --format json", name, number)
	stdout, stderr, _ := w.Try(command, "")
	if strings.Contains(stderr, "nothing is changed") { // the version must still be there
		stdout = w.Warder(command + " --keep-copies --with-sharing-versions")
	}
	if stdout == "" {
		w.Match("destroy", stderr, []string{"KEY_DESTROYED|NOT_FOUND|was destroyed with another"})
		return
	}
	var result struct {
		Ending struct {
			AlsoDestroyed []uint32
			Holders       []string
		}
	}
	w.Check(json.Unmarshal([]byte(stdout), &result))
	for _, destroyed := range append(result.Ending.AlsoDestroyed, number) {
		delete(s.lastHours, destroyed)
	}
	if key == s.key { // a copy has brought it back
		return
	}
	for _, holder := range w.holdersOf(key) {
		named := "the secret shop/" + holder + ","
		if !strings.Contains(stderr, named) || !strings.Contains(strings.Join(result.Ending.Holders, ""), named) {
			w.T.Errorf("after the destruction of %s %d, %s has its key; the first attempt said: %s", name, number, holder, stderr)
		}
	}
}

//suite:slow
func TestHistoriesOfSecrets(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		w := &historyWorld{random: seedtest.Rand(t), secrets: map[string]secretModel{}}
		w.Fixture = testnode.NewBackupFixture(t, daemon.Feature{
			Name: "probe", Keys: inventory.None, Restore: []backup.RevocationFinder{feature.NothingToList},
			New: func(n *feature.Node) feature.Parts { w.db.Store(n.DB); return feature.Parts{} },
		})
		names := []string{"a", "b", "c"}
		for _, name := range names {
			w.Pipe("first-of-"+name, "secret put shop/"+name+" --field key=-")
			w.secrets[name] = secretModel{1, "first-of-" + name, map[uint32]string{}, map[uint32]string{}}
		}
		w.ConnectAsOperator()
		for action := range strings.FieldsSeq("flood write hour write flood") { // only its hour keeps the second key
			w.step(action, "a")
		}
		w.step("backup", "a")
		actions := strings.Fields("flood backup restore hour delete" + strings.Repeat(" write touch copy destroy", 5))
		for range seedtest.Size(1, 12) {
			w.random.Shuffle(len(actions), func(i, j int) { actions[i], actions[j] = actions[j], actions[i] })
			for _, action := range actions {
				w.step(action, names[w.random.IntN(len(names))])
			}
		}
		w.ClockOffset.Add(int64(2 * time.Hour))
		time.Sleep(30 * time.Second)
		for name, s := range w.secrets {
			delete(s.lastHours, s.active)
			for number, key := range s.lastHours {
				w.Warder(fmt.Sprintf("secret restore shop/%s --version %d", name, number))
				w.Warder("secret get shop/"+name+" key", key)
			}
		}
	})
}

//suite:slow
func TestAFloodSparesARunningProgramAndIsAudited(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		f.ConnectAsOperator()
		writeOften(f.Fixture, "app", 101)
		f.startStuck()
		writeOften(f.Fixture, "app", 204)
		time.Sleep(20 * time.Second)
		f.Warder("audit search --format json --action credential.delete", "ThinSecretHistory", `"103-105"`)
		f.Fails("secret restore shop/app --version 104", "NOT_FOUND")
		f.Warder("secret get shop/app counter --version 102")
	})
}

//suite:slow
func TestConcurrentDeletionsDoNotConflict(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.Start(t)
		var clients sync.WaitGroup
		for client := range 20 {
			for i := range 3 {
				n.PutSecret(t, "shop", fmt.Sprint("s-", client, "-", i))
			}
		}
		for client := range 20 {
			clients.Go(func() {
				for i := range 3 {
					body := fmt.Sprintf(`{"namespace":"shop","name":"s-%d-%d"}`, client, i)
					if answer := n.Post(t, n.Operator, "/warder.v1.CredentialService/DeleteCredential", body); answer.Status != http.StatusOK {
						t.Errorf("%s: status %d", body, answer.Status)
					}
				}
			})
		}
		clients.Wait()
	})
}

func TestACommandThatEndsAValueNamesItsCopies(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.Pipe("leaked-key", "secret put shop/db --field key=- --generate host")
		f.Pipe("leaked-key", "secret put shop/unrelated --field key=-")
		for _, name := range []string{"one", "two", "three"} {
			f.Warder("secret copy shop/db staging/" + name)
		}
		f.Warder("secret update shop/db --generate host")
		f.Warder("secret update shop/db --generate key")
		f.WantExit(2, "secret destroy shop/db 1 --yes", "the secret staging/one, in version 1", "warder secret destroy staging/two 1",
			"--keep-copies", "!unrelated")
		f.Warder("secret destroy shop/db 1 --yes --keep-copies", "also destroyed +version 2", "backups", "still in +the secret staging/one")
		f.Fails("secret restore shop/db --version 1", "destroyed")
		f.Fails("secret update staging/one --generate key --grace 0s", "staging/two", "!shop/db")
		f.Warder("secret update staging/one --generate key --grace 0s --keep-copies")
		f.Warder("secret delete staging/two --destroy --keep-copies --yes", "still in +the secret staging/three")
		f.Fails("secret delete staging/three --destroy --yes", "staging/one") // which still has the host
		f.Warder("secret delete staging/three --destroy --yes --keep-copies")
		f.Warder("secret delete staging/one --destroy --yes", "!still in")

		f.ConnectAsOperator()
		const forged = `{"namespace":"shop","name":"guess","profile":"static","fields":[{"name":"key","value":"eA=="}],` +
			`"copiedFrom":{"secret":"shop/db","tag":"AAAAAwAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=="}}`
		const put = "/warder.v1.CredentialService/PutCredential"
		f.Node.CheckReason(t, "a copy without a read", f.Node.Operator, put, forged, "INVALID_ARGUMENT")
	})
}

func TestADestructionSparesAVersionWithAValueOfItsOwn(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.ConnectAsOperator()
		for _, name := range []string{"kept", "all", "old-client"} {
			f.Pipe("info", "secret put shop/"+name+" --field level=- --generate key")
			f.Pipe("second", "secret update shop/"+name+" --field key=-")
			f.Pipe("debug", "secret update shop/"+name+" --field level=- --generate key")
		}
		f.WantExit(2, "secret destroy shop/kept 1 --yes", "version 2, which shares the field level,", "--keep-copies",
			"--with-sharing-versions", "!info")
		f.Warder("secret destroy shop/kept 1 --yes --keep-copies", "still in +version 2", "!also destroyed")
		f.Warder("secret get shop/kept key --version 2", "second")
		f.Warder("secret destroy shop/all 1 --yes --with-sharing-versions", "also destroyed +version 2", "!still in")

		const rotate = "secret rotate shop/old-client --generate level --grace 0s"
		f.Warder("secret update shop/old-client --generate key")
		f.WantExit(2, rotate, "nothing is changed", "version 3, which shares the field level,")
		f.Warder(rotate+" --with-sharing-versions", "also destroyed +version 3")

		request := &warderv1.DestroyCredentialVersionRequest{Namespace: "shop", Name: "old-client", Version: 1}
		_, err := f.Node.Client.Credentials.DestroyCredentialVersion(t.Context(), request)
		f.Check(err)
		f.Warder("secret get shop/old-client key --version 2", "second")
	})
}

func TestARefusedEndingChangesNothing(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.Pipe("first", "secret put shop/db --field key=-")
		f.Warder("secret copy shop/db staging/db")
		f.WriteFile("same", []byte("first"))
		for range 2 {
			f.WantExit(2, "secret rotate shop/db --field key=@$DIR/same --grace 0s", "nothing is changed", "keep all old values")
			f.WantExit(2, "secret update shop/db --generate kye --grace 0s", "nothing is changed", "keep all old values")
			f.WantExit(2, "secret rotate shop/db --generate key --grace 0s", "nothing is changed", "staging/db")
			f.WantExit(2, "secret delete shop/db --destroy --yes", "nothing is changed", "staging/db")
		}
		f.Warder("secret get shop/db", "first", "!kye")
		f.WantExit(2, "secret update shop/db --generate kye --grace 0s --keep-copies", "ended +no value", "is stored, but", "!backups")

		f.Warder("secret put shop/typo --generate key")
		f.Warder("secret rotate shop/typo --generate kye")
		f.WantExit(2, "secret destroy shop/typo 1 --yes", "nothing is changed", "keep all old values")
		f.Warder("secret destroy shop/typo 1 --yes --keep-copies", "ended +no value")

		t.Log("The advice of a refusal works, although each secret is a copy of the other.")
		f.Warder("secret update staging/db --generate key")
		_, refusal, _ := f.Try("secret delete shop/db --destroy --yes", "")
		_, advice, _ := strings.Cut(refusal, "run warder ")
		advice, _, _ = strings.Cut(advice, "\n")
		f.Warder(advice + " --yes")
		f.Warder("secret delete shop/db --destroy --yes")
	})
}

func TestACopyThatStoresNothingIsKnown(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.Pipe("same", "secret put shop/db --field key=-")
		for i, flags := range []string{"", " --overwrite", " --field key"} {
			name := fmt.Sprint("staging/copy-", i)
			f.Pipe("same", "secret put "+name+" --field key=-")
			f.Warder("secret copy shop/db "+name+flags, "unchanged +its version 1")
		}
		f.WantExit(2, "secret delete shop/db --destroy --yes", "copy-0, in version 1;", "copy-1, in version 1;", "copy-2, in version 1;")
	})
}

//suite:slow
func TestThePrintedUndoWorksAfterARotation(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newSourceFixture(testnode.NewOperatorFixture(t)).serve()
		_, undo, _ := strings.Cut(f.Pipe("mistake", "secret update shop/app --field host=-"), "with warder ")
		undo, _, _ = strings.Cut(undo, "\n")
		f.Warder("rotation start shop/app", "rotation +done")
		password := f.Warder("secret get shop/app password")
		f.Warder(undo)
		f.Warder("secret get shop/app", "one", strings.TrimSpace(password))
	})
}
