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
			TemplateHash string `json:"pod-template-hash"`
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
	}
	Status struct {
		Conditions                                                           conditions
		InitContainerStatuses, ContainerStatuses, EphemeralContainerStatuses []struct {
			State struct{ Running, Terminated struct{ StartedAt time.Time } }
		}
	}
}

type reference struct{ Name string }

type container struct {
	EnvFrom []struct{ SecretRef reference }
	Env     []struct {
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

func (p *pod) reads(secret string) (when readTime) {
	note := func(applies bool, this readTime) {
		if applies {
			when = max(when, this)
		}
	}
	subPaths := map[string]bool{} // a kubelet never updates them
	for _, c := range slices.Concat(p.Spec.InitContainers, p.Spec.Containers, p.Spec.EphemeralContainers) {
		for _, source := range c.EnvFrom {
			note(source.SecretRef.Name == secret, atContainerStart)
		}
		for _, variable := range c.Env {
			note(variable.ValueFrom.SecretKeyRef.Name == secret, atContainerStart)
		}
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

// readAt returns the earliest time at which the pod can have got the values that it has. All containers count, because one can
// pass a value to another. A container that has no start may be running, because the status lags.
func (p *pod) readAt(when readTime, now time.Time) time.Time {
	var starts []time.Time
	for _, c := range slices.Concat(p.Status.InitContainerStatuses, p.Status.ContainerStatuses, p.Status.EphemeralContainerStatuses) {
		starts = append(starts, later(c.State.Running.StartedAt, c.State.Terminated.StartedAt))
	}
	created := later(p.Metadata.CreationTimestamp, p.restartedAt()) // the annotation has the agent's own clock
	switch {
	case when == continually && p.isReady() && !p.isTerminating(): // otherwise, its kubelet may not update the files
		return now
	case when == atPodStart || len(starts) == 0:
		return created
	}
	return later(created, slices.MinFunc(starts, time.Time.Compare))
}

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
		deployment, hasHash := strings.CutSuffix(owner.Name, "-"+p.Metadata.Labels.TemplateHash)
		if owner.Controller && owner.Kind == "ReplicaSet" && hasHash {
			return "Deployment", deployment
		} else if owner.Controller {
			return owner.Kind, owner.Name
		}
	}
	return "Pod", p.Metadata.Name
}
