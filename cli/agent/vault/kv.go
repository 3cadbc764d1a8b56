package vault

import (
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/input"
	"warder/internal/vaultorigin"
)

// Credentials reads credentials by their full names.
type Credentials interface {
	// Get returns the active version from memory, and Add reads a further credential into memory. See [client.SecretStore].
	Get(name string) (client.Secret, error)
	Add(ctx context.Context, name string) error
	// RevealAt asks the cluster for the active version, if that has this path, which includes the mount.
	RevealAt(ctx context.Context, name, path string) (client.Secret, error)
	Node
}

// kvSource is where a [KV] gets its secrets: from the local agent's memory, or with each caller's own session.
type kvSource interface {
	// read returns a version by Vault's number, or the current one for 0. A deleted or destroyed version has no fields.
	read(ctx context.Context, at kvPath, number uint32) (kvSecret, error)
	describe(context.Context, kvPath) (*warderv1.GetVaultSecretResponse, error)
	// keys returns paths below a folder, without the folder.
	keys(ctx context.Context, namespace, mount, folder string) ([]string, error)
}

// KV answers the requests of Vault's key-value engine.
type KV struct {
	Credentials Credentials
	IsVersion1  bool
	// Namespace is the namespace of Vault with which the mount begins, with its slash. The paths of secrets do not have it.
	Namespace string
	// MayNest lets clients take any folder of the listed paths for the mount, because the user has not said where the mount ends.
	MayNest bool
	Listed  map[string]string // path -> the credential's full name
	// Folders maps "" or a path that ends with a slash to a namespace. The engine serves the namespace's credentials
	// whose [vaultorigin.Origin] is there.
	Folders map[string]string
	// MaxAge is how long a list or a secret's metadata is used while the cluster does not answer.
	MaxAge time.Duration

	writer *Direct // nil if clients cannot write
	direct *Direct // replaces Credentials, and the memory below

	imported     importedPaths
	lists        memory[[]string]                         // by folder
	descriptions memory[*warderv1.GetVaultSecretResponse] // by path
	times        sync.Map                                 // versionKey -> versionTime
	writes       sync.Map                                 // kvPath -> time.Time
}

// kvSecret is a version of a credential as Vault's clients see it.
type kvSecret struct {
	client.Secret
	name    string
	origin  vaultorigin.Origin // zero unless the credential has a path
	version *warderv1.VaultVersion
	labels  map[string]string
}

func (k *KV) source() kvSource {
	if k.direct != nil {
		return k.direct
	}
	return keptSecrets{k}
}

// newKVSecret continues Vault's count, so that a client that asks for an old number never gets a newer value.
func newKVSecret(name string, secret client.Secret) kvSecret {
	origin := vaultorigin.Of(secret.Fields)
	number := uint32(int64(secret.Version) + origin.Offset()) //nolint:gosec // Vault's numbers have 32 bits
	return kvSecret{secret, name, origin, &warderv1.VaultVersion{Number: number}, origin.CustomMetadata}
}

// Type implements [Engine].
func (k *KV) Type() (string, map[string]string) {
	if k.IsVersion1 {
		return "kv", map[string]string{"version": "1"}
	}
	return "kv", map[string]string{"version": "2"}
}

// Paths implements [Engine].
func (k *KV) Paths() []string {
	paths := slices.Collect(maps.Keys(k.Listed))
	for folder := range k.Folders {
		paths = append(paths, folder+"*")
	}
	return paths
}

// Serve implements [Engine].
func (k *KV) Serve(ctx context.Context, r *Request) (*Response, error) {
	mount := strings.TrimPrefix(r.Mount, k.Namespace)
	if r.Operation != Read && r.Operation != List {
		return k.change(ctx, mount, r)
	}
	folder, endpoint, path := k.split(r.Path)
	path = folder + path
	switch {
	case r.Operation == List && (k.IsVersion1 || endpoint == "metadata"):
		return k.list(ctx, mount, path)
	case k.IsVersion1:
	case r.Operation == Read && r.Path == "config":
		return &Response{Data: map[string]any{"cas_required": false, "delete_version_after": "0s", "max_versions": 0}}, nil
	case endpoint == "", r.Operation == List:
		return invalidPath(r.Mount), nil
	}
	at, isServed := k.locate(mount, path)
	if !isServed {
		return nil, ErrMissing
	}
	if endpoint == "metadata" {
		return k.metadata(ctx, at)
	}
	return k.read(ctx, at, endpoint, r.Query)
}

// invalidPath begins with the words that "vault kv" looks for.
func invalidPath(mount string) *Response {
	return &Response{Status: http.StatusNotFound, Warnings: []string{
		"Invalid path for a versioned K/V secrets engine. Read and write below data/ and list below metadata/, " +
			"or give the agent --vault-mount " + mount + "=kv-v1.",
	}}
}

