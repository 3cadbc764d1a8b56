package review

import (
	"context"
	"strings"

	"warder/api/verify"
	"warder/daemon/core/audit"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
)

const issueToken = "warder.v1.TokenService/IssueToken" //nolint:gosec // the name of an RPC

// scanRequests is [audit.Log.Scan], but visits a read with an inline token as two requests: that for the token, and then the read.
// Releases before 0.10.0 have recorded it in that form.
func (n *Node) scanRequests(ctx context.Context, options audit.ScanOptions, visit func(*audit.Record) error) error {
	var issue audit.Record
	return n.Log.Scan(ctx, options, func(record *audit.Record) error {
		if permits := inputOf(record, access.NoteTokenPermits).Text; permits != "" {
			describeInlineToken(&issue, record, permits)
			if err := visit(&issue); err != nil {
				return err
			}
		}
		return visit(record)
	})
}

// describeInlineToken overwrites issue with the record that a request for the token of a read would have left.
func describeInlineToken(issue, read *audit.Record, permits string) {
	who, _ := identity.ParsePrincipal(read.Principal) // the record of an invalid one is ignored
	*issue = audit.Record{
		Time: read.Time, Principal: read.Principal, Authn: read.Authn, Method: issueToken, Action: string(policy.TokenIssue),
		Resource: verify.Resource{Type: "token", Namespace: who.Namespace.String(), Name: who.Name.String()}, Decision: verify.Allow,
		Policies: issue.Policies[:0],
		Inputs: append(issue.Inputs[:0],
			verify.Input{Name: "bound", Kind: verify.Flag, Flag: true},
			verify.Input{Name: "ttl", Kind: verify.Number, Number: policy.OwnTokenTTL}),
	}
	for id := range strings.FieldsSeq(permits) {
		if !strings.HasSuffix(id, "...") { // the note had no room for the rest
			issue.Policies = append(issue.Policies, id)
		}
	}
	for _, input := range read.Inputs {
		if strings.HasPrefix(input.Name, verify.NoteSignIn) {
			issue.Inputs = append(issue.Inputs, input)
		}
	}
}
