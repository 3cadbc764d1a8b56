package access

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

const issuerAddHelp = `Trust the tokens of another system. A workload whose token meets all conditions gets a short-lived certificate for --identity.
You must hold all rights of that identity. The issuer is created in the identity's namespace.

Without --identity, the workloads of the issuer's namespace share it. Only administrators can add or change such an issuer.
Run "warder issuer link" for each workload. A link counts as a condition on sub.

  PRESET          --url                              NEEDS --require ON ONE OF
  kubernetes      the service account issuer         sub, /kubernetes.io/namespace
  github-actions  default: github.com                repository_id, repository_owner_id
  gitlab          default: gitlab.com                project_id, namespace_id
  aws             the account's issuer URL           sub (the role's ARN)
  google          default: accounts.google.com       sub, email,
                                                     /google/compute_engine/project_number
  azure           https://sts.windows.net/TENANT/    oid, sub
  spiffe-jwt      spiffe://TRUST-DOMAIN              sub (the SPIFFE ID)
  spiffe-x509     spiffe://TRUST-DOMAIN              sub (the SPIFFE ID)
  jwt             the claim "iss" of another issuer  any claim

github-actions and gitlab also need a branch or an environment, such as ref=refs/heads/main or environment=production. To admit all
branches and pull requests, require 'ref=refs/*' at GitHub, and 'ref_path=refs/*' at GitLab.

The preset approle is for Vault's clients at "warder agent vault". It needs only --identity, and then "warder issuer secret-id add".

The preset oidc is for people and "warder login". Register a native app at your identity provider, with the redirect address
http://127.0.0.1/callback. Give its --client-id here. With --map-group and --people-namespace, people get their groups from the
provider, and are created at their first sign-in. Such groups and people never change policies, identities or the cluster, and never
approve. So run "warder issuer link" for each administrator but one: linked operators sign in only at the provider,
unless you add --provider-only=false. See docs/guides/people.md.

Without --keys-file and --keys-url, the node finds the keys by OIDC discovery. Nodes connect to private addresses only if their
setting issuers.private_networks permits it.

When the keys change, repeat the command with the new ones and the same other flags. The issuer's sessions go on.
To change other settings, add --replace. That ends only the sessions that the new settings may not admit.`

// issuerAddOptions are the flags of "warder issuer add". Most flags set a field of settings directly.
type issuerAddOptions struct {
	settings                   warderv1.IssuerSettings
	identity, keysFile, caFile string
	conditions, groups         []string
	ttl, maxTTL                time.Duration
	singleUse, replace         bool
}

