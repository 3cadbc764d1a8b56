package kubernetes

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"
)

// Workload is a lone pod, or what controls pods.
type Workload struct {
	kind     string
	name     Name
	pods     []*pod    // that refer to one of the Secrets, and have not ended
	listedAt time.Time // before the first request
	rolled   rolled    // zero for other kinds, and after a deletion
}

// rolled is a Deployment, a StatefulSet or a DaemonSet.
type rolled struct {
	Metadata struct {
		Name       string
		Generation int64
	}
	Spec struct {
		Replicas, ProgressDeadlineSeconds int
		Paused                            bool
		Strategy                          struct{ Type string }
		UpdateStrategy                    struct {
			Type          string
			RollingUpdate struct{ Partition int }
		}
		Template pod
	}
	Status struct {
		ObservedGeneration                                         int64
		AvailableReplicas, DesiredNumberScheduled, NumberAvailable int
		Conditions                                                 conditions
	}
}

func (w *Workload) String() string { return w.kind + " " + w.name.String() }

// Reads reports whether the workload's new pods refer to a Secret.
func (w *Workload) Reads(secret Name) bool {
	return w.name.Namespace == secret.Namespace && w.rolled.Spec.Template.reads(secret.Name) != never
}

func folderOfKind(kind, namespace string) string {
	return "/apis/apps/v1/namespaces/" + namespace + "/" + strings.ToLower(kind) + "s"
}

// Workloads returns those of a namespace, with their pods that refer to one of the Secrets.
// It lists them each time: unlike a watch, a list without a resourceVersion cannot be silently out of date.
func (c *Client) Workloads(ctx context.Context, namespace string, secrets []string) ([]*Workload, error) {
	now, all := time.Now(), map[string]*Workload{}
	find := func(kind, name string) *Workload {
		if all[kind+" "+name] == nil {
			all[kind+" "+name] = &Workload{kind: kind, name: Name{namespace, name}, listedAt: now}
		}
		return all[kind+" "+name]
	}
	err := eachItem(ctx, c, "/api/v1/namespaces/"+namespace+"/pods", "status.phase!=Succeeded,status.phase!=Failed", func(p pod) {
		if slices.ContainsFunc(secrets, func(secret string) bool { return p.reads(secret) != never }) {
			w := find(p.owner())
			w.pods = append(w.pods, &p)
		}
	})
	if err != nil {
		return nil, err
	}
	for _, kind := range []string{"Deployment", "StatefulSet", "DaemonSet"} {
		if err := eachItem(ctx, c, folderOfKind(kind, namespace), "", func(r rolled) { find(kind, r.Metadata.Name).rolled = r }); err != nil {
			return nil, err
		}
	}
	return slices.Collect(maps.Values(all)), nil
}

// eachItem visits one snapshot of a collection, page by page.
func eachItem[Item any](ctx context.Context, c *Client, path, selector string, visit func(Item)) error {
	query := url.Values{"limit": {"100"}, "fieldSelector": {selector}}
	for {
		answer, err := c.do(ctx, http.MethodGet, path, query.Encode(), nil)
		if err != nil {
			return err
		}
		var page struct {
			Metadata struct{ Continue, ResourceVersion string }
			Items    []Item
		}
		if json.Unmarshal(answer, &page) != nil || page.Metadata.ResourceVersion == "" {
			return fmt.Errorf("the response to GET %s is no list, or too large", path)
		}
		for _, item := range page.Items {
			visit(item)
		}
		if page.Metadata.Continue == "" {
			return nil
		}
		query.Set("continue", page.Metadata.Continue)
	}
}

// Restart begins a rollout of a workload that reads a kept Secret. [Client.SaveNotes] notes that in the Secret.
// It has a field manager of its own, because Flux undoes what kubectl has changed.
func (c *Client) Restart(ctx context.Context, secret Name, w *Workload) error {
	now := time.Now().UTC().Format(time.RFC3339Nano)
	patch := fmt.Sprintf(`{"spec": {"template": {"metadata": {"annotations": {"warder/restarted-at": %q}}}}}`, now)
	path := folderOfKind(w.kind, w.name.Namespace) + "/" + w.name.Name
	if _, err := c.do(ctx, http.MethodPatch, path, "fieldManager="+manager, json.RawMessage(patch)); err != nil {
		return err
	}
	c.kept[secret].rollout.noteRestart(w)
	w.rolled.Metadata.Generation++ // its status is about the previous rollout
	return json.Unmarshal([]byte(patch), &w.rolled)
}
