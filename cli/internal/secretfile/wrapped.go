package secretfile

import (
	"encoding/base64"
	"slices"

	"warder/internal/lazy"
)

// sopsChecksum matches the checksum that sops adds to each type of file.
var sopsChecksum = lazy.Regexp(`(?m)(^sops_mac=|\bmac"?: *"?)ENC\[AES256_GCM,data:`)

// Unwrapped is the secret in a file that another tool has printed.
type Unwrapped struct {
	Entries []Entry
	Kind    string // for people; "" for an ordinary file
	Name    string // that the tool has for the secret, or ""
}

// Unwrap returns only the secret's own values if the entries are a Kubernetes Secret, or an answer of Vault. Otherwise it returns them all.
func Unwrap(entries []Entry) (Unwrapped, error) {
	find := func(path ...string) (value string, found bool) {
		if at := slices.IndexFunc(entries, func(e Entry) bool { return slices.Equal(e.Path, path) }); at >= 0 {
			return entries[at].Value, true
		}
		return "", false
	}
	has := func(path ...string) bool { _, found := find(path...); return found }
	version, _ := find("apiVersion")
	kind, _ := find("kind")
	switch {
	case version == "v1" && kind == "Secret":
		name, _ := find("metadata", "name")
		values, err := kubernetesValues(entries)
		return Unwrapped{values, "a Kubernetes Secret", name}, err
	case !has("request_id") || !has("lease_duration"):
		return Unwrapped{Entries: entries}, nil
	case has("data", "metadata", "version"):
		return Unwrapped{Entries: below(entries, "data", "data"), Kind: "an answer of Vault's KV version 2"}, nil
	}
	return Unwrapped{Entries: below(entries, "data"), Kind: "an answer of Vault"}, nil
}

// kubernetesValues decodes the values in data. Those in stringData are plain text, and replace them.
func kubernetesValues(entries []Entry) (values []Entry, err error) {
	plain := below(entries, "stringData")
	for _, e := range below(entries, "data") {
		decoded, err := base64.StdEncoding.DecodeString(e.Value)
		if err != nil {
			return nil, lineError(e.Line, "a value in the data of a Kubernetes Secret must be in base64")
		}
		if e.Value = string(decoded); !slices.ContainsFunc(plain, func(other Entry) bool { return slices.Equal(other.Path, e.Path) }) {
			values = append(values, e)
		}
	}
	return append(values, plain...), nil
}

// below returns the entries below some keys, without those keys.
func below(entries []Entry, keys ...string) (found []Entry) {
	for _, e := range entries {
		if len(e.Path) > len(keys) && slices.Equal(e.Path[:len(keys)], keys) {
			e.Path = e.Path[len(keys):]
			found = append(found, e)
		}
	}
	return found
}
