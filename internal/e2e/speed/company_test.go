//go:build e2e

package speed_test

import (
	"crypto/tls"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/rawhttp"
	"warder/internal/testkit/testcluster"
)

// The size of a service. Each has one policy.
const (
	secretsPerService   = 50
	workloadsPerService = 5
)

// mainNamespace has half of a company's services. Each team's namespace has five of the others.
const mainNamespace = "shop"

// company is one node with the secrets, workloads and policies of many services, and with the audit records of their use.
type company struct {
	*server
	cluster  *testcluster.Cluster
	services []*service
	random   *rand.Rand
	folder   string // for "warder apply"
}

type service struct {
	namespace, name string
	secrets         []string
	certificate     *tls.Certificate // of its first workload
}

func (s *service) secret(number int) string { return s.namespace + "/" + s.secrets[number] }

var words = strings.Fields(`account archive billing cache cart catalog checkout customer delivery edge export fraud gateway index
	invoice ledger login mail media metrics order partner payment price queue refund report search session stock tax ticket`)

func (c *company) word() string { return words[c.random.IntN(len(words))] }

// newCompany starts a node with secrets and workloads. Its policies are only in its folder.
func newCompany(t *testing.T, services int) *company {
	c := &company{cluster: newCluster(t, 1, ""), random: rand.New(rand.NewPCG(rand.Uint64(), 0)), folder: t.TempDir()}
	c.server = nodeServer(c.cluster.Nodes[0])
	for i := range services {
		s := &service{namespace: mainNamespace, name: fmt.Sprintf("%s-%s-%d", c.word(), c.word(), i)}
		if i%2 == 1 {
			s.namespace = fmt.Sprint("team-", i/10)
		}
		for k := range secretsPerService {
			s.secrets = append(s.secrets, fmt.Sprintf("%s-%s-%d", s.name, c.word(), k))
		}
		c.services = append(c.services, s)
		c.writeFile(t, filepath.Join(s.namespace, "policies", s.name+".cedar"), s.policy(i/2))
	}
	c.eachService(t, func(s *service) error { return c.storeSecrets(t, s) })
	c.createWorkloads(t)
	return c
}

func (c *company) writeFile(t testing.TB, name, text string) {
	path := filepath.Join(c.folder, name)
	expectNoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
	expectNoError(t, os.WriteFile(path, []byte(text), 0o600))
}

func (c *company) eachService(t testing.TB, do func(*service) error) {
	var group errgroup.Group
	group.SetLimit(32)
	for _, s := range c.services {
		group.Go(func() error { return do(s) })
	}
	expectNoError(t, group.Wait())
}

// policy lets the service's workloads read its secrets, in one of three styles.
func (s *service) policy(style int) string {
	who := fmt.Sprintf("principal in Group::%q", s.namespace+"/"+s.name)
	text := fmt.Sprintf(`permit (%s, action == Action::"token.issue", resource);`+"\n", who)
	reads := `action in [Action::"credential.read", Action::"credential.reveal"]`
	text += fmt.Sprintf(`permit (%s, %s, resource is Credential) when { resource.name like "%s-*" };`+"\n", who, reads, s.name)
	switch style % 3 {
	case 1:
		text += fmt.Sprintf(`permit (%s, action == Action::"credential.rotate", resource == Credential::%q);`+"\n", who, s.secret(0))
	case 2:
		text += fmt.Sprintf(`forbid (%s, action == Action::"credential.delete", resource in Namespace::%q);`+"\n", who, s.namespace)
	}
	return text
}

// storeSecrets leaves a fifth of the secrets in their grace period.
func (c *company) storeSecrets(t testing.TB, s *service) error {
	for i, name := range s.secrets {
		request := &warderv1.PutCredentialRequest{Namespace: s.namespace, Name: name, Profile: "static", Fields: secretField}
		request.Metadata = &warderv1.SecretMetadata{Owner: new("team " + s.name), Description: new("for " + name)}
		_, err := c.cluster.Client.Credentials.PutCredential(t.Context(), request)
		if err == nil && i%5 == 0 {
			err = c.rotate(t, s.secret(i))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (c *company) rotate(t testing.TB, secret string) error {
	namespace, name, _ := strings.Cut(secret, "/")
	request := &warderv1.RotateCredentialRequest{Namespace: namespace, Name: name, Fields: secretField}
	_, err := c.cluster.Client.Credentials.RotateCredential(t.Context(), request)
	return err
}

// createWorkloads needs several operators, because a node accepts 200 new identities per second from each.
func (c *company) createWorkloads(t *testing.T) {
	var operators []*client.Client
	for i := range 1 + len(c.services)*workloadsPerService/300 {
		dir := filepath.Join(c.cluster.Dir, fmt.Sprint("operator-", i))
		c.cluster.Run(t, "identity", "create", fmt.Sprint("operator:system/filler-", i), "--group", "admins", "--out", dir)
		operators = append(operators, c.cluster.DialAs(t, loadCertificate(t, dir), c.node))
	}
	c.eachService(t, func(s *service) error {
		for i := range workloadsPerService {
			key, csr, err := testcluster.NewKey()
			if err != nil {
				return err
			}
			created, err := operators[rand.N(len(operators))].Identities.CreateIdentity(t.Context(), &warderv1.CreateIdentityRequest{
				Principal: workloadNamed(s.namespace, fmt.Sprint(s.name, "-", i)), Groups: []string{s.name}, Csr: csr,
				Ttl: &durationpb.Duration{Seconds: 30 * 24 * 60 * 60},
			})
			if err == nil && i == 0 {
				s.certificate, err = testcluster.ParseCertificate(key, created.GetCertificate().GetChainPem())
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// use lets each service read all its secrets once, and the first one again and again. It needs the policies.
func (c *company) use(t *testing.T) {
	const repeatedReads = 150
	c.eachService(t, func(s *service) error {
		conn := dial(t, c.server, s.certificate, 1)[0]
		defer conn.Close()
		token := c.cluster.IssueToken(t, s.certificate, testcluster.Grant("credential.reveal", "credential", s.namespace, s.secrets[0]))
		for _, name := range s.secrets {
			request := string(rawhttp.Post(readSecret.path, "", fmt.Sprintf(`{"namespace":%q,"name":%q}`, s.namespace, name)))
			conn.Request = []byte(strings.Replace(request, "\r\n", "\r\nWarder-Inline-Token: true\r\n", 1))
			if err := send(conn); err != nil {
				return err
			}
		}
		conn.Request = rawhttp.Post(readSecret.path, token.GetToken(), fmt.Sprintf(`{"namespace":%q,"name":%q}`, s.namespace, s.secrets[0]))
		for range repeatedReads {
			if err := send(conn); err != nil {
				return err
			}
		}
		return nil
	})
	awaitStoredReads(t, c.cluster, mainNamespace, c.services[0].secrets[0])
}
