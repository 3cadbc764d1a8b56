package daemon_test

import (
	"crypto/rand"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"testing"

	"golang.org/x/crypto/acme"

	"warder/daemon/secrets/signer"
	"warder/internal/testkit/programs"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/testnode"
	"warder/keystore/kv"
)

// createBaselineRecords stores records of many kinds, and returns calls that read and change them. Add each new kind here.
// No later release may have a reason to give another answer, so leave texts for people and the results of later checks out of it.
func createBaselineRecords(t *testing.T, n *testnode.Node, exchange *stubexchange.Server, db *kv.DB) (calls []recordedCall) {
	// Rotations take time, and some records of trading last only for seconds. So the databases come first.
	databases := createBaselineDatabase(t, n)
	first := slices.Concat(createBaselineTrading(t, n, exchange), createBaselineReceivers(t, n)) // the halt below becomes a message
	bodies := testnode.SampleRequests(t, "default")
	bodies["ClusterService/CreateJoinToken"] = strings.Replace(bodies["ClusterService/CreateJoinToken"], "{", `{"acceptWeakerKey":true,`, 1)
	const trading = `"scope":{"namespace":"trading","credential":"binance"}` // only a credential that can trade can be halted
	bodies["RiskService/HaltTrading"], bodies["RiskService/ResumeTrading"] = `{`+trading+`,"reason":"none"}`, `{`+trading+`}`
	for _, method := range []string{
		"IdentityService/CreateIdentity", "IdentityService/SetIdentityGroups", "PolicyService/PutPolicy", "CredentialService/PutCredential",
		"CredentialService/RotateCredential", "KeyService/CreateKey", "KeyService/RotateKey", "KeyService/DestroyKeyVersion", "RiskService/SetLimit",
		"RiskService/HaltTrading", "TokenService/RevokeToken", "DeviceService/CreateEnrolmentToken", "ClusterService/CreateJoinToken",
		"IssuerService/AddIssuer", "RotationService/SetKeySchedule", "ExchangeService/PutExchangeProfile",
	} {
		n.CallJSON(t, method, bodies[method])
	}
	n.AddApp(t, "admin")
	n.AddSecurityKey(t, "admin")
	const admin = `{"principal":{"kind":"PRINCIPAL_KIND_OPERATOR","namespace":"system","name":"admin"}}`
	const wrapped = `"namespace":"default","name":"wrapped","algorithm":"KEY_ALGORITHM_ECDSA_P256_SHA256"`
	n.CallJSON(t, "KeyService/CreateKey", `{`+wrapped+`,"custody":"KEY_CUSTODY_HSM","purpose":"KEY_PURPOSE_FIRMWARE",
		"owner":{"kind":"PRINCIPAL_KIND_DEVICE","namespace":"default","name":"meter"}}`)
	token := n.CallJSON(t, "TokenService/IssueToken", fmt.Sprintf(`{"ttl":"600s","grants":[{"actions":["key.read"],"resource":{"type":"key","namespace":"default","name":%q}}]}`, testnode.CanaryName))
	revoked := n.CallJSON(t, "TokenService/IssueToken", bodies["TokenService/IssueToken"])
	n.CallJSON(t, "TokenService/RevokeToken", fmt.Sprintf(`{"id":%q}`, revoked["id"]))
	bodies["TokenService/InspectToken"] = fmt.Sprintf(`{"token":%q}`, token["token"])
	const listAudit, firstThree = "AuditService/ListAuditEntries", `{"count":3}`
	calls = []recordedCall{
		readBack(t, n, "FactorService/ListFactors", admin),
		{listAudit, firstThree, map[string]any{"leaves": n.CallJSON(t, listAudit, firstThree)["leaves"]}},
		{"KeyService/SignWithKey", `{` + wrapped + `,"digest":"AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA="}`, nil},
	}

	for _, method := range []string{
		"IdentityService/ListIdentities", "PolicyService/GetPolicy", "CredentialService/RevealCredential", "KeyService/GetKey", "KeyService/SignWithKey",
		"RiskService/GetLimit", "RiskService/ListHalts", "TokenService/InspectToken", "RecoveryService/GetRecovery",
	} {
		calls = append(calls, readBack(t, n, method, bodies[method], "notLimited"))
	}
	const large = `"namespace":"default","name":"large"`
	n.CallJSON(t, "CredentialService/PutCredential", `{`+large+`,"profile":"static","fields":[{"name":"empty"},{"name":"key","value":"a2V5"}]}`)
	calls = append(calls, readBack(t, n, "CredentialService/RevealCredential", `{`+large+`}`))
	const imported = `"namespace":"default","name":"imported"` // its field has {"mount":"secret","path":"imported"}
	n.CallJSON(t, "CredentialService/PutCredential", `{`+imported+`,"profile":"static","fields":[{"name":"warder.vault","value":"eyJtb3VudCI6InNlY3JldCIsInBhdGgiOiJpbXBvcnRlZCJ9"}]}`)
	n.CallJSON(t, "CredentialService/DeleteCredential", `{`+imported+`}`)
	calls = append(calls, readBack(t, n, "CredentialService/ListVaultFolder", `{"namespace":"default","mount":"secret","deleted":true}`))
	const pathless = `"namespace":"default","name":"pathless"`
	n.CallJSON(t, "CredentialService/PutCredential", `{`+pathless+`,"profile":"static","fields":[{"name":"key","value":"a2V5"}]}`)
	n.CallJSON(t, "CredentialService/DeleteCredential", `{`+pathless+`}`)
	const postQuantum = `"namespace":"default","name":"post-quantum","algorithm":"KEY_ALGORITHM_ML_DSA_44"`
	n.CallJSON(t, "KeyService/CreateKey", `{`+postQuantum+`,"custody":"KEY_CUSTODY_SEALED","purpose":"KEY_PURPOSE_ORDER",
		"owner":{"kind":"PRINCIPAL_KIND_DEVICE","namespace":"default","name":"meter"}}`)
	calls = append(calls, recordedCall{"KeyService/SignWithKey", `{` + postQuantum + `,"message":"AA=="}`, nil})
	calls = append(calls, createBaselineEncryption(t, n, bodies)...)
	calls = append(calls, createBaselineAlerts(t, n)...)
	calls = append(calls, createBaselineDevices(t, n, bodies)...)
	calls = append(calls, createBaselineEnrolment(t, n)...)
	calls = append(calls, createBaselineACME(t, n), createBaselineServices(t, n))
	calls = append(calls, createBaselineSigners(t, n, db)...)
	calls = append(calls, createBaselineSecrets(t, n)...)
	calls = append(calls, createBaselineGuess(t, n), createBaselineConsumers(t, n), createBaselineLapse(t, n), createBaselineIssuers(t, n))
	calls = append(calls, createBaselineGroup(t, n), createBaselinePeople(t, n), createBaselineRoleRequest(t, n))
	calls = append(calls, createBaselineAppRole(t, n)...)
	calls = append(calls, createBaselineVaultWrites(t, n)...)
	calls = append(calls, createBaselineEndedAccess(t, n))
	calls = append(calls, createBaselineEndpointLogins(t, n)...)
	calls = append(calls, createBaselineDependents(t, n, db)...)
	createBaselineAddedBot(t, n)
	calls = append(calls, first...)
	calls = append(calls, recordedCall{Method: "BackupService/GetBackupStatus", Request: `{}`}) // reads backup/loss
	calls = append(calls, createBaselineApproval(t, n), createBaselineLogin(t, n), createBaselineProfile(t, n), createBaselinePolicy(t, n))
	calls = append(calls, databases...)
	calls = append(calls, recordedCall{Method: "InventoryService/RotateTokenKeys", Request: `{"dropOld":true}`}) // reads seal-removal
	for _, method := range []string{"IdentityService/IssueCertificate", "CredentialService/RotateCredential", "RiskService/ResumeTrading", "ClusterService/RotateData"} {
		calls = append(calls, recordedCall{Method: method, Request: bodies[method]})
	}
	return calls
}

