package daemon_test

import (
	"encoding/base64"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"warder/daemon"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/backup"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/feature"
	"warder/daemon/exchange/catalog"
	"warder/daemon/secrets"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/signer"
	"warder/daemon/trading/exchangekey"
	"warder/internal/testkit/judgetest"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/testnode"
)

// rightsWorld is a node on which an administrator makes random changes to the namespace shop. To cover more, add to [probedActions],
// [rightsWorld.change] and [rightsWorld.observe].
type rightsWorld struct {
	chainWorld
	inside      *feature.Node
	credentials *exchangekey.Store
}

// probedActions are named by the drawn policies, and tried by each identity on the resource shop/prod-db.
var probedActions = []struct {
	action  policy.Action
	on      policy.ResourceType
	context map[string]any
}{
	{policy.CredentialReveal, policy.Credential, nil},
	{policy.CredentialRotate, policy.Credential, nil},
	{policy.KeyDecrypt, policy.Key, nil},
	{policy.PolicyWrite, policy.Policy, nil},
	{policy.ApprovalBreakGlass, policy.Policy, nil},
	{policy.IdentityIssueCertificate, policy.Identity, map[string]any{"kind": "workload"}},
	{policy.DeviceRenew, policy.Device, nil},
	{"token.federate", policy.Signer, map[string]any{"audience": "a", "ttl": int64(900)}},
	{"ssh.sign", policy.Signer, map[string]any{"ssh_principal": "root", "ttl": int64(900)}},
}

func (w rightsWorld) statement() string {
	kind := w.pick("permit", "permit", "permit", "permit", "forbid", `@second_factor("5m") forbid`)
	who := w.pick(`in Namespace::"shop"`, `== Workload::"shop/ci"`, `is Workload`, `in Group::"shop/red"`, `in Group::"shop/blue"`)
	named := fmt.Sprintf("action == Action::%q, resource)", probedActions[w.IntN(len(probedActions))].action)
	const reveal = `action == Action::"credential.reveal", resource)`
	return fmt.Sprintf("%s (principal %s, %s;", kind, who, w.pick(named, named, named, "action, resource)", "action, resource) when { context.loosens }",
		reveal+` when { context.vault_path like "secret/prod/*" }`, reveal+` unless { context.vault_path like "secret/prod/*" }`,
		reveal+w.pick(` when { 9223372036854775807 + 1 > 0 }`, ` when { Workload::"shop/web".name == "web" }`))) // these fail to evaluate
}

// secretFields returns the fields of a request in JSON, with a path below Vault's mount "secret" unless that is empty.
func secretFields(path string) string {
	fields := `"fields":[{"name":"password","value":"a2V5"}`
	if path != "" {
		fields += fmt.Sprintf(`,{"name":"warder.vault","value":%q}`, base64.StdEncoding.EncodeToString(fmt.Appendf(nil, `{"mount":"secret","path":%q}`, path)))
	}
	return fields + "]"
}

// change returns a method and its body.
func (w rightsWorld) change() (method, body string) {
	stored, _ := w.credentials.Get(w.Context(), probedSecret) // it may be deleted
	version := max(1, len(stored.Versions)-w.IntN(3))
	object := fmt.Sprintf(`"namespace":%q,"name":%q`, w.pick("shop", "shop", "shop", "system"), w.pick("a", "b"))
	secret := `"namespace":"shop","name":"prod-db"`
	value, who := secret+","+secretFields(w.pick("", "", "prod/db", "prod/db", "ci/db", "prod-db")), `"principal":`+w.principal()
	member := who + `,"groups":` + w.pick(`[]`, `["red"]`, `["blue"]`, `["red","blue"]`, `["blue","red"]`)
	put := fmt.Sprintf(`PolicyService/PutPolicy %s,"text":%q`, object, w.statement()+w.pick("", w.statement()))
	method, body, _ = strings.Cut(w.pick(
		put, put, put, "PolicyService/DeletePolicy "+object, "PolicyService/DeletePolicy "+object,
		"IdentityService/"+w.pick("CreateIdentity ", "SetIdentityGroups ", "SetIdentityGroups ")+member,
		"IdentityService/"+w.pick("DisableIdentity ", "RevokeIdentity ")+who, "IdentityService/EnableIdentity "+who,
		`CredentialService/PutCredential "profile":"static",`+value, "CredentialService/RotateCredential "+value,
		`CredentialService/RotateCredential "keepOtherFields":true,`+w.pick(value, value+`,"removeFields":["warder.vault"]`),
		fmt.Sprintf(`CredentialService/RotateCredential "keepOtherFields":true,"keepFromVersion":%d,%s`, version, w.pick(secret, value)),
		w.pick("CredentialService/DeleteCredential ", fmt.Sprintf(`CredentialService/DestroyCredentialVersion "version":%d,`, version))+secret,
		w.signerChange(secret), w.signerChange(secret), w.signerChange(secret), w.signerChange(secret),
	), " ")
	return method, "{" + body + "}"
}

func (w rightsWorld) signers() []*signer.Signer {
	all, err := signer.Store{DB: w.inside.DB}.List(w.Context(), probedSecret.Namespace)
	testnode.FailOn(w, err)
	return all
}

