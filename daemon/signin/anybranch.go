package signin

import (
	"context"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/lifecycle/diagnose"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/signin/issuer"
)

// diagnoseBranches names the stored issuers at which every job of a repository can sign in.
func diagnoseBranches(ctx context.Context, issuers *issuer.Store) diagnose.Findings {
	report := diagnose.Report{Check: warderv1.Check_CHECK_RULES}
	all, _ := issuers.ListAll(ctx) // a node that cannot read its records reports that as a problem of its own
	for _, one := range all {
		if !one.LacksBranch() {
			continue
		}
		if rpc.Permits(ctx, policy.IssuerRead, policy.Resource{Type: policy.Issuer, Namespace: one.ID.Namespace, Name: one.ID.Name}) {
			report.Warn("repeat warder issuer add with --replace, and "+one.BranchAdvice(),
				"the jobs of every branch and pull request can sign in at the issuer %s", one.ID)
		}
	}
	return report.Findings
}