func newIssuerAddCmd(sess *session.Session) *cobra.Command {
	o := &issuerAddOptions{}
	cmd := &cobra.Command{
		Use: "add NAME", Short: "Let workloads or people sign in with the tokens of another system", Long: issuerAddHelp,
		Example: `  warder issuer add deploy --preset github-actions --identity workload:shop/deploy \
      --require repository_id=74 --require ref=refs/heads/main
  kubectl get --raw /openid/v1/jwks | warder issuer add bots --preset kubernetes \
      --identity workload:trading/bot --url https://kubernetes.default.svc.cluster.local \
      --keys-file - --require sub=system:serviceaccount:trading:bot
  warder issuer add shop/k8s --preset kubernetes --url https://oidc.example.com/cluster
  warder issuer add sso --preset oidc --url https://login.example.com --client-id warder \
      --people-namespace people --map-group payments-devs=payments/developers --ttl 2h`,
		RunE: func(cmd *cobra.Command, args []string) error { return addIssuer(sess, args[0], o) },
	}
	f := cmd.Flags()
	f.StringVar(&o.settings.Preset, "preset", "", "kind of issuer; see above")
	f.StringVar(&o.settings.Url, "url", "", `the claim "iss" of the tokens, or spiffe://TRUST-DOMAIN`)
	f.StringVar(&o.identity, "identity", "", "registered workload or device that accepted tokens sign in as")
	f.StringArrayVar(&o.conditions, "require", nil, "condition as CLAIM=VALUE; VALUE may end with *; repeat a claim to accept several values")
	f.StringVar(&o.settings.Audience, "audience", "", `the claim "aud" of the tokens (default https:// and this cluster's trust domain)`)
	f.StringVar(&o.settings.RoleId, "role-id", "", "for the preset approle: what programs send as role_id (default the issuer's name)")
	f.StringVar(&o.keysFile, "keys-file", "", "file with a JWK set or a SPIFFE bundle; - is stdin")
	f.StringVar(&o.settings.KeysUrl, "keys-url", "", "HTTPS address of a JWK set or a SPIFFE bundle endpoint")
	f.StringVar(&o.caFile, "issuer-ca", "", "file with the CA certificates of the issuer's HTTPS server (default the system's)")
	command.DurationVar(f, &o.ttl, "ttl", 0, "validity period of the certificates (default 15m for CI jobs, 1h for other workloads, 10h for people)")
	command.DurationVar(f, &o.maxTTL, "max-ttl", 0, "age up to which renewals extend a token (default --ttl)")
	f.BoolVar(&o.settings.Periodic, "periodic", false, "for the preset approle: renewals extend a token by --ttl until its secret ID expires")
	f.BoolVar(&o.settings.NoChildTokens, "no-child-tokens", false, "refuse auth/token/create, which OpenTofu calls")
	f.BoolVar(&o.singleUse, "single-use", false, "accept each token for one key only (default true for github-actions, aws, jwt and oidc)")
	f.StringVar(&o.settings.Audience, "client-id", "", "Warder's client ID at the provider")
	f.StringVar(&o.settings.AccountClaim, "account-claim", "", "claim that names an account: email, sub or oid (default email)")
	f.StringVar(&o.settings.PublicClientSecret, "public-client-secret", "", "client secret of a native app, if the provider demands one; everybody can read it")
	f.StringArrayVar(&o.groups, "map-group", nil,
		"give a group to the members of one at the provider, as THEIRS=NAMESPACE/GROUP; may be repeated")
	f.StringVar(&o.settings.GroupsClaim, "groups-claim", "", "claim that lists a person's groups (default groups)")
	f.StringArrayVar(&o.settings.Scopes, "scope", nil, "further scope to request, such as groups; may be repeated")
	f.StringVar(&o.settings.PeopleNamespace, "people-namespace", "",
		"namespace in which the first sign-in with a mapped group creates a person")
	f.BoolVar(&o.settings.ProviderOnly, "provider-only", false,
		"linked operators sign in only here, and lose their certificates (default true for a new oidc issuer)")
	f.BoolVar(&o.replace, "replace", false, "if the issuer exists, replace all its settings")
	session.AddStopProgramsFlag(cmd, new(bool))
	command.GroupFlags(cmd, "people",
		"client-id account-claim public-client-secret map-group groups-claim scope people-namespace provider-only")
	command.GroupFlags(cmd, "the issuer's keys", "keys-file keys-url issuer-ca")
	command.GroupFlags(cmd, "tokens of warder agent vault", "max-ttl periodic no-child-tokens")
	command.GroupFlags(cmd, "workloads", "identity require audience role-id")
	command.CompleteFlagValues(cmd, "preset",
		"kubernetes", "github-actions", "gitlab", "aws", "google", "azure", "spiffe-jwt", "spiffe-x509", "jwt", "approle", "oidc")
	cmd.MarkFlagsMutuallyExclusive("audience", "client-id")
	return command.Require(cmd, "preset")
}

