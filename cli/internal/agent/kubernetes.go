package agent

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"connectrpc.com/connect"
	"github.com/spf13/cobra"

	"warder/api/client"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/kubernetes"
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

If the cluster refuses a secret, or has not answered for --max-age, the command deletes the Secrets that contain it. It writes them again
when it gets the secret back. The Secrets stay when the command ends, or no longer names them.

With --watch-pods, each workload whose pods refer to a Secret is a consumer, and a rotation waits until its old pods have ended.
A pod has switched when it is ready, and its containers have started at least --margin after the change. With --restart, the command
waits for that margin, and then begins a rolling restart. Programs that read a Secret through the Kubernetes API, such as ingress
controllers, stay unseen: no rotation waits for them. Without these flags, all readers count as unknown. See docs/guides/kubernetes.md.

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
			return o.withClient(sess, func(c *session.Client) error { return keepKubernetesSecrets(c, o) })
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

// listedSecret is a Kubernetes Secret that the flags name.
type listedSecret struct {
	name  kubernetes.Name
	kind  string
	whole string              // the credential whose fields are keys, or ""
	keys  map[string]fieldRef // they replace fields of whole that have the same name
}

func (s *listedSecret) credentials() (names []string) {
	if s.whole != "" {
		names = append(names, s.whole)
	}
	for _, from := range s.keys {
		names = append(names, from.credential)
	}
	return slices.Compact(slices.Sorted(slices.Values(names)))
}

// content returns what the Secret must contain now.
func (s *listedSecret) content(w *watcher) (kubernetes.Secret, error) {
	secret := kubernetes.Secret{Name: s.name, Type: cmp.Or(s.kind, "Opaque"), Sources: strings.Join(s.credentials(), " "), Data: map[string][]byte{}}
	secret.Origins, secret.Versions = map[string]string{}, map[string]uint32{}
	for _, name := range s.credentials() {
		secret.Versions[name] = w.given[name].Version
	}
	if err := w.checkNotWithdrawn(s.credentials()); err != nil {
		return secret, err
	}
	if s.whole != "" {
		fields, err := w.fields(s.whole)
		if err != nil {
			return secret, err
		}
		for name, value := range fields {
			secret.Data[name], secret.Origins[name] = []byte(value), s.whole
		}
	}
	for key, from := range s.keys {
		value, err := w.value(from)
		if err != nil {
			return secret, err
		}
		secret.Data[key], secret.Origins[key] = []byte(value), from.credential
	}
	return secret, nil
}

// listedSecrets collects the Secrets that the flags name.
type listedSecrets struct {
	byName       map[kubernetes.Name]*listedSecret
	podNamespace string
}

func (l listedSecrets) find(flag, text string) (*listedSecret, error) {
	name, err := kubernetes.ParseName(text, l.podNamespace)
	if err != nil {
		return nil, failure.New("name the Secret as in shop/db", "%s: %w", flag, err)
	}
	if l.byName[name] == nil {
		l.byName[name] = &listedSecret{name: name, keys: map[string]fieldRef{}}
	}
	return l.byName[name], nil
}

