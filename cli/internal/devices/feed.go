package devices

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	"warder/api/feed"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli/agent/keptfile"
	"warder/cli/internal/certfile"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
	"warder/internal/usertext"
)

func newFeedCmd(sess *session.Session) *cobra.Command {
	return command.Parent("feed", "Sign readings on a device, also offline, and verify them elsewhere",
		command.Uses(session.ClusterFlags, newFeedTokenCmd(sess)),
		command.Uses("", newFeedSignCmd(sess)),
		command.Uses(session.AnonymousFlags+" namespace", newFeedTrustCmd(sess)),
		command.Uses("format", newFeedVerifyCmd(sess)),
		command.Uses(session.ClusterFlags, newFeedRotateKeyCmd(sess)),
		command.Uses(session.ClusterFlags, newFeedConfirmKeyCmd(sess)),
	)
}

func delegationService(c *session.Client) warderv1connect.DelegationServiceClient {
	return client.Service(c.Client, warderv1connect.NewDelegationServiceClient)
}

// tokenFile has a delegated token with its private key in PEM. They share a file, so that one rename replaces both.
type tokenFile struct {
	Token string `json:"token"`
	Key   string `json:"key"`
}

func readTokenFile(path string) (file tokenFile, err error) {
	text, err := usertext.ReadFile(path)
	if err == nil && (json.Unmarshal(text, &file) != nil || file.Token == "") {
		err = errors.New(path + " is not a file of warder feed token")
	}
	return file, err
}

func newFeedTokenCmd(sess *session.Session) *cobra.Command {
	var out, purpose, encoding string
	var ttl time.Duration
	var uses uint32
	cmd := &cobra.Command{
		Use: "token", Short: "Get a delegated token, with which this device signs by itself",
		Long: `Generate a key, get a delegated token for it, and write both to a file for "warder feed sign". Run the command again before the token
expires: it replaces the file. The token expires no later than your certificate.`,
		Example: "  warder feed token --out feed.json --ttl 7d",
		RunE: sess.Call(func(c *session.Client) (err error) {
			request := &warderv1.IssueDelegatedTokenRequest{Ttl: durationpb.New(ttl), MaxUses: uses}
			if request.Purpose, err = input.ParseEnum[warderv1.KeyPurpose]("--purpose", purpose); err != nil {
				return err
			}
			if request.Format, err = input.ParseEnum[warderv1.DelegatedTokenFormat]("--encoding", encoding); err != nil {
				return err
			}
			if _, err := readTokenFile(out); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return failure.New("choose another path", "--out: %w", err)
			}
			keyPEM, csr, err := certfile.NewKeyAndCSR("feed")
			if err != nil {
				return err
			}
			request.Csr = csr.Raw
			reply, err := delegationService(c).IssueDelegatedToken(c.Context(), request)
			if err != nil {
				return err
			}
			text, _ := json.Marshal(tokenFile{reply.GetToken(), string(keyPEM)}) // cannot fail for strings
			if err := certfile.WriteShared(out, append(text, '\n'), 0o600); err != nil {
				return failure.New("choose another path", "--out: %w", err)
			}
			return c.Show(reply, func(t *output.Table) {
				t.Row("id", reply.GetId())
				t.Row("valid until", output.Time(reply.GetExpiresAt()))
				t.Row("written to", out)
			})
		}),
	}
	f := cmd.Flags()
	f.StringVar(&out, "out", "", "file for the token and its key")
	f.StringVar(&purpose, "purpose", "telemetry", "what the key signs: telemetry, firmware or order")
	f.StringVar(&encoding, "encoding", "jwt", "jwt, or the smaller cwt")
	command.DurationVar(f, &ttl, "ttl", output.Day, "lifetime of the token, 1m to 30d")
	f.Uint32Var(&uses, "max-uses", 0, "how many readings the token covers (default: any number)")
	return command.Require(cmd, "out")
}

func newFeedTrustCmd(sess *session.Session) *cobra.Command {
	var file keptfile.File
	var daemon bool
	cmd := &cobra.Command{
		Use: "trust", Short: "Fetch the public keys and revocations that verify a namespace's feeds",
		Long: `Write the file that "warder feed verify" needs. It is also a JWK set. Its content is public, so --endpoint and --ca are enough.
A verifier learns of a revocation only from a newer file, so run this command regularly, or with --daemon.`,
		Example: "  warder feed trust --namespace plant --out trust.json --daemon",
		RunE: session.Run(sess.DialAnonymously, func(c *session.Client) error {
			file.Once = !daemon
			keeper := c.FileKeeper()
			return keeper.Keep(c.Context(), file, func(ctx context.Context, old []byte) ([]byte, error) {
				if _, err := feed.ParseTrust(old); err != nil && len(old) > 0 {
					return nil, failure.New("choose another path", "%s has something else than a trust", file.Path)
				}
				return keeper.Fetch(ctx, feed.TrustPath(c.Settings.Namespace))
			})
		}),
	}
	cmd.Flags().StringVar(&file.Path, "out", "", "the file")
	cmd.Flags().BoolVar(&daemon, "daemon", false, "keep running, and keep the file up to date")
	session.AddKeptFileFlags(cmd, &file)
	return command.Require(cmd, "out")
}

func newFeedRotateKeyCmd(sess *session.Session) *cobra.Command {
	var dropOld, yes bool
	cmd := &cobra.Command{
		Use: "rotate-key", Short: "Replace the key that signs delegated tokens; verifiers need a new trust file",
		Example: "  warder feed rotate-key",
		RunE: sess.Call(func(c *session.Client) error {
			if counts := c.CountDevices(""); counts != nil && dropOld {
				c.Noticef("the tokens and the archived readings of %s will no longer verify; each needs a new token from warder feed token",
					session.Devices(counts.GetTokenHolders()))
			} else if counts != nil {
				c.Noticef("this key has signed the tokens of %s; those stay valid", session.Devices(counts.GetTokenHolders()))
			}
			if err := c.ConfirmChange(yes, "replace the key that signs delegated tokens"); err != nil {
				return err
			}
			reply, err := delegationService(c).RotateDelegationKey(c.Context(), &warderv1.RotateDelegationKeyRequest{DropOld: dropOld})
			return c.ShowResponse(reply, err, func(t *output.Table) { t.Row("active version", reply.GetVersion()) })
		}),
	}
	cmd.Flags().BoolVar(&dropOld, "drop-old", false, "also end all earlier tokens of all namespaces, for example after a leak")
	command.AddYesFlag(cmd, &yes)
	return cmd
}

// changedFile notices that a file was replaced.
type changedFile struct {
	path string
	last fs.FileInfo
}

// hasChanged reports true at its first call, and whenever the file differs from that of the last call.
func (f *changedFile) hasChanged() bool {
	before := f.last
	f.last, _ = os.Stat(f.path) // the caller's read reports the error
	return before == nil || f.last == nil || !os.SameFile(before, f.last) || !before.ModTime().Equal(f.last.ModTime())
}
