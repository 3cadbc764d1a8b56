package secrets

import (
	"crypto/ed25519"
	"crypto/rand"
	"errors"
	"fmt"
	"path"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/agent"
	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/certfile"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

func newSSHCmd(sess *session.Session) *cobra.Command {
	var request warderv1.SignSSHKeyRequest
	var ttl time.Duration
	var keyFile string
	cmd := &cobra.Command{
		Use:   "ssh SIGNER",
		Short: "Put a short-lived SSH certificate into your ssh-agent",
		Long: `Make a key on this machine, get a certificate for it, and give both to your ssh-agent until the certificate expires. Plain ssh then
works. A permit must name the action ssh.sign for each principal, and ssh.forward for forwarding.

The certificate cannot be revoked. It ends no later than your own certificate or sign-in.`,
		Example: "  warder ssh shop/servers --user deploy\n  warder ssh shop/servers --public-key ~/.ssh/id_ed25519_sk.pub --ttl 10m",
		RunE: sess.CallWithName(func(c *session.Client, namespace, name string) (err error) {
			if strings.ContainsAny(name, "@.") {
				return failure.New("run warder ssh SIGNER --user ACCOUNT, and then ssh "+name, "this command wants a signer, such as shop/servers, and no host")
			}
			request.Namespace, request.Name, request.Ttl = namespace, name, durationpb.New(ttl)
			request.Principals = input.Unique(request.GetPrincipals())
			if !c.Cmd.Flags().Changed("user") {
				own, err := c.OwnCertificate(c.Settings)
				if err != nil {
					return err
				}
				request.Principals = []string{path.Base(certfile.Principal(own))}
			}
			var reply *warderv1.SignSSHKeyResponse
			place := "ssh-agent"
			if keyFile == "" {
				reply, err = certifyIntoAgent(c, &request)
			} else {
				place = strings.TrimSuffix(keyFile, ".pub") + "-cert.pub" // where ssh looks for it
				reply, err = certifyKeyFile(c, &request, keyFile, place)
			}
			err = failure.WithHint(err, client.ErrPermissionDenied, fmt.Sprintf(
				"check --user (%s) and --ttl (%s): a permit must name the action ssh.sign for them, and ssh.forward for forwarding",
				strings.Join(request.GetPrincipals(), ", "), output.Duration(ttl)))
			return c.ShowResponse(reply, err, func(t *output.Table) {
				t.Rows("principal", request.GetPrincipals())
				t.Row("expires", output.Time(reply.GetExpiresAt()))
				t.Row("stored in", place)
			})
		}),
	}
	f := cmd.Flags()
	f.StringArrayVar(&request.Principals, "user", nil, "principal, usually an `account` on the servers (default: your identity's name); may be repeated")
	command.DurationVar(f, &ttl, "ttl", time.Hour, "lifetime of the certificate, from 5s to 1d")
	f.StringVar(&keyFile, "public-key", "", "certify the key in this `file`, and write the certificate beside it; needs no ssh-agent")
	f.BoolVar(&request.ForwardsPorts, "forward-ports", false, "also permit ssh -L, -R and -J")
	f.BoolVar(&request.ForwardsAgent, "forward-agent", false, "also permit ssh -A")
	f.BoolVar(&request.ForwardsX11, "forward-x11", false, "also permit ssh -X")
	return cmd
}

func certifyKeyFile(c *session.Client, request *warderv1.SignSSHKeyRequest, keyFile, certificateFile string) (*warderv1.SignSSHKeyResponse, error) {
	text, err := c.ReadText("public key", keyFile)
	if err != nil {
		return nil, err
	}
	key, _, _, _, err := ssh.ParseAuthorizedKey(text) // a private key must not leave the machine
	if err != nil || keyFile == "-" {
		return nil, failure.New("name a file such as ~/.ssh/id_ed25519.pub", "%s is not a file with a public SSH key", keyFile)
	}
	request.PublicKey = string(ssh.MarshalAuthorizedKey(key))
	reply, err := c.Signers.SignSSHKey(c.Context(), request)
	if err != nil {
		return nil, err
	}
	return reply, writePublicFile(certificateFile, reply.GetCertificate())
}

// certifyIntoAgent connects to the agent first, so that a missing one wastes no approval.
func certifyIntoAgent(c *session.Client, request *warderv1.SignSSHKeyRequest) (*warderv1.SignSSHKeyResponse, error) {
	const hint = `start OpenSSH's agent with eval "$(ssh-agent)", or certify a key in a file with --public-key`
	socket := c.Getenv("SSH_AUTH_SOCK")
	if socket == "" {
		return nil, failure.New(hint, "there is no ssh-agent: SSH_AUTH_SOCK is not set")
	}
	connection, err := c.Env.Network.Dial(c.Context(), "unix", socket)
	if err != nil {
		return nil, failure.New(hint, "connect to the ssh-agent: %w", err)
	}
	defer connection.Close()
	public, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return nil, err
	}
	key, err := ssh.NewPublicKey(public)
	if err != nil {
		return nil, err
	}
	request.PublicKey = string(ssh.MarshalAuthorizedKey(key))
	reply, err := c.Signers.SignSSHKey(c.Context(), request)
	if err != nil {
		return nil, err
	}
	parsed, _, _, _, err := ssh.ParseAuthorizedKey([]byte(reply.GetCertificate()))
	certificate, ok := parsed.(*ssh.Certificate)
	if err != nil || !ok {
		return nil, failure.New("run warder diagnose", "the node has returned no SSH certificate")
	}
	signer := output.FullName(request.GetNamespace(), request.GetName())
	if err := replaceInAgent(agent.NewClient(connection), agent.AddedKey{
		PrivateKey: private, Certificate: certificate, LifetimeSecs: uint32(reply.GetExpiresIn().GetSeconds()) + 1, // 0 would mean for ever
		Comment: fmt.Sprintf("warder %s %s %s", session.ClusterLabel(c.Settings), signer, strings.Join(request.GetPrincipals(), ",")),
	}); err != nil {
		return nil, failure.New(hint, "give the certificate to the ssh-agent: %w", err)
	}
	return reply, nil
}

// replaceInAgent adds a key, and removes the earlier ones with its comment. By default, sshd lets a client try only six keys.
func replaceInAgent(keys agent.Agent, added agent.AddedKey) error {
	earlier, err := keys.List()
	if err := errors.Join(err, keys.Add(added)); err != nil {
		return err
	}
	for _, key := range earlier {
		if key.Comment == added.Comment {
			_ = keys.Remove(key) // it may just have expired
		}
	}
	return nil
}