// createBaselineSigners stores an issuer of tokens, a CA for SSH with its next key, and the count of restores.
// The calls also hold after a restore.
func createBaselineSigners(t *testing.T, n *testnode.Node, db *kv.DB) []recordedCall {
	const cloud, servers = `{"namespace":"default","name":"cloud"`, `{"namespace":"default","name":"servers"`
	n.CallJSON(t, "SignerService/PutSigner", cloud+`,"settings":{"issuerUrl":"https://id.example.com"}}`)
	n.CallJSON(t, "SignerService/PutSigner", servers+`,"settings":{"ssh":true}}`)
	n.CallJSON(t, "SignerService/PrepareSignerKey", servers+"}")
	n.CallJSON(t, "SignerService/PutSigner", `{"namespace":"default","name":"gone","settings":{"ssh":true}}`)
	n.CallJSON(t, "SignerService/DeleteSigner", `{"namespace":"default","name":"gone"}`)
	n.Permit(t, "system", "keep-signers", `forbid (principal, action, resource is Signer) when { context.destroys };`)
	testnode.FailOn(t, db.Update(t.Context(), signer.NoteRestore))
	n.Permit(t, "system", "federation", `permit (principal, action == Action::"token.federate", resource is Signer) when { context.audience == "a" };
permit (principal, action == Action::"ssh.forward", resource is Signer) when { context.ssh_principal == "deploy" && !context.forwards_agent };
permit (principal == Workload::"shop/reviewer", action == Action::"policy.review", resource);`)
	return []recordedCall{
		readBack(t, n, "SignerService/ConfirmSigner", cloud+"}"), readBack(t, n, "SignerService/ExportSigner", cloud+"}"),
		readBack(t, n, "SignerService/ConfirmSigner", servers+"}"), readBack(t, n, "SignerService/ExportSigner", servers+"}"),
		{Method: "SignerService/FederateToken", Request: cloud + `,"audience":"a"}`},
	}
}

