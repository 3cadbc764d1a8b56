package policy

import (
	"iter"
	"slices"
	"sync"
	"sync/atomic"

	"warder/daemon/core/base/identity"
	"warder/internal/slicesx"
)

// Action is something that a policy can permit. [Actions] returns all actions.
type Action string

// The actions of the built-in features.
var (
	SystemStatus             = declare("system.status", on(Cluster), allKinds(), nil, "read the status of a node")
	SystemDebug              = declare("system.debug", on(Cluster), operators(), nil, "read a node's log, configuration and profiles, which contain names from all namespaces")
	SystemSeal               = declare("system.seal", on(Cluster), operators(), nil, "seal a node: remove its keys from memory")
	ClusterRead              = declare("cluster.read", on(Cluster), []identity.Kind{identity.Operator, identity.Node}, nil, "list and diagnose the cluster's nodes")
	ClusterJoinToken         = declare("cluster.join-token", on(Cluster), operators(), nil, "create a token with which one node can join")
	ClusterRemove            = declare("cluster.remove", on(Cluster), operators(), nil, "remove a node from the cluster")
	ClusterUpgrade           = declare("cluster.upgrade", on(Cluster), operators(), nil, "hold back or enable the features of a new release")
	ClusterStepDown          = declare("cluster.step-down", on(Cluster), operators(), nil, "make another node the leader")
	ClusterRotateRoot        = declare("cluster.rotate-root", on(Cluster), operators(), nil, "replace the root keys in the HSMs")
	ClusterRotateAuthority   = declare("cluster.rotate-authority", on(Cluster), operators(), nil, "replace the certificate authority, and drop the old one")
	ClusterRotateData        = declare("cluster.rotate-data", on(Cluster), operators(), nil, "replace the key that encrypts the data")
	RecoveryChallenge        = declare("recovery.challenge", on(Cluster), operators(), nil, "start a recovery drill: get a challenge for the holders of the shares")
	RecoveryDrill            = declare("recovery.drill", on(Cluster), operators(), nil, "finish a recovery drill: answer its challenge")
	IdentityCreate           = declare("identity.create", on(Identity), operators(), identityContext(), "register an identity")
	IdentityRead             = declare("identity.read", on(Identity, Namespace), operatorsAndWorkloads(), nil, "read or list identities")
	IdentityUpdate           = declare("identity.update", on(Identity), operators(), identityContext(), "disable or enable an identity")
	IdentitySetGroups        = declare("identity.set-groups", on(Identity), operators(), identityContext(), "set an identity's groups, also when creating or enrolling it")
	IdentityRevoke           = declare("identity.revoke", on(Identity), operators(), identityContext(), "revoke an identity's certificates and tokens")
	IdentityIssueCertificate = declare("identity.issue-certificate", on(Identity), operatorsAndWorkloads(), identityContext(), "issue a certificate for an identity; a workload needs a permit that names Workload and this action")
	IssuerAdd                = declare("issuer.add", on(Issuer), operators(), issuerContext(), "register an issuer, or link one of its accounts to an operator")
	IssuerRead               = declare("issuer.read", on(Issuer, Namespace), operators(), nil, "read or list issuers, and see why their proofs were refused")
	IssuerRemove             = declare("issuer.remove", on(Issuer), operators(), issuerContext(), "remove an issuer or a link, and end its sessions")
	PolicyWrite              = declare("policy.write", on(Policy), operators(), nil, "store or delete a policy")
	PolicyRead               = declare("policy.read", on(Policy, Namespace), operators(), nil, "read or list policies")
	PolicyTest               = declare("policy.test", on(Policy, Namespace), operators(), nil, "test what the policies decide for a request")
	ApprovalApprove          = declare("approval.approve", on(Policy), operators(), nil, "see, approve and reject the requests for which this policy demands approvals")
	ApprovalBreakGlass       = declare("approval.break-glass", on(Policy), operators(), nil, "skip the approvals that this policy demands; only a permit that names this action gives it")
	CredentialRead           = declare("credential.read", on(Credential, Namespace), operatorsAndWorkloads(), pathContext(), "read or list credentials, without their secrets")
	CredentialReveal         = declare("credential.reveal", on(Credential), operatorsAndWorkloads(), pathContext(), "read the secrets of a credential, or choose where they are sent")
	CredentialSign           = declare("credential.sign", on(Credential), operatorsAndWorkloads(), signContext(), "sign a request to an exchange")
	CredentialUse            = declare("credential.use", on(Credential), operatorsAndWorkloads(), signContext(), "send a request to an exchange through the gateway, without seeing its signature")
	KeyCreate                = declare("key.create", on(Key), operators(), keyContext(), "create a key")
	KeyRead                  = declare("key.read", on(Key, Namespace), allExceptNodes(), nil, "read or list keys, without their private parts")
	KeyRotate                = declare("key.rotate", on(Key), operators(), keyContext(), "replace the private key of a key, schedule that, or set its lowest usable version")
	KeySign                  = declare("key.sign", on(Key), allExceptNodes(), signingContext(), "sign a digest or message")
	KeyDestroy               = declare("key.destroy", on(Key), operators(), nil, "destroy one version of a key")
	DeviceEnrolmentToken     = declare("device.enrolment-token", on(Device), operators(), enrolmentContext(), "create a token with which one device can enrol")
	TokenIssue               = declare("token.issue", on(Token), allExceptNodes(), tokenContext(), "get a token for oneself")
	TokenInspect             = declare("token.inspect", on(Token), allKinds(), nil, "read the claims and state of a token")
	TokenRevoke              = declare("token.revoke", on(Token), allExceptNodes(), nil, "revoke a token or a lease")
	AuditRead                = declare("audit.read", on(Audit), operators(), nil, "read the audit log")
	AuditAcknowledge         = declare("audit.acknowledge", on(Audit), operators(), nil, "acknowledge that a node's audit log is lost")
	BackupCreate             = declare("backup.create", on(Cluster), operators(), nil, "make or verify a backup in the destination of the nodes")
	BackupExport             = declare("backup.export", on(Cluster), operators(), nil, "download an encrypted backup")
	BackupRead               = declare("backup.read", on(Cluster), operators(), nil, "list backups, and read their schedule")
	BackupSchedule           = declare("backup.schedule", on(Cluster), operators(), nil, "set how often backups are made and how long they are kept")
	TradingHalt              = declare("trading.halt", on(Cluster, Namespace, Credential), operatorsAndWorkloads(), nil, "stop all trading, or trading with the credentials of a namespace, or with one")
	TradingResume            = declare("trading.resume", on(Cluster, Namespace, Credential), operators(), nil, "end a halt of trading")
	LimitWrite               = declare("limit.write", on(Credential), operators(), nil, "set or delete the trading limits of a credential")
	LimitRead                = declare("limit.read", on(Credential, Namespace), operatorsAndWorkloads(), nil, "read or list trading limits, and list halts of trading")

	CredentialWrite  = declare("credential.write", on(Credential), operators(), changeContext(), "store a new credential")
	CredentialRotate = declare("credential.rotate", on(Credential), operators(), changeContext(),
		"replace or check the secrets of a credential, change its settings, or log in with it")
	CredentialDelete = declare("credential.delete", on(Credential), operators(), append(changeContext(), VaultEndpointContext()),
		"delete a credential, or destroy one version")
)

