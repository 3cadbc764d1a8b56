package migrate

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cedar-policy/cedar-go"
	cedarast "github.com/cedar-policy/cedar-go/ast"
	"github.com/cedar-policy/cedar-go/x/exp/ast"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// policyRecord is a stored policy, in both formats.
type policyRecord struct {
	Text    string    `json:"text"`
	Updated time.Time `json:"updated"`
}

// convertPolicies keeps the policies valid, says which of them need a look, and counts them for the quota of each namespace.
func (r *Records) convertPolicies(ctx context.Context) error {
	for _, convert := range []func(kv.Item) ([]byte, error){disableForeignStatements, forbidAtGateway} {
		if err := r.rewrite(ctx, kv.K("policy"), convert); err != nil {
			return err
		}
	}
	usage := map[string]struct{ documents, bytes int64 }{}
	err := r.scan(ctx, kv.K("policy"), func(item kv.Item) error {
		record, err := kvjson.Decode[policyRecord](item.Value)
		r.warnOfChangedMeaning(item.Key, record.Text)
		namespace := item.Key.Parts()[1]
		sum := usage[namespace]
		sum.documents, sum.bytes = sum.documents+1, sum.bytes+int64(len(item.Value))
		usage[namespace] = sum
		return err
	})
	for namespace, sum := range usage {
		if err == nil {
			err = r.update(ctx, func(tx *kv.Tx) error { return startQuota(tx, namespace, sum.documents, sum.bytes) })
		}
	}
	return err
}

// startQuota sets the counters of a namespace's quota, unless they are set.
func startQuota(tx *kv.Tx, namespace string, documents, bytes int64) error {
	documentsKey := kv.K("policy-quota", namespace, "documents")
	if count, err := tx.Counter(documentsKey); count != 0 || err != nil {
		return err
	}
	tx.Add(documentsKey, documents, kv.NoUpperLimit)
	tx.Add(kv.K("policy-quota", namespace, "bytes"), bytes, kv.NoUpperLimit)
	return nil
}

const (
	disabledNote = "// Disabled by the migration: only a policy of the namespace system can name a principal of another namespace.\n"
	// emptyStatement stands in if no statement is left, because a policy must have one.
	emptyStatement = "permit (principal, action, resource) when { false };\n"
)

// disableForeignStatements turns the statements about principals of other namespaces into comments. They no longer apply, and they
// would make the policy invalid, which denies every request in its namespace. It returns nil if there are none.
func disableForeignStatements(item kv.Item) ([]byte, error) {
	record, err := kvjson.Decode[policyRecord](item.Value)
	if err != nil {
		return nil, err
	}
	namespace := item.Key.Parts()[1]
	statements := splitStatements(record.Text)
	disabled := 0
	for i, statement := range statements {
		if !isValid(namespace, statement) && isValid(policy.System, statement) {
			statements[i] = "\n" + disabledNote + "// " + strings.ReplaceAll(strings.TrimSpace(statement), "\n", "\n// ") + "\n"
			disabled++
		}
	}
	if disabled == 0 {
		return nil, nil
	}
	if disabled == len(statements) {
		statements = append(statements, emptyStatement)
	}
	record.Text = strings.Join(statements, "")
	return json.Marshal(record)
}

const gatewayNote = "// Added by the migration: what may not be signed may not be sent through the gateway either.\n"

// forbidAtGateway repeats each forbid of credential.sign for credential.use, which the old program does not have. Otherwise a permit for
// every action would let a bot send the forbidden requests. It returns nil if there is nothing to add.
func forbidAtGateway(item kv.Item) ([]byte, error) {
	record, err := kvjson.Decode[policyRecord](item.Value)
	if err != nil || strings.Contains(record.Text, gatewayNote) {
		return nil, err
	}
	sign, original := cedar.NewEntityUID("Action", cedar.String(policy.CredentialSign)), record.Text
	list, _ := cedar.NewPolicyListFromBytes("", []byte(original)) // the policy store reports a text that does not parse
	for _, p := range list {
		statement := *(*ast.Policy)(p.AST())
		equal, _ := statement.Action.(ast.ScopeTypeEq)
		in, _ := statement.Action.(ast.ScopeTypeIn)
		set, _ := statement.Action.(ast.ScopeTypeInSet)
		if p.Effect() == cedar.Forbid && (equal.Entity == sign || in.Entity == sign || slices.Contains(set.Entities, sign)) {
			statement.Annotations, statement.Action = nil, ast.ScopeTypeEq{Entity: cedar.NewEntityUID("Action", cedar.String(policy.CredentialUse))}
			record.Text += "\n" + gatewayNote + string((*cedarast.Policy)(&statement).MarshalCedar()) + "\n"
		}
	}
	if record.Text == original || !isValid(item.Key.Parts()[1], record.Text) {
		return nil, nil
	}
	return json.Marshal(record)
}

// splitStatements returns a part of the text for each statement. Joined, the parts are the text.
func splitStatements(text string) (statements []string) {
	list, _ := cedar.NewPolicyListFromBytes("", []byte(text)) // the policy store reports a text that does not parse
	start := 0
	for _, next := range list[min(1, len(list)):] {
		statements, start = append(statements, text[start:next.Position().Offset]), next.Position().Offset
	}
	return append(statements, text[start:])
}

func isValid(namespace, text string) bool {
	name, err := identity.ParseName(namespace)
	document := policy.Document{Namespace: name, ID: identity.MustName("migrated"), Text: text}
	return err == nil && len(maps.Collect(policy.Compile(nil, []policy.Stored{{Document: document}}).InvalidPolicies())) == 0
}

// warnOfChangedMeaning logs why a policy may decide differently than it did in the old program.
func (r *Records) warnOfChangedMeaning(key kv.Key, text string) {
	name := strings.Join(key.Parts()[1:], "/")
	if strings.Contains(text, disabledNote) {
		r.cfg.Logger.Warn("migration: statements about principals of other namespaces are now comments; move them to the namespace system", "policy", name)
	}
	list, _ := cedar.NewPolicyListFromBytes("", []byte(text)) // the policy store reports a text that does not parse
	for old, added := range map[policy.Action]policy.Action{policy.CredentialSign: policy.CredentialUse, policy.IdentityUpdate: policy.IdentitySetGroups} {
		if countForbids(list, old) > countForbids(list, added) {
			r.cfg.Logger.Warn("migration: a policy forbids an action, but not a new action with a similar effect; add that one", "policy", name, "forbids", old, "add", added)
		}
	}
}

// countForbids returns the number of forbids that name an action.
func countForbids(list cedar.PolicyList, action policy.Action) (count int) {
	for _, p := range list {
		if p.Effect() == cedar.Forbid && strings.Contains(string(p.MarshalCedar()), `"`+string(action)+`"`) {
			count++
		}
	}
	return count
}
