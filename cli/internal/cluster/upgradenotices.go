package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
	"warder/cli/internal/pages"
	"warder/cli/internal/session"
	"warder/internal/version"
)

// upgradeNotice is something that an operator should know or do, but that does not prevent the upgrade.
type upgradeNotice struct {
	Message string `json:"message"`
	Remedy  string `json:"remedy"`
}

func (p *upgradePlan) addFindings(findings []*warderv1.Finding) {
	for _, f := range findings {
		if f.GetCheck() == warderv1.Check_CHECK_RULES && f.GetSeverity() != warderv1.Severity_SEVERITY_OK {
			p.Notices = append(p.Notices, upgradeNotice{f.GetMessage(), f.GetRemedy()})
		}
	}
}

// addUnchecked adds a notice if err has kept the command from checking something.
func (p *upgradePlan) addUnchecked(what string, err error) {
	if err != nil && !errors.Is(err, client.ErrProductOff) {
		p.Notices = append(p.Notices, upgradeNotice{
			fmt.Sprintf("cannot check %s: %s", what, failure.Summary(err)),
			"repeat the check as an administrator; if that does not help, read the changelog, and run warder diagnose after the upgrade",
		})
	}
}

// addNotices examines what the cluster has stored.
func (p *upgradePlan) addNotices(ctx context.Context, c *session.Client) {
	if c.Env.CheckProfile != nil {
		p.addStoredProfiles(ctx, c)
	}
	if c.Env.FindNarrowed != nil && !p.isOn(version.Release0100) {
		p.addUnchecked("which policies "+version.Release0100+" narrows", p.addNarrowed(c))
	}
	p.addDiagnosedRules(ctx, c)
	if slices.ContainsFunc(p.Nodes, func(n plannedNode) bool { return version.Newer(p.Target, n.Version) }) {
		p.Notices = append(p.Notices, upgradeNotice{
			"only nodes of " + p.Target + " can find the stored objects whose settings it counts as unsafe",
			"run this check again when all nodes are upgraded",
		})
	}
}

// addNarrowed names the stored statements that release 0.10.0 narrows. This program finds them, because the nodes may be older.
func (p *upgradePlan) addNarrowed(c *session.Client) error {
	policies, err := session.ListNamespaces(c, true, func(namespace string, namesOthers bool) (*warderv1.ListPoliciesResponse, error) {
		return pages.FetchAll(c.Context(), c.Policies.ListPolicies,
			&warderv1.ListPoliciesRequest{Namespace: namespace, WithOtherNamespaces: namesOthers})
	})
	if err != nil {
		return err
	}
	for i, listed := range policies.GetPolicies() { // a list has no texts
		reply, err := c.Policies.GetPolicy(c.Context(), &warderv1.GetPolicyRequest{Namespace: listed.GetNamespace(), Name: listed.GetName()})
		if err != nil {
			return err
		}
		policies.Policies[i] = reply.GetPolicy()
	}
	keys, err := session.ListNamespaces(c, true, func(namespace string, namesOthers bool) (*warderv1.ListCredentialsResponse, error) {
		return pages.FetchAll(c.Context(), c.Credentials.ListCredentials,
			&warderv1.ListCredentialsRequest{Namespace: namespace, WithOtherNamespaces: namesOthers, WithoutSecrets: true})
	})
	if err != nil {
		return err
	}
	identities, err := pages.FetchAll(c.Context(), c.Identities.ListIdentities, &warderv1.ListIdentitiesRequest{Namespace: "system"})
	if err != nil {
		return err
	}
	findings, err := c.Env.FindNarrowed(policies.GetPolicies(), keys.GetCredentials(), identities.GetIdentities())
	p.addFindings(findings)
	return err
}

// addDiagnosedRules asks a node about the stored rules.
func (p *upgradePlan) addDiagnosedRules(ctx context.Context, c *session.Client) {
	reply, err := c.Diagnosis.Diagnose(ctx, &warderv1.DiagnoseRequest{})
	p.addFindings(reply.GetFindings())
	p.addUnchecked("the policies, limits and halts", err)
}

// addStoredProfiles checks each stored profile with this program, because the nodes may lack its checks.
func (p *upgradePlan) addStoredProfiles(ctx context.Context, c *session.Client) {
	stored, err := c.Exchanges.ListExchangeProfiles(ctx, &warderv1.ListExchangeProfilesRequest{})
	p.addUnchecked("the stored profiles", err)
	for _, profile := range stored.GetProfiles() {
		pin := fmt.Sprintf("%s@%d", profile.GetName(), profile.GetVersion())
		reply, err := c.Exchanges.GetExchangeProfile(ctx, &warderv1.GetExchangeProfileRequest{Profile: pin})
		if err != nil {
			p.addUnchecked("the stored profile "+pin, err)
		} else if _, _, err := c.Env.CheckProfile([]byte(reply.GetFile()), nil, nil); err != nil {
			first, _, _ := strings.Cut(err.Error(), "\n")
			p.Notices = append(p.Notices, upgradeNotice{fmt.Sprintf("this program would not store the profile %s again: %s", pin, first),
				"correct the file that warder exchange show " + pin + " --file prints, store it with warder exchange put, and move its credentials with warder credential set-profile"})
		}
	}
}
