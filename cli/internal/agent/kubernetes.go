package agent

import (
	"cmp"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"warder/cli/agent/delivery"
	"warder/cli/agent/kubernetes"
	"warder/cli/agent/kubesecret"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/session"
)

// kubernetesOptions are the flags of "warder agent kubernetes".
type kubernetesOptions struct {
	watchOptions
	pods                 podOptions
	secrets, keys, types []string
	server, accountDir   string
	recreate, once       bool
}

func newAgentKubernetesCmd(sess *session.Session) *cobra.Command {
	var o kubernetesOptions
	cmd := &cobra.Command{
		Use:   "kubernetes",
		Short: "Keep secrets as Kubernetes Secrets",
		Long: `Write secrets to Kubernetes Secrets, and keep them up to date. A SECRET is NAMESPACE/NAME, or a name in the pod's namespace.

The command marks each Secret that it creates with your identity. It never changes or deletes a Secret without that mark.

If the cluster refuses a secret, the command deletes the Secrets that contain it. It writes them again when it gets the secret back.
The Secrets stay during an outage, up to any --max-age. They also stay when the command ends, or no longer names them.

With --watch-pods, each workload whose pods refer to a Secret is a consumer, and a rotation waits until its old pods have ended.
A pod has switched when it is ready, and its containers have started at least --margin after the change. With --restart, the command
waits for that margin, and then restarts the workloads one at a time. With either flag, the Secret returns to its last good values
if a workload fails with new ones.

Programs that read a Secret through the Kubernetes API, such as ingress controllers, stay unseen: no rotation waits for them.
Without these flags, all readers count as unknown. See docs/guides/kubernetes.md.

In a pod, the command uses the pod's service account. Elsewhere, run "kubectl proxy", and give its address to --server.`,
		Example: `  warder agent kubernetes --secret db=shop/db --restart
  warder agent kubernetes --key pull:.dockerconfigjson=shop/registry:config \
      --type pull=kubernetes.io/dockerconfigjson
  warder agent kubernetes --server http://127.0.0.1:8001 --secret shop/db=shop/db --once`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			o.pods.watches = o.pods.watches || o.pods.restarts
			if err := o.checkPodFlags(cmd); err != nil {
				return err
			}
			lockStderr(sess)
			defer ignoreHangups(sess)()
			return o.withClient(sess, !o.once, func(c *session.Client) error { return keepKubernetesSecrets(c, o) })
		},
	}
	f := cmd.Flags()
	f.StringArrayVar(&o.secrets, "secret", nil, "Secret with all fields of a credential, as `SECRET=CREDENTIAL`; may be repeated")
	f.StringArrayVar(&o.keys, "key", nil, "one key of a Secret, as `SECRET:KEY=CREDENTIAL:FIELD`; may be repeated")
	f.StringArrayVar(&o.types, "type", nil, "type of a Secret, as `SECRET=TYPE` (default: Opaque); may be repeated")
	command.NotList(cmd, "secret", "key", "type")
	f.BoolVar(&o.recreate, "recreate", false, "delete and create a Secret that is immutable or has another type, when it must change")
	f.StringVar(&o.server, "server", "", "`URL` of the API server (default: that of the pod)")
	f.StringVar(&o.accountDir, "service-account", kubernetes.AccountDir, "`directory` with the files token, ca.crt and namespace")
	f.BoolVar(&o.once, "once", false, "write the Secrets and exit")
	o.addFlags(cmd)
	o.pods.addFlags(cmd)
	return cmd
}

// listedSecrets collects the Secrets that the flags name.
type listedSecrets struct {
	byName       map[kubernetes.Name]*kubesecret.Secret
	podNamespace string
}

func (l listedSecrets) find(flag, text string) (*kubesecret.Secret, error) {
	name, err := kubernetes.ParseName(text, l.podNamespace)
	if err != nil {
		return nil, failure.New("name the Secret as in shop/db", "%s: %w", flag, err)
	}
	if l.byName[name] == nil {
		l.byName[name] = &kubesecret.Secret{Name: name, Keys: map[string]delivery.Field{}}
	}
	return l.byName[name], nil
}

