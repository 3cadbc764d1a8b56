package vault

import (
	"net/http"
	"strings"
)

// In Vault, the header X-Vault-Namespace is a prefix of the path. Here a namespace ends with a slash, and the root namespace is "".

const namespaceHeader = "X-Vault-Namespace"

// AddNamespace lets clients name a namespace of Vault, such as "admin". It has the mounts that begin with it, and those that begin
// with no namespace.
func (s *Server) AddNamespace(name string) { s.namespaces[name] = true }

// enterNamespace moves a known namespace from the request's header and path to its field Namespace. It leaves an unknown one in the
// header, so that the [Authenticator] can refuse it.
func (s *Server) enterNamespace(r *Request) error {
	named := strings.Trim(r.Header.Get(namespaceHeader), "/")
	if named == "root" {
		named = ""
	}
	full := asFolder(named) + r.Path
	namespace, rest, isKnown := longestPrefix(s.namespaces, full)
	if !isKnown {
		rest = full
	}
	if len(namespace) < len(named) {
		if len(s.namespaces) > 0 && s.token != "" { // without the flag, the local agent ignores the header
			return Errorf(http.StatusForbidden, "permission denied: no --vault-namespace has the value of %s", namespaceHeader)
		}
		return nil
	}
	r.Namespace, r.Path = asFolder(namespace), rest
	r.Header.Del(namespaceHeader)
	return nil
}

// mountOf returns the longest mount that has a path of a namespace, and the rest of the path.
func (s *Server) mountOf(namespace, path string) (mount, rest string, found bool) {
	if mount, rest, found = longestPrefix(s.mounts, namespace+path); found && len(mount) > len(namespace) {
		return mount, rest, true
	}
	if _, _, isInOther := longestPrefix(s.namespaces, path); isInOther {
		return "", "", false
	}
	return longestPrefix(s.mounts, path)
}

// mountsIn returns the engines of a namespace, by their paths below it.
func (s *Server) mountsIn(namespace string) map[string]Engine {
	engines := map[string]Engine{}
	for mount, engine := range s.mounts {
		path := strings.TrimPrefix(mount, namespace)
		if own, _, _ := s.mountOf(namespace, path); own == mount {
			engines[path] = engine
		}
	}
	return engines
}
