package cluster

import (
	"context"
	"errors"
	"slices"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/internal/slicesx"
	"warder/internal/version"
)

// upgradeStep is a step from the changelog that the cluster's state can call for.
type upgradeStep struct {
	feature string // the step applies while this feature is off
	// find returns the names of the objects that the step concerns.
	find      func(clusterUse) []string
	situation string
	remedy    string
}

var upgradeSteps = []upgradeStep{
	{
		version.Release070, secretsWithPrograms, "programs follow these secrets",
		"read the steps of 0.7.0 in the changelog: identity revoke no longer stops an agent that can sign in again, " +
			"the all-clear comes ten seconds later, a failed reload ends rotation wait, and exec --restart starts a failed program again",
	},
	{
		version.Release080, secretsWithPrograms, "running programs use these secrets",
		"if a script revokes an old value, let it run secret destroy too, so that no failing program returns to that value; " +
			"agent secrets now puts the previous files back if its --reload or --ready keeps failing, " +
			"and fails if a template passes a binary value to json",
	},
	{
		version.Release080, secretsWithReplicas, "several programs share these secrets",
		"replicas with --ready now switch one at a time, so check --timeout and --revoke-after",
	},
	{
		version.Release080, secretsWithSources, "Warder rotates these secrets",
		"once the nodes are upgraded, run warder diagnose: a rotation no longer starts if it cannot parse a connection string",
	},
	{
		version.Release080, secretsInKubernetes, "an agent copies these secrets to Kubernetes",
		"upgrade that agent before you drop a Secret from its flags; with --restart, workloads now switch one at a time",
	},
	{
		version.Release080, exchangeKeys, "bots can trade with these keys",
		`a bot that reverses a position with one order must repeat it after "try again"; ` +
			"pass --grace 0s to credential rotate if you delete the old key at once",
	},
	{
		version.Release080, func(u clusterUse) []string { return u.protection }, "this policy protects changes",
		"a job that delays an expiry with secret update --expires must now give all fields, or get the change confirmed",
	},
	{
		version.Release080, func(u clusterUse) []string { return u.holders }, "these people hold recovery shares",
		"if you have ever replaced the shares, run warder recovery setup again after warder upgrade finish",
	},
}

// clusterUse is what the steps need to know about a cluster.
type clusterUse struct {
	rotations  *warderv1.GetRotationStatusResponse
	protection []string // the name of the policy that "warder policy protect" stores, if it exists
	holders    []string // of recovery shares
}

// addSteps adds a notice for each step that the features still to come ask of this cluster.
func (p *upgradePlan) addSteps(ctx context.Context, c *session.Client) {
	steps := slices.DeleteFunc(slices.Clone(upgradeSteps), func(step upgradeStep) bool { return p.isOn(step.feature) })
	if len(steps) == 0 {
		return
	}
	use := p.readUse(ctx, c)
	for _, step := range steps {
		if names := step.find(use); len(names) > 0 {
			list := slicesx.JoinFirst(slices.Sorted(slices.Values(names)), 5, "not shown")
			p.Notices = append(p.Notices, upgradeNotice{step.situation + ": " + list, step.remedy})
		}
	}
}

func (p *upgradePlan) readUse(ctx context.Context, c *session.Client) (use clusterUse) {
	var err error
	rotations := client.Service(c.Client, warderv1connect.NewRotationServiceClient)
	use.rotations, err = rotations.GetRotationStatus(ctx, &warderv1.GetRotationStatusRequest{})
	p.addUnchecked("which programs use secrets", err)

	protection, err := c.Policies.GetPolicy(ctx, &warderv1.GetPolicyRequest{Namespace: "system", Name: "confirm-changes"})
	if err == nil {
		use.protection = []string{output.FullName(protection.GetPolicy().GetNamespace(), protection.GetPolicy().GetName())}
	} else if !errors.Is(err, client.ErrNotFound) {
		p.addUnchecked("whether a policy protects changes", err)
	}

	recovery, err := c.Recovery.GetRecovery(ctx, &warderv1.GetRecoveryRequest{})
	p.addUnchecked("the recovery shares", err)
	use.holders = recovery.GetRecovery().GetHolders()
	return use
}

// programs returns the programs that report their use, by the name of the secret.
func (u clusterUse) programs() map[string][]string {
	programs := map[string][]string{}
	for _, consumer := range u.rotations.GetConsumers() {
		if consumer.GetId() != "" {
			secret := output.FullName(consumer.GetNamespace(), consumer.GetName())
			programs[secret] = append(programs[secret], consumer.GetProgram())
		}
	}
	return programs
}

func secretsWhere(u clusterUse, matches func(programs []string) bool) (secrets []string) {
	for secret, programs := range u.programs() {
		if matches(programs) {
			secrets = append(secrets, secret)
		}
	}
	return secrets
}

func secretsWithPrograms(u clusterUse) []string {
	return secretsWhere(u, func([]string) bool { return true })
}

func secretsWithReplicas(u clusterUse) []string {
	return secretsWhere(u, func(programs []string) bool { return len(programs) > 1 })
}

func secretsInKubernetes(u clusterUse) []string {
	return secretsWhere(u, func(programs []string) bool { return slices.Contains(programs, "agent kubernetes") })
}

func secretsWithSources(u clusterUse) (names []string) {
	for _, source := range u.rotations.GetSources() {
		names = append(names, output.FullName(source.GetNamespace(), source.GetName()))
	}
	return names
}

func exchangeKeys(u clusterUse) (names []string) {
	for _, key := range u.rotations.GetExchangeKeys() {
		names = append(names, output.FullName(key.GetNamespace(), key.GetName()))
	}
	return names
}
