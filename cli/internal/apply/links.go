package apply

import (
	"fmt"
	"maps"
	"slices"

	"go.yaml.in/yaml/v3"
	"google.golang.org/protobuf/proto"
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

// cutLinks removes the links from a workload's settings, and returns them. A link is its subject, or has the keys account and audiences:
//
//	links:
//	  ci: "repo:shop/web:ref:refs/heads/main"
//	  k8s: {account: "system:serviceaccount:shop:web", audiences: ["https://kubernetes.default.svc"]}
func cutLinks(settings *yaml.Node) (links map[string]*warderv1.AccountLink, _ error) {
	for at := 0; at < len(settings.Content) && settings.Kind == yaml.MappingNode; at += 2 {
		key, value := settings.Content[at], settings.Content[at+1]
		if key.Value != linksKey {
			continue
		}
		errForm := fmt.Errorf(`line %d: write links as {k8s: "system:serviceaccount:shop:web"}, without the issuer's namespace`, key.Line)
		var nodes map[string]yaml.Node
		if value.Kind != yaml.MappingNode || value.Decode(&nodes) != nil {
			return nil, errForm
		}
		links = map[string]*warderv1.AccountLink{}
		for name, node := range nodes {
			one := &warderv1.AccountLink{}
			if node.Kind == yaml.MappingNode {
				if err := parseMessage(&node, one.ProtoReflect(), ""); err != nil {
					return nil, err
				}
			} else if node.Decode(&one.Account) != nil {
				return nil, errForm
			}
			if !isName(name) || one.GetAccount() == "" {
				return nil, errForm
			}
			links[name] = one
		}
		settings.Content = slices.Delete(settings.Content, at, at+2)
		break
	}
	return links, nil
}

// renderLinks appends the links to a workload's settings.
func renderLinks(settings *yaml.Node, links map[string]*warderv1.AccountLink) {
	node := &yaml.Node{Kind: yaml.MappingNode}
	for _, name := range slices.Sorted(maps.Keys(links)) {
		value := renderValue(nil, protoreflect.ValueOfString(links[name].GetAccount()))
		if len(links[name].GetAudiences()) > 0 {
			value = renderMessage(links[name].ProtoReflect())
		}
		node.Content = append(node.Content, renderValue(nil, protoreflect.ValueOfString(name)), value)
	}
	if len(links) > 0 {
		settings.Content = append(settings.Content, &yaml.Node{Kind: yaml.ScalarNode, Value: linksKey}, node)
	}
}

func isSameLink(a, b *warderv1.AccountLink) bool { return proto.Equal(a, b) }

// separateLinks turns the links in workloads' files into objects.
func (all objects) separateLinks() {
	for r, o := range maps.Clone(all) {
		for name, one := range o.links {
			all[ref{link, r.namespace, name, output.Principal(r.principal())}] = &object{settings: one}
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
			owner.links[r.name] = settingsOf[*warderv1.AccountLink](o)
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