// createBaselineDevices stores a device CA, a profile, a revoked and a deleted device, a series of delegated tokens, and the history of the key "wrapped".
func createBaselineDevices(t *testing.T, n *testnode.Node, bodies map[string]string) (calls []recordedCall) {
	for _, method := range []string{"FirmwareService/SignImage", "FirmwareService/ListSignatures", "FirmwareService/CertifyKey"} {
		bodies[method] = strings.Replace(bodies[method], testnode.CanaryName, "wrapped", 1)
	}
	for _, method := range []string{"DeviceCAService/CreateDeviceCA", "DeviceCAService/PutDeviceProfile", "FleetService/ImportDevices", "FleetService/SetDeviceState",
		"DelegationService/IssueDelegatedToken", "FirmwareService/SignImage", "FirmwareService/CertifyKey"} {
		n.CallJSON(t, method, bodies[method])
	}
	revoked := n.CallJSON(t, "DelegationService/IssueDelegatedToken", bodies["DelegationService/IssueDelegatedToken"])
	n.CallJSON(t, "TokenService/RevokeToken", fmt.Sprintf(`{"id":%q}`, revoked["id"]))
	n.CallJSON(t, "DeviceCAService/CreateDeviceCA", strings.Replace(bodies["DeviceCAService/CreateDeviceCA"], testnode.CanaryName, "successor", 1))
	for _, issuer := range []string{testnode.CanaryName, "successor"} {
		n.CallJSON(t, "DeviceCAService/PutDeviceProfile", `{"profile":{"namespace":"default","name":"`+testnode.CanaryName+`","ca":"`+issuer+`","subject":"CN={name}",
			"lifetime":"60s","server":true,"ipAddresses":["192.0.2.40"]}}`)
	}
	for _, method := range []string{"FleetService/ImportDevices", "FleetService/DeleteDevice"} {
		n.CallJSON(t, method, strings.ReplaceAll(bodies[method], testnode.CanaryName, "deleted"))
	}
	for _, method := range []string{"DeviceCAService/ListDeviceCAs", "FleetService/GetDevice", "FleetService/ListDevices"} {
		calls = append(calls, readBack(t, n, method, bodies[method], "mayHaveReadings")) // a restore changes that
	}
	calls = append(calls, readBack(t, n, "/device-ca/default/"+testnode.CanaryName+".issuers", ""))
	for _, method := range []string{"FirmwareService/ListSignatures", "FirmwareService/SignImage", "DelegationService/IssueDelegatedToken"} {
		calls = append(calls, recordedCall{Method: method, Request: bodies[method]})
	}
	return calls
}

