package vaultdraft

import (
	"path"
	"slices"
	"strings"

	"warder/cli/internal/vaultsource"
)

// endpoint is one kind of request to a key-value mount, such as the reads below secret/data.
type endpoint struct {
	mount      string
	folder     string // in Vault's API, without a slash at its end
	capability string // such as read or list
}

// kvEndpoints has the endpoints of all key-value mounts, by what their requests do.
type kvEndpoints struct {
	mounts                 []string
	reads, metadata, lists []endpoint
	creations, updates     []endpoint
	// deletions has the ways to delete, by what policies see as context.vault_endpoint.
	deletions map[string][]endpoint
}

func newKVEndpoints(mounts []vaultsource.Tree) (kv kvEndpoints) {
	kv.deletions = map[string][]endpoint{}
	for _, tree := range mounts {
		data, metadata, deletions := tree.Mount, tree.Mount, map[string]string{"": "delete"}
		if tree.Version == 2 {
			data, metadata = data+"/data", metadata+"/metadata"
			deletions = map[string]string{"data": "delete", "metadata": "delete", "delete": "update", "undelete": "update", "destroy": "update"}
			kv.metadata = append(kv.metadata, endpoint{tree.Mount, metadata, "read"})
		}
		kv.mounts = append(kv.mounts, tree.Mount)
		kv.reads = append(kv.reads, endpoint{tree.Mount, data, "read"})
		kv.lists = append(kv.lists, endpoint{tree.Mount, metadata, "list"})
		kv.creations = append(kv.creations, endpoint{tree.Mount, data, "create"})
		kv.updates = append(kv.updates, endpoint{tree.Mount, data, "update"})
		for name, capability := range deletions {
			kv.deletions[name] = append(kv.deletions[name], endpoint{tree.Mount, path.Join(tree.Mount, name), capability})
		}
	}
	return kv
}

// ofValues returns the endpoints that read or store a secret's value.
func (kv kvEndpoints) ofValues() []endpoint { return slices.Concat(kv.reads, kv.creations, kv.updates) }

// within returns the secrets or folders of the endpoint that are in a pattern. found is false if there are none.
func (e endpoint) within(p pattern) (_ pattern, found bool) {
	p, found = p.below(e.folder)
	return p, found && (p.isPrefix || p.last() == "+" || (p.last() == "") == (e.capability == "list"))
}

// permitted returns what a rule permits if no other rule matches.
func (e endpoint) permitted(r rule) (_ pattern, found bool) {
	p := r.pattern
	if e.capability == "list" && r.isExact() && p.last() != "" {
		p = p.withSlash()
	}
	p, found = e.within(p)
	return p, found && r.permits(e.capability) && !r.isTemplate
}

// exceptions returns the conditions under which another rule takes away a part of what r permits, and whether they may take more.
//
// For a list, Vault also matches the folder without its slash. Its releases differ in which match counts, so a draft needs both.
func (e endpoint) exceptions(r rule, permitted pattern, other rule) (conditions []string, isApproximate bool) {
	if other.permits(e.capability) {
		return nil, false
	}
	plain, found := e.within(other.pattern)
	if found && plain.overlaps(permitted) && other.overrides(r) {
		conditions, isApproximate = []string{plain.atLeast(e.mount)}, plain.isApproximate() || other.isTemplate
	}
	slashless, found := e.within(other.withSlash())
	switch {
	case e.capability != "list" || !found || !slashless.overlaps(permitted) || len(conditions) > 0 && (other.isPrefix || other.last() == ""):
	case other.overrides(r):
		conditions = append(conditions, slashless.atLeast(e.mount))
	case !r.isExact() && other.path != r.path:
		// A lower rule decides about the folders that r matches only with their slash: a/ for a/*.
		edge := pattern{segments: permitted.segments}
		hasEdge := !r.isPrefix || r.last() == "" && len(r.segments) > strings.Count(e.folder, "/")+1
		if hasEdge && slashless.overlaps(edge) {
			conditions = append(conditions, edge.atLeast(e.mount)+" && "+slashless.atLeast(e.mount))
		}
	}
	return conditions, isApproximate
}
