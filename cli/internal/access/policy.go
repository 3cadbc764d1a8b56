package access

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"warder/api/client"
	"warder/api/reason"
	"warder/api/verify"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/audit"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/pages"
	"warder/cli/internal/review"
	"warder/cli/internal/session"
)

func newPolicyCmd(sess *session.Session) *cobra.Command {
	cmd := command.Parent("policy", "Grant roles, and manage and test the Cedar policies that authorize requests",
		newPolicyGrantCmd(sess),
		newPolicyGrantsCmd(sess),
		newPolicyRevokeCmd(sess),
		sess.CompleteArg(newPolicyPutCmd(sess), "policy.read", policyNames),
		sess.CompleteArg(newPolicyShowCmd(sess), "policy.read", policyNames),
		newPolicyListCmd(sess),
		command.Uses(session.ClusterFlags, newPolicyProtectCmd(sess)),
		sess.CompleteArg(newPolicyDeleteCmd(sess), "policy.read", policyNames),
		sess.CompleteArg(newPolicyTestCmd(sess), "identity.read", identityNames),
		command.Uses(session.ClusterFlags, newPolicyExplainCmd(sess)),
		review.NewReplayCmd(sess),
		review.NewReviewCmd(sess),
		command.Uses(session.ClusterFlags, newPolicySchemaCmd(sess)),
	)
	cmd.PersistentFlags().String("socket", "", "call the node on this machine through its local socket, <data directory>/warder.sock; as root, this works even if no policy permits anyone to change policies")
	return cmd
}

func newPolicyPutCmd(sess *session.Session) *cobra.Command {
	var revision int64
	var stopsPrograms bool
	cmd := &cobra.Command{
		Use:   "put NAME FILE",
		Short: "Store a Cedar policy from a file, or - for stdin",
		Long: `Store a Cedar policy (https://docs.cedarpolicy.com) under NAME. An existing policy with this name is replaced.

A request is denied unless a policy permits it. The command prints the identities and resources that each rule matches.

The command refuses a statement that cannot work, such as one with context.side == "SELL" or a forbid for an unknown identity.
A statement that is stored already gets only a warning, as do empty groups, misspelled symbols, and very small amounts.
The command refuses a text that would take a secret from a running program, except by a forbid without "unless", "!=" and "!".
The same holds for a text that could stop a bot's exit. Any change to the conditions of a bot's permit counts, even a wider one.`,
		Example: `  warder policy put trading/bots - <<'END'
  @id("read")
  permit (
      principal in Group::"trading/bots",
      action == Action::"credential.use",
      resource == Credential::"trading/grid"
  ) when { context.class == "read" };
  END`,
		RunE: func(cmd *cobra.Command, args []string) error {
			text, err := sess.ReadLongText("policy", strings.TrimPrefix(args[1], "@"), input.MaxPolicy)
			if err != nil {
				return err
			}
			return sess.WithClientAndName(args[0], func(c *session.Client, namespace, name string) error {
				request := &warderv1.PutPolicyRequest{Namespace: namespace, Name: name, Text: string(text)}
				if c.Cmd.Flags().Changed("revision") {
					request.ExpectedRevision = new(uint64(max(revision, 0)))
				}
				if len(text) > 0 { // the node refuses an empty policy, which a replay would take for a deletion
					review.PrintSummary(c, "--help", &warderv1.PolicyChange{Namespace: namespace, Name: name, Text: request.GetText()})
				}
				if err := c.CheckProgramsGoOn(request, stopsPrograms, session.StopProgramsHint); err != nil {
					return err
				}
				reply, err := c.Policies.PutPolicy(c.Context(), request)
				return c.ShowResponse(reply, err, func(t *output.Table) {
					t.Row("policy", output.FullName(reply.GetPolicy().GetNamespace(), reply.GetPolicy().GetName()))
					t.Row("revision", reply.GetPolicy().GetRevision())
					t.Rows("covers", reply.GetCoverage())
					t.Rows("warning", reply.GetWarnings())
				})
			})
		},
	}
	cmd.Flags().Int64Var(&revision, "revision", 0, "fail unless the stored policy has this revision; 0: fail if the policy exists")
	session.AddStopProgramsFlag(cmd, &stopsPrograms)
	return cmd
}

func newPolicyShowCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use: "show NAME", Short: "Print a policy's text",
		Example: "  warder policy show trading/bots >bots.cedar",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) error {
			reply, err := c.Policies.GetPolicy(c.Context(), &warderv1.GetPolicyRequest{Namespace: namespace, Name: name})
			return c.ShowResponse(reply, err, func(t *output.Table) {
				t.AppendText(strings.TrimSuffix(reply.GetPolicy().GetText(), "\n") + "\n")
			})
		}),
	}
}

