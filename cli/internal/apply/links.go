package apply

import (
	"fmt"
	"maps"
	"slices"

	"go.yaml.in/yaml/v3"
	"google.golang.org/protobuf/reflect/protoreflect"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/output"
)

// linksKey is the key of a workload's links in its file. In a plan, each link is an object of its own.
const linksKey = "links"

// workloadOfLink returns the workload in whose file a link is. It reports false for all other objects.
func (r ref) workloadOfLink() (ref, bool) {
	if r.kind != link {
		return ref{}, false
	}
	who := identityRef(r.principal())
	return who, who.kind == workload
}

// cutLinks removes the links from a workload's settings, and returns them.
func cutLinks(settings *yaml.Node) (links map[string]string, _ error) {
	for at := 0; at < len(settings.Content) && settings.Kind == yaml.MappingNode; at += 2 {
		key, value := settings.Content[at], settings.Content[at+1]
		if key.Value != linksKey {
			continue
		}
		isValid := value.Kind == yaml.MappingNode && value.Decode(&links) == nil
		for name, subject := range links {
			isValid = isValid && isName(name) && subject != ""
		}
		if !isValid {
			return nil, fmt.Errorf(`line %d: write links as {k8s: "system:serviceaccount:shop:web"}, without the issuer's namespace`, key.Line)
		}
		settings.Content = slices.Delete(settings.Content, at, at+2)
		break
	}
	return links, nil
}

// renderLinks appends the links to a workload's settings.
func renderLinks(settings *yaml.Node, links map[string]string) {
	node := &yaml.Node{Kind: yaml.MappingNode}
	for _, name := range slices.Sorted(maps.Keys(links)) {
		for _, text := range []string{name, links[name]} {
			node.Content = append(node.Content, renderValue(nil, protoreflect.ValueOfString(text)))
		}
	}
	if len(links) > 0 {
		settings.Content = append(settings.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: linksKey}, node)
	}
}

// separateLinks turns the links in workloads' files into objects.
func (all objects) separateLinks() {
	for r, o := range maps.Clone(all) {
		for name, subject := range o.links {
			all[ref{link, r.namespace, name, output.Principal(r.principal())}] = &object{settings: &warderv1.AccountLink{Account: subject}}
		}
		o.links = nil
	}
}

// joinLinks is the inverse of [objects.separateLinks].
func (all objects) joinLinks() {
	for r, o := range all {
		who, ok := r.workloadOfLink()
		if !ok {
			continue
		}
		delete(all, r)
		if owner := all[who]; owner != nil { // it may be newer than the list of workloads
			owner.links = maps.Collect(maps.All(owner.links))
			owner.links[r.name] = settingsOf[*warderv1.AccountLink](o).GetAccount()
		}
	}
}

// linksTo reports whether an issuer has a link.
func (all objects) linksTo(wanted ref) bool {
	for r := range all {
		if r.kind == link && r.issuer() == wanted {
			return true
		}
	}
	return false
}
