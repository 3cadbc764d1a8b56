package vault

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/vaultorigin"
)

// Credentials reads credentials by their full names.
type Credentials interface {
	// Get returns the active version from memory, and Add reads a further credential into memory. See [client.SecretStore].
	Get(name string) (client.Secret, error)
	Add(ctx context.Context, name string) error
	// The other methods ask the cluster. RevealAt returns the active version if it has this path, which includes the mount.
	RevealAt(ctx context.Context, name, path string) (client.Secret, error)
	Reveal(ctx context.Context, name string, version uint32) (client.Secret, error)
	Describe(ctx context.Context, name string) (*warderv1.Credential, error)
	// List returns a folder's keys, and reveals nothing.
	List(ctx context.Context, namespace, mount, folder string) ([]string, error)
}

// kvSource is where a [KV] gets its secrets: from the local agent's memory, or with each caller's own session.
type kvSource interface {
	// named returns a version of a credential, or the active one for 0. at returns the active version of the secret with a path.
	named(ctx context.Context, fullName string, version uint32) (kvSecret, error)
	at(ctx context.Context, namespace, mount, path string) (kvSecret, error)
	describe(ctx context.Context, fullName string) (*warderv1.Credential, error)
	// keys returns paths below a folder, without the folder.
	keys(ctx context.Context, namespace, mount, folder string) ([]string, error)
	// created returns when Warder has stored a version.
	created(context.Context, kvSecret) time.Time
}

// KV answers the requests of Vault's key-value engine.
type KV struct {
	Credentials Credentials
	IsVersion1  bool
	// MayNest lets clients take any folder of the listed paths for the mount, because the user has not said where the mount ends.
	MayNest bool
	Listed  map[string]string // path -> the credential's full name
	// Folders maps "" or a path that ends with a slash to a namespace. The engine serves the namespace's credentials
	// whose [vaultorigin.Origin] is there.
	Folders map[string]string
	// MaxAge is how long a list or a secret's metadata is used while the cluster does not answer.
	MaxAge time.Duration

	direct *Direct // replaces Credentials, and the memory below

	imported     importedPaths
	lists        memory[[]string]             // by folder
	descriptions memory[*warderv1.Credential] // by a credential's full name
	times        sync.Map                     // versionKey -> versionTime
}

// kvSecret is a version of a credential as Vault's clients see it.
type kvSecret struct {
	client.Secret
	name     string
	origin   vaultorigin.Origin // zero unless the credential was imported
	storedAt time.Time          // only from [Direct]
}

func (k *KV) source() kvSource {
	if k.direct != nil {
		return k.direct
	}
	return keptSecrets{k}
}

