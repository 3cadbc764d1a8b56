package vaultendpoint

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"

	warderv1 "warder/api/warder/v1"
	"warder/cli/agent/vaultaudit"
)

// maxCause is the length of a cause in bytes.
const maxCause = 400

// replayer sends the requests of Vault's audit log to an endpoint's own routes, one at a time.
type replayer struct {
	endpoint *endpoint
	node     *simulatedNode
	logins   *vaultaudit.Recent[*replayedLogin]
}

// replayedLogin is the result of a role's login.
type replayedLogin struct {
	verdict
	// token is empty if the role has no workload. An AppRole without a secret ID has one, so that the report shows what else fails.
	token   string
	session session
}

func newReplayer(ctx context.Context, config Config) (*replayer, error) {
	node := newSimulatedNode(ctx, config.Cluster.Client)
	simulated := *config.Cluster
	simulated.Config.Simulate = node.answer
	config.Cluster, config.Certificate = &simulated, ""
	e, err := newEndpoint(config)
	if err != nil {
		return nil, err
	}
	return &replayer{e, node, vaultaudit.NewRecent[*replayedLogin](maxCheckedRoles)}, e.auth.refreshKey(ctx)
}

// replay returns an error only if the cluster cannot say what would happen. isWritten means that an earlier request of the log has
// created the request's secret.
func (r *replayer) replay(ctx context.Context, request vaultaudit.Request, isWritten bool) (verdict, error) {
	login, err := r.logIn(ctx, request)
	if err != nil {
		return verdict{}, err
	}
	isPlainLogin := request.IsLogin && !request.IsWrapped
	if isPlainLogin || login.token == "" {
		return login.verdict, nil
	}
	token := login.token
	if request.IsByChild {
		r.node.begin(login.session, false)
		creation := vaultaudit.Request{Operation: "update", Path: "auth/token/create", Namespace: request.Namespace}
		token = cmp.Or(r.send(ctx, creation, token, nil).Auth.Token, token) // the log's own creation shows a refusal
	}
	var verdicts []verdict
	for _, body := range sampleBodies(request, r.endpoint.Engines) {
		r.node.begin(login.session, isWritten)
		r.node.isCreation = request.Operation == "create"
		reply := r.send(ctx, request, token, body)
		if r.node.failure != nil {
			return verdict{}, r.node.failure
		}
		found := r.node.conclude(request, reply)
		if found.Outcome == Works {
			return found, nil
		}
		verdicts = append(verdicts, found)
	}
	for _, found := range verdicts { // a body that has reached the node says more than one that has not
		if found.Outcome != NoRoute {
			return found, nil
		}
	}
	return verdicts[0], nil
}

func (r *replayer) logIn(ctx context.Context, request vaultaudit.Request) (*replayedLogin, error) {
	role, key := request.Role, fmt.Sprint(request.Role, request.Namespace)
	if login, isKnown := r.logins.Get(key); isKnown {
		return login, nil
	}
	if role.HasLastingToken {
		const cause = "the role cannot log in: its pod's token comes from a Secret, and never expires"
		return &replayedLogin{Outcome: Denied, Cause: cause, Step: "let the pod use its default token, or a projected one"}, nil
	}
	if namespaces, err := r.namespacesOf(role); err != nil || len(namespaces) > 1 {
		cause := "the role has an issuer in each of " + strings.Join(namespaces, ", ") + ", and a login takes the first that accepts it"
		return &replayedLogin{Outcome: Denied, Cause: cause, Step: "keep one, and share the secrets with warder secret allow"}, err
	}
	body := map[string]any{"role": role.Name, "jwt": "unknown"}
	if role.IsAppRole { // the log has only a hash of the role ID, so the simulated node takes the issuer's name for it
		body = map[string]any{"role_id": r.endpoint.Logins[role.Mount].rename(role.Name), "secret_id": "unknown"}
	}
	r.endpoint.auth.failures = failures{} // refused logins must not slow the next ones down
	r.node.begin(session{role: role}, false)
	sent := vaultaudit.Request{Operation: "update", Path: "auth/" + role.Mount + "/login", Namespace: request.Namespace}
	reply := r.send(ctx, sent, "", body)
	if r.node.failure != nil {
		return nil, r.node.failure
	}
	login := &replayedLogin{verdict: r.node.refusal, token: reply.Auth.Token, session: r.node.session}
	if login.Outcome == "" && login.token == "" {
		login.verdict = verdict{NoRoute, reply.cause(), "add --vault-auth " + role.Mount + "=NAMESPACE, if Warder has the mount's method"}
	}
	login.Outcome = cmp.Or(login.Outcome, Works)
	r.logins.Put(key, login)
	return login, nil
}

// namespacesOf returns the namespaces of a role's mount that have an issuer with its name.
func (r *replayer) namespacesOf(role vaultaudit.Role) (namespaces []string, _ error) {
	mount := r.endpoint.Logins[role.Mount]
	r.node.begin(session{role: role}, false)
	for _, target := range mount.Targets {
		name := mount.rename(role.Name)
		issuer, err := r.node.findIssuer(&warderv1.SignInThroughEndpointRequest{Namespace: target.Namespace, Issuer: name, RoleId: name})
		if err != nil {
			return nil, r.node.fail(err)
		}
		if issuer != nil && target.Issuer == "" {
			namespaces = append(namespaces, target.Namespace)
		}
	}
	return namespaces, nil
}