// signerChange seldom makes an issuer of tokens, because its keys are slow to generate.
func (w rightsWorld) signerChange(object string) string {
	key, isForTokens := "0", w.IntN(5) == 0
	all := w.signers()
	if len(all) > 0 && len(all[0].Keys) > 0 {
		key, isForTokens = all[0].Keys[w.IntN(len(all[0].Keys))].ID, !all[0].IsSSH
	}
	put := `PutSigner "settings":{"ssh":true},`
	if isForTokens {
		put = fmt.Sprintf(`PutSigner "settings":{"issuerUrl":"https://%s.example.com"},`, w.pick("a", "b"))
	}
	if len(all) == 0 {
		return "SignerService/" + put + object
	}
	activate, drop := fmt.Sprintf(`ActivateSignerKey "keyId":%q,`, key), fmt.Sprintf(`DropSignerKey "keyId":%q,`, key)
	return "SignerService/" + w.pick(put, "PrepareSignerKey ", "PrepareSignerKey ", activate, activate, drop, "ConfirmSigner ", "DeleteSigner ") + object
}

var probedSecret = credential.Handle{Namespace: identity.MustName("shop"), Name: identity.MustName("prod-db")}

// observe returns what the node's identities and policies allow. A node without quorum decides with the same ones. A missing secret has
// readers too: they get its next value.
func (w rightsWorld) observe() judgetest.Behaviour {
	w.Helper()
	passing, policies := judgetest.Behaviour{}, w.inside.Policies.Latest(w.Context())
	on := policy.Resource{Namespace: probedSecret.Namespace, Name: probedSecret.Name}
	path, err := secrets.VaultPathContext(w.Context(), w.credentials.Store, on, 0)
	testnode.FailOn(w, err)
	for who := range w.inside.Identities.All() {
		if who.State != registry.Enabled || who.Principal.Namespace == policy.SystemNamespace() {
			continue
		}
		for _, key := range who.Keys {
			passing[fmt.Sprint(who.Principal, " signs in with ", key.Hash)] = 0
		}
		passing[fmt.Sprint(who.Principal, " uses earlier tokens")] = -int64(who.Epoch)
		for _, probe := range probedActions {
			on.Type = probe.on
			request := policy.Request{Principal: who.Principal, Groups: who.Groups, Action: probe.action, Resource: on, Context: probe.context}
			if probe.action == policy.CredentialReveal {
				request.Context = path
			}
			if decision := policies.Decide(request); !decision.Denied() {
				hurdles := int64(len(decision.Requirements.Approvals)) + int64(min(1, decision.Requirements.SecondFactorWithin))
				passing[fmt.Sprint(who.Principal, " ", probe.action)] = -hurdles
			}
		}
	}
	for _, s := range w.signers() {
		if s.CheckSigns(s.IsSSH) == nil {
			passing[fmt.Sprint(s.Active().ID, " signs for ", s.Settings)] = 0
		}
	}
	if policies.AllowsRenewal(policy.Request{Principal: identity.Principal{Kind: identity.Device, Namespace: on.Namespace, Name: on.Name}}) {
		passing["a device renews"] = 0
	}
	return passing
}

func openRightsWorld(t *testing.T, random *rand.Rand) rightsWorld {
	n := testnode.New(t, "one")
	w := rightsWorld{T: t, Rand: random, node: n}
	n.Features = []daemon.Feature{{
		Name: "judged", Keys: inventory.None, Restore: []backup.RevocationFinder{feature.NothingToList},
		New: func(node *feature.Node) feature.Parts {
			w.inside = node
			return feature.Parts{}
		},
	}}
	n.StartCluster(t)
	profiles, err := catalog.Builtin()
	testnode.FailOn(t, err)
	w.credentials = exchangekey.New(w.inside.DB, profiles)
	n.Workload(t, "shop", "ci")
	n.Workload(t, "shop", "web")
	n.CreateOperator(t, n.Admin(), "shop", "ann")
	n.Permit(t, "shop", "readers", folderReader("ci", "ci")+folderReader("web", "prod"))
	n.CallJSON(t, "CredentialService/PutCredential", `{"namespace":"shop","name":"prod-db","profile":"static",`+secretFields("prod/db")+"}")
	return w
}

func folderReader(workload, folder string) string {
	return fmt.Sprintf(`permit (principal == Workload::"shop/%s", action == Action::"credential.reveal", resource)
		when { context.vault_path like "secret/%s/*" };`, workload, folder) + testnode.WithoutToken
}

// TestNeutralChangesOfRightsLoosenNothing compares the judge with what identities may do. It makes all changes, to pass through many states.
//
//suite:slow
func TestNeutralChangesOfRightsLoosenNothing(t *testing.T) {
	t.Parallel()
	const perNode = 200
	random, judged, neutral, gaining := seedtest.Rand(t), 0, 0, 0
	for ; judged < judgetest.Count(t, 10); judged += perNode {
		memnet.Test(t, func(t *testing.T) {
			w := openRightsWorld(t, random)
			before := w.observe()
			for range perNode {
				if w.IntN(20) == 0 {
					testnode.FailOn(t, w.inside.DB.Update(t.Context(), signer.NoteRestore))
					before = w.observe()
				}
				method, body := w.change()
				verdict, err := checkChange(t, w.node.Client, method, body)
				testnode.FailOn(t, err)
				answer := w.node.Post(t, w.node.Operator, "/warder.v1."+method, body)
				time.Sleep(time.Millisecond) // the caches follow
				after := w.observe()
				switch gains, loosens := after.Gains(before), strings.Contains(verdict.String(), "EFFECT_KIND_LOOSENS"); {
				case len(gains) > 0 && !loosens:
					t.Errorf("%s %s is neutral, but admits: %s", method, body, strings.Join(gains, "; "))
				case len(gains) > 0:
					gaining++
				case !loosens && answer.Reason == "":
					neutral++
				}
				before = after
			}
		})
	}
	t.Logf("of %d changes, %d were neutral and made, and %d have given a right", judged, neutral, gaining)
	if neutral < judged/10 || gaining < judged/20 {
		t.Error("these are too few to show anything")
	}
}
