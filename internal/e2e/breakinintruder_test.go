//go:build e2e && root

package e2e_test

import (
	"bytes"
	"cmp"
	"context"
	"crypto"
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"math/big"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
	"golang.org/x/crypto/acme"
	"golang.org/x/crypto/ssh"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/archive/storage"
	"warder/api/client"
	"warder/api/feed"
	"warder/api/recovery"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cluster/transport"
	"warder/daemon/core/audit"
	"warder/daemon/core/authorization/token"
	"warder/daemon/core/custody/seal"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/signin/factor/factortest"
	"warder/hsm"
	"warder/hsm/pkcs11"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/testcluster"
	"warder/internal/testkit/testnode"
	"warder/keystore"
	"warder/keystore/keyring"
	"warder/keystore/kv"
)

// intruder has kept what one node had: its files, its token, its decrypted records, what has passed through it, and the old shares.
type intruder struct {
	*breakIn
	node    seal.NodeIdentity
	token   hsm.Token
	pin     []byte
	shares  recovery.Key
	rings   []*keyring.Keyring
	records *kv.DB

	operator    tls.Certificate
	accessToken string // a sample for forged ones
	exchangeKey stubexchange.Key
	login, user map[string]string // at the database
	appPassword string
	bindings    []*warderv1.CreateACMEKeyResponse
}

func (b *breakIn) takeNode() *intruder {
	t, ctx, through := b.t, client.Linearizable(b.t.Context()), b.Dial(b.t, b.victim)
	i := &intruder{
		breakIn: b, pin: b.read(filepath.Join(b.victim.Dir, "pin")), operator: b.OperatorCertificate(t), exchangeKey: b.exchange.Key(),
	}
	b.run(`identity create operator:system/intruder --group admins --out $DIR/intruder
		identity create operator:system/alice --group admins --out $DIR/alice`)
	b.check(os.WriteFile(b.path("s3-credentials"), b.read(b.s3.CredentialsFile), 0o600))
	i.accessToken = b.IssueToken(t, &i.operator, testcluster.Grant("credential.read", "credential", "shop", "db")).GetToken()
	login, err := through.ReadCredential(ctx, "shop/db")
	b.check(err)
	user, err := through.Databases.CreateDatabaseUser(ctx, &warderv1.CreateDatabaseUserRequest{Namespace: "shop", Name: "app"})
	b.check(err)
	i.login, i.user = login.Fields, map[string]string{"username": user.GetUser(), "password": user.GetPassword()}
	for range 3 { // each works once
		binding, err := client.Service(through, warderv1connect.NewACMEServiceClient).CreateACMEKey(ctx, &warderv1.CreateACMEKeyRequest{
			Principal: testnode.WorkloadNamed("shop", "server"), Profile: "servers", Ttl: durationpb.New(time.Hour),
		})
		b.check(err)
		i.bindings = append(i.bindings, binding)
	}
	for _, name := range []string{"spare-0", "spare-1"} {
		text := regexp.MustCompile(`wet1\.\S+`).FindString(b.run("device token --profile meters shop/" + name))
		b.check(os.WriteFile(b.path(name), []byte(text), 0o600))
	}
	invitation := regexp.MustCompile(`wfi1\.\S+`).FindString(b.run("factor invite operator:system/alice --socket " + b.victim.Socket()))
	request := &warderv1.AddFactorRequest{}
	b.check(protojson.Unmarshal([]byte(testnode.AddAppBody(invitation)), request))
	request.Name = "phone"
	added, err := b.DialAs(t, &tls.Certificate{}, b.victim).Factors.AddFactor(ctx, request)
	b.check(err)
	i.appPassword, i.shares = added.GetPassword(), b.recoveryKey("shares")

	b.victim.Stop() // so that it writes its state, and anchors its audit log
	i.node, err = seal.LoadNodeIdentity(b.victim.Data)
	b.check(err)
	i.token, err = i.openToken(b.victim)
	b.check(err)
	store, sealed := b.copyState(b.victim)
	ring, _, err := seal.OpenWithHSM(ctx, i.token, sealed)
	b.check(err)
	i.rings, i.records = []*keyring.Keyring{ring}, decryptedState(store, ring)
	b.victim.Start(t)
	b.WaitReady(t, b.victim)
	return i
}

func (b *breakIn) recoveryKey(folder string) recovery.Key {
	return testnode.CombineShares(b.t, b.path(folder))
}