// reply is the endpoint's response. It implements http.ResponseWriter.
type reply struct {
	Errors []string
	Auth   struct {
		Token string `json:"client_token"`
	}

	status int
	body   bytes.Buffer
}

func (*reply) Header() http.Header              { return http.Header{} }
func (r *reply) WriteHeader(status int)         { r.status = status }
func (r *reply) Write(data []byte) (int, error) { return r.body.Write(data) }

func (r *reply) cause() string {
	return fmt.Sprintf("%.*s", maxCause, cmp.Or(strings.Join(r.Errors, "; "), fmt.Sprint("status ", r.status)))
}

var methodsOfOperations = map[string]string{
	"read": http.MethodGet, "create": http.MethodPost, "update": http.MethodPost, "header": http.MethodHead,
}

func (r *replayer) send(ctx context.Context, request vaultaudit.Request, token string, body map[string]any) *reply {
	encoded, _ := json.Marshal(body) // the samples have only texts and numbers
	ctx = context.WithValue(ctx, connKey{}, &clientConn{client: &net.TCPAddr{}})
	sent, _ := http.NewRequestWithContext(ctx, http.MethodGet, "", bytes.NewReader(encoded)) // its arguments are valid
	sent.Method = cmp.Or(methodsOfOperations[request.Operation], strings.ToUpper(request.Operation))
	sent.URL = &url.URL{Path: "/v1/" + request.Path}
	if request.Version != 0 {
		sent.URL.RawQuery = fmt.Sprint("version=", request.Version)
	}
	sent.Header.Set("X-Vault-Token", token)
	sent.Header.Set("X-Vault-Namespace", request.Namespace)
	if request.Operation == "patch" {
		sent.Header.Set("Content-Type", "application/merge-patch+json")
	}
	if request.IsWrapped {
		sent.Header.Set("X-Vault-Wrap-TTL", "60")
	}
	received := &reply{status: http.StatusOK}
	r.endpoint.routes.ServeHTTP(received, sent)
	_ = json.Unmarshal(received.body.Bytes(), received) // some responses are empty, or are not JSON
	return received
}

// conclude returns the verdict about a request, from the endpoint's response and what the node has said meanwhile.
func (n *simulatedNode) conclude(request vaultaudit.Request, received *reply) verdict {
	isAbsent := received.status == http.StatusNotFound && len(received.Errors) == 0
	switch {
	case n.isAuthorized, received.status < http.StatusMultipleChoices:
		return verdict{Outcome: Works}
	case isAbsent && !request.IsFound:
		return verdict{Outcome: Works}
	case isAbsent && n.lacksVersion:
		const step = "let the program read the current version; the import copies no earlier one"
		return verdict{Missing, fmt.Sprint("Warder lacks version ", request.Version), step}
	case isAbsent && n.wasAsked:
		return verdict{Missing, "Warder has no such secret or key", stepsForMissing[request.Engine]}
	case n.refusal.Outcome == Missing:
		return verdict{Missing, n.refusal.Cause, stepsForMissing[request.Engine]}
	case n.refusal.Outcome != "":
		return n.refusal
	case isAbsent:
		return verdict{NoRoute, "no flag maps this path", stepForRoute(request)}
	case n.wasAsked && received.status == http.StatusBadRequest && strings.Contains(request.Path, "/verify/"):
		return verdict{Outcome: Works} // the endpoint has read the key, and refuses only the sample's signature
	case received.status == http.StatusForbidden && strings.HasPrefix(request.Path, "auth/token/"):
		return verdict{Denied, received.cause(), "change the settings of the issuer " + n.session.issuer}
	case received.status == http.StatusMethodNotAllowed:
		return verdict{NoRoute, received.cause(), "change the program, or keep Vault for this request"}
	}
	return verdict{NoRoute, received.cause(), stepForRoute(request)}
}

var stepsForMissing = map[string]string{
	"kv":       "import it into the namespace that --vault-path names: warder secret import --from-vault PATH --namespace NAMESPACE",
	"transit":  "import the key with secret import --with-keys, or with warder key import",
	"database": "create it with warder database role put, under the name in --vault-database",
	"system":   "create the lease's role with warder database role put",
	"pki":      "create the profile with warder device profile put, under the name in --vault-pki-role",
}

func stepForRoute(request vaultaudit.Request) string {
	flag := map[string]string{
		"kv": "--vault-path and --vault-mount", "transit": "--vault-key or --vault-signing-key", "database": "--vault-database",
		"pki": "--vault-pki and --vault-pki-role",
	}[request.Engine]
	if flag != "" {
		return "import what Vault has there, and map it with " + flag
	}
	if strings.HasPrefix(request.Path, "sys/") {
		return "map the mount or the role that the request is about"
	}
	return "change the program, or keep Vault for this request"
}
