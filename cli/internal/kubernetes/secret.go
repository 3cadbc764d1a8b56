package kubernetes

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"strings"

	"warder/internal/lazy"
	"warder/internal/redact"
)

// The marks of a Secret that a client owns. An owner reference would not do: Kubernetes deletes a Secret whose owner is in another namespace.
const (
	managerLabel    = "app.kubernetes.io/managed-by"
	manager         = "warder"
	ownerAnnotation = "warder/owner"
)

const sourcesAnnotation = "warder/credentials"

// ErrNeedsRecreation means that Kubernetes allows a change only by deleting the Secret.
var ErrNeedsRecreation = errors.New("it would have to be deleted and created again")

// Name names a Secret.
type Name struct{ Namespace, Name string }

var (
	namespacePattern = lazy.Regexp(`^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$`)
	namePattern      = lazy.Regexp(`^[a-z0-9]([-.a-z0-9]{0,251}[a-z0-9])?$`)
)

// ParseName parses NAMESPACE/NAME, or NAME in the given namespace.
func ParseName(text, namespace string) (Name, error) {
	name := Name{namespace, text}
	if before, after, found := strings.Cut(text, "/"); found {
		name = Name{before, after}
	}
	switch {
	case !namePattern().MatchString(name.Name) || name.Namespace != "" && !namespacePattern().MatchString(name.Namespace):
		return Name{}, errors.New("the name of a Secret has small letters, digits, hyphens and dots")
	case name.Namespace == "":
		return Name{}, fmt.Errorf("the namespace of Secret %s is unknown", name.Name)
	}
	return name, nil
}

func (n Name) String() string { return n.Namespace + "/" + n.Name }
func (n Name) folder() string { return "/api/v1/namespaces/" + n.Namespace + "/secrets" }
func (n Name) path() string   { return n.folder() + "/" + n.Name }

// Secret is what a Secret must contain.
type Secret struct {
	Name Name
	Type string
	Data map[string][]byte
	// Sources names the credentials that the data comes from.
	Sources string
}

// stored is a Secret at the API server.
type stored struct {
	Type      string            `json:"type"`
	Immutable bool              `json:"immutable"`
	Data      map[string][]byte `json:"data"`
	Metadata  struct {
		version
		Labels      map[string]string `json:"labels"`
		Annotations map[string]string `json:"annotations"`
	} `json:"metadata"`
	// whole also has the members that Warder does not know. An update must send them back.
	whole map[string]any
}

// version makes a request fail if the Secret has changed since it was read.
type version struct {
	UID             string `json:"uid"`
	ResourceVersion string `json:"resourceVersion"`
}

// ForeignError means that a Secret of this name exists, and lacks the owner's marks.
type ForeignError struct {
	name  Name
	owner string
}

func (e *ForeignError) Error() string { return "it exists, and does not belong to " + e.owner }

// HandOver returns the commands that give the Secret to the client's owner.
func (e *ForeignError) HandOver() string {
	target := fmt.Sprintf("-n %s secret %s --overwrite", e.name.Namespace, e.name.Name)
	return fmt.Sprintf("kubectl label %s %s=%s && kubectl annotate %[1]s %[4]s=%[5]s", target, managerLabel, manager, ownerAnnotation, e.owner)
}

