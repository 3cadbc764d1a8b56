package vaultsource

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"warder/cli/internal/failure"
)

// maxDepth ends the walk of a server whose folders contain themselves.
const maxDepth = 100

// Tree is a folder of a mount, a secret, or both.
type Tree struct {
	Mount   string // without slashes at its ends
	Root    string // below the mount; it ends with a slash if only the folder is meant
	Version int    // of the engine: 1 or 2
	client  *Client
}

// Secret is the current version of a secret, or a secret or folder that cannot be copied.
type Secret struct {
	Path string // below the mount; that of a folder is empty or ends with a slash
	// Data is nil if the secret cannot be copied. Then Problem says why, and IsGone whether that is because it has no current value.
	Data    map[string]json.RawMessage
	Problem string
	IsGone  bool

	// Only version 2 of the engine has these.
	Version        uint32
	Created        time.Time
	Expires        string // when Vault will delete the version, or ""
	CustomMetadata map[string]string
	RequiresCAS    bool // [Tree.Read] does not set it, because that takes a second request
}

// Open asks for the mount of a path such as secret/prod. That request needs no right beyond those on the path, unlike sys/mounts.
func (c *Client) Open(ctx context.Context, path string) (*Tree, error) {
	var mount mount
	path = strings.TrimLeft(path, "/")
	err := c.get(ctx, "sys/internal/ui/mounts/"+path, "", &mount)
	if statusOf(err) != 0 {
		return nil, failure.Refusal("check the path, the token and VAULT_NAMESPACE", "%s shows no mount for %q: %w", c, path, err)
	} else if err != nil {
		return nil, err
	}
	if mount.kvVersion() == 0 || mount.Path == "" || !strings.HasPrefix(path+"/", mount.Path) {
		return nil, failure.New("name a path of a key-value engine, such as secret/prod", "%q belongs to the mount %q of the type %q", path, mount.Path, mount.Type)
	}
	return &Tree{Mount: strings.TrimSuffix(mount.Path, "/"), Root: path[min(len(path), len(mount.Path)):], Version: mount.kvVersion(), client: c}, nil
}

// Folder returns the root as a folder: empty, or with a slash at its end.
func (t *Tree) Folder() string { return strings.TrimPrefix(strings.TrimSuffix(t.Root, "/")+"/", "/") }

// Read returns all secrets of the tree and the folders that it cannot list, sorted by path. progress gets the number of secrets so far.
func (t *Tree) Read(ctx context.Context, progress func(done int)) ([]Secret, error) {
	var mu sync.Mutex
	var secrets []Secret
	for paths := []string{t.Folder()}; len(paths) > 0; { // one level of the tree in each round
		var next []string
		group, ctx := errgroup.WithContext(ctx)
		group.SetLimit(concurrentRequests)
		for _, path := range paths {
			group.Go(func() error {
				found, children, err := t.visit(ctx, path)
				mu.Lock()
				defer mu.Unlock()
				secrets, next = append(secrets, found...), append(next, children...)
				progress(len(secrets))
				return err
			})
		}
		if err := group.Wait(); err != nil {
			return nil, err
		}
		paths = next
	}
	if t.Root != t.Folder() {
		root, err := t.readSecret(ctx, t.Root)
		if err != nil {
			return nil, err
		}
		if root.Data != nil || root.Version > 0 || len(secrets) == 0 && !root.IsGone { // a token for a folder may not read the folder's own name
			secrets = append(secrets, root)
		}
	}
	slices.SortFunc(secrets, func(a, b Secret) int { return strings.Compare(a.Path, b.Path) })
	return secrets, nil
}

// visit reads a secret, or lists a folder.
func (t *Tree) visit(ctx context.Context, path string) (found []Secret, children []string, err error) {
	if path != "" && !strings.HasSuffix(path, "/") {
		secret, err := t.readSecret(ctx, path)
		return []Secret{secret}, nil, err
	}
	keys, err := t.client.list(ctx, t.apiPath("metadata", path))
	switch {
	case statusOf(err) == http.StatusNotFound: // empty
		return nil, nil, nil
	case statusOf(err) != 0:
		return []Secret{{Path: path, Problem: "Vault does not list the folder: " + err.Error()}}, nil, nil
	case err != nil:
		return nil, nil, err
	}
	for _, key := range keys {
		if name := strings.TrimSuffix(key, "/"); name == "" || name == "." || name == ".." || strings.Count(path, "/") >= maxDepth {
			found = append(found, Secret{Path: path + key, Problem: "no URL can name the path, or it is nested too deep"})
		} else {
			children = append(children, path+key)
		}
	}
	return found, children, nil
}

func (t *Tree) readSecret(ctx context.Context, path string) (Secret, error) {
	var answer struct {
		Data     map[string]json.RawMessage
		Metadata struct {
			Version   uint32
			Destroyed bool
			Created   time.Time         `json:"created_time"`
			Deleted   string            `json:"deletion_time"`
			Custom    map[string]string `json:"custom_metadata"`
		}
	}
	var into any = &answer
	if t.Version == 1 {
		into = &answer.Data
	}
	err := t.client.get(ctx, t.apiPath("data", path), "", into)
	metadata := answer.Metadata
	secret := Secret{Path: path, Version: metadata.Version, IsGone: statusOf(err) == http.StatusNotFound}
	switch {
	case secret.IsGone && metadata.Destroyed:
		secret.Problem = fmt.Sprintf("its current version, %d, is destroyed", metadata.Version)
	case secret.IsGone && metadata.Deleted != "":
		secret.Problem = fmt.Sprintf("its current version, %d, is deleted", metadata.Version)
	case secret.IsGone:
		secret.Problem = "it has no version"
	case statusOf(err) != 0:
		secret.Problem = "Vault does not return it: " + err.Error()
	case err != nil:
		return Secret{}, err
	case answer.Data == nil: // such as an answer that waits for an approval
		secret.Problem = "Vault's answer has no data"
	default:
		secret.Data, secret.Created, secret.Expires, secret.CustomMetadata = answer.Data, metadata.Created, metadata.Deleted, metadata.Custom
	}
	return secret, nil
}

// MountRequiresCAS reports whether each write below the mount needs check-and-set. It is false if the token may not read that.
func (t *Tree) MountRequiresCAS(ctx context.Context) (bool, error) {
	return t.requiresCAS(ctx, t.Mount+"/config")
}

// RequiresCAS is [Tree.MountRequiresCAS] for the setting of one secret.
func (t *Tree) RequiresCAS(ctx context.Context, path string) (bool, error) {
	return t.requiresCAS(ctx, t.apiPath("metadata", path))
}

func (t *Tree) requiresCAS(ctx context.Context, settingsPath string) (bool, error) {
	if t.Version == 1 {
		return false, nil
	}
	var settings struct {
		RequiresCAS bool `json:"cas_required"`
	}
	if err := t.client.get(ctx, settingsPath, "", &settings); statusOf(err) == 0 {
		return settings.RequiresCAS, err
	}
	return false, nil
}

func (t *Tree) apiPath(endpoint, path string) string {
	if t.Version == 1 {
		return t.Mount + "/" + path
	}
	return t.Mount + "/" + endpoint + "/" + path
}
