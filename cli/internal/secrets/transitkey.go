package secrets

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
	"warder/cli/internal/session"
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
}

func importTransitKey(c *session.Client, namespace, name, path string) error {
	text, err := c.ReadText("transit key", path)
	if err != nil {
		return err
	}
	versions, warnings, err := parseTransitKey(text)
	if err != nil {
		return err
	}
	if err := createEncryptionKey(c, namespace, name, versions); err != nil {
		return err
	}
	c.LogWarnings(warnings)
	c.Noticef("decrypt one of your ciphertexts while Vault still runs; once nothing uses Vault, run: warder key rotate %s/%s", namespace, name)
	return nil
}

// parseTransitKey parses Vault's description of a key and its export, in any order. The export alone does not say whether the key is derived, or
// whether versions are missing. Errors do not quote the text.
func parseTransitKey(text []byte) (versions []*warderv1.ImportedKeyVersion, warnings []string, err error) {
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
	description, export := descriptions[0], exports[0]
	const encryptAgain = "while Vault runs, decrypt the data there, and encrypt it with a new key of Warder"
	numbers := slices.Sorted(maps.Keys(export.Keys))
	switch {
	case *description.Derived:
		return nil, nil, failure.New(encryptAgain, "the key is derived: Vault computes another key for each context, and Warder does not")
	case description.Type != "aes256-gcm96" || export.Type != description.Type:
		return nil, nil, failure.New(encryptAgain, "the key has the type %.40q, and Warder imports only aes256-gcm96", export.Type)
	case description.Name != export.Name || !slices.Equal(numbers, slices.Sorted(maps.Keys(description.Keys))):
		return nil, nil, failure.New(exportHint, "the export is of another key than the description, or does not have the same versions")
	}
	for _, number := range numbers {
		version := &warderv1.ImportedKeyVersion{Number: number}
		if err := json.Unmarshal(export.Keys[number], &version.Key); err != nil || len(version.GetKey()) != 32 {
			return nil, nil, failure.New(exportHint, "version %d of the export is not 32 bytes in base64", number)
		}
		versions = append(versions, version)
	}
	if description.MinDecrypt > max(description.MinAvailable, 1) {
		warnings = append(warnings, fmt.Sprintf("Vault exports no version below its min_decryption_version, %d, so data of those versions does not decrypt; "+
			"to keep it, lower that setting in Vault, and import the key under another name", description.MinDecrypt))
	}
	return versions, warnings, nil
}