func newKVSecret(name string, secret client.Secret) kvSecret {
	return kvSecret{Secret: secret, name: name, origin: vaultorigin.Of(secret.Fields)}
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
	if r.Operation != Read && r.Operation != List {
		return k.change(ctx, r)
	}
	folder, endpoint, path := k.split(r.Path)
	path = folder + path
	switch {
	case r.Operation == List && (k.IsVersion1 || endpoint == "metadata"):
		return k.list(ctx, r.Mount, path)
	case r.Operation == Read && r.Path == "config" && !k.IsVersion1:
		return &Response{Data: map[string]any{"cas_required": false, "delete_version_after": "0s", "max_versions": 0}}, nil
	case r.Operation == List || endpoint == "" && !k.IsVersion1:
		return &Response{Status: http.StatusNotFound, Warnings: []string{ // "vault kv" looks for the first words
			"Invalid path for a versioned K/V secrets engine. Read below data/ and list below metadata/, or give the agent --vault-mount " + r.Mount + "=kv-v1.",
		}}, nil
	}
	secret, err := k.find(ctx, r.Mount, path)
	if err != nil {
		return nil, err
	}
	if endpoint == "metadata" {
		return k.metadata(ctx, secret), nil
	}
	if !k.IsVersion1 {
		if secret, err = k.version(ctx, secret, r.Query.Get("version")); err != nil {
			return nil, err
		}
	}
	data, err := secret.origin.Data(secret.Fields)
	switch {
	case err != nil:
		return nil, Errorf(http.StatusBadRequest, "credential %s: %s", secret.name, err)
	case k.IsVersion1:
		return &Response{Data: data, LeaseDuration: refreshInterval(data)}, nil
	case endpoint == "subkeys":
		depth, _ := strconv.Atoi(r.Query.Get("depth")) // 0 is no limit
		return &Response{Data: map[string]any{"subkeys": subkeys(data, depth), "metadata": k.versionMetadata(ctx, secret)}}, nil
	}
	return &Response{Data: map[string]any{"data": data, "metadata": k.versionMetadata(ctx, secret)}}, nil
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

// find returns the active version of the secret at a path.
func (k *KV) find(ctx context.Context, mount, path string) (kvSecret, error) {
	if name := k.Listed[path]; name != "" {
		return k.source().named(ctx, name, 0)
	}
	if namespace := k.namespaceOf(path); namespace != "" {
		return k.source().at(ctx, namespace, mount, path)
	}
	return kvSecret{}, ErrMissing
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

// version returns the version that a client asks for. Only the active one is in memory.
func (k *KV) version(ctx context.Context, active kvSecret, text string) (kvSecret, error) {
	if text == "" {
		return active, nil
	}
	number, err := strconv.ParseInt(text, 10, 32)
	stored := number - active.origin.Offset()
	switch {
	case err != nil:
		return kvSecret{}, Errorf(http.StatusBadRequest, `Field validation failed: "version" must be a number`)
	case number <= 0 || number == active.number():
		return active, nil
	case stored < 1 || stored > int64(active.Version):
		return kvSecret{}, ErrMissing
	}
	older, err := k.source().named(ctx, active.name, uint32(stored)) //nolint:gosec // it is between 1 and the active version
	if err == nil && older.number() != number {
		return kvSecret{}, ErrMissing
	}
	return older, err
}

func isGone(err error) bool {
	return errors.Is(err, client.ErrNotFound) || client.Reason(err) == warderv1.Reason_REASON_KEY_DESTROYED
}

// number continues Vault's count, so that a client that asks for an old number never gets a newer value.
func (s kvSecret) number() int64 { return int64(s.Version) + s.origin.Offset() }

func (k *KV) versionMetadata(ctx context.Context, s kvSecret) map[string]any {
	return describeVersion(s.number(), k.created(ctx, s), s.origin.CustomMetadata)
}

func describeVersion(number int64, created time.Time, custom map[string]string) map[string]any {
	return map[string]any{"version": number, "created_time": created, "deletion_time": "", "destroyed": false, "custom_metadata": custom}
}

// created returns when a version was stored, in Vault or else in Warder.
func (k *KV) created(ctx context.Context, s kvSecret) time.Time {
	if s.Version == s.origin.StoredAs && !s.origin.Created.IsZero() {
		return s.origin.Created
	}
	return k.source().created(ctx, s)
}

// describeTimeout is how long a request for metadata waits for the cluster, before it gets only the active version.
const describeTimeout = 5 * time.Second

func (k *KV) metadata(ctx context.Context, active kvSecret) *Response {
	type version struct {
		Created   time.Time `json:"created_time"`
		Deleted   string    `json:"deletion_time"`
		Destroyed bool      `json:"destroyed"`
	}
	ctx, cancel := context.WithTimeout(ctx, describeTimeout)
	defer cancel()
	response, versions := &Response{}, map[int64]version{}
	credential, err := k.source().describe(ctx, active.name)
	if err != nil {
		response.Warnings = []string{"Only the active version is listed. The others need the action credential.read: " + toError(err).Message}
	}
	for _, v := range credential.GetVersions() {
		if v.GetNumber() < active.origin.StoredAs || v.GetNumber() > active.Version {
			continue
		}
		hasEnded := v.GetDestroyAt() != nil && v.GetDestroyAt().AsTime().Before(time.Now())
		own := version{Created: v.GetCreatedAt().AsTime(), Destroyed: hasEnded || v.GetState() == warderv1.VersionState_VERSION_STATE_DESTROYED}
		if v.GetNumber() == active.origin.StoredAs && !active.origin.Created.IsZero() {
			own.Created = active.origin.Created
		}
		versions[int64(v.GetNumber())+active.origin.Offset()] = own
	}
	if _, isKnown := versions[active.number()]; !isKnown {
		versions[active.number()] = version{Created: k.created(ctx, active)}
	}
	first, oldest := slices.Min(slices.Collect(maps.Keys(versions))), int64(0) // Vault says 0 while it has all versions
	if first > 1 {
		oldest = first
	}
	response.Data = map[string]any{
		"versions": versions, "current_version": active.number(), "oldest_version": oldest, "custom_metadata": active.origin.CustomMetadata,
		"created_time": versions[first].Created, "updated_time": versions[active.number()].Created,
		"cas_required": active.origin.RequiresCAS, "delete_version_after": "0s", "max_versions": 0,
	}
	return response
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
