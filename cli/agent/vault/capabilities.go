package vault

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"strings"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/input"
)

// This file answers sys/capabilities-self. A node says which actions the caller has, and each engine says which ones its routes need.

// maxCapabilityPaths bounds the calls at a node for one request.
const maxCapabilityPaths = 100

// need is what one of Vault's capabilities on a path takes in Warder.
type need struct {
	capability string
	question   *warderv1.ListVaultRightsRequest
	actions    []string // all of them; none if every caller has the capability
}

// engineWithNeeds is an [Engine] that knows the capabilities of its paths.
type engineWithNeeds interface {
	needs(mount, path string) []need
}

// ownRoutes has the capabilities that each token has.
var ownRoutes = map[string]string{
	"auth/token/lookup-self": "read", "auth/token/renew-self": "update", "auth/token/revoke-self": "update",
	"sys/capabilities-self": "update", "sys/mounts": "read",
}

// handleCapabilities adds the route. d makes its calls.
func (s *Server) handleCapabilities(d Direct) {
	s.Handle("sys/capabilities-self", func(ctx context.Context, r *Request) (*Response, error) {
		paths, err := readCapabilityPaths(r)
		if err != nil {
			return nil, err
		}
		data := map[string]any{}
		for _, path := range paths {
			if data[path], err = d.capabilities(ctx, s.needs(r.Namespace, path)); err != nil {
				return nil, err
			}
		}
		if len(paths) == 1 {
			data["capabilities"] = data[paths[0]]
		}
		return systemResponse(data), nil
	})
}

func readCapabilityPaths(r *Request) (paths []string, _ error) {
	if r.Operation != Write || r.Path != "" {
		return nil, Unsupported("serve more of this path than a write")
	}
	var body struct{ Paths, Path json.RawMessage }
	if err := r.Decode(&body); err != nil {
		return nil, err
	}
	for _, field := range []json.RawMessage{body.Paths, body.Path} {
		if len(paths) == 0 && json.Unmarshal(field, &paths) != nil {
			paths = strings.FieldsFunc(scalarText(field, ""), func(c rune) bool { return c == ',' })
		}
	}
	if len(paths) == 0 || len(paths) > maxCapabilityPaths {
		return nil, Errorf(http.StatusBadRequest, "paths must be supplied, and at most %d", maxCapabilityPaths)
	}
	return paths, nil
}

func (s *Server) needs(namespace, path string) []need {
	if capability, isOwn := ownRoutes[path]; isOwn {
		return []need{{capability: capability}}
	}
	mount, rest, _ := s.mountOf(namespace, path)
	if engine, knowsNeeds := s.mounts[mount].(engineWithNeeds); knowsNeeds {
		return engine.needs(mount, rest)
	}
	return nil
}

// capabilities returns the capabilities whose actions the caller has, sorted, or only "deny".
func (d Direct) capabilities(ctx context.Context, needs []need) (capabilities []string, _ error) {
	rights := map[*warderv1.ListVaultRightsRequest][]string{}
	for _, n := range needs {
		if _, isKnown := rights[n.question]; !isKnown && len(n.actions) > 0 {
			reply, err := d.vaultSecrets().ListVaultRights(ctx, n.question)
			if err != nil {
				return nil, err
			}
			rights[n.question] = reply.GetActions()
		}
		isLacking := func(action string) bool { return !slices.Contains(rights[n.question], action) }
		if !slices.ContainsFunc(n.actions, isLacking) {
			capabilities = append(capabilities, n.capability)
		}
	}
	if len(capabilities) == 0 {
		return []string{"deny"}, nil
	}
	slices.Sort(capabilities)
	return capabilities, nil
}

// kvActions has the actions of each capability, by the endpoint of version 2. Version 1 has the endpoint "".
var kvActions = map[string]map[string]string{
	"":         {"read": "reveal", "create": "write", "update": "rotate", "delete": "delete"},
	"data":     {"read": "reveal", "create": "write", "update": "rotate", "patch": "rotate", "delete": "delete"},
	"metadata": {"read": "read", "create": "write", "update": "rotate", "patch": "rotate", "delete": "delete"},
	"subkeys":  {"read": "reveal"},
	"delete":   {"update": "delete"},
	"destroy":  {"update": "delete"},
	"undelete": {"update": "delete rotate"},
}

func (k *KV) needs(mount, path string) (needs []need) {
	endpoint := ""
	if !k.IsVersion1 {
		if endpoint, path, _ = strings.Cut(path, "/"); endpoint == "" {
			return nil
		}
	}
	mount = strings.TrimPrefix(mount, k.Namespace)
	if namespace := k.namespaceOf(asFolder(path)); namespace != "" && (k.IsVersion1 || endpoint == "metadata") {
		folder := &warderv1.Resource{Type: "namespace", Namespace: namespace}
		question := &warderv1.ListVaultRightsRequest{Resource: folder, VaultPath: mount + "/" + asFolder(path)}
		needs = append(needs, need{"list", question, []string{"credential.read"}})
	}
	at, isServed := k.locate(mount, path)
	if !isServed {
		return needs
	}
	secret := &warderv1.Resource{Type: "credential", Namespace: at.namespace, Name: at.names()[0]}
	question := &warderv1.ListVaultRightsRequest{Resource: secret, VaultPath: at.full(), VaultEndpoint: endpoint}
	for capability, verbs := range kvActions[endpoint] {
		if capability == "read" || (k.writer != nil && at.name == "") {
			needs = append(needs, need{capability, question, withPrefix("credential.", strings.Fields(verbs))})
		}
	}
	return needs
}

func withPrefix(prefix string, texts []string) []string {
	for i := range texts {
		texts[i] = prefix + texts[i]
	}
	return texts
}

func (t *Transit) needs(_, path string) []need {
	verb, name, _ := strings.Cut(path, "/")
	capability, action, key := "update", "key."+verb, t.Keys[name]
	switch verb {
	case "encrypt", "decrypt", "rewrap":
	case "datakey":
		_, name, _ = strings.Cut(name, "/")
		action, key = "key.encrypt", t.Keys[name]
	case "sign":
		key = t.SigningKeys[name]
	case "verify":
		action, key = "key.read", t.SigningKeys[name]
	case "keys":
		capability, action, key = "read", "key.read", cmp.Or(key, t.SigningKeys[name])
	default:
		return nil
	}
	return needOfObject(capability, action, "key", key)
}

func (m databaseMount) needs(mount, path string) []need {
	target := m.roles[mount+"/"+path]
	if _, _, isStatic := CutDatabasePath("/" + path); isStatic {
		return needOfObject("read", "credential.reveal", "credential", target)
	}
	return needOfObject("read", "database.connect", "databaserole", target)
}

func (p *PKI) needs(_, path string) []need {
	verb, role, _ := strings.Cut(path, "/")
	if verb != "issue" && verb != "sign" {
		return nil
	}
	return needOfObject("update", "certificate.issue", "deviceprofile", p.Roles[role].Profile)
}

// needOfObject returns nothing for an empty name, which stands for a path that no flag maps.
func needOfObject(capability, action, resourceType, fullName string) []need {
	if fullName == "" {
		return nil
	}
	namespace, name := input.SplitName(fullName, "")
	object := &warderv1.Resource{Type: resourceType, Namespace: namespace, Name: name}
	return []need{{capability, &warderv1.ListVaultRightsRequest{Resource: object}, []string{action}}}
}