// tryLaterBackups tries the old shares, and all keyrings that the intruder has got, on each backup of the new recovery key.
func (i *intruder) tryLaterBackups() {
	bucket, err := storage.Open(storage.Config{Location: i.s3.Location, CredentialsFile: i.s3.CredentialsFile})
	i.check(err)
	if later, opened := testnode.TryOldShares(i.t, bucket, i.shares, i.rings...); len(later) < 2 || len(opened) > 0 {
		i.t.Errorf("of the later backups %v, the intruder opens %v", later, opened)
	}
}

// copyState opens a copy of a node's state, and returns its sealed keyring too.
func (b *breakIn) copyState(n *testcluster.Node) (store *kv.Store, sealed []byte) {
	testcluster.Eventually(b.t, "a consistent copy of the state", time.Minute, func() (err error) {
		dir := filepath.Join(b.t.TempDir(), "state")
		if err := exec.Command("cp", "-a", "--sparse=always", filepath.Join(n.Data, "state"), dir).Run(); err != nil {
			return err
		}
		store, err = kv.OpenStore(kv.StoreConfig{Dir: dir})
		return err
	})
	b.t.Cleanup(func() { _ = store.Close() })
	sealed, _, err := store.SealedKeyring()
	b.check(err)
	return store, sealed
}

func decryptedState(store *kv.Store, ring *keyring.Keyring) *kv.DB {
	var holder keyring.Holder
	holder.Set(ring)
	return kv.New(store, nil, &holder)
}

func (i *intruder) openToken(n *testcluster.Node) (hsm.Token, error) {
	opened, err := pkcs11.Open(i.t.Context(), pkcs11.Config{
		Module: i.hsm.Module(), Label: i.hsm.Label(n), Env: n.Env, Executable: []string{n.Program, "hsm-module"},
		PIN: func(context.Context) ([]byte, error) { return bytes.Clone(bytes.TrimSpace(i.pin)), nil },
	})
	if err == nil {
		i.t.Cleanup(func() { _ = opened.Close() })
	}
	return opened, err
}

// keptRecord decodes the one record below a key.
func keptRecord[T any](i *intruder, prefix string) T {
	all, err := kvread.List[T](i.t.Context(), i.records, kv.K(prefix))
	if err != nil || len(all) == 0 {
		i.t.Fatalf("the intruder has no record %s: %v", prefix, err)
	}
	return all[0]
}

func (i *intruder) parseKey(der []byte) crypto.Signer {
	key, err := x509.ParsePKCS8PrivateKey(der)
	i.check(err)
	return key.(crypto.Signer)
}

func (i *intruder) keptKey(kind, namespace, name string) (key crypto.Signer) {
	i.check(i.records.View(i.t.Context(), func(tx *kv.Tx) error {
		material, _, err := keystore.Material(tx, keystore.Ref{Kind: kind, Namespace: namespace, Name: name}, 1)
		i.check(err)
		key = i.parseKey(material.Reveal())
		return nil
	}))
	return key
}

// forge signs a copy of a certificate with a kept CA.
func (i *intruder) forge(original, issuer []byte, key crypto.Signer) *x509.Certificate {
	pair, err := x509.ParseCertificates(slices.Concat(original, issuer))
	i.check(err)
	pair[0].SerialNumber = big.NewInt(1)
	der, err := x509.CreateCertificate(rand.Reader, pair[0], pair[1], pair[0].PublicKey, key)
	i.check(err)
	forged, err := x509.ParseCertificate(der)
	i.check(err)
	return forged
}

func trustedBy(roots []byte, certificate *x509.Certificate) error {
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(roots)
	_, err := certificate.Verify(x509.VerifyOptions{Roots: pool, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}})
	return err
}

func refusedUnless(isAccepted bool) error {
	if isAccepted {
		return nil
	}
	return errors.New("no match")
}

// refusedByAll returns nil if any attempt was accepted.
func refusedByAll(results ...error) error {
	if slices.Contains(results, nil) {
		return nil
	}
	return errors.Join(results...)
}

func (i *intruder) atAnyNode(attempt func(*testcluster.Node) error) error {
	var results []error
	for _, n := range i.Others(i.victim) {
		results = append(results, attempt(n))
	}
	return refusedByAll(results...)
}

func (i *intruder) logIn(user, password string) error {
	session, err := i.postgres.Connect(user, password, "postgres")
	if err == nil {
		session.Close()
	}
	return err
}

