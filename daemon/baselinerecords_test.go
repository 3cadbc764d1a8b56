package daemon_test

import (
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"testing"

	"golang.org/x/crypto/acme"

	"warder/internal/stubexchange"
)

// createBaselineRecords stores records of many kinds, and returns calls that read and change them. Add each new kind here.
// No later release may have a reason to give another answer, so leave texts for people and the results of later checks out of it.
func (n *testNode) createBaselineRecords(t *testing.T, exchange *stubexchange.Server) (calls []recordedCall) {
	first := slices.Concat(n.createBaselineTrading(t, exchange), n.createBaselineReceivers(t)) // the halt below becomes a message
	bodies := requests(t, "default")
	const trading = `"scope":{"namespace":"trading","credential":"binance"}` // only a credential that can trade can be halted
	bodies["RiskService/HaltTrading"], bodies["RiskService/ResumeTrading"] = `{`+trading+`,"reason":"none"}`, `{`+trading+`}`
	for _, method := range []string{
		"IdentityService/CreateIdentity", "IdentityService/SetIdentityGroups", "PolicyService/PutPolicy", "CredentialService/PutCredential",
		"CredentialService/RotateCredential", "KeyService/CreateKey", "KeyService/RotateKey", "KeyService/DestroyKeyVersion", "RiskService/SetLimit",
		"RiskService/HaltTrading", "TokenService/RevokeToken", "DeviceService/CreateEnrolmentToken", "ClusterService/CreateJoinToken",
		"IssuerService/AddIssuer", "RotationService/SetKeySchedule", "ExchangeService/PutExchangeProfile",
	} {
		n.callJSON(t, method, bodies[method])
	}
	n.addApp(t, "admin")
	n.addSecurityKey(t, "admin")
	const admin = `{"principal":{"kind":"PRINCIPAL_KIND_OPERATOR","namespace":"system","name":"admin"}}`
	const wrapped = `"namespace":"default","name":"wrapped","algorithm":"KEY_ALGORITHM_ECDSA_P256_SHA256"`
	n.callJSON(t, "KeyService/CreateKey", `{`+wrapped+`,"custody":"KEY_CUSTODY_HSM","purpose":"KEY_PURPOSE_FIRMWARE",
		"owner":{"kind":"PRINCIPAL_KIND_DEVICE","namespace":"default","name":"meter"}}`)
	token := n.callJSON(t, "TokenService/IssueToken", fmt.Sprintf(`{"ttl":"600s","grants":[{"actions":["key.read"],"resource":{"type":"key","namespace":"default","name":%q}}]}`, canaryName))
	bodies["TokenService/InspectToken"] = fmt.Sprintf(`{"token":%q}`, token["token"])
	const listAudit, firstThree = "AuditService/ListAuditEntries", `{"count":3}`
	calls = []recordedCall{
		n.readBack(t, "FactorService/ListFactors", admin),
		{listAudit, firstThree, map[string]any{"leaves": n.callJSON(t, listAudit, firstThree)["leaves"]}},
		{"KeyService/SignWithKey", `{` + wrapped + `,"digest":"AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA="}`, nil},
	}

	for _, method := range []string{
		"IdentityService/ListIdentities", "PolicyService/GetPolicy", "CredentialService/RevealCredential", "KeyService/GetKey", "KeyService/SignWithKey",
		"RiskService/GetLimit", "RiskService/ListHalts", "TokenService/InspectToken", "RecoveryService/GetRecovery",
	} {
		calls = append(calls, n.readBack(t, method, bodies[method], "notLimited"))
	}
	const large = `"namespace":"default","name":"large"`
	n.callJSON(t, "CredentialService/PutCredential", `{`+large+`,"profile":"static","fields":[{"name":"empty"},{"name":"key","value":"a2V5"}]}`)
	calls = append(calls, n.readBack(t, "CredentialService/RevealCredential", `{`+large+`}`))
	const imported = `"namespace":"default","name":"imported"` // its field has {"mount":"secret","path":"imported"}
	n.callJSON(t, "CredentialService/PutCredential", `{`+imported+`,"profile":"static","fields":[{"name":"warder.vault","value":"eyJtb3VudCI6InNlY3JldCIsInBhdGgiOiJpbXBvcnRlZCJ9"}]}`)
	n.callJSON(t, "CredentialService/DeleteCredential", `{`+imported+`}`)
	calls = append(calls, n.readBack(t, "CredentialService/ListVaultFolder", `{"namespace":"default","mount":"secret","deleted":true}`))
	const postQuantum = `"namespace":"default","name":"post-quantum","algorithm":"KEY_ALGORITHM_ML_DSA_44"`
	n.callJSON(t, "KeyService/CreateKey", `{`+postQuantum+`,"custody":"KEY_CUSTODY_SEALED","purpose":"KEY_PURPOSE_ORDER",
		"owner":{"kind":"PRINCIPAL_KIND_DEVICE","namespace":"default","name":"meter"}}`)
	calls = append(calls, recordedCall{"KeyService/SignWithKey", `{` + postQuantum + `,"message":"AA=="}`, nil})
	calls = append(calls, n.createBaselineEncryption(t, bodies)...)
	calls = append(calls, n.createBaselineAlerts(t)...)
	calls = append(calls, n.createBaselineDevices(t, bodies)...)
	calls = append(calls, n.createBaselineEnrolment(t)...)
	calls = append(calls, n.createBaselineACME(t))
	calls = append(calls, first...)
	calls = append(calls, n.createBaselineApproval(t), n.createBaselineLogin(t), n.createBaselineProfile(t), n.createBaselinePolicy(t))
	calls = append(calls, n.createBaselineDatabase(t)...)
	for _, method := range []string{"IdentityService/IssueCertificate", "CredentialService/RotateCredential", "RiskService/ResumeTrading", "ClusterService/RotateData"} {
		calls = append(calls, recordedCall{Method: method, Request: bodies[method]})
	}
	return calls
}