// createBaselineEnrolment stores a device with its profile's groups, and a CA that ends soon. EST must still choose the older profile,
// although this one comes first by name.
func createBaselineEnrolment(t *testing.T, n *testnode.Node) []recordedCall {
	const name = `"namespace":"assembly","name":"press"`
	n.CallJSON(t, "DeviceCAService/CreateDeviceCA", `{`+name+`,"subject":"CN=presses","algorithm":"KEY_ALGORITHM_ECDSA_P256_SHA256","custody":"KEY_CUSTODY_SEALED",
		"lifetime":"864000s","crlLifetime":"604800s"}`)
	n.CallJSON(t, "DeviceCAService/PutDeviceProfile", `{"profile":{`+name+`,"ca":"press","subject":"CN={name}","lifetime":"604800s","groups":["presses"]}}`)
	token := n.CallJSON(t, "DeviceService/CreateEnrolmentToken", `{`+name+`,"ttl":"3600s","profile":"press","groups":["own"],"revokeEarlier":true}`)["token"]
	_, csr := testnode.NewCSR(t)
	n.CheckReason(t, "enrol", n.Caller(t, nil), "/warder.v1.DeviceService/EnrolDevice", fmt.Sprintf(`{"token":%q,"csr":%q}`, token, base64.StdEncoding.EncodeToString(csr)), "")
	n.CallJSON(t, "DeviceService/CreateEnrolmentToken", `{`+name+`,"ttl":"3600s","reEnrol":true,"keepReadings":true}`)
	return []recordedCall{
		readBack(t, n, "FleetService/GetDevice", `{`+name+`}`, "lastContact", "mayHaveReadings"),
		readBack(t, n, "IdentityService/GetIdentity", `{"principal":{"kind":"PRINCIPAL_KIND_DEVICE",`+name+`}}`),
		readBack(t, n, "/.well-known/est/cacerts", ""),
	}
}

// createBaselineServices stores a CA and a profile for services, and a certificate.
func createBaselineServices(t *testing.T, n *testnode.Node) recordedCall {
	samples := testnode.SampleRequests(t, "assembly")
	create := strings.ReplaceAll(samples["DeviceCAService/CreateDeviceCA"], testnode.CanaryName, "services")
	n.CallJSON(t, "DeviceCAService/CreateDeviceCA", strings.Replace(create, "{", `{"forServices":true,`, 1))
	n.CallJSON(t, "DeviceCAService/PutDeviceProfile", `{"profile":{"namespace":"assembly","name":"services","ca":"services",
		"subject":"CN={name}","lifetime":"604800s",
		"services":{"dns":["*.example"],"wildcards":true,"networks":["10.0.0.0/8"],"client":true,"defaultLifetime":"86400s"}}}`)
	n.CallJSON(t, "CertificateService/IssueServiceCertificate", samples["CertificateService/IssueServiceCertificate"])
	return readBack(t, n, "CertificateService/ListServiceCertificates", `{"namespace":"assembly"}`)
}

