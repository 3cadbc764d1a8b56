package secrets

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"warder/api/client"
	"warder/cli/internal/failure"
	"warder/cli/internal/session"
)

// withRotationAdvice makes a command that rotates one kind of object name the right command for another kind. It looks the name up with
// the caller's own rights.
func withRotationAdvice(sess *session.Session, cmd *cobra.Command) *cobra.Command {
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		err := run(cmd, args)
		if !errors.Is(err, client.ErrNotFound) || sess.Flags.Token != "" { // a token may come from stdin, which has been read
			return err
		}
		_ = sess.WithClient(func(c *session.Client) error { // without a client, the error keeps its hint
			if advice := rotationAdvice(c, parseSecretName(c, args[0])); advice != "" {
				err = failure.WithHint(err, client.ErrNotFound, advice)
			}
			return nil
		})
		return err
	}
	return cmd
}

// rotationAdvice returns "" if the name belongs to no other kind of object than the command expects.
func rotationAdvice(c *session.Client, of secretName) string {
	expectsKey := c.Cmd.Parent().Name() == "key"
	switch stored := readableCredential(c, of.namespace, of.name); {
	case stored == nil && !expectsKey && c.ReadableKey(of.namespace, of.name) != nil:
		return fmt.Sprintf("%s is a key for signing or encrypting; run: warder key rotate %[1]s", of)
	case stored == nil:
		return ""
	case stored.GetProfile() != staticProfile:
		return fmt.Sprintf("%s is a key of the exchange %s; create a new key there, and then run: warder credential rotate %[1]s",
			of, stored.GetProfile())
	case expectsKey:
		return fmt.Sprintf("%s is a secret; store a new value with warder secret rotate %[1]s, "+
			"or if it has a source, run: warder rotation start %[1]s", of)
	}
	return ""
}