// createBaselineDevices stores a device CA, a profile, a revoked and a deleted device, a series of delegated tokens, and the history of the key "wrapped".
func (n *testNode) createBaselineDevices(t *testing.T, bodies map[string]string) (calls []recordedCall) {
	for _, method := range []string{"FirmwareService/SignImage", "FirmwareService/ListSignatures", "FirmwareService/CertifyKey"} {
		bodies[method] = strings.Replace(bodies[method], canaryName, "wrapped", 1)
	}
	for _, method := range []string{"DeviceCAService/CreateDeviceCA", "DeviceCAService/PutDeviceProfile", "FleetService/ImportDevices", "FleetService/SetDeviceState",
		"DelegationService/IssueDelegatedToken", "FirmwareService/SignImage", "FirmwareService/CertifyKey"} {
		n.callJSON(t, method, bodies[method])
	}
	n.callJSON(t, "DeviceCAService/CreateDeviceCA", strings.Replace(bodies["DeviceCAService/CreateDeviceCA"], canaryName, "successor", 1))
	for _, issuer := range []string{canaryName, "successor"} {
		n.callJSON(t, "DeviceCAService/PutDeviceProfile", `{"profile":{"namespace":"default","name":"`+canaryName+`","ca":"`+issuer+`","subject":"CN={name}",
			"lifetime":"60s","server":true,"ipAddresses":["192.0.2.40"]}}`)
	}
	for _, method := range []string{"FleetService/ImportDevices", "FleetService/DeleteDevice"} {
		n.callJSON(t, method, strings.ReplaceAll(bodies[method], canaryName, "deleted"))
	}
	for _, method := range []string{"DeviceCAService/ListDeviceCAs", "FleetService/GetDevice", "FleetService/ListDevices"} {
		calls = append(calls, n.readBack(t, method, bodies[method]))
	}
	calls = append(calls, n.readBack(t, "/device-ca/default/"+canaryName+".issuers", ""))
	for _, method := range []string{"FirmwareService/ListSignatures", "FirmwareService/SignImage", "DelegationService/IssueDelegatedToken"} {
		calls = append(calls, recordedCall{Method: method, Request: bodies[method]})
	}
	return calls
}

// createBaselineEnrolment stores a device with its profile's groups, and a CA that ends soon. EST must still choose the older profile,
// although this one comes first by name.
func (n *testNode) createBaselineEnrolment(t *testing.T) []recordedCall {
	const name = `"namespace":"assembly","name":"press"`
	n.callJSON(t, "DeviceCAService/CreateDeviceCA", `{`+name+`,"subject":"CN=presses","algorithm":"KEY_ALGORITHM_ECDSA_P256_SHA256","custody":"KEY_CUSTODY_SEALED",
		"lifetime":"864000s","crlLifetime":"604800s"}`)
	n.callJSON(t, "DeviceCAService/PutDeviceProfile", `{"profile":{`+name+`,"ca":"press","subject":"CN={name}","lifetime":"604800s","groups":["presses"]}}`)
	token := n.callJSON(t, "DeviceService/CreateEnrolmentToken", `{`+name+`,"ttl":"3600s","profile":"press","groups":["own"],"revokeEarlier":true}`)["token"]
	_, csr := newRequest(t)
	n.checkReason(t, "enrol", n.caller(t, nil), "/warder.v1.DeviceService/EnrolDevice", fmt.Sprintf(`{"token":%q,"csr":%q}`, token, base64.StdEncoding.EncodeToString(csr)), "")
	return []recordedCall{
		n.readBack(t, "FleetService/GetDevice", `{`+name+`}`, "lastContact"),
		n.readBack(t, "IdentityService/GetIdentity", `{"principal":{"kind":"PRINCIPAL_KIND_DEVICE",`+name+`}}`),
		n.readBack(t, "/.well-known/est/cacerts", ""),
	}
}

