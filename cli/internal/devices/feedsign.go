package devices

import (
	"cmp"
	"crypto"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"io/fs"
	"os"

	"github.com/gofrs/flock"
	"github.com/spf13/cobra"

	"warder/api/feed"
	"warder/cli/internal/certfile"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/session"
)

// fileOrStdin returns a command's optional argument.
func fileOrStdin(args []string) string { return append(args, "-")[0] }

func newFeedSignCmd(sess *session.Session) *cobra.Command {
	var path string
	var exits bool
	cmd := &cobra.Command{
		Use: "sign [FILE]", Short: "Sign each line of a file or of stdin as a reading; needs no network",
		Long: `Sign and print each non-empty line of input (a reading). Lines that exceed 64 KiB or are not UTF-8 are reported and dropped.

The readings are numbered across runs and tokens. The last number is in a file beside the token's, with .position added to its name.
The command notices a new token by itself. While the token is expired or used up, it holds the last 10,000 readings, up to 4 MiB,
in memory. It signs them with the new token when the next line arrives, the input ends, or it is told to stop.
If a line stays unsigned, the exit code is 2.`,
		Example: "  read-meter | warder feed sign --token-file feed.json | mosquitto_pub -l -t meters/7",
		RunE:    func(_ *cobra.Command, args []string) error { return signFeed(sess, path, fileOrStdin(args), exits) },
	}
	cmd.Flags().StringVar(&path, "token-file", "", `the file from "warder feed token"`)
	cmd.Flags().BoolVar(&exits, "exit-on-expiry", false, "exit with code 2 at the first reading for which the token is expired or used up")
	return command.Require(cmd, "token-file")
}

func signFeed(sess *session.Session, tokenPath, source string, exitsOnExpiry bool) error {
	positionPath, token := tokenPath+".position", changedFile{path: tokenPath}
	if _, err := loadSigner(tokenPath, feed.Position{}); err != nil { // before the first reading, which may come much later
		return err
	}
	lock := flock.New(tokenPath + ".lock")
	if locked, err := lock.TryLock(); !locked {
		if err == nil {
			err = errors.New("another command signs with " + tokenPath)
		}
		return failure.New("give each feed a token file of its own, in a writable directory", "%w", err)
	}
	defer lock.Close()
	var position feed.Position
	stored, err := os.ReadFile(positionPath) //nolint:gosec // beside the user's own token file
	if err == nil {
		err = json.Unmarshal(stored, &position)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return failure.New("delete the file to start a new stream", "cannot read %s", positionPath)
	}
	var signer *feed.Signer
	queue := feedQueue{sess: sess}
	sign := func(lines []input.Line) error {
		if token.hasChanged() || queue.waitsForToken {
			switch renewed, err := loadSigner(tokenPath, position); {
			case err == nil:
				signer = renewed
			case signer == nil:
				return err
			default: // another program may still be copying the file
				sess.Noticef("the earlier token stays in use: %v", err)
			}
		}
		out := queue.sign(signer, lines)
		position = signer.Position
		text, _ := json.Marshal(position) // cannot fail for these types
		if err := certfile.WriteShared(positionPath, text, 0o600); err != nil {
			return failure.New("check the disk", "store the position: %w", err)
		}
		_, err := sess.Stdout.Write(out)
		if exitsOnExpiry && len(queue.held) > 0 {
			return failure.Refusal(signHint(queue.lastProblem), "line %d: %w", queue.held[0].Number, queue.lastProblem)
		}
		queue.hold()
		return err
	}
	err = sess.EachLines(sess.Context(), "readings", source, feed.MaxData, sign)
	if queue.waitsForToken && (err == nil || sess.Context().Err() != nil) {
		err = sign(nil)
	}
	if unsigned := queue.dropped + len(queue.held); err == nil && unsigned > 0 {
		return failure.Refusal(signHint(queue.lastProblem), "lines that are not signed: %d; the last: %w", unsigned, queue.lastProblem)
	}
	return err
}

func signHint(err error) string {
	if errors.Is(err, feed.ErrMalformed) {
		return "encode such readings, for example in base64"
	}
	return "check the clock, or get a new token: warder feed token"
}

func loadSigner(path string, at feed.Position) (signer *feed.Signer, err error) {
	file, err := readTokenFile(path)
	if err == nil {
		block, _ := pem.Decode([]byte(file.Key))
		parsed, _ := x509.ParsePKCS8PrivateKey(cmp.Or(block, &pem.Block{}).Bytes)
		if key, ok := parsed.(crypto.Signer); ok {
			signer, err = feed.NewSigner(file.Token, key, at)
		} else {
			err = errors.New("it has no private key")
		}
	}
	if err != nil {
		return nil, failure.New("get a token with: warder feed token --out "+path, "--token-file: %w", err)
	}
	return signer, certfile.CheckKeyPermissions(path)
}
