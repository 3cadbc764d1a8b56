package apply

import (
	"slices"
	"strings"

	"github.com/cedar-policy/cedar-go"
	"github.com/cedar-policy/cedar-go/types"
	"github.com/cedar-policy/cedar-go/x/exp/ast"
	"google.golang.org/protobuf/proto"

	warderv1 "warder/api/warder/v1"
	"warder/internal/issuerpreset"
	"warder/internal/policynote"
)

// A cluster keeps objects that it would refuse as new ones, unless they said what they mean. So an export writes that explicit form, with
// which a new cluster accepts them. A stored object matches both forms of its file.

// makeExplicit returns the explicit form of an object. all has the objects of the export.
func makeExplicit(r ref, o *object, all objects) *object {
	explicit := *o
	explicit.settings = proto.Clone(o.settings)
	switch s := explicit.settings.(type) {
	case *warderv1.IssuerSettings:
		admitAnyBranch(s)
	case *warderv1.Policy:
		noteMissing(s, r.namespace, all)
	case *warderv1.DatabaseRole:
		stored := settingsOf[*warderv1.DatabaseRole](all[r])
		s.AllowLogin, s.NoCheck = stored.GetAllowLogin(), stored.GetNoCheck()
	case *warderv1.SourceSettings:
		if !all[r].needsAttention { // otherwise these may be the wrong fields, and a new cluster must choose
			nameLoginFields(s)
		}
	}
	return &explicit
}

// admitAnyBranch adds the condition that admits all jobs to an issuer that says nothing about branches.
func admitAnyBranch(s *warderv1.IssuerSettings) {
	ci, isForJobs := issuerpreset.CIOf(s.GetPreset(), s.GetUrl())
	if !isForJobs || s.GetIdentity() == nil {
		return
	}
	namesBranch := func(c *warderv1.ClaimCondition) bool { return ci.NamesBranch(c.GetClaim(), c.GetValues()) }
	if !slices.ContainsFunc(s.GetConditions(), namesBranch) {
		s.Conditions = append(s.Conditions, &warderv1.ClaimCondition{Claim: ci.RefClaim, Values: []string{issuerpreset.AnyRef}})
	}
}

// nameLoginFields names the fields that a database's source rotates if it has found no others.
func nameLoginFields(s *warderv1.SourceSettings) {
	if s.GetDatabaseRole() != "" && len(s.GetFields()) == 0 {
		s.Fields = []string{"username", "password"}
	}
}

// noteMissing adds a note for each entity that a policy's forbids name, and that the folder does not bring with it.
func noteMissing(p *warderv1.Policy, namespace string, all objects) {
	text := p.GetText()
	for _, entity := range forbiddenEntities(text, namespace) {
		if !all.provides(entity, namespace) && !policynote.Has(text, entity.String()) {
			text += policynote.MayBeMissing(entity.String()) + "\n"
		}
	}
	if len(text) <= maxPolicy {
		p.Text = text
	}
}

// forbiddenEntities returns the entities in a policy's forbids. A policy without a permit also stands for its namespace.
func forbiddenEntities(text, namespace string) (entities []types.EntityUID) {
	statements, _ := cedar.NewPolicyListFromBytes("", []byte(text)) // a node refuses an invalid policy anyway
	hasPermit := false
	for _, s := range statements {
		if s.Effect() == cedar.Permit {
			hasPermit = true
			continue
		}
		tree := *(*ast.Policy)(s.AST())
		tree.Annotations = nil
		for _, found := range namedEntity().FindAllStringSubmatch(spell(&tree), -1) {
			entities = append(entities, types.NewEntityUID(types.EntityType(found[1]), types.String(found[2])))
		}
	}
	if !hasPermit {
		entities = append(entities, types.NewEntityUID("Namespace", types.String(namespace)))
	}
	return entities
}

// provides reports whether a cluster that has only these objects accepts an entity in a forbid of a namespace.
func (all objects) provides(entity types.EntityUID, from string) bool {
	if entity.Type == "Action" {
		return true
	}
	namespace, name, _ := strings.Cut(string(entity.ID), "/")
	if from != systemNamespace && from != namespace {
		return false
	}
	switch entity.Type {
	case "Device":
		return true
	case "Group":
		return all.hasMember(namespace, name)
	case "Namespace", "Cluster", "Audit":
		return namespace == systemNamespace || all.hasKind(namespace, workload) || all.hasKind(namespace, operator)
	case "Workload", "Operator", "Policy":
		return all[ref{kind: kind(strings.ToLower(string(entity.Type))), namespace: namespace, name: name}] != nil
	}
	return false
}

func (all objects) hasMember(namespace, group string) bool {
	for r, o := range all {
		if r.namespace == namespace && slices.Contains(o.groups(), group) {
			return true
		}
	}
	return false
}
