package policy

import (
	"fmt"
	"strings"
	"sync"

	"github.com/cedar-policy/cedar-go/x/exp/schema"
	"github.com/cedar-policy/cedar-go/x/exp/schema/validate"

	"warder/daemon/core/base/identity"
	"warder/internal/slicesx"
)

// entityTypes has the Cedar entity type of each kind of principals.
var entityTypes = map[identity.Kind]string{identity.Operator: "Operator", identity.Workload: "Workload", identity.Device: "Device", identity.Node: "Node"}

const entitySchema = `// Principals, groups and all resources that have a name have the id "namespace/name".
entity Namespace { namespace: String };
entity Group in [Namespace];
entity Operator, Workload, Node in [Group, Namespace] { namespace: String, name: String, sign_in: SignIn };
entity Device in [Group, Namespace] { namespace: String, name: String, sign_in: SignIn };
entity Cluster, Audit in [Namespace] { namespace: String };
entity %s in [Namespace] { namespace: String, name: String };

// In each context, loosens says whether the request lets somebody do or risk more, and reveals whether its caller gets a secret.
// destroys says whether a key or a secret is lost for good.
`

// Schema returns the Cedar schema that policies are validated against, in Cedar's schema syntax. Comments in it explain each action and
// attribute.
func Schema() string {
	var b strings.Builder
	var named []string
	for _, t := range ResourceTypes() {
		if t.hasName() && t != Device {
			named = append(named, string(t))
		}
	}
	b.WriteString(signInSchema + fmt.Sprintf(entitySchema, strings.Join(named, ", ")))
	for spec := range Actions() {
		spec.writeSchema(&b)
	}
	return b.String()
}

func (s ActionSpec) writeSchema(b *strings.Builder) {
	principals := make([]string, len(s.Principals))
	for i, k := range s.Principals {
		principals[i] = entityTypes[k]
	}
	resources := slicesx.Strings(s.Resources)
	fmt.Fprintf(b, "\n// %s\naction %q appliesTo {\n    principal: [%s],\n    resource: [%s],\n    context: {",
		s.Doc, s.Name, strings.Join(principals, ", "), strings.Join(resources, ", "))
	for _, a := range s.Context {
		mark := ""
		if a.Optional {
			mark = "?"
		}
		fmt.Fprintf(b, "\n        %s%s: %s, // %s", a.Name, mark, a.Type, a.Doc)
	}
	b.WriteString(changeSchema + "\n    }\n};\n")
}

// checker validates statements against the schema.
type checker struct {
	validator *validate.Validator
	actions   []string
	types     []string
	members   []string // the names of all attributes, for hints
}

// schemaChecker returns the checker for the schema of the action table.
var schemaChecker = sync.OnceValues(func() (*checker, error) {
	var text schema.Schema
	if err := text.UnmarshalCedar([]byte(Schema())); err != nil {
		return nil, fmt.Errorf("cannot build the policy schema from the table of actions: %w", err)
	}
	s, err := text.Resolve()
	if err != nil {
		return nil, fmt.Errorf("policy schema made from the action table: %w", err)
	}
	c := &checker{validator: validate.New(s), members: signInMembers()}
	c.members = append(c.members, "namespace", "name", LoosensAttribute, revealsAttribute, DestroysAttribute)
	for spec := range Actions() {
		c.actions = append(c.actions, string(spec.Name))
		for _, a := range spec.Context {
			c.members = append(c.members, a.Name)
		}
	}
	for name := range s.Entities {
		c.types = append(c.types, string(name))
	}
	return c, nil
})