// parse returns the Secrets in the order of their names. namespace is the default for credentials.
func (o kubernetesOptions) parse(namespace string) ([]*listedSecret, error) {
	podNamespace, _ := os.ReadFile(filepath.Join(o.accountDir, "namespace")) // outside a pod, each name needs a namespace
	listed := listedSecrets{map[kubernetes.Name]*listedSecret{}, strings.TrimSpace(string(podNamespace))}
	for _, text := range o.secrets {
		name, credential, _ := strings.Cut(text, "=")
		secret, err := listed.find("--secret", name)
		if err != nil {
			return nil, err
		} else if slices.Contains(strings.Split(credential, "/"), "") || secret.whole != "" {
			return nil, failure.New("write it as in --secret db=shop/db, and add other fields with --key", "--secret must name one credential for %s", secret.name)
		}
		secret.whole = fullName(credential, namespace)
	}
	for _, text := range o.keys {
		const example = "web:tls.key=shop/tls:key"
		target, from, err := parseAssignment("--key", example, text, namespace)
		if err != nil {
			return nil, err
		}
		name, key, _ := strings.Cut(target, ":")
		secret, err := listed.find("--key", name)
		if err != nil {
			return nil, err
		} else if _, isTaken := secret.keys[key]; key == "" || isTaken {
			return nil, failure.New("write it as in --key "+example, "--key must name each key of %s once", secret.name)
		}
		secret.keys[key] = from
	}
	for _, text := range o.types {
		name, kind, _ := strings.Cut(text, "=")
		secret, err := listed.find("--type", name)
		if err != nil {
			return nil, err
		} else if kind == "" || secret.kind != "" || secret.credentials() == nil {
			return nil, failure.New("write it as in --secret web=shop/tls --type web=kubernetes.io/tls", "Secret %s needs one type, and --secret or --key", secret.name)
		}
		secret.kind = kind
	}
	if len(listed.byName) == 0 {
		return nil, failure.New("add --secret or --key", "no Secret given")
	}
	return slices.SortedFunc(maps.Values(listed.byName), func(a, b *listedSecret) int { return cmp.Compare(a.name.String(), b.name.String()) }), nil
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
	var names []string
	for _, secret := range secrets {
		names = append(names, secret.credentials()...)
	}
	o.allowsRefusals = true // a credential may have been deleted while no agent ran
	o.consumer = client.ConsumerConfig{Program: "agent kubernetes", HandsOn: func(string) bool { return !o.pods.watches }}
	if o.pods.watches {
		o.consumer.Confirms, o.consumer.Destination = true, "kubernetes" // the copies tell agents apart
		logged := ""
		o.consumer.OnError = func(err error) {
			text := "rotations wait, because the cluster refuses the report of pods: " + describe(err)
			if connect.CodeOf(err) == connect.CodeInvalidArgument { // an earlier node does not know its fields
				text += "; it needs release 0.7.0"
			}
			if !isOutage(err) && text != logged {
				logged = text
				c.Notice(text)
			}
		}
	}
	w, err := newWatcher(c, o.watchOptions, names)
	if err != nil {
		return err
	}
	defer w.Close()
	keeper, ctx := kubernetesKeeper{w, api, secrets, o.recreate, o.pods, time.AfterFunc(o.refresh, w.wake)}, c.Context()
	defer keeper.nextLook.Stop()
	w.leavesValues = o.pods.watches
	if failed := keeper.update(ctx); failed > 0 && (o.once || failed == len(secrets)) {
		return failure.New("see the messages above", "%d of %d Secrets were not written", failed, len(secrets))
	} else if o.once {
		w.warnOfOnce(names)
		return nil
	}
	if err = w.run(ctx, func() { keeper.update(ctx) }); err != nil { // nothing would notice a revocation any more
		for _, secret := range secrets {
			keeper.remove(ctx, secret, err)
		}
	}
	return err
}

// kubernetesKeeper keeps Kubernetes Secrets up to date.
type kubernetesKeeper struct {
	*watcher
	api         *kubernetes.Client
	secrets     []*listedSecret
	mayRecreate bool
	pods        podOptions
	nextLook    *time.Timer // begins a round
}

// update writes or deletes each Secret as its credentials demand, and returns how many do not have their values. What fails is tried
// again at the next call.
func (k kubernetesKeeper) update(ctx context.Context) (failed int) {
	k.beginRollouts(0) // all Secrets and the report get the same versions
	var written []*listedSecret
	for _, secret := range k.secrets {
		content, err := secret.content(k.watcher)
		changed := false
		if err == nil {
			changed, err = k.api.Keep(ctx, content, k.mayRecreate)
			k.keepsUsers = k.keepsUsers || err == nil
		}
		switch {
		case changed:
			k.Noticef("wrote Secret %s", secret.name)
		case isWithdrawn(err) && k.remove(ctx, secret, err):
		case err != nil:
			k.Noticef("Secret %s is not written: %s%s", secret.name, describe(err), kubernetesAdvice(err))
		}
		if err == nil {
			written = append(written, secret)
		}
	}
	if k.pods.watches {
		k.nextLook.Reset(k.followPods(ctx, written))
	}
	return len(k.secrets) - len(written)
}

func kubernetesAdvice(err error) string {
	if foreign, ok := errors.AsType[*kubernetes.ForeignError](err); ok {
		return "; choose another name, or hand it over: " + foreign.HandOver()
	} else if errors.Is(err, kubernetes.ErrNeedsRecreation) {
		return "; --recreate does that"
	}
	return ""
}

// remove reports whether it has deleted the Secret.
func (k kubernetesKeeper) remove(ctx context.Context, secret *listedSecret, why error) bool {
	existed, err := k.api.Remove(ctx, secret.name, strings.Join(secret.credentials(), " "))
	if _, isForeign := errors.AsType[*kubernetes.ForeignError](err); existed {
		k.Noticef("deleted Secret %s: %s", secret.name, describe(why))
	} else if err != nil && !isForeign {
		k.Noticef("Secret %s may still have a secret that may no longer be used: %s", secret.name, err)
	}
	return existed
}
