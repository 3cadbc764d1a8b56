package kubernetes

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"
)

// nodeSet is the StatefulSet of Warder's own nodes.
type nodeSet struct {
	Metadata struct {
		Generation      int
		ResourceVersion string
		ManagedFields   []map[string]any
	}
	Spec struct {
		Replicas, MinReadySeconds int
		UpdateStrategy            struct{ Type string }
	}
	Status struct {
		ObservedGeneration int
		UpdateRevision     string
	}
}

type nodePod struct {
	Metadata struct {
		Name, UID, DeletionTimestamp string
		Labels                       map[string]string
	}
	Status struct {
		Phase, PodIP string
		Conditions   []struct {
			Type, Status       string
			LastTransitionTime time.Time
		}
	}
}

// readySince returns zero if the pod is not ready.
func (p *nodePod) readySince() time.Time {
	for _, condition := range p.Status.Conditions {
		if condition.Type == "Ready" && condition.Status == "True" {
			return condition.LastTransitionTime
		}
	}
	return time.Time{}
}

func (n Name) statefulSet() string {
	return "/apis/apps/v1/namespaces/" + n.Namespace + "/statefulsets/" + n.Name
}
func (n Name) podFolder() string { return "/api/v1/namespaces/" + n.Namespace + "/pods/" }

func (c *Client) readInto(ctx context.Context, path string, object any) error {
	text, err := c.do(ctx, http.MethodGet, path, "", nil)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, object)
}

// StopRollingUpdate takes one step to give a StatefulSet the strategy OnDelete. Repeat it while it returns an error.
func (c *Client) StopRollingUpdate(ctx context.Context, name Name) (result string, _ error) {
	type fields = map[string]any
	const owner = "warder-upgrade"
	var set nodeSet
	if err := c.readInto(ctx, name.statefulSet(), &set); hasStatus(err, http.StatusNotFound) {
		return "the StatefulSet does not exist yet", nil // Argo CD runs this hook before an installation too
	} else if err != nil {
		return "", err
	}
	patch := fields{"spec": fields{"updateStrategy": fields{"type": "OnDelete", "rollingUpdate": nil}}}
	if set.Spec.UpdateStrategy.Type == "OnDelete" {
		// While we own the field, server-side apply would refuse Helm's next change of it.
		others := slices.DeleteFunc(set.Metadata.ManagedFields, func(entry fields) bool { return entry["manager"] == owner })
		if len(others) == len(set.Metadata.ManagedFields) {
			return "the update strategy is OnDelete", nil
		}
		patch = fields{"metadata": fields{"resourceVersion": set.Metadata.ResourceVersion, "managedFields": others}}
	}
	if _, err := c.do(ctx, http.MethodPatch, name.statefulSet(), "fieldManager="+owner, patch); err != nil {
		return "", err
	}
	return "", errors.New("the update strategy is being changed")
}

// ReplaceNextPod evicts one outdated pod of the nodes, if that is safe. Repeat it while it returns an error, which says what it waits for.
func (c *Client) ReplaceNextPod(ctx context.Context, name Name) (result string, _ error) {
	var set nodeSet
	if err := c.readInto(ctx, name.statefulSet(), &set); err != nil {
		return "", err
	} else if set.Status.ObservedGeneration < set.Metadata.Generation {
		return "", errors.New("the controller of StatefulSets has not seen the change")
	}
	var outdated []nodePod // the unready ones first, because the change may repair them
	var blockers []error
	ready, notSetUp, majority := 0, 0, set.Spec.Replicas/2+1
	for i := range set.Spec.Replicas {
		var p nodePod
		if err := c.readInto(ctx, fmt.Sprint(name.podFolder(), name.Name, "-", i), &p); err != nil {
			return "", err
		}
		isOutdated := p.Metadata.Labels["controller-revision-hash"] != set.Status.UpdateRevision
		switch {
		case p.Metadata.DeletionTimestamp != "":
			return "", fmt.Errorf("pod %s is stopping", p.Metadata.Name)
		case p.readySince().IsZero():
			reason := c.whyUnready(ctx, p)
			if reason == "the node belongs to no cluster yet" {
				notSetUp++
			} else if !isOutdated {
				blockers = append(blockers, fmt.Errorf("pod %s is not ready: %s", p.Metadata.Name, reason))
			}
			if isOutdated {
				outdated = slices.Insert(outdated, 0, p)
			}
		case time.Since(p.readySince()) < time.Duration(set.Spec.MinReadySeconds)*time.Second:
			return "", fmt.Errorf("pod %s has only just become ready", p.Metadata.Name)
		default:
			ready++
			if isOutdated {
				outdated = append(outdated, p)
			}
		}
	}
	switch {
	case ready == 0 && notSetUp >= majority:
		return "the cluster is not set up yet, so no pod is replaced; delete the pods to give them the new values", nil
	case len(blockers) > 0:
		return "", errors.Join(blockers...)
	case len(outdated) == 0:
		return fmt.Sprintf("all pods are up to date: %d are ready, and %d wait for warder setup", ready, notSetUp), nil
	case ready < majority: // the quorum may need an unready node's vote
		return "", fmt.Errorf("only %d of %d pods are ready; if the change repairs the others, delete them", ready, set.Spec.Replicas)
	case notSetUp > 0 && !outdated[0].readySince().IsZero():
		return "", errors.New("a pod belongs to no cluster yet; add it with warder setup --cluster")
	}
	next := outdated[0].Metadata
	eviction := map[string]any{
		"apiVersion": "policy/v1", "kind": "Eviction", "metadata": map[string]string{"name": next.Name},
		"deleteOptions": map[string]any{"preconditions": map[string]string{"uid": next.UID}},
	}
	if _, err := c.do(ctx, http.MethodPost, name.podFolder()+next.Name+"/eviction", "", eviction); err != nil {
		return "", fmt.Errorf("evict pod %s: %w", next.Name, err)
	}
	return "", fmt.Errorf("pod %s is evicted", next.Name)
}

// whyUnready asks the node, because Kubernetes shows a cluster before its set-up just like one that has failed.
func (c *Client) whyUnready(ctx context.Context, p nodePod) string {
	if p.Status.PodIP == "" {
		return "it is " + p.Status.Phase + ", and has no address"
	}
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+net.JoinHostPort(p.Status.PodIP, "8445")+"/readyz", nil)
	if err != nil {
		return err.Error()
	}
	response, err := (&http.Transport{DialContext: c.network.DialFunc, DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(io.LimitReader(response.Body, 512)) // a part of the reason will do
	return strings.TrimSpace(string(text))
}
