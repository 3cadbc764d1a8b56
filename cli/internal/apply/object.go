// Package apply has the commands "warder apply" and "warder export", which keep a cluster's configuration in a folder of files.
//
// Each file is one object, and its path is the object's name. A run reads the folder and the cluster, brings both into one form, and makes a
// plan of the differences. Its steps are the requests of the commands for single objects. A node judges and makes them: see PlanService.
package apply

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/internal/lazy"
)

const systemNamespace = "system"

// kind is a kind of object.
type kind string

const (
	operator kind = "operator"
	workload kind = "workload"
	device   kind = "device"
	limit    kind = "limit"
	policy   kind = "policy"
	profile  kind = "device-profile"
	issuer   kind = "issuer"
	link     kind = "link"
	signer   kind = "signer"
	source   kind = "source"

	databaseRole kind = "database-role"
)

var kinds = []kind{operator, workload, device, limit, policy, profile, issuer, link, signer, databaseRole, source}

func (k kind) isIdentity() bool { return k == operator || k == workload || k == device }

func (k kind) folder() string {
	if k == policy {
		return "policies"
	}
	return string(k) + "s"
}

func (k kind) extension() string {
	if k == policy {
		return ".cedar"
	}
	return ".yaml"
}

// newSettings returns the message that a file of this kind describes.
func (k kind) newSettings() proto.Message {
	switch k {
	case limit:
		return &warderv1.TradingLimit{}
	case policy:
		return &warderv1.Policy{}
	case profile:
		return &warderv1.DeviceProfile{}
	case issuer:
		return &warderv1.IssuerSettings{}
	case signer:
		return &warderv1.SignerSettings{}
	case source:
		return &warderv1.SourceSettings{}
	case databaseRole:
		return &warderv1.DatabaseRole{}
	case link:
		return &warderv1.AccountLink{}
	}
	return &warderv1.Identity{}
}

// ref names an object. A limit or a source has the name of its credential, and a link that of its issuer.
type ref struct {
	kind            kind
	namespace, name string
	identity        string // of a link, or of a limit for one identity: KIND:NAMESPACE/NAME
}

func identityRef(p *warderv1.Principal) ref {
	return ref{kind: kind(output.Enum(p.GetKind())), namespace: p.GetNamespace(), name: p.GetName()}
}

func (r ref) fullName() string { return output.FullName(r.namespace, r.name) }

func (r ref) String() string {
	if r.identity != "" {
		return string(r.kind) + " " + r.fullName() + " for " + r.identity
	}
	return string(r.kind) + " " + r.fullName()
}

// principal returns the identity that r names or is for, or nil.
func (r ref) principal() *warderv1.Principal {
	text := r.identity
	if r.kind.isIdentity() {
		text = string(r.kind) + ":" + r.fullName()
	}
	p, _ := input.ParsePrincipal(text, "") // nil for an empty text
	return p
}

// issuer returns the issuer of a link.
func (r ref) issuer() ref { return ref{kind: issuer, namespace: r.namespace, name: r.name} }

var (
	namePattern = lazy.Regexp(`^[a-z0-9]+(-[a-z0-9]+)*$`)
	// Windows has no files with these names, whatever their extension.
	reservedName = lazy.Regexp(`^(con|prn|aux|nul|com[0-9]|lpt[0-9])$`)
)

func isName(text string) bool { return len(text) <= 63 && namePattern().MatchString(text) }

func fileName(name string) string {
	if reservedName().MatchString(name) {
		return "_" + name
	}
	return name
}

// path returns the object's file, such as trading/limits/main.workload.trading.bot.yaml.
func (r ref) path() string {
	name := fileName(r.name)
	if r.identity != "" {
		name += "." + strings.NewReplacer(":", ".", "/", ".").Replace(r.identity)
	}
	return path.Join(fileName(r.namespace), r.kind.folder(), name+r.kind.extension())
}

// parsePath is the inverse of [ref.path]. It also accepts a reserved name without its underscore, and .yml for .yaml.
func parsePath(file string) (r ref, ok bool) {
	parts := strings.Split(file, "/")
	at := slices.IndexFunc(kinds, func(k kind) bool { return len(parts) == 3 && parts[1] == k.folder() })
	if at < 0 {
		return r, false
	}
	if base, isShort := strings.CutSuffix(parts[2], ".yml"); isShort {
		parts[2] = base + ".yaml"
	}
	base, hasExtension := strings.CutSuffix(parts[2], kinds[at].extension())
	names := strings.Split(strings.TrimPrefix(base, "_"), ".")
	r = ref{kind: kinds[at], namespace: strings.TrimPrefix(parts[0], "_"), name: names[0]}
	switch {
	case !hasExtension || !isName(r.namespace) || slices.ContainsFunc(names, func(name string) bool { return !isName(name) }):
		return r, false
	case len(names) == 4 && (r.kind == limit && kind(names[1]).isIdentity() || r.kind == link && kind(names[1]) == operator):
		r.identity = names[1] + ":" + output.FullName(names[2], names[3])
		return r, true
	}
	return r, len(names) == 1 && r.kind != link
}

// object is the content of a file, or of a record of the cluster.
type object struct {
	settings proto.Message // in the form of [normalize]

	links map[string]*warderv1.AccountLink // in a workload's file, by the names of their issuers

	// Only from a folder:
	file              string
	omitsProviderOnly bool // an issuer for people
	omitsListedOnly   bool // a device profile with a manufacturer

	// Only from the cluster:
	version        uint64 // the revision of a policy or a limit, or the epoch of an identity
	isHalfRemoved  bool   // an issuer whose removal was interrupted
	wasPruned      bool   // a workload that is disabled only because its file was missing
	defaultDBName  string // of a database role
	needsAttention bool   // a source that cannot rotate, or whose rotation has failed

	grant *warderv1.RoleGrant // if the node knows a stored policy as a grant
}

// settingsOf returns an object's settings, or nil if o is nil.
func settingsOf[Settings proto.Message](o *object) (settings Settings) {
	if o != nil {
		settings, _ = o.settings.(Settings)
	}
	return settings
}

func (o *object) policyText() string { return settingsOf[*warderv1.Policy](o).GetText() }

func (o *object) groups() []string { return settingsOf[*warderv1.Identity](o).GetGroups() }

func (o *object) isDisabled() bool {
	return settingsOf[*warderv1.Identity](o).GetState() == warderv1.IdentityState_IDENTITY_STATE_DISABLED
}

// isSameRecord reports whether two readings of the cluster have found the same. Either can be nil.
func isSameRecord(a, b *object) bool {
	if a == nil || b == nil {
		return a == b
	}
	return a.version == b.version && a.isHalfRemoved == b.isHalfRemoved && proto.Equal(a.settings, b.settings)
}

type objects map[ref]*object

func (all objects) sorted() []ref {
	return slices.SortedFunc(maps.Keys(all), func(a, b ref) int {
		return cmp.Or(cmp.Compare(a.namespace, b.namespace), slices.Index(kinds, a.kind)-slices.Index(kinds, b.kind), cmp.Compare(a.name, b.name), cmp.Compare(a.identity, b.identity))
	})
}

func (all objects) namespaces() []string {
	found := map[string]bool{}
	for r := range all {
		found[r.namespace] = true
	}
	return slices.Sorted(maps.Keys(found))
}

// hasKind reports whether a namespace has an object of a kind.
func (all objects) hasKind(namespace string, k kind) bool {
	for r := range all {
		if r.namespace == namespace && r.kind == k {
			return true
		}
	}
	return false
}