// createBaselineACME stores an unused key, and an account with a certificate.
func (n *testNode) createBaselineACME(t *testing.T) recordedCall {
	const broker = `"principal":{"kind":"PRINCIPAL_KIND_WORKLOAD","namespace":"assembly","name":"broker"}`
	n.callJSON(t, "DeviceCAService/PutDeviceProfile", `{"profile":{"namespace":"assembly","name":"servers","ca":"press","subject":"CN={name}",
		"lifetime":"604800s","server":true,"acme":true}}`)
	n.callJSON(t, "IdentityService/CreateIdentity", `{`+broker+`}`)
	n.permit(t, "assembly", "broker", `permit (principal == Workload::"assembly/broker", action == Action::"acme.order", resource);`)
	var key map[string]any
	for range 2 {
		key = n.callJSON(t, "ACMEService/CreateACMEKey", `{`+broker+`,"profile":"servers","ttl":"86400s"}`)
	}
	secret, _ := base64.RawURLEncoding.DecodeString(key["hmacKey"].(string))
	accountKey, _ := newRequest(t)
	c := &acme.Client{Key: accountKey, DirectoryURL: key["directoryUrl"].(string), HTTPClient: newESTClient(t, n, nil).Client}
	_, err := c.Register(t.Context(), &acme.Account{ExternalAccountBinding: &acme.ExternalAccountBinding{KID: key["keyId"].(string), Key: secret}}, acme.AcceptTOS)
	if err != nil {
		t.Fatal(err)
	}
	acmeFixture{fleetFixture: fleetFixture{&backupFixture{t: t}}}.certificate(c, "mqtt.assembly.example")
	return n.readBack(t, "ACMEService/ListACMEAccounts", `{"namespace":"assembly"}`)
}

// createBaselineProfile stores the profile of an exchange, with keys that release 0.2.0 does not know, and a credential for it.
func (n *testNode) createBaselineProfile(t *testing.T) recordedCall {
	const file = `{name: shop, title: Shop, hosts: [shop.example.com], public_hosts: [data.example.com], spot_needs_coins: true,
 sample_url: "https://shop.example.com/balance", secret_fields: {api_key: utf8}, clock: {unit: s, window: 30s},
 schemes: [{name: key, signature_covers: [], place: [{at: "header:Key", value: "cred('api_key')"}]}],
 refusals: [{status: 403, body: '"{message}"'}], endpoints: [{methods: [GET], paths: [/balance], class: read}]}`
	n.callJSON(t, "ExchangeService/PutExchangeProfile", fmt.Sprintf(`{"file":%q}`, file))
	n.callJSON(t, "CredentialService/PutCredential", `{"namespace":"shop","name":"key","profile":"shop@1","fields":[{"name":"api_key","value":"a2V5"}]}`)
	return recordedCall{"ExchangeService/GetExchangeProfile", `{"profile":"shop@1"}`, map[string]any{
		"file": file, "profile": map[string]any{"credentials": []any{"shop/key"}, "exchange": map[string]any{"title": "Shop"}},
	}}
}

// createBaselinePolicy stores a policy with the actions and types of release 0.3.0. If it does not compile, its namespace denies every call.
func (n *testNode) createBaselinePolicy(t *testing.T) recordedCall {
	n.permit(t, "shop", "web", `permit (principal is Workload, action in [Action::"key.encrypt", Action::"key.decrypt", Action::"key.rewrap"], resource);
permit (principal is Workload, action == Action::"database.connect", resource == DatabaseRole::"shop/app");
forbid (principal == Operator::"shop/guest", action == Action::"database.write", resource is Database);
forbid (principal == Operator::"shop/guest", action == Action::"trading.close", resource);
permit (principal == Workload::"shop/web", action == Action::"credential.reveal", resource) when { context.vault_path like "secret/prod/*" };
permit (principal == Workload::"shop/rotator", action == Action::"credential.rotate", resource);`)
	return n.readBack(t, "PolicyService/GetPolicy", `{"namespace":"shop","name":"web"}`)
}