// createBaselineACME stores an unused key, and an account with a certificate.
func createBaselineACME(t *testing.T, n *testnode.Node) recordedCall {
	const broker = `"principal":{"kind":"PRINCIPAL_KIND_WORKLOAD","namespace":"assembly","name":"broker"}`
	n.CallJSON(t, "DeviceCAService/PutDeviceProfile", `{"profile":{"namespace":"assembly","name":"servers","ca":"press","subject":"CN={name}",
		"lifetime":"604800s","server":true,"acme":true}}`)
	n.CallJSON(t, "IdentityService/CreateIdentity", `{`+broker+`}`)
	n.Permit(t, "assembly", "broker", `permit (principal == Workload::"assembly/broker", action == Action::"acme.order", resource);`)
	var key map[string]any
	for range 2 {
		key = n.CallJSON(t, "ACMEService/CreateACMEKey", `{`+broker+`,"profile":"servers","ttl":"86400s"}`)
	}
	secret, _ := base64.RawURLEncoding.DecodeString(key["hmacKey"].(string))
	accountKey, _ := testnode.NewCSR(t)
	c := &acme.Client{Key: accountKey, DirectoryURL: key["directoryUrl"].(string), HTTPClient: n.Caller(t, nil).HTTP}
	_, err := c.Register(t.Context(), &acme.Account{ExternalAccountBinding: &acme.ExternalAccountBinding{KID: key["keyId"].(string), Key: secret}}, acme.AcceptTOS)
	testnode.FailOn(t, err)
	const name = "mqtt.assembly.example"
	order, err := c.AuthorizeOrder(t.Context(), acme.DomainIDs(name))
	testnode.FailOn(t, err)
	serverKey, _ := testnode.NewCSR(t)
	request, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{DNSNames: []string{name}}, serverKey)
	testnode.FailOn(t, err)
	_, _, err = c.CreateOrderCert(t.Context(), order.FinalizeURL, request, true)
	testnode.FailOn(t, err)
	return readBack(t, n, "ACMEService/ListACMEAccounts", `{"namespace":"assembly"}`)
}

// createBaselineProfile stores the profile of an exchange, with keys of the releases 0.3.0 and 0.5.0, and a credential for it.
func createBaselineProfile(t *testing.T, n *testnode.Node) recordedCall {
	const file = `{name: shop, title: Shop, hosts: [shop.example.com], public_hosts: [data.example.com], spot_needs_coins: true,
 sample_url: "https://shop.example.com/balance", secret_fields: {api_key: utf8}, clock: {unit: s, window: 30s},
 schemes: [{name: key, signature_covers: [], place: [{at: "header:Key", value: "cred('api_key')"}]}],
 refusals: [{status: 403, body: '"{message}"'}],
 attributes: {order: {symbol: "param('symbol')", side: "param('side')", qty: "param('qty')", hedged: "is('mode', 'hedge')"}},
 endpoints: [{methods: [GET], paths: [/balance], class: read},
  {methods: [POST], paths: [/order], class: trade, effect: increases, value: none, params: symbol side qty mode, attributes: order}]}`
	n.CallJSON(t, "ExchangeService/PutExchangeProfile", fmt.Sprintf(`{"file":%q}`, file))
	n.CallJSON(t, "CredentialService/PutCredential", `{"namespace":"shop","name":"key","profile":"shop@1","fields":[{"name":"api_key","value":"a2V5"}]}`)
	return recordedCall{"ExchangeService/GetExchangeProfile", `{"profile":"shop@1"}`, map[string]any{
		"file": file, "profile": map[string]any{"credentials": []any{"shop/key"}, "exchange": map[string]any{"title": "Shop"}},
	}}
}

