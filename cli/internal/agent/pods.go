package agent

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/kubernetes"
)

// maxDependents is how many workloads a report names, over all secrets.
const maxDependents = 200

// podOptions are the flags with which "warder agent kubernetes" follows the readers of its Secrets.
type podOptions struct {
	watches, restarts bool
	margin            time.Duration
}

func (o *podOptions) addFlags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.BoolVar(&o.watches, "watch-pods", false, "report the workloads that refer to the Secrets, so that a rotation waits for their pods")
	f.BoolVar(&o.restarts, "restart", false, "restart Deployments, StatefulSets and DaemonSets that have old values; implies --watch-pods")
	command.DurationVar(f, &o.margin, "margin", 2*time.Minute, "how long a kubelet may hand out a Secret's old values, from 1s to 1h")
}

func (o kubernetesOptions) checkPodFlags(cmd *cobra.Command) error {
	switch {
	case !o.pods.watches && cmd.Flags().Changed("margin"):
		return failure.New("add --watch-pods or --restart", "--margin applies only to pods")
	case o.pods.margin < time.Second || o.pods.margin > time.Hour:
		return failure.New("choose a time from 1s to 1h", "--margin %s is out of range", o.pods.margin)
	case o.pods.watches && o.once:
		return failure.New("leave out --once", "an agent that watches pods must keep running")
	case o.pods.watches && o.recreate:
		return failure.New("leave out --recreate", "the agent cannot see when pods switch, because kubelets do not reread an immutable Secret")
	}
	return nil
}

// followPods restarts and reports the readers of the Secrets that have their values. It returns when to look again.
func (k kubernetesKeeper) followPods(ctx context.Context, written []*listedSecret) (pause time.Duration) {
	began, pause := time.Now(), time.Hour // the store also begins a round in each --refresh
	workloads, failures := map[string][]*kubernetes.Workload{}, map[string]error{}
	for _, secret := range written {
		namespace := secret.name.Namespace
		if _, isListed := workloads[namespace]; !isListed {
			workloads[namespace], failures[namespace] = k.api.Workloads(ctx, namespace)
			if err := failures[namespace]; err != nil {
				k.Noticef("rotations wait, because the agent cannot list the workloads in %s: %s", namespace, err)
			}
		}
	}
	for credential, given := range k.given {
		held, uses := &warderv1.HeldSecret{Name: credential, Tag: given.Tag}, map[string]kubernetes.Use{}
		secrets := slices.DeleteFunc(slices.Clone(k.secrets), func(s *listedSecret) bool { return !slices.Contains(s.credentials(), credential) })
		for _, secret := range secrets {
			copied := k.api.Copy(secret.name, credential, k.pods.margin)
			if copied.UID != "" {
				held.Copies = append(held.Copies, copied.UID)
			}
			if !slices.Contains(written, secret) {
				held.Pending = true // the last confirmed report stays, and blocks a later version
				continue
			}
			uses["Secret "+secret.name.String()] = unseenUse(copied, began, failures[secret.name.Namespace])
			for _, w := range workloads[secret.name.Namespace] {
				uses[w.String()] = uses[w.String()].Worse(k.restartIfDue(ctx, w, copied))
			}
			pause = min(pause, max(time.Since(copied.SettledAt()).Abs()/5, time.Second)) // pods change most around that time
		}
		held.Dependents = dependentsOf(uses, max(maxDependents/len(k.given), 1))
		k.store.ConfirmCopies(held)
	}
	return pause
}

// unseenUse stands for the pods that no list shows, such as one that a CronJob is about to start.
func unseenUse(copied kubernetes.Copy, listedAt time.Time, listErr error) kubernetes.Use {
	switch {
	case listErr != nil:
		return kubernetes.Use{State: kubernetes.Unknown, Detail: "the agent cannot list its readers; see the agent's log"}
	case listedAt.Before(copied.SettledAt()):
		detail := "a new pod may get an old value until " + copied.SettledAt().Format(time.RFC3339)
		return kubernetes.Use{State: kubernetes.Unknown, Version: copied.VersionAt(listedAt), Detail: detail}
	}
	return kubernetes.Use{}
}

func (k kubernetesKeeper) restartIfDue(ctx context.Context, w *kubernetes.Workload, copied kubernetes.Copy) kubernetes.Use {
	use, needsRestart := copied.UseBy(w)
	if !needsRestart || !k.pods.restarts {
		return use
	}
	if err := k.api.Restart(ctx, w); err != nil {
		k.Noticef("cannot restart %s: %s", w, err)
		use.Detail += "; the restart has failed, see the agent's log"
	} else {
		k.Noticef("restarted %s", w)
	}
	return use
}

var workloadStates = map[kubernetes.State]warderv1.ConsumerState{
	kubernetes.Current: warderv1.ConsumerState_CONSUMER_STATE_CURRENT, kubernetes.Unknown: warderv1.ConsumerState_CONSUMER_STATE_UNKNOWN,
	kubernetes.Old: warderv1.ConsumerState_CONSUMER_STATE_OLD, kubernetes.Failed: warderv1.ConsumerState_CONSUMER_STATE_FAILED,
}

// dependentsOf returns the worst workloads. The last one also stands for those that have no room.
func dependentsOf(uses map[string]kubernetes.Use, room int) (dependents []*warderv1.Dependent) {
	maps.DeleteFunc(uses, func(_ string, use kubernetes.Use) bool { return use.State == kubernetes.Unused })
	names := slices.SortedFunc(maps.Keys(uses), func(a, b string) int {
		return cmp.Or(cmp.Compare(uses[b].State, uses[a].State), strings.Compare(a, b))
	})
	for _, name := range names[:min(len(names), room)] {
		use := uses[name]
		dependents = append(dependents, &warderv1.Dependent{
			Program: fmt.Sprintf("%.140s", name), Host: "Kubernetes", State: workloadStates[use.State], Version: use.Version,
			Detail: fmt.Sprintf("%.160s", use.Detail),
		})
	}
	if len(names) > room {
		dependents[room-1].Program += fmt.Sprintf(" and %d more", len(names)-room)
	}
	return dependents
}