func (i *intruder) https() *http.Client {
	return &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: i.RootCAs(i.t)}, DisableKeepAlives: true}}
}

func acceptedStatus(response *http.Response, err error) error {
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if body, _ := io.ReadAll(response.Body); response.StatusCode != http.StatusOK {
		return fmt.Errorf("status %d: %.100s", response.StatusCode, body)
	}
	return nil
}

// attempts returns, for each kind in the inventory, a use of the kept material. It returns nil if that is accepted.
func (i *intruder) attempts() map[string]func() error {
	t, ctx := i.t, i.t.Context()
	authority := keptRecord[struct{ Certificate, Key []byte }](i, "pki")
	own, err := tls.X509KeyPair(i.node.Certificate, i.node.PrivateKey)
	i.check(err)
	forgedNode := i.forge(own.Certificate[0], authority.Certificate, i.parseKey(authority.Key))
	forgedOperator := i.forge(i.operator.Certificate[0], authority.Certificate, i.parseKey(authority.Key))
	meter, _ := pem.Decode(i.read(i.path("meter/certificate.pem")))
	forgedDevice := i.forge(meter.Bytes, keptRecord[struct{ Chain [][]byte }](i, "device-ca").Chain[0],
		i.keptKey("device-ca-key", "shop", "first"))
	present := sync.OnceValues(func() (*keyring.Keyring, *kv.DB) {
		store, sealed := i.copyState(i.Nodes[0])
		ring, err := keyring.Unseal(ctx, sealed, seal.RecoveryUnwrapper(i.recoveryKey("new-shares")))
		i.check(err)
		return ring, decryptedState(store, ring)
	})
	var openedWithShares []byte // the last sealed keyring that the old shares have opened
	var codes time.Duration
	spare := "spare-0"
	return map[string]func() error{
		"membership": func() error { return i.atAnyNode(func(n *testcluster.Node) error { return i.askPeer(n, &own) }) },
		"node configuration": func() error {
			return i.atAnyNode(func(n *testcluster.Node) error { _, err := i.openToken(n); return err })
		},
		"shared HSM token": func() error { // these nodes have one PIN, and the intruder knows where their tokens are
			return i.atAnyNode(func(n *testcluster.Node) error { _, err := i.openToken(n); return err })
		},
		"backup credentials": func() error {
			bucket, err := storage.Open(storage.Config{Location: i.s3.Location, CredentialsFile: i.path("s3-credentials")})
			i.check(err)
			return bucket.Put(ctx, rand.Text(), []byte("from the intruder"))
		},
		"recovery and backup keys": func() error {
			_, sealed := i.copyState(i.Nodes[0])
			ring, err := keyring.Unseal(ctx, sealed, seal.RecoveryUnwrapper(i.shares))
			if err == nil {
				i.rings, openedWithShares = append(i.rings, ring), sealed
			}
			return err
		},
		"data keys": func() error {
			store, _ := i.copyState(i.Nodes[0])
			_, err := kvread.View(ctx, decryptedState(store, i.rings[len(i.rings)-1]), token.Keys)
			return err
		},
		"earlier keyrings": func() error {
			return i.atAnyNode(func(n *testcluster.Node) error { return refusedUnless(i.filesContain(n.Data, openedWithShares)) })
		},
		"token keys": func() error { return i.atAnyNode(i.actAsOperator) },
		"identities and policies": func() error {
			_, err := i.try("secret list -n shop --context $DIR/intruder/context.yaml")
			return err
		},
		"certificate authority": func() error {
			return i.atAnyNode(func(n *testcluster.Node) error {
				forged := &tls.Certificate{Certificate: [][]byte{forgedOperator.Raw}, PrivateKey: i.operator.PrivateKey}
				_, err := i.DialAs(t, forged, n).Cluster.ListMembers(ctx, &warderv1.ListMembersRequest{})
				return err
			})
		},
		"copies of ca.pem": func() error { return trustedBy(i.read(i.path("bot/ca.pem")), forgedNode) },
		"absent devices":   func() error { return trustedBy(i.read(i.path("meter/ca.pem")), forgedNode) },
		"secret": func() error {
			query, mac := fmt.Sprint("timestamp=", time.Now().UnixMilli()), hmac.New(sha256.New, []byte(i.exchangeKey.Secret))
			mac.Write([]byte(query))
			request := httptest.NewRequest(http.MethodGet,
				fmt.Sprintf("https://api.binance.com/api/v3/account?%s&signature=%x", query, mac.Sum(nil)), nil)
			request.Header.Set("X-Mbx-Apikey", i.exchangeKey.ID)
			return refusedByAll(acceptedStatus(i.exchange.RoundTrip(request)), i.logIn(i.login["username"], i.login["password"]))
		},
		"deleted secrets and keys": func() error { return i.logIn("legacy", testnode.CanarySecret) },
		"database administrator":   func() error { return i.logIn("warder", keptRecord[struct{ Password string }](i, "database").Password) },
		"database user":            func() error { return i.logIn(i.user["username"], i.user["password"]) },
		"broker login": func() error {
			tokens, header := keptRecord[struct{ Tokens map[string]string }](i, "broker-login").Tokens, http.Header{}
			for name, value := range tokens {
				header.Set(cmp.Or(map[string]string{"cst": "CST"}[name], "X-SECURITY-TOKEN"), value)
			}
			return refusedUnless(i.exchange.Logins("ig").Accepts(&stubexchange.Request{Header: header}))
		},
		"key": func() error {
			public, err := x509.MarshalPKIXPublicKey(i.keptKey("device-key", "shop", "meter").Public())
			i.check(err)
			return refusedUnless(strings.Contains(i.run("key show shop/meter --public"), string(pem.EncodeToMemory(&pem.Block{
				Type: "PUBLIC KEY", Bytes: public,
			}))))
		},
		"signer's key": func() error {
			public, err := ssh.NewPublicKey(i.parseKey(keptRecord[struct{ Keys []struct{ Private []byte } }](i, "signer").Keys[0].Private).Public())
			i.check(err)
			i.run("signer export shop/servers --out $DIR/sshd")
			return refusedUnless(i.filesContain(i.path("sshd"), bytes.TrimSpace(ssh.MarshalAuthorizedKey(public))))
		},
		"device CA": func() error {
			first, _ := i.try("device ca show shop/first --pem")
			second, _ := i.try("device ca show shop/second --pem")
			return trustedBy([]byte(first+second), forgedDevice)
		},
		"delegation key": i.delegate,
		"enrolment token": func() error {
			_, err := i.try("device enrol --enrolment-token @$DIR/" + spare + " --out $DIR/" + rand.Text())
			spare = "spare-1" // a token works once
			return err
		},
		"ACME binding": func() error {
			binding := i.bindings[0]
			i.bindings = i.bindings[1:]
			secret, _ := base64.RawURLEncoding.DecodeString(binding.GetHmacKey())
			key, _ := testnode.NewCSR(t)
			directory := strings.Replace(binding.GetDirectoryUrl(), i.victim.Endpoint(), i.Nodes[0].Endpoint(), 1)
			_, err := (&acme.Client{Key: key, DirectoryURL: directory, HTTPClient: i.https()}).Register(ctx, &acme.Account{
				ExternalAccountBinding: &acme.ExternalAccountBinding{KID: binding.GetKeyId(), Key: secret},
			}, acme.AcceptTOS)
			return err
		},
		"authenticator app": func() error {
			seed := keptRecord[struct {
				Factors []struct{ TOTP struct{ Secret []byte } }
			}](i, "factor").Factors[0].TOTP.Secret
			proof := &warderv1.FactorProof{Password: i.appPassword, Code: factortest.Code(seed, time.Now().Add(codes*30*time.Second))}
			codes = 1 // a code works once
			_, csr := testnode.NewCSR(t)
			return testnode.TryFactor(t, i.DialAs(t, &tls.Certificate{}, i.Nodes[0]), proof, csr)
		},

		"blinding key": func() error {
			ring, _ := present()
			return refusedUnless(ring.Blind(nil, "token") == i.rings[0].Blind(nil, "token"))
		},
		"lineage secret": func() error {
			ring, _ := present()
			return refusedUnless(ring.Derive("lease secrets") == i.rings[0].Derive("lease secrets"))
		},
		"custody key": func() error {
			_, db := present()
			id, err := kvread.View(ctx, db, seal.CustodyKEKID)
			i.check(err)
			has, err := i.token.HasKEK(ctx, id)
			return errors.Join(err, refusedUnless(has))
		},
		"audit key": func() error {
			_, db := present()
			anchors, err := audit.NewAnchorStore(db).List(ctx, i.victim.ID)
			i.check(err)
			text, line, _ := strings.Cut(string(anchors[0].Note), "\n\n")
			signature, _ := base64.StdEncoding.DecodeString(strings.Fields(line)[2])
			return refusedUnless(bytes.HasSuffix(signature, ed25519.Sign(ed25519.NewKeyFromSeed(i.node.AuditSeed), []byte(text+"\n"))))
		},
		"earlier copies": func() error { _, err := kvread.View(ctx, i.records, token.Keys); return err },
	}
}