// The actions with rules of their own.
var (
	PolicyReview = Declare(ActionSpec{
		Name: "policy.review", Resources: on(Namespace), Principals: operatorsAndWorkloads(), NeverLoosens: true, MustBeNamed: true,
		Doc: "replay and review the recorded requests of a namespace other than system, without audit.read; " +
			"only a permit that names this action gives it",
	})
	PlanCheck = Declare(ActionSpec{
		Name: "plan.check", Resources: on(Identity), Principals: []identity.Kind{identity.Workload}, NeverLoosens: true, MustBeNamed: true,
		Doc: "dry-run warder apply as this workload of the caller's namespace, without connections or secret values; " +
			"only a permit that names this action gives it",
	})
	KeyEncrypt = Declare(ActionSpec{
		Name: "key.encrypt", Resources: on(Key), Principals: allExceptNodes(),
		Doc: "encrypt data, or generate a data key",
	})
	KeyDecrypt = Declare(ActionSpec{
		Name: "key.decrypt", Resources: on(Key), Principals: allExceptNodes(), MustBeNamed: true, ExceptForAdmins: true,
		Doc: "decrypt data; outside the group system/admins, only a permit that names this action gives it",
	})
	KeyRewrap = Declare(ActionSpec{
		Name: "key.rewrap", Resources: on(Key), Principals: allExceptNodes(),
		Doc: "encrypt data again with the active version, without seeing it",
	})
	DeviceRenew = Declare(ActionSpec{
		Name: "device.renew", Resources: on(Device), Principals: []identity.Kind{identity.Device},
		Doc: "deprecated: renew a device's own certificate; needed only where a policy names this action",
	})
	ACMEOrder = Declare(ActionSpec{
		Name: "acme.order", Resources: on(DeviceProfile), Principals: []identity.Kind{identity.Workload}, Context: serverNameContext(),
		NeverLoosens: true, MustBeNamed: true,
		Doc: "get a server certificate for a DNS name or IP address; only a permit that names this action gives it",
	})
	CertificateIssue = Declare(ActionSpec{
		Name: "certificate.issue", Resources: on(DeviceProfile), Principals: operatorsAndWorkloads(),
		Context:      append(serverNameContext(), ContextAttribute{Name: "ttl", Type: TypeLong, IsShared: true, Doc: "lifetime, in seconds"}),
		NeverLoosens: true, HasParts: true, MustBeNamed: true, ExceptForAdmins: true,
		Doc: "get a service certificate for a DNS name or IP address; " +
			"outside the group system/admins, only a permit that names this action gives it",
	})
	CertificateRevoke = Declare(ActionSpec{
		Name: "certificate.revoke", Resources: on(DeviceProfile), Principals: operatorsAndWorkloads(), NeverLoosens: true,
		Context: []ContextAttribute{{Name: "own", Type: TypeBool, Doc: "whether the certificate was issued to the caller"}},
		Doc:     "revoke a service's certificate",
	})
	ExchangeConfigure = Declare(ActionSpec{
		Name: "exchange.configure", Resources: on(Cluster), Principals: operators(), MustBeNamed: true, ExceptForAdmins: true,
		Doc: "store or delete a profile of an exchange; outside the group system/admins, only a permit that names this action gives it",
	})
)