func newPolicyListCmd(sess *session.Session) *cobra.Command {
	var all bool
	return session.AddAllNamespacesFlag(&cobra.Command{
		Use: "list", Short: "List the policies of one namespace, or of all",
		Example: "  warder policy list --namespace trading",
		RunE: sess.Call(func(c *session.Client) error {
			reply, err := session.ListNamespaces(c, all, func(namespace string, namesOthers bool) (*warderv1.ListPoliciesResponse, error) {
				request := &warderv1.ListPoliciesRequest{Namespace: namespace, WithOtherNamespaces: namesOthers}
				return pages.FetchAll(c.Context(), c.Policies.ListPolicies, request)
			})
			return c.ShowResponse(reply, err, func(t *output.Table) {
				t.Row("POLICY", "REVISION", "UPDATED")
				for _, p := range reply.GetPolicies() {
					name := output.FullName(p.GetNamespace(), p.GetName())
					updated := output.Time(p.GetUpdatedAt())
					if p.GetEndsAt() != nil {
						updated += ", valid until " + describeEnd(p.GetEndsAt())
					}
					t.Row(name, p.GetRevision(), updated)
				}
			})
		}),
	}, &all)
}

func newPolicyDeleteCmd(sess *session.Session) *cobra.Command {
	return sess.WithConfirmation(&cobra.Command{
		Use: "delete NAME", Short: "Delete a policy",
		Example: "  warder policy delete trading/bots",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) error {
			review.PrintSummary(c, "--delete "+output.FullName(namespace, name), &warderv1.PolicyChange{Namespace: namespace, Name: name})
			reply, err := c.Policies.DeletePolicy(c.Context(), &warderv1.DeletePolicyRequest{Namespace: namespace, Name: name})
			return c.ShowResponse(reply, err, func(t *output.Table) { t.Row("policy " + output.FullName(namespace, name) + " is deleted") })
		}),
	}, "delete policy %s")
}

func newPolicyTestCmd(sess *session.Session) *cobra.Command {
	var attributes, signedIn []string
	cmd := &cobra.Command{
		Use:   "test IDENTITY ACTION RESOURCE",
		Short: "Show whether the policies would allow a request, and why",
		Long: `Show whether the stored policies would allow a request, which statements decide that, and what would have to change for
another decision.

Pass each attribute of the request with --attribute; "warder policy schema" lists them. A secret has its stored path in Vault.
Quantities and prices are fixed-point numbers: write 1 as 100000000. The test assumes that a change widens access, unless you pass
--attribute loosens:bool=false.

The exit code is 0 if the request would be allowed, and 2 if it would be denied, or would need MFA or approvals.`,
		Example: `  warder policy test workload:trading/bot credential.sign credential:trading/main \
      --attribute broker=EXCHANGE --attribute class=trade --attribute host=api.example.com \
      --attribute method=POST --attribute qty:int=100000000`,
		RunE: sess.CallWithIdentity(0, func(c *session.Client, p *warderv1.Principal) error { return testPolicy(c, p, attributes, signedIn) }),
	}
	cmd.Flags().StringArrayVar(&attributes, "attribute", nil, "a fact of the request: name=text, name:int=number or name:bool=true; may be repeated")
	cmd.Flags().StringArrayVar(&signedIn, "signed-in", nil, "a fact of principal.sign_in, such as method=oidc, age=300 or factors=pwd,totp; may be repeated (default an ordinary certificate)")
	return cmd
}

func testPolicy(c *session.Client, principal *warderv1.Principal, attributes, signedIn []string) (err error) {
	request := &warderv1.TestPolicyRequest{Principal: principal, Action: c.Args[1]}
	if request.Resource, err = input.ParseResource(c.Args[2], c.Settings.Namespace); err != nil {
		return err
	}
	if request.Context, err = parseAttributes(attributes); err != nil {
		return err
	}
	if request.SignIn, err = parseSignInFacts(signedIn); err != nil {
		return err
	}
	reply, err := c.Policies.TestPolicy(c.Context(), request)
	err = c.ShowResponse(reply, err, func(t *output.Table) { addDecisionRows(t, "decision", reply) })
	switch {
	case err != nil:
		return err
	case reply.GetLacksToken():
		return failure.Refusal("permit token.issue too; for a secret, warder secret allow does both",
			"%s would fail, because it needs a token, and no permit for token.issue covers it", request.GetAction())
	case reply.GetDecision() == warderv1.Decision_DECISION_ALLOW:
		return nil
	case reply.GetSecondFactorWithin() != nil || len(reply.GetApprovals()) > 0:
		return failure.Refusal("the caller must meet the requirements above", "%s would need further steps", request.GetAction())
	}
	return failure.Refusal("change a policy, a group or the request, as shown above", "%s would be denied", request.GetAction())
}

