package daemon_test

import (
	"testing"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testnode"
)

// TestOperatorsCannotGrantRightsTheyLack lets operators with limited rights try every way to get more rights. All of them must fail,
// and the work that their rights are meant for must still succeed.
func TestOperatorsCannotGrantRightsTheyLack(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n := testnode.Start(t)
		ctx, admin := t.Context(), n.Admin()
		const manage = `action in [Action::"identity.create", Action::"identity.update", Action::"identity.set-groups", Action::"identity.issue-certificate", Action::"device.enrolment-token"]`
		for path, text := range map[[2]string]string{
			{"trading", "admins"}:  `permit (principal in Group::"trading/admins", action, resource);`,
			{"trading", "clerks"}:  `permit (principal in Group::"trading/clerks", ` + manage + `, resource);`,
			{"trading", "bots"}:    `permit (principal in Group::"trading/bots", action == Action::"credential.sign", resource);`,
			{"trading", "chief"}:   `permit (principal is Workload, action == Action::"credential.reveal", resource) when { principal.name == "chief" };`,
			{"trading", "interns"}: `forbid (principal in Group::"trading/interns", action == Action::"credential.reveal", resource);`,
			{"system", "helpdesk"}: `permit (principal in Group::"system/helpdesk", ` + manage + `, resource);`,
			{"system", "auditors"}: `permit (principal in Group::"trading/auditors", action == Action::"audit.read", resource);`,
			{"system", "careless"}: `permit (principal is Operator, action == Action::"identity.create", resource);`,
		} {
			if err := admin.Put(ctx, path[0], path[1], text); err != nil {
				t.Fatal(err)
			}
		}
		chief := n.CreateOperator(t, admin, "trading", "chief-operator", "admins")
		clerk := n.CreateOperator(t, admin, "trading", "clerk", "clerks")
		intern := n.CreateOperator(t, admin, "trading", "intern", "clerks", "interns")
		helper := n.CreateOperator(t, admin, "system", "helper", "helpdesk")
		away, bot, named := testnode.OperatorNamed("trading", "away"), testnode.WorkloadNamed("trading", "bot"), testnode.WorkloadNamed("trading", "chief")
		for _, err := range []error{
			admin.Create(ctx, away, "admins"), admin.Disable(ctx, away), admin.Create(ctx, bot, "bots"), admin.Create(ctx, named),
		} {
			if err != nil {
				t.Fatal(err)
			}
		}
		const held, denied = warderv1.Reason_REASON_RIGHTS_NOT_HELD, warderv1.Reason_REASON_PERMISSION_DENIED
		for what, c := range map[string]struct {
			err  error
			want warderv1.Reason
		}{
			"a clerk joins the administrators":                                        {clerk.Groups(ctx, clerk.Principal, "clerks", "admins"), held},
			"a clerk joins a group that no policy names":                              {clerk.Groups(ctx, clerk.Principal, "clerks", "future"), held},
			"a clerk creates an administrator":                                        {clerk.Create(ctx, testnode.OperatorNamed("trading", "puppet"), "admins"), held},
			"a clerk creates a bot that signs":                                        {clerk.Create(ctx, testnode.WorkloadNamed("trading", "puppet"), "bots"), held},
			"a clerk gets the administrator's certificate":                            {clerk.Certify(t, chief.Principal), held},
			"a clerk gets the certificate of a bot that signs":                        {clerk.Certify(t, bot), held},
			"a clerk gets the certificate of a workload that a policy names":          {clerk.Certify(t, named), held},
			"a clerk enables a disabled administrator":                                {clerk.Enable(ctx, away), held},
			"a clerk enrols a device that signs":                                      {clerk.Admit(ctx, "trading", "puppet", "bots"), held},
			"an intern leaves the interns":                                            {intern.Groups(ctx, intern.Principal, "clerks"), held},
			"an intern creates a workload that is no intern":                          {intern.Create(ctx, testnode.WorkloadNamed("trading", "free")), held},
			"an administrator of trading joins a group that a policy of system names": {chief.Groups(ctx, chief.Principal, "admins", "auditors"), held},
			"an administrator of trading creates an operator of system":               {chief.Create(ctx, testnode.OperatorNamed("system", "puppet")), held},
			"a helper joins the administrators":                                       {helper.Groups(ctx, helper.Principal, "admins"), held},
			"a helper creates an administrator":                                       {helper.Create(ctx, testnode.OperatorNamed("system", "puppet"), "admins"), held},
			"a helper gets the administrator's certificate":                           {helper.Certify(t, admin.Principal), held},
			"a helper gets the certificate of an administrator of trading":            {helper.Certify(t, chief.Principal), held},
			"an operator who may only create identities chooses their groups":         {n.CreateOperator(t, admin, "trading", "nobody").Create(ctx, testnode.WorkloadNamed("trading", "puppet"), "bots"), denied},

			"a clerk registers a bot without rights":                     {clerk.Create(ctx, testnode.WorkloadNamed("trading", "plain")), 0},
			"a clerk gets a certificate for it":                          {clerk.Certify(t, testnode.WorkloadNamed("trading", "plain")), 0},
			"a clerk enrols a device":                                    {clerk.Admit(ctx, "trading", "meter"), 0},
			"a clerk gets a certificate for itself":                      {clerk.Certify(t, clerk.Principal), 0},
			"a helper registers an operator":                             {helper.Create(ctx, testnode.OperatorNamed("system", "colleague"), "helpdesk"), 0},
			"an administrator of trading creates a bot that signs":       {chief.Create(ctx, testnode.WorkloadNamed("trading", "bot-2"), "bots"), 0},
			"an administrator of trading creates another one":            {chief.Create(ctx, testnode.OperatorNamed("trading", "deputy"), "admins"), 0},
			"an administrator of trading gets a certificate for the bot": {chief.Certify(t, bot), 0},
			"an administrator of system enables one":                     {admin.Enable(ctx, away), 0},
			"an administrator of system gets a certificate for anybody":  {admin.Certify(t, chief.Principal), 0},
		} {
			if testnode.ReasonOf(c.err) != c.want || c.want == 0 && c.err != nil {
				t.Errorf("%s: %v", what, c.err)
			}
		}
		// An operator may add others to a group that it is in itself.
		if err := admin.Groups(ctx, clerk.Principal, "clerks", "bots"); err != nil {
			t.Fatal(err)
		}
		if err := clerk.Create(ctx, testnode.WorkloadNamed("trading", "bot-3"), "bots"); err != nil {
			t.Errorf("a clerk who is in the group bots: %v", err)
		}
	})
}