// ContextType is the Cedar type of an attribute.
type ContextType string

// The types of attributes. In [Request.Context], they are the Go types string, int64 and bool.
const (
	TypeString ContextType = "String"
	TypeLong   ContextType = "Long"
	TypeBool   ContextType = "Bool"
)

// ContextAttribute is an attribute in an action's context. A request must have every attribute that has no Default and is not Optional, and no attribute that
// the action does not declare.
type ContextAttribute struct {
	Name     string
	Type     ContextType
	Optional bool
	Default  any  // if set, a request may lack the attribute, and policies then read this value
	IsShared bool // all parts of a request have the same value, so its audit record has that
	Doc      string
}

// ActionSpec describes an action.
type ActionSpec struct {
	Name Action
	// Resources are the types of resources that the action applies to. Namespace means that the action can list all resources of a
	// namespace.
	Resources []ResourceType
	// Principals are the kinds of principals to which policies can permit the action. The action is always denied to other kinds.
	Principals []identity.Kind
	Context    []ContextAttribute
	Doc        string // what the action does; a comment in the schema that operators read
	// NeverLoosens is for reads, uses, halts and revocations. Without it, context.loosens is true unless the node has judged the request.
	NeverLoosens bool
	// Reveals means that the caller gets a secret. Policies read it as context.reveals.
	Reveals bool
	// MayDestroy means that context.destroys is true unless the node has judged the request.
	MayDestroy bool
	// ForEmergencies means that the action is rightly unused, so a review never advises removing it.
	ForEmergencies bool
	// HasParts means that policies decide about each part of a request, as they do for a batch of orders.
	HasParts bool
	// MustBeNamed means that a permit for all actions does not give this one. With ExceptForAdmins, it does in the group system/admins.
	MustBeNamed, ExceptForAdmins bool
}

// The actions belong to the program, not to a node: policies are also checked offline, and while a backup is restored.
var (
	declared     []ActionSpec
	declaredUsed atomic.Bool
)

