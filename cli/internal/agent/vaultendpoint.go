package agent

import (
	"context"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"warder/cli/agent/vaultendpoint"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/session"
	"warder/cli/internal/settings"
)

// endpointOptions are the flags of "warder agent vault".
type endpointOptions struct {
	config                          vaultendpoint.Config
	engines                         engineOptions
	logins, anyRoleLogins, networks []string
	defaultRoles, roles             []string
	tlsContext, auditLog            string
}

func newAgentVaultCmd(sess *session.Session) *cobra.Command {
	var o endpointOptions
	cmd := &cobra.Command{
		Use:   "vault",
		Short: "Serve Vault's API on the network, where each program logs in as itself",
		Long: `Serve Vault's API to many programs. Each logs in with Kubernetes, a JWT or an AppRole, and policies and the audit log see its
workload. The endpoint needs a workload of its own, without any permit. Its replicas share that workload, and accept each other's tokens.
Whoever controls the endpoint can act as every program that logs in there.

--vault-auth MOUNT=NAMESPACE serves that namespace's AppRoles and issuers: a login's role names the issuer. MOUNT=NAMESPACE/ISSUER serves
one issuer, and the role names it or the linked workload. --vault-auth-any-role does the same, and ignores the role.
Repeat a mount to serve several namespaces or issuers there; a login tries them in turn.

The endpoint serves KV reads and writes, transit, and database users. It keeps no value, so clients get status 503 during an outage.
Beyond a loopback address, it needs TLS. See docs/guides/serve-vault.md.

--check serves nothing, and changes nothing. It judges the requests of roles in Vault's audit log by their paths and operations, and
exits with 2 if one would fail. Run it as an administrator, with the other flags of your endpoint.`,
		Example: `  warder agent vault --listen :8200 --tls-cert tls.crt --tls-key tls.key \
      --vault-auth approle=shop --vault-auth kubernetes=shop/k8s --vault-path secret/=shop`,
		RunE: sess.Call(func(c *session.Client) error {
			if err := o.parse(c); err != nil {
				return err
			}
			if o.auditLog != "" {
				return checkAuditLog(c, o.config, o.auditLog)
			}
			lockStderr(sess)
			defer ignoreHangups(sess)()
			cluster, err := dialLasting(c)
			if err != nil {
				return err
			}
			defer cluster.Close()
			o.config.Host, o.config.Cluster = c.Host(), cluster
			return vaultendpoint.Run(c.Context(), o.config)
		}),
	}
	f := cmd.Flags()
	f.StringVar(&o.config.Address, "listen", "127.0.0.1:8200", "`address` for Vault's clients")
	f.StringVar(&o.config.Certificate, "tls-cert", "", "PEM `file` with the server's certificate and chain; read again when it changes")
	f.StringVar(&o.config.Key, "tls-key", "", "PEM `file` with its key")
	f.StringVar(&o.tlsContext, "tls-context", "", "context `file` of an enrolled server, whose certificate the endpoint serves and renews")
	f.StringSliceVar(&o.networks, "proxy-from", nil, "`network` of load balancers, which must send the PROXY protocol; may be repeated")
	f.StringVar(&o.config.MetricsAddress, "metrics-listen", "", "`address` for /metrics, /healthz and /readyz, without TLS")
	command.DurationVar(f, &o.config.Drain, "drain", 5*time.Second, "how long to go on serving after a signal, while health checks fail")
	f.StringArrayVar(&o.logins, "vault-auth", nil, "auth mount, as `MOUNT=NAMESPACE` or MOUNT=NAMESPACE/ISSUER; may be repeated")
	f.StringArrayVar(&o.anyRoleLogins, "vault-auth-any-role", nil,
		"auth mount that ignores the role, as `MOUNT=NAMESPACE/ISSUER`; may be repeated")
	f.StringArrayVar(&o.defaultRoles, "vault-default-role", nil, "role of a login that names none, as `MOUNT=ROLE`; may be repeated")
	f.StringArrayVar(&o.roles, "vault-role", nil, "role that has another name in Warder, as `MOUNT/ROLE=NAME`; may be repeated")
	command.NotList(cmd, "vault-role")
	f.StringVar(&o.auditLog, "check", "", "only say which requests in this audit log of Vault would fail; a `file`, or - for stdin")
	o.engines.addFlags(cmd)
	command.NotList(cmd, "vault-auth", "vault-auth-any-role", "vault-default-role")
	cmd.MarkFlagsRequiredTogether("tls-cert", "tls-key")
	cmd.MarkFlagsMutuallyExclusive("tls-cert", "tls-context")
	command.GroupFlags(cmd, "the network", "listen tls-cert tls-key tls-context proxy-from metrics-listen drain")
	command.GroupFlags(cmd, "Vault's mounts",
		"vault-auth vault-auth-any-role vault-role vault-default-role vault-namespace vault-path vault-mount vault-key vault-signing-key "+
			"vault-database vault-pki vault-pki-role")
	return cmd
}

