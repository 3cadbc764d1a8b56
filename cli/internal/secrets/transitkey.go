package secrets

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/internal/lazy"
)

const exportHint = "give the output of both commands: vault read -format=json transit/keys/KEY; vault read -format=json transit/export/encryption-key/KEY"

// transitAnswer is the data of Vault's answer to MOUNT/keys/KEY, or to MOUNT/export/encryption-key/KEY. Only the first has Derived.
type transitAnswer struct {
	Name         string                     `json:"name"`
	Type         string                     `json:"type"`
	Keys         map[uint32]json.RawMessage `json:"keys"` // by version: the time of creation, or the key in base64
	Derived      *bool                      `json:"derived"`
	MinAvailable uint32                     `json:"min_available_version"`
	MinDecrypt   uint32                     `json:"min_decryption_version"`
	MinEncrypt   uint32                     `json:"min_encryption_version"`
	RotateAfter  int64                      `json:"auto_rotate_period"` // in seconds
}

func importTransitKey(c *session.Client, namespace, name, path, samplePath string, acceptsLosses bool) error {
	text, err := c.ReadText("transit key", path)
	if err != nil {
		return err
	}
	versions, losses, err := parseTransitKey(text)
	if err != nil {
		return err
	}
	if samplePath != "" {
		sample, err := c.ReadText("--verify", samplePath)
		if err != nil {
			return err
		}
		if err := verifyTransitKey(versions, string(sample)); err != nil {
			return err
		}
	}
	if len(losses) > 0 && !acceptsLosses && !keyExists(c, namespace, name) {
		return failure.New("change that in Vault, and export the key again; or add --accept-losses",
			"nothing was stored, because the import would lose something: %s", strings.Join(losses, "; and "))
	}
	if err := createEncryptionKey(c, namespace, name, versions); err != nil {
		return err
	}
	if samplePath == "" {
		c.Notice("without --verify, the export of hmac-key passes too, and decrypts nothing: decrypt one of your ciphertexts while Vault still runs")
	}
	c.Noticef("once nothing uses Vault, run: warder key rotate %s/%s", namespace, name)
	return nil
}

// checkRetiredVersions fails if a key still decrypts with versions that an earlier import has brought, and that Vault has retired since.
func checkRetiredVersions(stored *warderv1.Key, exported []*warderv1.ImportedKeyVersion) error {
	if len(exported) == 0 {
		return nil
	}
	lowest := exported[0].GetNumber()
	isRetiredOnlyInVault := func(v *warderv1.KeyVersion) bool {
		return v.GetNumber() >= stored.GetMinVersion() && v.GetNumber() < lowest
	}
	if !slices.ContainsFunc(stored.GetVersions(), isRetiredOnlyInVault) {
		return nil
	}
	name := output.FullName(stored.GetNamespace(), stored.GetName())
	return failure.Refusal(fmt.Sprintf("run warder key min-version %s %d --stop-programs, and repeat the command", name, lowest),
		"%s has all of Vault's versions, but still decrypts with those below %d, which Vault refuses", name, lowest)
}

// keyExists reports whether an import is a repeated one. Such an import loses nothing: the node keeps the versions that it has, and
// refuses a gap between them and the new ones. For a caller who may not read the key, the import counts as the first.
func keyExists(issuer *session.Client, namespace, name string) bool {
	c, err := issuer.DialWithGrant(session.NewGrant("key.read", "key", namespace, name), time.Minute)
	if err != nil {
		return false
	}
	defer c.Close()
	_, err = c.Keys.GetKey(c.Context(), &warderv1.GetKeyRequest{Namespace: namespace, Name: name})
	return err == nil
}

var transitCiphertext = lazy.Regexp(`^\s*vault:v([0-9]{1,10}):(\S+)\s*$`)