// addDecisionRows adds a policy decision to the table. For each relevant statement, it lists the conditions that the request meets
// or would have to meet.
func addDecisionRows(t *output.Table, label string, reply *warderv1.TestPolicyResponse) {
	t.Row(label, output.Enum(reply.GetDecision()))
	t.Row("policies", strings.Join(reply.GetPolicies(), " "))
	if within := reply.GetSecondFactorWithin(); reply.GetFactorForEachChange() {
		t.Row("requires", "a second factor for each request")
	} else if within != nil {
		t.Row("requires", "a second factor within "+within.AsDuration().String())
	}
	for _, demand := range reply.GetApprovals() {
		t.Row("requires", demandText(demand))
	}
	if groups := reply.GetLastMappedGroups(); len(groups) > 0 {
		t.Row("groups", strings.Join(groups, " ")+", as last seen from the provider")
	}
	t.Rows("error", reply.GetErrors())
	for _, found := range reply.GetFindings() {
		bears, because := "would permit", "  if"
		if found.GetApplies() {
			bears, because = "permits", "  because"
			if found.GetRequires() {
				bears = "required by"
			} else if found.GetForbids() {
				bears = "forbids"
			}
		}
		t.Row(bears, found.GetPolicy())
		t.Rows(because, found.GetParts())
	}
}

func newPolicySchemaCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use: "schema", Short: "Print the actions, resources and facts that policies can refer to",
		Long:    "Print the actions, resources and facts that policies can refer to, as a Cedar schema with comments.",
		Example: "  warder policy schema",
		RunE: sess.Call(func(c *session.Client) error {
			reply, err := c.Policies.GetPolicySchema(c.Context(), &warderv1.GetPolicySchemaRequest{})
			return c.ShowResponse(reply, err, func(t *output.Table) { t.AppendText(reply.GetCedar()) })
		}),
	}
}

func newPolicyExplainCmd(sess *session.Session) *cobra.Command {
	var incident string
	cmd := &cobra.Command{
		Use:   "explain",
		Short: "Show why a recorded request was allowed or denied",
		Long: `Find a request in the audit logs of all nodes and show which policy statements decided it. Then test the same request against
the current policies and groups, and show what would have to change for another decision.`,
		Example: "  warder policy explain --incident 7QK3XN2M5VJ4PA6TBRC8WDEFGH",
		RunE:    session.Run(sess.Dial, func(c *session.Client) error { return explainIncident(c, incident) }),
	}
	cmd.Flags().StringVar(&incident, "incident", "", "incident ID from the caller's error message, or the request ID from warder audit search")
	return command.Require(cmd, "incident")
}

func explainIncident(c *session.Client, incident string) error {
	var record *warderv1.AuditRecord
	query, keep := &warderv1.SearchAuditRequest{RequestId: incident}, func(found *warderv1.TailAuditResponse) error {
		method := found.GetRecord().GetMethod()
		if !strings.HasSuffix(method, audit.OutcomeMethod) && !strings.HasSuffix(method, verify.ChangeSuffix) { // these continue a request's record
			record = found.GetRecord()
		}
		return nil
	}
	err := audit.SearchNodes(c.Context(), c, query, keep)
	if record == nil && err == nil {
		err = audit.Search(c.Context(), c, query, keep)
	}
	if record == nil {
		if err == nil {
			err = failure.Refusal("check the ID", "no node has a record of incident %s", incident)
		}
		return err
	}
	// Test the policies only if they made the decision. They may permit a request that was refused for another reason.
	explanation := &warderv1.TestPolicyResponse{}
	byPolicy := slices.Contains([]warderv1.Reason{
		warderv1.Reason_REASON_UNSPECIFIED, warderv1.Reason_REASON_PERMISSION_DENIED,
		warderv1.Reason_REASON_SECOND_FACTOR_REQUIRED, warderv1.Reason_REASON_APPROVAL_REQUIRED,
	}, record.GetReason())
	if byPolicy && record.GetAction() != "" && record.GetPrincipal() != nil {
		err = c.WithClient(func(c *session.Client) (err error) {
			explanation, err = RetestRequest(c.Context(), c, record)
			return err
		})
		if err != nil {
			return err
		}
	}
	return c.Show(map[string]any{"record": output.MessageJSON(record), "now": output.MessageJSON(explanation)}, func(t *output.Table) {
		t.Row("request", output.Principal(record.GetPrincipal())+"  "+cmp.Or(record.GetAction(), record.GetMethod())+"  "+output.Resource(record.GetResource()))
		for _, fact := range record.GetContext() {
			t.Row("  "+fact.GetName(), audit.StoredValue(fact))
		}
		t.Row("decided", output.Time(record.GetTime())+"  "+output.Enum(record.GetDecision()))
		t.Row("policies", strings.Join(record.GetPolicies(), " "))
		if refused := reason.Lookup(record.GetReason()); record.GetReason() != warderv1.Reason_REASON_UNSPECIFIED {
			t.Row("reason", output.Enum(record.GetReason())+": "+refused.Meaning)
			if !byPolicy {
				t.Row("next", refused.Advice)
			}
		}
		if explanation.GetDecision() != warderv1.Decision_DECISION_UNSPECIFIED || len(explanation.GetErrors()) > 0 {
			addDecisionRows(t, "now", explanation)
		}
		if explanation.GetLacksToken() {
			t.Row("requires", "a token, but no permit for token.issue covers it")
		}
	})
}