// read serves version 1 of the engine, and the endpoints data and subkeys of version 2.
func (k *KV) read(ctx context.Context, at kvPath, endpoint string, query url.Values) (*Response, error) {
	var number int64
	if text := query.Get("version"); text != "" && !k.IsVersion1 {
		var err error
		if number, err = strconv.ParseInt(text, 10, 32); err != nil {
			return nil, Errorf(http.StatusBadRequest, `Field validation failed: "version" must be a number`)
		}
	}
	secret, err := k.source().read(ctx, at, uint32(max(number, 0))) //nolint:gosec // it has 31 bits
	if err != nil {
		return nil, err
	}
	metadata := describeVersion(secret.version, secret.labels)
	if len(secret.Fields) == 0 && k.IsVersion1 {
		return nil, ErrMissing
	}
	if len(secret.Fields) == 0 {
		return &Response{Status: http.StatusNotFound, Data: map[string]any{endpoint: nil, "metadata": metadata}}, nil
	}
	data, err := secret.origin.Data(secret.Fields)
	switch {
	case err != nil:
		return nil, Errorf(http.StatusBadRequest, "credential %s: %s", secret.name, err)
	case k.IsVersion1:
		return &Response{Data: data, LeaseDuration: refreshInterval(data)}, nil
	case endpoint == "subkeys":
		depth, _ := strconv.Atoi(query.Get("depth")) // 0 is no limit
		return &Response{Data: map[string]any{"subkeys": subkeys(data, depth), "metadata": metadata}}, nil
	}
	return &Response{Data: map[string]any{"data": data, "metadata": metadata}}, nil
}

// split finds the endpoint in a path of version 2, such as "data" in data/prod/app. folder is what comes before it, with its slash.
func (k *KV) split(path string) (folder, endpoint, rest string) {
	parts := strings.Split(path, "/")
	at := slices.IndexFunc(parts, func(part string) bool { return part == "data" || part == "metadata" || part == "subkeys" })
	if k.IsVersion1 || at < 0 || at > 0 && !k.MayNest {
		return "", "", path
	}
	return asFolder(strings.Join(parts[:at], "/")), parts[at], strings.Join(parts[at+1:], "/")
}

// innerMount returns the folder that a client takes for the end of the mount if it asks about the path, or "".
func (k *KV) innerMount(path string) string {
	folder, endpoint, _ := k.split(path)
	if endpoint == "" {
		folder = asFolder(path)
	}
	if k.MayNest && k.Listed[path] == "" && len(k.Folders) == 0 {
		for listed := range k.Listed {
			if strings.HasPrefix(listed, folder) {
				return folder
			}
		}
	}
	return ""
}

func asFolder(path string) string {
	if path == "" || strings.HasSuffix(path, "/") {
		return path
	}
	return path + "/"
}

// locate returns where the secret of a path is, if the flags map it.
func (k *KV) locate(mount, path string) (at kvPath, isServed bool) {
	at = kvPath{namespace: k.namespaceOf(path), mount: mount, path: path}
	if fullName := k.Listed[path]; fullName != "" {
		at.namespace, at.name = input.SplitName(fullName, "")
	}
	return at, at.namespace != ""
}

// namespaceOf returns the namespace of the innermost folder that has the path, or "".
func (k *KV) namespaceOf(path string) (namespace string) {
	longest := -1
	for folder, candidate := range k.Folders {
		if strings.HasPrefix(path, folder) && len(folder) > longest {
			longest, namespace = len(folder), candidate
		}
	}
	return namespace
}

func (k *KV) list(ctx context.Context, mount, folder string) (*Response, error) {
	folder = asFolder(folder)
	paths := slices.Collect(maps.Keys(k.Listed))
	for served, namespace := range k.Folders {
		if !strings.HasPrefix(folder, served) {
			paths = append(paths, served)
		} else if namespace == k.namespaceOf(folder) {
			keys, err := k.source().keys(ctx, namespace, mount, folder)
			if err != nil {
				return nil, err
			}
			for _, key := range keys {
				paths = append(paths, folder+key)
			}
		}
	}
	var keys []string
	for _, path := range paths {
		if rest, isBelow := strings.CutPrefix(path, folder); isBelow && rest != "" {
			keys = append(keys, strings.SplitAfterN(rest, "/", 2)[0])
		}
	}
	if len(keys) == 0 {
		return nil, ErrMissing
	}
	slices.Sort(keys)
	return &Response{Data: map[string]any{"keys": slices.Compact(keys)}}, nil
}

// refreshInterval returns the seconds after which clients of version 1 read a secret again. Its key "ttl" can choose them.
func refreshInterval(data map[string]json.RawMessage) int {
	text := strings.Trim(string(data["ttl"]), `"`)
	if seconds, err := strconv.Atoi(text); err == nil && seconds > 0 {
		return seconds
	}
	if duration, err := time.ParseDuration(text); err == nil && duration > 0 {
		return int(duration.Seconds())
	}
	return defaultTTL
}

// subkeys returns the keys of nested objects, with null for each value.
func subkeys(data map[string]json.RawMessage, depth int) map[string]any {
	keys := map[string]any{}
	for key, value := range data {
		var inner map[string]json.RawMessage
		if keys[key] = nil; depth != 1 && json.Unmarshal(value, &inner) == nil && len(inner) > 0 {
			keys[key] = subkeys(inner, depth-1)
		}
	}
	return keys
}