// verifyTransitKey checks that an export decrypts a ciphertext. Vault's exports of a key's HMAC keys and of its encryption keys look alike.
func verifyTransitKey(versions []*warderv1.ImportedKeyVersion, sample string) error {
	const sampleHint = "make one with: vault write -field=ciphertext transit/encrypt/KEY plaintext=dGVzdA=="
	parts := transitCiphertext().FindStringSubmatch(sample)
	if parts == nil {
		return failure.New(sampleHint, "the input of --verify is not one ciphertext of Vault")
	}
	box, err := base64.StdEncoding.DecodeString(parts[2])
	if err != nil {
		return failure.New(sampleHint, "the ciphertext of --verify is cut off, or is not in base64")
	}
	at := slices.IndexFunc(versions, func(v *warderv1.ImportedKeyVersion) bool { return fmt.Sprint(v.GetNumber()) == parts[1] })
	if at < 0 {
		return failure.New("export the key again, or "+sampleHint, "the ciphertext of --verify has the version %s, which the export lacks", parts[1])
	}
	block, err := aes.NewCipher(versions[at].GetKey())
	if err != nil {
		return err
	}
	gcm, err := cipher.NewGCMWithRandomNonce(block) // the nonce precedes the data
	if err != nil {
		return err
	}
	if _, err := gcm.Open(nil, nil, box, nil); err != nil {
		return failure.New("export transit/export/encryption-key/KEY, not hmac-key, and give a ciphertext of that key without associated data",
			"nothing was stored, because the export does not decrypt the ciphertext of --verify")
	}
	return nil
}

// parseTransitKey parses Vault's description of a key and its export, in any order. The export alone does not say whether the key is derived, or
// whether versions are missing. Errors do not quote the text.
func parseTransitKey(text []byte) (versions []*warderv1.ImportedKeyVersion, losses []string, err error) {
	var descriptions, exports []transitAnswer
	for decoder := json.NewDecoder(bytes.NewReader(text)); ; {
		var answer struct{ Data transitAnswer }
		if err := decoder.Decode(&answer); errors.Is(err, io.EOF) {
			break
		} else if err != nil || len(answer.Data.Keys) == 0 {
			return nil, nil, failure.New(exportHint, "the input is not Vault's JSON about a transit key")
		}
		if answer.Data.Derived != nil {
			descriptions = append(descriptions, answer.Data)
		} else {
			exports = append(exports, answer.Data)
		}
	}
	if len(descriptions) != 1 || len(exports) != 1 {
		return nil, nil, failure.New(exportHint, "the input needs one description of the key, which says whether it is derived, and one export; it has %d and %d", len(descriptions), len(exports))
	}
	versions, err = versionsOf(descriptions[0], exports[0])
	return versions, descriptions[0].losses(), err
}

// versionsOf returns the versions of an export, if it fits the description of a key that Warder can have.
func versionsOf(description, export transitAnswer) (versions []*warderv1.ImportedKeyVersion, _ error) {
	const encryptAgain = "while Vault runs, decrypt the data there, and encrypt it with a new key of Warder"
	numbers := slices.Sorted(maps.Keys(export.Keys))
	switch {
	case description.Derived != nil && *description.Derived:
		return nil, failure.New(encryptAgain, "the key is derived: Vault computes another key for each context, and Warder does not")
	case description.Type != "aes256-gcm96" || export.Type != description.Type:
		return nil, failure.New(encryptAgain, "the key has the type %.40q, and Warder imports only aes256-gcm96", export.Type)
	case description.Name != export.Name || !slices.Equal(numbers, slices.Sorted(maps.Keys(description.Keys))):
		return nil, failure.New(exportHint, "the export is of another key than the description, or does not have the same versions")
	}
	for _, number := range numbers {
		version := &warderv1.ImportedKeyVersion{Number: number}
		if err := json.Unmarshal(export.Keys[number], &version.Key); err != nil || len(version.GetKey()) != 32 {
			return nil, failure.New(exportHint, "version %d of the export is not 32 bytes in base64", number)
		}
		versions = append(versions, version)
	}
	return versions, nil
}

// losses returns what an import loses of the key that a describes.
func (a transitAnswer) losses() (losses []string) {
	if a.MinDecrypt > max(a.MinAvailable, 1) {
		losses = append(losses, fmt.Sprintf("Vault exports no version below its min_decryption_version, %d, "+
			"so data of those versions would not decrypt; lower that setting to %d", a.MinDecrypt, max(a.MinAvailable, 1)))
	}
	if slices.ContainsFunc(slices.Collect(maps.Keys(a.Keys)), func(number uint32) bool { return number < a.MinEncrypt }) {
		losses = append(losses, fmt.Sprintf("the key's min_encryption_version, %d, is not kept, so a caller could encrypt "+
			"with an older version; warder key min-version stops that, and also decryption", a.MinEncrypt))
	}
	if a.RotateAfter > 0 { // a schedule would give a version's number to another key than Vault does
		losses = append(losses, fmt.Sprintf("the key's auto_rotate_period is not kept, because Vault still adds versions; "+
			"once nothing uses Vault, run: warder rotation schedule KEY --every %dh", max(24, a.RotateAfter/3600)))
	}
	return losses
}