// Keep creates or updates a Secret, and reports whether it has changed anything. Only with mayRecreate, it replaces an immutable Secret, or
// one of another type. No error contains a value.
func (c *Client) Keep(ctx context.Context, want Secret, mayRecreate bool) (changed bool, err error) {
	err = c.withOwn(ctx, want.Name, func(have *stored) error {
		if changed = true; have == nil {
			return c.create(ctx, want, "")
		}
		switch hasData := maps.EqualFunc(have.Data, want.Data, bytes.Equal); {
		case have.Type == want.Type && hasData && have.Metadata.Annotations[sourcesAnnotation] == want.Sources:
			changed = false
			return nil
		case have.Type == want.Type && (hasData || !have.Immutable):
			have.Metadata.Annotations[sourcesAnnotation] = want.Sources
			metadata, _ := have.whole["metadata"].(map[string]any) // get has found a version in it
			have.whole["data"], metadata["annotations"] = want.Data, have.Metadata.Annotations
			_, err := c.do(ctx, http.MethodPut, want.Name.path(), "", have.whole)
			return err
		case mayRecreate:
			return c.recreate(ctx, want, have)
		case have.Immutable:
			return fmt.Errorf("it is immutable, so %w", ErrNeedsRecreation)
		}
		return fmt.Errorf("it has the type %s, so %w", have.Type, ErrNeedsRecreation)
	})
	if status, ok := errors.AsType[*statusError](err); ok { // an admission webhook may quote what it refuses
		var values redact.Set
		for _, value := range want.Data {
			values.Add(redact.Secret{Text: string(value), Replacement: "[secret]", MayBeEncoded: true})
		}
		status.message = string(values.Replace([]byte(status.message)))
	}
	return changed && err == nil, err
}

// Remove deletes a Secret whose data comes from these sources, and reports whether there was one. So a misspelt source deletes nothing.
func (c *Client) Remove(ctx context.Context, name Name, sources string) (existed bool, err error) {
	err = c.withOwn(ctx, name, func(have *stored) error {
		if existed = have != nil && have.Metadata.Annotations[sourcesAnnotation] == sources; !existed {
			return nil
		}
		return c.remove(ctx, name, have)
	})
	return existed && err == nil, err
}

// withOwn reads a Secret, checks its owner, and calls change, with nil if there is none. After a conflict it begins again, because the
// owner may have changed too.
func (c *Client) withOwn(ctx context.Context, name Name, change func(*stored) error) (err error) {
	const attempts = 3
	for range attempts {
		var have *stored
		if have, err = c.get(ctx, name); err != nil {
			return err
		}
		if have != nil && (have.Metadata.Labels[managerLabel] != manager || have.Metadata.Annotations[ownerAnnotation] != c.owner) {
			return &ForeignError{name, c.owner}
		}
		if err = change(have); !hasStatus(err, http.StatusConflict) {
			break
		}
	}
	return err
}

// get returns nil if the Secret does not exist.
func (c *Client) get(ctx context.Context, name Name) (*stored, error) {
	answer, err := c.do(ctx, http.MethodGet, name.path(), "", nil)
	if hasStatus(err, http.StatusNotFound) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	var have stored
	if json.Unmarshal(answer, &have) != nil || json.Unmarshal(answer, &have.whole) != nil || have.Metadata.ResourceVersion == "" {
		return nil, fmt.Errorf("%s does not answer like a Kubernetes API server", c.server.Host)
	}
	return &have, nil
}

func (c *Client) create(ctx context.Context, want Secret, query string) error {
	_, err := c.do(ctx, http.MethodPost, want.Name.folder(), query, map[string]any{
		"apiVersion": "v1", "kind": "Secret", "type": want.Type, "data": want.Data,
		"metadata": map[string]any{
			"name": want.Name.Name, "labels": map[string]string{managerLabel: manager},
			"annotations": map[string]string{ownerAnnotation: c.owner, sourcesAnnotation: want.Sources},
		},
	})
	return err
}

// recreate deletes the old Secret only if the server would accept the new one. A dry run of a valid Secret fails last, on its name.
func (c *Client) recreate(ctx context.Context, want Secret, have *stored) error {
	if err := c.create(ctx, want, "dryRun=All"); err != nil && !hasStatus(err, http.StatusConflict) {
		return err
	}
	if err := c.remove(ctx, want.Name, have); err != nil {
		return err
	}
	return c.create(ctx, want, "")
}

func (c *Client) remove(ctx context.Context, name Name, have *stored) error {
	_, err := c.do(ctx, http.MethodDelete, name.path(), "", map[string]any{"preconditions": have.Metadata.version})
	return err
}