func (o *endpointOptions) parse(c *session.Client) (err error) {
	if len(o.logins)+len(o.anyRoleLogins) == 0 || !o.engines.isUsed() {
		return failure.New("add them, as in --vault-auth approle=shop --vault-path secret/=shop",
			"the endpoint needs --vault-auth, and a flag such as --vault-path")
	}
	if o.config.Engines, _, err = o.engines.parse(c.Settings.Namespace); err != nil {
		return err
	}
	o.config.Logins = map[string]vaultendpoint.AuthMount{}
	if err := o.addLogins("--vault-auth", o.logins, false); err != nil {
		return err
	}
	if err := o.addLogins("--vault-auth-any-role", o.anyRoleLogins, true); err != nil {
		return err
	}
	if err := o.addRoles(); err != nil {
		return err
	}
	if err := o.addDefaultRoles(); err != nil {
		return err
	}
	for _, text := range o.networks {
		network, err := parseNetwork(text)
		if err != nil {
			return failure.New("write it as 10.0.3.0/24, or as one address", "invalid --proxy-from %q", text)
		}
		o.config.Balancers = append(o.config.Balancers, network)
	}
	return o.readTLSContext(c.Session)
}

// cutAuthMount splits MOUNT=VALUE. The mount may be written as auth/MOUNT/.
func cutAuthMount(text string) (path, value string) {
	path, value = cutAtLastEquals(text)
	return strings.TrimSuffix(strings.TrimPrefix(path, "auth/"), "/"), value
}

func (o *endpointOptions) addLogins(flag string, values []string, ignoresRole bool) error {
	for _, text := range values {
		path, value := cutAuthMount(text)
		namespace, issuer, hasIssuer := strings.Cut(value, "/")
		mount := o.config.Logins[path]
		isRepeated := slices.ContainsFunc(mount.Targets, func(other vaultendpoint.LoginTarget) bool {
			return other.Namespace == namespace && other.Issuer == issuer
		})
		switch {
		case !vaultPath().MatchString(path), isRepeated, !namespaceName().MatchString(namespace):
			return failure.New("give each value once, as in "+flag+" kubernetes=shop/k8s", "invalid %s %q", flag, text)
		case (hasIssuer || ignoresRole) && !namespaceName().MatchString(issuer):
			return failure.New("name the issuer, as in "+flag+" kubernetes=shop/k8s", "invalid %s %q", flag, text)
		}
		mount.Targets = append(mount.Targets, vaultendpoint.LoginTarget{Namespace: namespace, Issuer: issuer, IgnoresRole: ignoresRole})
		o.config.Logins[path] = mount
	}
	return nil
}

func (o *endpointOptions) addRoles() error {
	for _, text := range o.roles {
		inVault, name := cutAuthMount(text)
		path, role, _ := strings.CutLast(inVault, "/")
		role = strings.ToLower(role)
		mount, isKnown := o.config.Logins[path]
		if !isKnown || mount.Roles[role] != "" || !namespaceName().MatchString(name) {
			return failure.New("name each role of a mount of --vault-auth once, as in --vault-role jwt/my_app=my-app",
				"invalid --vault-role %q", text)
		}
		if mount.Roles == nil {
			mount.Roles = map[string]string{}
		}
		mount.Roles[role] = name
		o.config.Logins[path] = mount
	}
	return nil
}

func (o *endpointOptions) addDefaultRoles() error {
	for _, text := range o.defaultRoles {
		path, role := cutAuthMount(text)
		mount, isKnown := o.config.Logins[path]
		if !isKnown || mount.DefaultRole != "" || !namespaceName().MatchString(role) {
			return failure.New("name a mount of --vault-auth once, as in --vault-default-role jwt=ci", "invalid --vault-default-role %q", text)
		}
		mount.DefaultRole = role
		o.config.Logins[path] = mount
	}
	return nil
}

func parseNetwork(text string) (netip.Prefix, error) {
	if address, err := netip.ParseAddr(text); err == nil {
		return address.Prefix(address.BitLen())
	}
	return netip.ParsePrefix(text)
}

// readTLSContext takes the certificate of an enrolled server, and renews it as that server would.
func (o *endpointOptions) readTLSContext(sess *session.Session) error {
	if o.tlsContext == "" {
		return nil
	}
	server, err := settings.Read(o.tlsContext)
	if err != nil {
		return err
	}
	o.config.Certificate, o.config.Key = server.Certificate, server.Key
	o.config.RenewCertificate = func(ctx context.Context) error { return sess.KeepRenewingAfterExpiry(ctx, server) }
	return nil
}
