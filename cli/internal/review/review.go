package review

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/spf13/cobra"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

// NewReviewCmd returns "warder policy review".
func NewReviewCmd(sess *session.Session) *cobra.Command {
	var since string
	cmd := &cobra.Command{
		Use:   "review [RESOURCE]",
		Short: "List what is unused, or who may use a secret and who did",
		Long: `List the namespace's secrets, identities and permits that no request in the audit logs of all nodes has used. Those that you may
still need, such as emergency permissions, are listed separately. With a credential, a key, a signer or a database role, show who may use
it, who did, and when. The command changes nothing.

You need audit.read, or policy.review in the namespace. If a node does not answer, nothing counts as unused, and the exit code is 2.`,
		Example: `  warder policy review --namespace shop
  warder policy review credential:shop/db --since 30d --format json`,
		RunE: sess.Call(func(c *session.Client) error {
			r, err := Ask(c.Context(), c, Query{Namespace: c.Settings.Namespace, Resource: cmp.Or(c.Args...), Since: since})
			if err != nil {
				return err
			}
			if err := c.Show(r, r.addRows); err != nil {
				return err
			}
			return r.Coverage.check()
		}),
	}
	cmd.Flags().StringVar(&since, "since", "", "count the requests since this time, given as an age or a date in UTC (default 90d)")
	return cmd
}

// Query has the arguments of "warder policy review". Resource and Since may be empty.
type Query struct{ Namespace, Resource, Since string }

// Review has Unused and Kept for a namespace, and Users for one secret.
type Review struct {
	Resource string   `json:"resource"`
	Unused   []Object `json:"unused,omitzero"`
	Kept     []Object `json:"kept,omitzero"` // not used either
	Users    []User   `json:"users,omitzero"`
	Coverage Coverage `json:"coverage"`
}

// Object is a [warderv1.ReviewedObject] for all nodes.
type Object struct {
	Kind        string    `json:"kind"`
	Name        string    `json:"name"`
	StoredAt    time.Time `json:"storedAt,omitzero"`
	KeepBecause string    `json:"keepBecause,omitempty"`

	isUsed bool
	nodes  int // that know the object with this StoredAt
}

// User is a [warderv1.SecretUser] for all nodes.
type User struct {
	Identity string    `json:"identity"`
	Action   string    `json:"action"`
	May      string    `json:"may"`
	Permits  []string  `json:"permits"`
	Requests uint64    `json:"requests"`
	LastAt   time.Time `json:"lastAt,omitzero"`
	// LacksToken means that the permits apply, but that the identity may not get the token that it needs too.
	LacksToken bool `json:"lacksToken,omitempty"`
}

// DescribeAccess returns the cell of a table that says whether an identity may use a secret.
func DescribeAccess(may string, lacksToken bool) string {
	if lacksToken {
		return may + ", lacks token.issue"
	}
	return may
}

// Ask asks all nodes for a review.
func Ask(ctx context.Context, c *session.Client, q Query) (r Review, err error) {
	request := &warderv1.ReviewAccessRequest{Resource: &warderv1.Resource{Type: "namespace", Namespace: q.Namespace}}
	if request.Since, err = input.ParseTime("--since", q.Since); err != nil {
		return r, err
	}
	if q.Resource != "" {
		if request.Resource, err = input.ParseResource(q.Resource, q.Namespace); err != nil {
			return r, err
		}
	}
	open := func(ctx context.Context, node warderv1connect.ReviewServiceClient) (session.Stream[warderv1.ReviewAccessResponse], error) {
		return node.ReviewAccess(ctx, request)
	}
	messages, coverage, err := askCluster(ctx, c, request.GetResource().GetNamespace(), open)
	r = Review{Resource: strings.TrimSuffix(output.Resource(request.GetResource()), "/"), Coverage: coverage}
	if request.GetResource().GetType() == "namespace" {
		r.addObjects(messages)
	} else {
		r.addUsers(messages)
	}
	return r, err
}

func (r *Review) addObjects(messages []*warderv1.ReviewAccessResponse) {
	sums := map[string]Object{}
	for _, m := range messages {
		for _, o := range m.GetObjects() {
			key, stored := o.GetKind()+" "+o.GetName(), later(time.Time{}, o.GetCreatedAt())
			sum := cmp.Or(sums[key], Object{Kind: o.GetKind(), Name: o.GetName(), StoredAt: stored})
			sum.isUsed, sum.KeepBecause = sum.isUsed || o.GetUsed(), cmp.Or(sum.KeepBecause, o.GetKeepBecause())
			if sum.StoredAt.Equal(stored) {
				sum.nodes++
			}
			sums[key] = sum
		}
	}
	r.Unused, r.Kept = []Object{}, []Object{}
	if len(sums) == 0 {
		r.Coverage.Gaps = append(r.Coverage.Gaps, "other namespaces; "+r.Resource+" is empty, so check its name")
	}
	for _, o := range valuesByKey(sums) {
		if o.nodes < len(r.Coverage.Nodes)+len(r.Coverage.Missing) {
			o.KeepBecause = cmp.Or(o.KeepBecause, "not every node has answered for it")
		}
		switch {
		case o.isUsed:
		case o.KeepBecause != "":
			r.Kept = append(r.Kept, o)
		default:
			r.Unused = append(r.Unused, o)
		}
	}
}

func (r *Review) addUsers(messages []*warderv1.ReviewAccessResponse) {
	sums := map[string]User{}
	for _, m := range messages {
		for _, u := range m.GetUsers() {
			key := u.GetIdentity() + " " + u.GetAction()
			sums[key] = User{
				Identity: u.GetIdentity(), Action: u.GetAction(), May: output.Enum(u.GetMay()), Permits: append([]string{}, u.GetPermits()...),
				Requests: sums[key].Requests + u.GetRequests(), LastAt: later(sums[key].LastAt, u.GetLastAt()), LacksToken: u.GetLacksToken(),
			}
		}
	}
	r.Users = valuesByKey(sums)
}

func (r *Review) addRows(t *output.Table) {
	switch {
	case r.Users != nil:
		t.Row("IDENTITY", "ACTION", "MAY", "DID", "LAST", "PERMITS")
	case len(r.Unused) == 0:
		t.Row("nothing in " + r.Resource + " counts as unused")
	default:
		t.Row("UNUSED", "NAME", "STORED")
	}
	for _, u := range r.Users {
		t.Row(u.Identity, u.Action, DescribeAccess(u.May, u.LacksToken), u.Requests, r.Coverage.ago(u.LastAt), strings.Join(u.Permits, " "))
	}
	for _, o := range r.Unused {
		t.Row(o.Kind, o.Name, r.Coverage.ago(o.StoredAt))
	}
	if len(r.Kept) > 0 {
		t.AppendText("\n")
		t.Row("KEEP", "NAME", "BECAUSE")
	}
	for _, o := range r.Kept {
		t.Row(o.Kind, o.Name, o.KeepBecause)
	}
	t.AppendText("\n")
	for _, line := range r.Coverage.lines() {
		t.Row(line.Text)
	}
}