// createBaselinePolicy stores a policy with the actions and types of release 0.3.0. If it does not compile, its namespace denies every call.
func createBaselinePolicy(t *testing.T, n *testnode.Node) recordedCall {
	n.CreateOperator(t, n.Admin(), "shop", "guest")
	n.Permit(t, "shop", "web", `permit (principal is Workload, action in [Action::"key.encrypt", Action::"key.decrypt", Action::"key.rewrap"], resource);
permit (principal is Workload, action == Action::"database.connect", resource == DatabaseRole::"shop/app");
forbid (principal == Operator::"shop/guest", action == Action::"database.write", resource is Database);
forbid (principal == Operator::"shop/guest", action == Action::"trading.close", resource);
permit (principal == Workload::"shop/web", action == Action::"credential.reveal", resource) when { context.vault_path like "secret/prod/*" };
permit (principal == Workload::"shop/rotator", action == Action::"credential.rotate", resource);`)
	return readBack(t, n, "PolicyService/GetPolicy", `{"namespace":"shop","name":"web"}`)
}

// createBaselineDatabase stores a database, a role, a user and rotated secrets. The server will be gone when the calls are repeated.
func createBaselineDatabase(t *testing.T, n *testnode.Node) []recordedCall {
	const role, namespace = `"namespace":"shop","name":"app"`, `{"namespace":"shop"}`
	password := base64.StdEncoding.EncodeToString([]byte(testnode.CanarySecret))
	server := testnode.StartDatabase(t)
	n.CallJSON(t, "DatabaseService/PutDatabase", fmt.Sprintf(`{%s,"address":%q,"dbname":"postgres","admin":"warder","password":%q,
		"tls":"DATABASE_TLS_DISABLE"}`, role, server.Address, password))
	n.CallJSON(t, "DatabaseService/PutDatabaseRole", `{`+role+`,"database":"app","role":"app"}`)
	sources := createBaselineSources(t, n, server)
	n.CallJSON(t, "DatabaseService/PutDatabaseRole", `{`+role+`,"database":"app","role":"app","addresses":["127.0.0.1:1"],"no_check":true,
		"tls":"disable"}`)
	n.CallJSON(t, "DatabaseService/CreateDatabaseUser", `{`+role+`,"program":"web","start":"1"}`)
	n.CallJSON(t, "DatabaseService/RotateDatabasePassword", `{`+role+`}`)
	mariaDB := programs.StartMariaDB(t)
	mariaDB.CreateAdmin(t, testnode.CanarySecret)
	n.CallJSON(t, "DatabaseService/PutDatabase", fmt.Sprintf(`{"namespace":"shop","name":"maria","engine":"DATABASE_ENGINE_MYSQL",
		"address":%q,"dbname":"shop","admin":"warder","password":%q,"tls":"DATABASE_TLS_DISABLE"}`, mariaDB.Address, password))
	return append([]recordedCall{
		readBack(t, n, "DatabaseService/ListDatabases", namespace, "failure", "survivesOutage", "warnings"),
		readBack(t, n, "DatabaseService/ListDatabaseUsers", namespace),
	}, sources...)
}

// createBaselineEncryption stores a key that encrypts, with a lowest version, and returns calls that need it.
func createBaselineEncryption(t *testing.T, n *testnode.Node, bodies map[string]string) []recordedCall {
	const key = `"namespace":"default","name":"` + testnode.CanaryName + `-aes"`
	for _, method := range []string{"EncryptionService/CreateEncryptionKey", "EncryptionService/SetMinKeyVersion"} {
		n.CallJSON(t, method, bodies[method])
	}
	encrypted := n.CallJSON(t, "EncryptionService/Encrypt", `{`+key+`,"plaintext":"ZGF0YQ==","associatedData":"cm93"}`)
	n.CallJSON(t, "KeyService/RotateKey", `{`+key+`}`)
	decrypt := fmt.Sprintf(`{%s,"ciphertext":%q,"associatedData":"cm93"}`, key, encrypted["ciphertext"])
	awaitAnswer(t, n, "KeyService/GetKey", `{`+key+`}`, "encryptions:1 ")
	return []recordedCall{
		readBack(t, n, "EncryptionService/Decrypt", decrypt), readBack(t, n, "KeyService/GetKey", `{`+key+`}`, "lastDecryption"),
	}
}