// Declare adds an action to the Cedar schema, with its resource types. Call it to initialise a package-level variable. It panics if the
// name is declared twice, or if the actions are already in use.
func Declare(spec ActionSpec) Action {
	if declaredUsed.Load() || slices.ContainsFunc(declared, func(other ActionSpec) bool { return other.Name == spec.Name }) {
		panic("policy: the action " + spec.Name + " is declared twice, or after the program has started")
	}
	if slices.Contains(workloadActions, spec.Name) {
		spec.Principals = slicesx.AppendNew(spec.Principals, identity.Workload)
		spec.Doc += "; a workload needs a permit that names Workload and this action"
	}
	declared = append(declared, spec)
	return spec.Name
}

func declare(name Action, resources []ResourceType, principals []identity.Kind, context []ContextAttribute, doc string) Action {
	return Declare(ActionSpec{Name: name, Resources: resources, Principals: principals, Context: context, Doc: doc})
}

// Actions yields the specification of every action, in the order of their declarations. Callers must not modify them.
func Actions() iter.Seq[ActionSpec] {
	declaredUsed.Store(true)
	return slices.Values(declared)
}

// ResourceTypes returns the types that actions apply to. Callers must not modify the result.
func ResourceTypes() []ResourceType { return resourceTypes() }

var resourceTypes = sync.OnceValue(func() (types []ResourceType) {
	for spec := range Actions() {
		types = slicesx.AppendNew(types, spec.Resources...)
	}
	return types
})

// actionSpecs returns the specification of each action, by name. Callers must not modify the map.
var actionSpecs = sync.OnceValue(func() map[Action]ActionSpec {
	specs := map[Action]ActionSpec{}
	for spec := range Actions() {
		specs[spec.Name] = completeSpec(spec)
	}
	return specs
})

func operators() []identity.Kind { return []identity.Kind{identity.Operator} }

func operatorsAndWorkloads() []identity.Kind {
	return []identity.Kind{identity.Operator, identity.Workload}
}

func allExceptNodes() []identity.Kind {
	return []identity.Kind{identity.Operator, identity.Workload, identity.Device}
}

func allKinds() []identity.Kind {
	return []identity.Kind{identity.Operator, identity.Workload, identity.Device, identity.Node}
}

// on returns the resource types that an action applies to. It makes the table read as a sentence.
func on(types ...ResourceType) []ResourceType { return types }

func identityContext() []ContextAttribute {
	return []ContextAttribute{{Name: "kind", Type: TypeString, Doc: "operator, workload, device or node"}}
}

func issuerContext() []ContextAttribute {
	return []ContextAttribute{{Name: "identity", Type: TypeString, Optional: true, Doc: "the identity in the request, such as workload:trading/bot"}}
}

// VaultPathAttribute lets policies name the folders of Vault, which the names of credentials do not keep apart.
const VaultPathAttribute = "vault_path"

// VaultEndpointAttribute tells Vault's ways to delete apart, as Vault's own policies do.
const VaultEndpointAttribute = "vault_endpoint"

// VaultEndpointContext declares [VaultEndpointAttribute].
func VaultEndpointContext() ContextAttribute {
	const doc = "for a client of Vault's KV version 2: data, delete, undelete, destroy or metadata; otherwise empty"
	return ContextAttribute{Name: VaultEndpointAttribute, Type: TypeString, Default: "", Doc: doc}
}

// AudienceAttribute is the audience of a federated token. It can be longer than an attribute in the audit log.
const AudienceAttribute = "audience"

func pathContext() []ContextAttribute {
	const doc = "the secret's path in Vault, such as secret/prod/db, or the listed folder, such as secret/prod/; otherwise empty"
	return []ContextAttribute{{Name: VaultPathAttribute, Type: TypeString, Default: "", Doc: doc}}
}

func changeContext() []ContextAttribute { return append(pathContext(), MovesContext()) }

func enrolmentContext() []ContextAttribute {
	return []ContextAttribute{
		{Name: "profile", Type: TypeString, Default: "", Doc: "the name of the token's profile; empty for the cluster's own CA"},
		{Name: "listed", Type: TypeBool, Default: false, Doc: "whether the inventory has the device with that profile"},
	}
}