// filesContain reads only the beginning of large files, whose rest is preallocated.
func (i *intruder) filesContain(dir string, text []byte) (isFound bool) {
	_ = filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error { // a running node deletes files
		if file, err := os.Open(path); err == nil {
			defer file.Close()
			data, _ := io.ReadAll(io.LimitReader(file, 16<<20))
			isFound = isFound || bytes.Contains(data, text)
		}
		return nil
	})
	return isFound
}

// askPeer asks a member for its term, on the port for nodes.
func (i *intruder) askPeer(n *testcluster.Node, own *tls.Certificate) error {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	i.check(err)
	network, err := transport.New(listener, (&net.Dialer{}).DialContext, transport.TLS{
		Certificate: func() *tls.Certificate { return own }, Roots: func() *x509.CertPool { return i.RootCAs(i.t) },
	}, slog.New(slog.DiscardHandler))
	i.check(err)
	defer network.Close()
	conn, err := network.Dial(i.t.Context(), n.ID, n.Peer, transport.Forward)
	if err != nil {
		return err
	}
	defer conn.Close()
	_, _ = conn.Write([]byte{0, 0, 0, 9, 3, 0, 0, 0, 0, 0, 0, 0, 1})
	_, err = conn.Read(make([]byte, 1))
	return err
}