func addIssuer(sess *session.Session, name string, o *issuerAddOptions) (err error) {
	o.settings.Ttl, o.settings.MaxTtl = optionalDuration(o.ttl), optionalDuration(o.maxTTL)
	if sess.Cmd.Flags().Changed("single-use") {
		o.settings.SingleUse = &o.singleUse
	}
	if o.settings.Conditions, err = parseConditions(o.conditions); err != nil {
		return err
	}
	if o.settings.Groups, err = parseGroupMappings(o.groups); err != nil {
		return err
	}
	if o.settings.Keys, err = readOptionalFile(sess, "--keys-file", o.keysFile, 32<<10); err != nil {
		return err
	}
	if o.settings.CaCertificatePem, err = readOptionalFile(sess, "--issuer-ca", o.caFile, 8<<10); err != nil {
		return err
	}
	return sess.WithClient(func(c *session.Client) error {
		if o.identity != "" {
			if o.settings.Identity, err = input.ParsePrincipal(o.identity, c.Settings.Namespace); err != nil {
				return err
			}
		}
		request := &warderv1.AddIssuerRequest{Settings: &o.settings, Replace: o.replace}
		home := cmp.Or(o.settings.GetIdentity().GetNamespace(), c.Settings.Namespace)
		if o.settings.GetPreset() == "oidc" {
			home = providerNamespace
		}
		request.Namespace, request.Name = input.SplitName(name, home)
		if o.settings.GetPreset() == "oidc" && !sess.Cmd.Flags().Changed("provider-only") {
			if o.settings.ProviderOnly, err = defaultProviderOnly(c, request); err != nil {
				return err
			}
		}
		if !c.AcceptsStops() {
			const hint = "compare the keys, and each setting that you omit, with warder issuer show; if you mean it, add --stop-programs"
			if err := c.CheckUsersGoOnWith(c.Context(), request, hint); err != nil {
				return err
			}
		}
		var reply *warderv1.AddIssuerResponse
		err := c.WithProgress(func(report output.ReportFunc) (err error) {
			report(&warderv1.Progress{Step: "the node is reading the issuer's keys"})
			reply, err = c.Issuers.AddIssuer(c.Context(), request)
			return err
		})
		err = failure.WithHint(err, client.ErrNotFound, "register the identity first: warder identity create "+o.identity)
		return c.ShowResponse(reply, failure.WithHint(err, client.ErrInvalidArgument, "see warder issuer add --help"), func(t *output.Table) { addIssuerRows(t, reply.GetIssuer()) })
	})
}

// defaultProviderOnly returns true for a new issuer, and the stored setting for one that exists.
func defaultProviderOnly(c *session.Client, request *warderv1.AddIssuerRequest) (bool, error) {
	question := &warderv1.GetIssuerRequest{Namespace: request.GetNamespace(), Name: request.GetName()}
	stored, err := c.Issuers.GetIssuer(client.Linearizable(c.Context()), question)
	switch {
	case err == nil:
		return stored.GetIssuer().GetSettings().GetProviderOnly(), nil
	case errors.Is(err, client.ErrNotFound), !request.GetReplace(): // without replace, a node refuses to change the setting
		return true, nil
	}
	return false, failure.WithHint(err, client.ErrPermissionDenied,
		"you may not read the stored setting, so add --provider-only=true or =false")
}

// readOptionalFile returns the text of a file, or "" if path is empty.
// It refuses an empty file, because the node would treat the setting as not given.
func readOptionalFile(sess *session.Session, flag, path string, limit int) (string, error) {
	if path == "" {
		return "", nil
	}
	text, err := sess.ReadLongText(flag, path, limit)
	if err == nil && len(text) == 0 {
		return "", failure.New("check the input", "%s is empty", flag)
	}
	return string(text), err
}

// parseConditions parses texts such as ref=refs/heads/main. Values of the same claim become one condition.
func parseConditions(texts []string) (conditions []*warderv1.ClaimCondition, err error) {
	for _, text := range texts {
		claim, value, found := strings.Cut(text, "=")
		if !found {
			return nil, failure.New("write it as CLAIM=VALUE, for example ref=refs/heads/main", "--require %q has no value", text)
		}
		if at := slices.IndexFunc(conditions, func(c *warderv1.ClaimCondition) bool { return c.GetClaim() == claim }); at >= 0 {
			conditions[at].Values = append(conditions[at].Values, value)
		} else {
			conditions = append(conditions, &warderv1.ClaimCondition{Claim: claim, Values: []string{value}})
		}
	}
	return conditions, nil
}

// parseGroupMappings parses texts such as devs=shop/developers. The provider's name can contain =, as those from LDAP do.
func parseGroupMappings(texts []string) (mappings []*warderv1.GroupMapping, _ error) {
	for _, text := range texts {
		before, after, ok := strings.CutLast(text, "=")
		if !ok {
			return nil, failure.New("write it as THEIRS=NAMESPACE/GROUP, for example devs=shop/developers", "--map-group %q has no =", text)
		}
		mappings = append(mappings, &warderv1.GroupMapping{From: before, To: after})
	}
	return mappings, nil
}
