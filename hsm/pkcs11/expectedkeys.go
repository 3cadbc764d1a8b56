package pkcs11

import (
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"slices"
	"strings"
	"sync"

	p11 "github.com/miekg/pkcs11"

	"warder/hsm"
)

// kekName returns the name of a KEK. The daemon and the child process refer to keys by name. The other names are nodeLabel, transportLabel
// and the fingerprints of root keys.
func kekName(id []byte) string { return "kek " + hex.EncodeToString(id) }

// keySet contains the names of keys, with the fingerprints of their public keys. The fingerprint is zero if it is unknown or if
// there is no public key.
type keySet map[string]hsm.Fingerprint

// encode returns one line for each key: its name, a tab and its fingerprint.
func (k keySet) encode() []byte {
	var lines strings.Builder
	for _, name := range slices.Sorted(maps.Keys(k)) {
		lines.WriteString(name + "\t" + k[name].String() + "\n")
	}
	return []byte(lines.String())
}

// decodeKeySet parses the result of encode. It returns errFrame if the text is malformed.
func decodeKeySet(text []byte) (keySet, error) {
	found := keySet{}
	for line := range strings.Lines(string(text)) {
		name, digits, ok := strings.Cut(strings.TrimSuffix(line, "\n"), "\t")
		fp, err := hsm.ParseFingerprint(digits)
		if !ok || err != nil {
			return nil, errFrame
		}
		found[name] = fp
	}
	return found, nil
}

// findByName searches the token for a key, without using the cache. It returns its handle and its fingerprint.
func (e *engine) findByName(s *session, name string) (p11.ObjectHandle, hsm.Fingerprint, error) {
	switch id, isKEK := strings.CutPrefix(name, "kek "); {
	case isKEK:
		raw, err := hex.DecodeString(id)
		if err != nil {
			return 0, hsm.Fingerprint{}, e.errorf(hsm.ErrBadInput, "invalid key name %q", name)
		}
		key, err := e.findOne(s, "KEK "+id, kekSearchTemplate(raw)...)
		if err == nil {
			err = e.checkNotExtractable(s, "KEK "+id, key, true)
		}
		return key, hsm.Fingerprint{}, err
	case name == nodeLabel:
		return e.findNodeKey(s)
	case name == transportLabel:
		return e.findTransportKey(s)
	}
	fp, err := hsm.ParseFingerprint(name)
	if err != nil {
		return 0, fp, e.errorf(hsm.ErrBadInput, "invalid key name %q", name)
	}
	key, err := e.findRootKey(s, fp)
	return key, fp, err
}

// isUnclaimedRoot reports whether a name is that of a root key that may belong to another node, see [hsm.SharedToken].
func (e *engine) isUnclaimedRoot(name string) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	_, isExpected := e.expected[name]
	_, err := hsm.ParseFingerprint(name)
	return err == nil && !isExpected
}

// checkAgainstExpected compares a search's result (fp, err) with e.expected. It adds a newly found key to that set.
// It returns [hsm.ErrUnavailable] if an expected key is missing or has another fingerprint: somebody has removed, emptied or swapped the token.
// That error stops callers from creating a replacement key. It also restarts the child process, which some modules need to detect a reinserted token.
func (e *engine) checkAgainstExpected(name string, fp hsm.Fingerprint, err error) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	had, known := e.expected[name]
	switch {
	case err == nil && known && had != hsm.Fingerprint{} && fp != had:
		return e.errorf(hsm.ErrUnavailable, "a key was replaced (%s was %s, and is now %s): put the original token back, or restore it from the HSM's backup", name, had, fp)
	case err == nil && !e.destroyed[name]:
		e.expected[name] = fp
	case known && isNotFound(err):
		return e.errorf(hsm.ErrUnavailable, "a key is missing (%s): put the original token back, or restore it from the HSM's backup", name)
	}
	return err
}

// checkExpectedKeys returns an error if the token lacks an expected key.
func (e *engine) checkExpectedKeys(s *session) error {
	e.mu.Lock()
	names := slices.Sorted(maps.Keys(e.expected))
	e.mu.Unlock()
	for _, name := range names {
		_, fp, err := e.findByName(s, name)
		if err := e.checkAgainstExpected(name, fp, err); err != nil {
			return err
		}
	}
	return nil
}

// checkHealth decrypts the canary and searches for all expected keys. The search is necessary because some modules keep working
// from memory when their token is gone.
func (e *engine) checkHealth() error {
	if err := e.checkCanary(); err != nil {
		return err
	}
	return e.useCanarySession("searching for its keys", e.checkExpectedKeys)
}

// expectedKeys contains the keys that the token must have. It is in the daemon, so it survives restarts of the child process.
type expectedKeys struct {
	mu        sync.Mutex
	keys      keySet
	destroyed map[string]bool // keys that Warder has destroyed itself: a concurrent operation must not add them again
}

// newExpectedKeys returns the keys that the token must have at first: the node key if it is required, and otherwise none.
func newExpectedKeys(requireNodeKey bool) *expectedKeys {
	k := &expectedKeys{keys: keySet{}, destroyed: map[string]bool{}}
	if requireNodeKey {
		k.keys[nodeLabel] = hsm.Fingerprint{}
	}
	return k
}

// encodeForChild returns the encoded keys for a new child process.
func (k *expectedKeys) encodeForChild() []byte {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.keys.encode()
}

// beforeOperation removes a root key from the set if op will destroy it. The key stays removed even if op fails.
func (k *expectedKeys) beforeOperation(op operation, in [][]byte) {
	if op != opDestroyRoot {
		return
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	name := hsm.Fingerprint(in[0]).String()
	k.destroyed[name] = true
	delete(k.keys, name)
}

// afterOperation adds a key to the set after an operation has successfully used or created that key.
func (k *expectedKeys) afterOperation(op operation, in, out [][]byte) {
	name, fp := keyUsedByOperation(op, in, out)
	k.mu.Lock()
	defer k.mu.Unlock()
	if name != "" && !k.destroyed[name] {
		k.keys[name] = fp
	}
}

// keyUsedByOperation returns the key that a successful operation has shown to be this node's. The name is empty if there is none.
func keyUsedByOperation(op operation, in, out [][]byte) (name string, fp hsm.Fingerprint) {
	switch op {
	case opClaimRoot:
		fp = hsm.Fingerprint(in[0])
		return fp.String(), fp
	case opCreateRoot, opNodeKey, opTransport:
		if len(out) != 1 {
			return "", fp
		}
		fp = sha256.Sum256(out[0])
		return map[operation]string{opCreateRoot: fp.String(), opNodeKey: nodeLabel, opTransport: transportLabel}[op], fp
	case opCreateKEK, opExportKEK, opImportKEK, opGenerate, opImportKey, opSignWrapped, opSignSalted:
		return kekName(in[0]), fp
	case opHasKEK:
		if len(out) == 1 && string(out[0]) == "\x01" {
			return kekName(in[0]), fp
		}
	}
	return "", fp
}