// actAsOperator forges the first operator's token for a DPoP key of its own, and uses it without a certificate.
func (i *intruder) actAsOperator(n *testcluster.Node) error {
	encode := base64.RawURLEncoding.EncodeToString
	key, _ := testnode.NewCSR(i.t)
	thumbprint, err := (&jose.JSONWebKey{Key: key.Public()}).Thumbprint(crypto.SHA256)
	i.check(err)
	parts := strings.Split(i.accessToken, ".")
	payload, _ := base64.RawURLEncoding.DecodeString(parts[1])
	var claims token.Claims
	i.check(json.Unmarshal(payload, &claims))
	now := time.Now().Unix()
	claims.Binding, claims.IssuedAt, claims.NotBefore, claims.Expires = token.Binding{Key: encode(thumbprint)}, now, now, now+60
	payload, err = json.Marshal(claims)
	i.check(err)
	forged := parts[0] + "." + encode(payload)
	forged += "." + encode(ed25519.Sign(ed25519.NewKeyFromSeed(keptRecord[[]struct{ Seed []byte }](i, "token")[0].Seed), []byte(forged)))

	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.ES256, Key: key}, (&jose.SignerOptions{EmbedJWK: true}).WithType("dpop+jwt"))
	i.check(err)
	url, hash := n.Endpoint()+warderv1connect.CredentialServiceGetCredentialProcedure, sha256.Sum256([]byte(forged))
	proof, err := jwt.Signed(signer).Claims(map[string]any{
		"jti": rand.Text(), "htm": "POST", "htu": url, "iat": now, "ath": encode(hash[:]),
	}).Serialize()
	i.check(err)
	request, err := http.NewRequest(http.MethodPost, url, strings.NewReader(`{"namespace":"shop","name":"db"}`))
	i.check(err)
	request.Header = http.Header{"Authorization": {"DPoP " + forged}, "Dpop": {proof}, "Content-Type": {"application/json"}}
	return acceptedStatus(i.https().Do(request))
}

// delegate forges a device's delegated token, and verifies it with a new trust file.
func (i *intruder) delegate() error {
	i.run("feed trust --namespace shop --out $DIR/trust.json")
	trust, err := feed.ParseTrust(i.read(i.path("trust.json")))
	i.check(err)
	key := i.keptKey("delegation-key", "system", "tokens")
	forged, err := feed.Token{
		ID: strings.Repeat("1", 32), Issuer: trust.Issuer, Subject: "device:shop/meter", Purpose: "telemetry", Key: key.Public(),
		Issued: time.Now(), Expires: time.Now().Add(time.Hour), Series: strings.Repeat("1", 16),
	}.JWT(key, trust.Keys[0].KeyID)
	i.check(err)
	_, err = trust.VerifyToken(forged)
	return err
}
