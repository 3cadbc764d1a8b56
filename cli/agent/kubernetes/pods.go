package kubernetes

import (
	"encoding/json"
	"slices"
	"strings"
	"time"
)

// pod has the fields of a pod, or of a template, that show which values it uses.
type pod struct {
	Metadata struct {
		Name                                 string
		CreationTimestamp, DeletionTimestamp time.Time
		Labels                               struct {
			TemplateHash     string `json:"pod-template-hash"`
			ArgoTemplateHash string `json:"rollouts-pod-template-hash"`
		}
		Annotations struct {
			Rereads     string `json:"warder/rereads"`      // the Secrets whose mounted files it reads again by itself
			RestartedAt string `json:"warder/restarted-at"` // not kubectl's annotation, which a manifest in Git may set too
		}
		OwnerReferences []struct {
			Kind, Name string
			Controller bool
		}
	}
	Spec struct {
		InitContainers, Containers, EphemeralContainers []container
		Volumes                                         []volume
		NodeName                                        string
	}
	Status struct {
		Conditions                                                           conditions
		InitContainerStatuses, ContainerStatuses, EphemeralContainerStatuses []containerStatus
	}
}

type reference struct{ Name string }

type container struct {
	Name                         string
	RestartPolicy                string // "Always" makes an init container a sidecar
	ReadinessProbe, StartupProbe *struct{}
	EnvFrom                      []struct{ SecretRef reference }
	Env                          []struct {
		ValueFrom struct{ SecretKeyRef reference }
	}
	VolumeMounts []struct{ Name, SubPath, SubPathExpr string }
}

type volume struct {
	name     string
	secrets  []string
	hasFiles bool // of its Secrets; otherwise a driver has logged in with them
}

// UnmarshalJSON finds the Secrets of any kind of volume.
func (v *volume) UnmarshalJSON(text []byte) error {
	var members map[string]json.RawMessage
	if err := json.Unmarshal(text, &members); err != nil {
		return err
	}
	for _, member := range members {
		var source struct {
			SecretName                      string
			SecretRef, NodePublishSecretRef reference
			Sources                         []struct{ Secret reference }
		}
		_ = json.Unmarshal(member, &source) // the name is no object
		v.secrets = append(v.secrets, source.SecretName, source.SecretRef.Name, source.NodePublishSecretRef.Name)
		for _, projected := range source.Sources {
			v.secrets = append(v.secrets, projected.Secret.Name)
		}
	}
	v.hasFiles = members["secret"] != nil || members["projected"] != nil
	return json.Unmarshal(members["name"], &v.name)
}

type condition struct {
	Type, Status, Reason string
	LastTransitionTime   time.Time
}

type conditions []condition

func (all conditions) find(kind string) condition {
	if i := slices.IndexFunc(all, func(c condition) bool { return c.Type == kind }); i >= 0 {
		return all[i]
	}
	return condition{}
}

// readTime says when a pod takes the values of a Secret. A greater one keeps them longer.
type readTime int

const (
	never readTime = iota
	continually
	atContainerStart
	atPodStart
)

func (p *pod) containers() []container {
	return slices.Concat(p.Spec.InitContainers, p.Spec.Containers, p.Spec.EphemeralContainers)
}

func (p *pod) statuses() []containerStatus {
	return slices.Concat(p.Status.InitContainerStatuses, p.Status.ContainerStatuses, p.Status.EphemeralContainerStatuses)
}

func (c container) hasVariableFrom(secret string) bool {
	var names []string
	for _, source := range c.EnvFrom {
		names = append(names, source.SecretRef.Name)
	}
	for _, variable := range c.Env {
		names = append(names, variable.ValueFrom.SecretKeyRef.Name)
	}
	return slices.Contains(names, secret)
}

func (p *pod) reads(secret string) (when readTime) {
	note := func(applies bool, this readTime) {
		if applies {
			when = max(when, this)
		}
	}
	subPaths := map[string]bool{} // a kubelet never updates them
	for _, c := range p.containers() {
		note(c.hasVariableFrom(secret), atContainerStart)
		for _, mount := range c.VolumeMounts {
			subPaths[mount.Name] = subPaths[mount.Name] || mount.SubPath+mount.SubPathExpr != ""
		}
	}
	reread := strings.Fields(strings.ReplaceAll(p.Metadata.Annotations.Rereads, ",", " "))
	for _, v := range p.Spec.Volumes {
		if slices.Contains(v.secrets, secret) {
			when = max(when, continually)
			note(!slices.Contains(reread, secret), atContainerStart)
			note(subPaths[v.name] || !v.hasFiles, atPodStart)
		}
	}
	return when
}

// readers returns the statuses of the containers that refer to a Secret themselves.
func (p *pod) readers(secret string) []containerStatus {
	hasSecret, isReader := map[string]bool{}, map[string]bool{}
	for _, v := range p.Spec.Volumes {
		hasSecret[v.name] = slices.Contains(v.secrets, secret)
	}
	for _, c := range p.containers() {
		isReader[c.Name] = c.hasVariableFrom(secret)
		for _, mount := range c.VolumeMounts {
			isReader[c.Name] = isReader[c.Name] || hasSecret[mount.Name]
		}
	}
	return slices.DeleteFunc(p.statuses(), func(s containerStatus) bool { return !isReader[s.Name] })
}

// readTimes returns when some of the pod's containers can have got the values that they have. It is never empty.
// A container that does not run counts with its last start, or with the pod's creation, because its status lags.
func (p *pod) readTimes(secret string, containers []containerStatus, now time.Time) (times []time.Time) {
	when := p.reads(secret)
	if when == continually && p.isReady() && !p.isTerminating() { // otherwise, its kubelet may not update the files
		return []time.Time{now}
	}
	for _, c := range containers {
		times = append(times, later(p.createdAt(), c.startedAt()))
	}
	if when == atPodStart || len(times) == 0 {
		times = append(times, p.createdAt())
	}
	return times
}

// createdAt prefers the time of the pod's restart, which has the agent's own clock.
func (p *pod) createdAt() time.Time { return later(p.Metadata.CreationTimestamp, p.restartedAt()) }

func earliest(times []time.Time) time.Time { return slices.MinFunc(times, time.Time.Compare) }

func later(a, b time.Time) time.Time { return slices.MaxFunc([]time.Time{a, b}, time.Time.Compare) }

func (p *pod) restartedAt() time.Time {
	at, _ := time.Parse(time.RFC3339, p.Metadata.Annotations.RestartedAt) // it may have none
	return at
}

func (p *pod) isReady() bool       { return p.Status.Conditions.find("Ready").Status == "True" }
func (p *pod) isTerminating() bool { return !p.Metadata.DeletionTimestamp.IsZero() }

// owner returns the kind and the name of the pod's workload.
func (p *pod) owner() (kind, name string) {
	for _, owner := range p.Metadata.OwnerReferences {
		if !owner.Controller {
			continue
		}
		if owner.Kind != "ReplicaSet" {
			return owner.Kind, owner.Name
		}
		if deployment, hasHash := strings.CutSuffix(owner.Name, "-"+p.Metadata.Labels.TemplateHash); hasHash {
			return "Deployment", deployment
		}
		if rollout, hasHash := strings.CutSuffix(owner.Name, "-"+p.Metadata.Labels.ArgoTemplateHash); hasHash {
			return "Rollout", rollout
		}
		return owner.Kind, owner.Name
	}
	return "Pod", p.Metadata.Name
}