// parse returns the Secrets in the order of their names. namespace is the default for credentials.
func (o kubernetesOptions) parse(namespace string) ([]*kubesecret.Secret, error) {
	podNamespace, _ := os.ReadFile(filepath.Join(o.accountDir, "namespace")) // outside a pod, each name needs a namespace
	listed := listedSecrets{map[kubernetes.Name]*kubesecret.Secret{}, strings.TrimSpace(string(podNamespace))}
	for _, text := range o.secrets {
		name, credential, _ := strings.Cut(text, "=")
		secret, err := listed.find("--secret", name)
		if err != nil {
			return nil, err
		} else if slices.Contains(strings.Split(credential, "/"), "") || secret.Whole != "" {
			return nil, failure.New("write it as in --secret db=shop/db, and add other fields with --key",
				"--secret must name one credential for %s", secret.Name)
		}
		secret.Whole = delivery.FullName(credential, namespace)
	}
	for _, text := range o.keys {
		const example = "web:tls.key=shop/tls:key"
		target, from, err := delivery.ParseAssignment("--key", example, text, namespace)
		if err != nil {
			return nil, err
		}
		name, key, _ := strings.Cut(target, ":")
		secret, err := listed.find("--key", name)
		if err != nil {
			return nil, err
		} else if _, isTaken := secret.Keys[key]; key == "" || isTaken {
			return nil, failure.New("write it as in --key "+example, "--key must name each key of %s once", secret.Name)
		}
		secret.Keys[key] = from
	}
	for _, text := range o.types {
		name, kind, _ := strings.Cut(text, "=")
		secret, err := listed.find("--type", name)
		if err != nil {
			return nil, err
		} else if kind == "" || secret.Type != "" || secret.Credentials() == nil {
			return nil, failure.New("write it as in --secret web=shop/tls --type web=kubernetes.io/tls",
				"Secret %s needs one type, and --secret or --key", secret.Name)
		}
		secret.Type = kind
	}
	if len(listed.byName) == 0 {
		return nil, failure.New("add --secret or --key", "no Secret given")
	}
	byName := func(a, b *kubesecret.Secret) int { return cmp.Compare(a.Name.String(), b.Name.String()) }
	return slices.SortedFunc(maps.Values(listed.byName), byName), nil
}

// connect returns a client that marks Secrets with the caller's identity.
func (o kubernetesOptions) connect(c *session.Client) (*kubernetes.Client, error) {
	const hint = `outside a pod, run "kubectl proxy" and add --server http://127.0.0.1:8001`
	if host := c.Getenv("KUBERNETES_SERVICE_HOST"); o.server == "" && host != "" {
		o.server = "https://" + net.JoinHostPort(host, cmp.Or(c.Getenv("KUBERNETES_SERVICE_PORT"), "443"))
	}
	if o.server == "" {
		return nil, failure.New(hint, "the API server of Kubernetes is unknown")
	}
	own, err := c.OwnCertificate(c.Settings)
	if err != nil {
		return nil, err
	} else if len(own.URIs) != 1 {
		return nil, failure.New("choose the context file of a workload: --context FILE", "the certificate does not name one identity")
	}
	api, err := kubernetes.NewClient(c.Env.Network, o.server, o.accountDir, own.URIs[0].String())
	if err != nil {
		return nil, failure.New(hint, "--server: %w", err)
	}
	return api, nil
}

func keepKubernetesSecrets(c *session.Client, o kubernetesOptions) error {
	secrets, err := o.parse(c.Settings.Namespace)
	if err != nil {
		return err
	}
	api, err := o.connect(c)
	if err != nil {
		return err
	}
	return o.runAgent(c, func(source delivery.Config) error {
		return kubesecret.Run(c.Context(), kubesecret.Config{
			Source: source, API: api, Secrets: secrets, MayRecreate: o.recreate, Once: o.once,
			WatchesPods: o.pods.watches, Restarts: o.pods.restarts, Margin: o.pods.margin,
		})
	})
}
