package kubernetes

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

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
	// Origins has the credential of each key, and Versions the version of each credential.
	Origins  map[string]string
	Versions map[string]uint32
	// HasReaders means that the caller follows the Secret's readers. Workloads then has those of the namespace, if they are known.
	HasReaders bool
	Workloads  []*Workload
}

// keptSecret is a Secret that the client has written, or has found to be right.
type keptSecret struct {
	Secret
	uid          string
	histories    map[string]history
	rollout      *rollout                  // nil without HasReaders
	savedRollout string                    // its annotation
	replaced     map[string]replacedValues // by credential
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
		next := c.kept[want.Name].next(have, want)
		changed, err = c.put(ctx, &next, have, mayRecreate)
		if err == nil {
			next.savedRollout = c.annotations(&next)[rolloutAnnotation]
			c.kept[want.Name] = next
		}
		return err
	})
	if status, ok := errors.AsType[*statusError](err); ok { // an admission webhook may quote what it refuses
		var values redact.Set
		for _, value := range slices.AppendSeq(slices.Collect(maps.Values(want.Data)), maps.Values(c.kept[want.Name].Data)) {
			values.Add(redact.Secret{Text: string(value), Replacement: "[secret]", MayBeEncoded: true})
		}
		status.message = string(values.Replace([]byte(status.message)))
	}
	return changed && err == nil, err
}

// UID identifies a Secret. It is empty before a successful [Client.Keep].
func (c *Client) UID(name Name) string { return c.kept[name].uid }

// WrittenAt returns when the values of a kept Secret have last changed, or zero.
func (c *Client) WrittenAt(name Name) time.Time { return c.kept[name].writtenAt() }

// SaveNotes stores what reviews and restarts have found since the last [Client.Keep], if there is anything.
func (c *Client) SaveNotes(ctx context.Context, name Name) error {
	kept := c.kept[name]
	if c.annotations(&kept)[rolloutAnnotation] == kept.savedRollout {
		return nil
	}
	_, err := c.Keep(ctx, kept.Secret, false)
	return err
}

// put writes the values and their history in one request, so that no crash can come between them. It sets want.uid.
func (c *Client) put(ctx context.Context, want *keptSecret, have *stored, mayRecreate bool) (changed bool, err error) {
	if have == nil {
		return true, c.create(ctx, want, "")
	}
	want.uid = have.Metadata.UID
	annotations := maps.Clone(have.Metadata.Annotations)
	maps.Copy(annotations, c.annotations(want))
	switch hasData := maps.EqualFunc(have.Data, want.Data, bytes.Equal); {
	case have.Type == want.Type && hasData && maps.Equal(annotations, have.Metadata.Annotations):
		return false, nil
	case have.Type == want.Type && (hasData || !have.Immutable):
		metadata, _ := have.whole["metadata"].(map[string]any) // get has found a version in it
		have.whole["data"], metadata["annotations"] = want.Data, annotations
		_, err := c.do(ctx, http.MethodPut, want.Name.path(), "", have.whole)
		return true, err
	case mayRecreate:
		return true, c.recreate(ctx, want, have)
	case have.Immutable:
		return false, fmt.Errorf("it is immutable, so %w", ErrNeedsRecreation)
	}
	return false, fmt.Errorf("it has the type %s, so %w", have.Type, ErrNeedsRecreation)
}

func (c *Client) annotations(want *keptSecret) map[string]string {
	histories, _ := json.Marshal(want.histories) // its times come from the clock or from JSON
	all := map[string]string{ownerAnnotation: c.owner, sourcesAnnotation: want.Sources, historyAnnotation: string(histories)}
	if want.rollout != nil {
		text, _ := json.Marshal(want.rollout) // as above
		all[rolloutAnnotation] = string(text)
	}
	return all
}

// Remove deletes a Secret whose data comes from these sources, and reports whether there was one. So a misspelt source deletes nothing.
func (c *Client) Remove(ctx context.Context, name Name, sources string) (existed bool, err error) {
	delete(c.kept, name)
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

func (c *Client) create(ctx context.Context, want *keptSecret, query string) error {
	answer, err := c.do(ctx, http.MethodPost, want.Name.folder(), query, map[string]any{
		"apiVersion": "v1", "kind": "Secret", "type": want.Type, "data": want.Data,
		"metadata": map[string]any{
			"name": want.Name.Name, "labels": map[string]string{managerLabel: manager},
			"annotations": c.annotations(want),
		},
	})
	if err != nil {
		return err
	}
	var created stored
	err = json.Unmarshal(answer, &created)
	want.uid = created.Metadata.UID
	return err
}

// recreate deletes the old Secret only if the server would accept the new one. A dry run of a valid Secret fails last, on its name.
func (c *Client) recreate(ctx context.Context, want *keptSecret, have *stored) error {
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