func keyContext() []ContextAttribute {
	return []ContextAttribute{
		{Name: "purpose", Type: TypeString, Doc: "telemetry, firmware, order or encryption"},
		{Name: "custody", Type: TypeString, Doc: "hsm or sealed"},
		{Name: "algorithm", Type: TypeString, Doc: "such as ecdsa-p256-sha256"},
		{Name: "owner", Type: TypeString, Default: "", Doc: "the key's owner in the key's namespace, such as device:meter-7"},
		{Name: "by_owner", Type: TypeBool, Default: false, Doc: "whether the caller is the owner"},
	}
}

func signingContext() []ContextAttribute {
	return append(keyContext(), []ContextAttribute{
		{Name: "level", Type: TypeString, Default: "digest", Doc: "exact (Warder reads the image), grant (a build tool signs) or digest"},
		{Name: "image_version", Type: TypeString, Optional: true, Doc: "the firmware's version, such as 1.2.0+0; only at the level exact"},
		{Name: "security_counter", Type: TypeLong, Optional: true, Doc: "only at the level exact; 0 if the image has none"},
	}...)
}

func signContext() []ContextAttribute {
	return []ContextAttribute{
		{Name: "broker", Type: TypeString, IsShared: true, Doc: "name of the exchange's profile, such as binance"},
		{Name: "class", Type: TypeString, Doc: "read, trade, cancel, transfer, withdraw, keymgmt or token"},
		{Name: "host", Type: TypeString, IsShared: true, Doc: "host of the request"},
		{Name: "method", Type: TypeString, IsShared: true, Doc: "HTTP method of the request, or WS or FIX for a message"},
		{Name: "symbol", Type: TypeString, Optional: true, Doc: "symbol as the exchange writes it"},
		{Name: "side", Type: TypeString, Optional: true, Doc: "buy or sell"},
		{Name: "qty", Type: TypeLong, Optional: true, Doc: "quantity in the exchange's unit, in hundred-millionths"},
		{Name: "price", Type: TypeLong, Optional: true, Doc: "limit price, in hundred-millionths"},
		{Name: "quote_qty", Type: TypeLong, Optional: true, Doc: "amount to spend, in hundred-millionths"},
		{Name: "notional", Type: TypeLong, Optional: true, Doc: "value of the order in the quote currency, in hundred-millionths"},
		{Name: "effect", Type: TypeString, Optional: true, Doc: "increases, reduces, setting or stops; for the classes trade and cancel"},
		{Name: "market", Type: TypeString, Optional: true, Doc: "spot, margin, futures or options"},
		{Name: "borrows", Type: TypeBool, Optional: true, Doc: "whether the exchange may lend money or coins for the request; absent if that is not certain"},
		{Name: "leverage", Type: TypeLong, Optional: true, Doc: "leverage that the request sets, in hundred-millionths"},
		{Name: "account", Type: TypeString, Optional: true, Doc: "demo or real; for each trade in binary options, and real if that is not certain"},
	}
}

// serverNameContext has an attribute for each type of name, so that a pattern for one type matches no other.
func serverNameContext() []ContextAttribute {
	return []ContextAttribute{
		{Name: "dns", Type: TypeString, Default: "", Doc: "a DNS name in lower case, such as mqtt.example.com; empty for a wildcard or an address"},
		{Name: "wildcard", Type: TypeString, Default: "", Doc: "such as *.example.com; otherwise empty"},
		{Name: "ip", Type: TypeString, Default: "", Doc: "an address in its shortest form, such as 192.0.2.40 or 2001:db8::1; otherwise empty"},
	}
}

func tokenContext() []ContextAttribute {
	return []ContextAttribute{
		{Name: "bound", Type: TypeBool, Doc: "whether the token is bound to the caller's key"},
		{Name: "ttl", Type: TypeLong, Doc: "requested validity period, in seconds"},
	}
}

// Exists reports whether the action is one of [Actions].
func (a Action) Exists() bool {
	_, exists := actionSpecs()[a]
	return exists
}

// Spec returns the action's specification, which is zero for an unknown action. Callers must not modify it.
func (a Action) Spec() ActionSpec { return actionSpecs()[a] }
