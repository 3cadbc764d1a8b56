package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/audit"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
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

// addDiagnosedRules asks a node about the stored rules. Only nodes of release 0.2.0 and later check them.
func (p *upgradePlan) addDiagnosedRules(ctx context.Context, c *session.Client) {
	reply, err := c.Diagnosis.Diagnose(ctx, &warderv1.DiagnoseRequest{})
	p.addFindings(reply.GetFindings())
	p.addUnchecked("the policies, limits and halts", err)
}

// addStoredProfiles checks each stored profile with this program, because the nodes may lack its checks.
func (p *upgradePlan) addStoredProfiles(ctx context.Context, c *session.Client) {
	stored, err := c.Exchanges.ListExchangeProfiles(ctx, &warderv1.ListExchangeProfilesRequest{})
	p.addUnchecked("the stored profiles", err)
	for _, version := range stored.GetProfiles() {
		pin := fmt.Sprintf("%s@%d", version.GetName(), version.GetVersion())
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

// addOldRules checks the stored limits and halts with requests that release 0.1.0 knows.
func addOldRules(ctx context.Context, c *session.Client, p *upgradePlan, ownNamespace string) {
	halts, err := c.Risk.ListHalts(ctx, &warderv1.ListHaltsRequest{})
	p.addUnchecked("the halts", err)
	for _, halt := range halts.GetHalts() {
		p.addFindings(c.Env.OldRules.CheckHalt(halt))
	}
	namespaces, err := namespacesWithLimits(ctx, c)
	p.CheckedNamespaces = slices.Compact(slices.Sorted(slices.Values(append(namespaces, ownNamespace))))
	if err != nil {
		p.Notices = append(p.Notices, upgradeNotice{
			"the audit logs may name further namespaces with limits: " + failure.Summary(err), "check each with --namespace, or search longer with --timeout",
		})
	}
	for _, namespace := range p.CheckedNamespaces {
		limits, err := c.Risk.ListLimits(ctx, &warderv1.ListLimitsRequest{Namespace: namespace})
		p.addUnchecked("the limits of the namespace "+namespace, err)
		for _, limit := range limits.GetLimits() {
			addOldLimit(ctx, c, p, limit)
		}
	}
}

func addOldLimit(ctx context.Context, c *session.Client, p *upgradePlan, limit *warderv1.TradingLimit) {
	stored, credentialErr := c.Credentials.GetCredential(ctx, &warderv1.GetCredentialRequest{Namespace: limit.GetNamespace(), Name: limit.GetName()})
	var identityErr error
	if who := limit.GetIdentity(); who != nil {
		_, identityErr = c.Identities.GetIdentity(ctx, &warderv1.GetIdentityRequest{Principal: who})
	}
	p.addFindings(c.Env.OldRules.CheckLimit(limit, stored.GetCredential().GetProfile(), errors.Is(identityErr, client.ErrNotFound)))
	for _, err := range []error{credentialErr, identityErr} {
		if !errors.Is(err, client.ErrNotFound) {
			p.addUnchecked("all of the limit "+strings.TrimSpace(output.FullName(limit.GetNamespace(), limit.GetName())+" "+output.Principal(limit.GetIdentity())), err)
		}
	}
}

// namespacesWithLimits returns the namespaces in which the audit logs show that a limit was set. Release 0.1.0 cannot list namespaces.
// The logs can be very long, so the search ends after --timeout, with an error and with what it has found.
func namespacesWithLimits(ctx context.Context, c *session.Client) (namespaces []string, err error) {
	ctx, cancel := context.WithTimeout(ctx, c.Flags.Timeout)
	defer cancel()
	query := &warderv1.SearchAuditRequest{Action: "limit.write", Decision: warderv1.Decision_DECISION_ALLOW}
	err = audit.SearchNodes(ctx, c, query, func(found *warderv1.TailAuditResponse) error {
		if namespace := found.GetRecord().GetResource().GetNamespace(); namespace != "" && !slices.Contains(namespaces, namespace) {
			namespaces = append(namespaces, namespace)
		}
		return nil
	})
	return namespaces, err
}