// RetestRequest tests a recorded request against the current policies.
func RetestRequest(ctx context.Context, c *session.Client, record *warderv1.AuditRecord) (*warderv1.TestPolicyResponse, error) {
	if audit.Attribute(record, verify.NoteBatchSize) != "" && record.GetReason() != warderv1.Reason_REASON_PERMISSION_DENIED {
		return &warderv1.TestPolicyResponse{Errors: []string{"policies decide about each order of a batch; test single orders with: warder policy test"}}, nil
	}
	if record.GetAction() == "ssh.sign" && (audit.Attribute(record, "ssh_principal") == "" || audit.Attribute(record, "note_also") != "") {
		const advice = "policies decide ssh.sign for each principal, and ssh.forward for forwarding; test each with: warder policy test"
		return &warderv1.TestPolicyResponse{Errors: []string{advice}}, nil
	}
	facts := slices.DeleteFunc(slices.Clone(record.GetContext()), func(fact *warderv1.ContextAttribute) bool {
		return strings.HasPrefix(fact.GetName(), verify.NotePrefix)
	})
	if change := verify.DecodeChange(func(name string) string { return audit.Attribute(record, name) }); change != "" {
		loosens := &warderv1.ContextAttribute_BoolValue{BoolValue: strings.Contains("; "+change, "; loosens: ")}
		facts = append(facts, &warderv1.ContextAttribute{Name: "loosens", Value: loosens})
	}
	signIn, err := parseSignInFacts(append(strings.Fields(audit.Attribute(record, verify.NoteSignIn)), audit.RecordedSubject(record)...))
	if err != nil {
		return nil, err
	}
	explanation, err := c.Policies.TestPolicy(ctx, &warderv1.TestPolicyRequest{
		Principal: record.GetPrincipal(), Action: record.GetAction(), Resource: record.GetResource(), Context: facts, SignIn: signIn,
	})
	if invalid, ok := errors.AsType[*client.Error](err); ok && invalid.Reason == warderv1.Reason_REASON_INVALID_ARGUMENT {
		return &warderv1.TestPolicyResponse{Errors: []string{"the request was refused before all facts that policies need were known: " + invalid.Message}}, nil
	}
	return explanation, err
}

// parseAttributes parses name=text, name:int=number and name:bool=true.
func parseAttributes(texts []string) ([]*warderv1.ContextAttribute, error) {
	var all []*warderv1.ContextAttribute
	for _, text := range texts {
		name, value, found := strings.Cut(text, "=")
		if !found {
			return nil, failure.New("write it as name=text, name:int=number or name:bool=true", "attribute %q has no value", text)
		}
		name, kind, _ := strings.Cut(name, ":")
		attribute, err := parseAttribute(name, kind, value)
		if err != nil {
			return nil, failure.New("types are int (a whole number) and bool (true or false)", "attribute %s: %w", name, err)
		}
		all = append(all, attribute)
	}
	return all, nil
}

func parseAttribute(name, kind, value string) (*warderv1.ContextAttribute, error) {
	switch kind {
	case "":
		return &warderv1.ContextAttribute{Name: name, Value: &warderv1.ContextAttribute_StringValue{StringValue: value}}, nil
	case "int":
		number, err := strconv.ParseInt(value, 10, 64)
		return &warderv1.ContextAttribute{Name: name, Value: &warderv1.ContextAttribute_IntValue{IntValue: number}}, err
	case "bool":
		flag, err := strconv.ParseBool(value)
		return &warderv1.ContextAttribute{Name: name, Value: &warderv1.ContextAttribute_BoolValue{BoolValue: flag}}, err
	}
	return nil, fmt.Errorf("unknown type %s", kind)
}

func policyNames(ctx context.Context, c *session.Client, namespace string) ([]string, error) {
	reply, err := session.FetchCompletions(ctx, c.Policies.ListPolicies, &warderv1.ListPoliciesRequest{Namespace: namespace})
	return session.WithNamespaces(session.NamesOf(reply.GetPolicies(), (*warderv1.Policy).GetName), reply.GetOtherNamespaces()), err
}
