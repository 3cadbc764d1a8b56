package agent

import (
	"bytes"
	"context"
	"crypto/x509"
	"encoding/pem"

	"github.com/spf13/cobra"

	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

const crlType = "X509 CRL"

func newAgentCRLCmd(sess *session.Session) *cobra.Command {
	var file session.KeptFile
	cmd := &cobra.Command{
		Use:   "crl CA [CA…]",
		Short: "Keep the revocation lists of device CAs in a file, for the servers that devices call",
		Long: `Keep the revocation lists of device CAs in one PEM file. The lists are public, so --endpoint and --ca are enough.

A list changes with each revocation, and once a day. The file is replaced in one step. If no node answers, it stays as it is.`,
		Example: "  warder agent crl plant/devices --out devices.crl --exec 'systemctl reload mosquitto'",
		RunE: session.Run(sess.DialAnonymously, func(c *session.Client) error {
			return c.Keep(file, func(ctx context.Context, old []byte) (text []byte, _ error) {
				if len(old) > 0 && !bytes.Contains(old, []byte(crlType)) {
					return nil, failure.New("choose another path", "%s has something else than revocation lists", file.Path)
				}
				for _, name := range c.Args {
					der, err := c.FetchPublic(ctx, "/device-ca/"+output.FullName(input.SplitName(name, c.Settings.Namespace))+".crl")
					if err != nil {
						return nil, err
					}
					list, err := x509.ParseRevocationList(der)
					if err != nil {
						return nil, failure.New("check --endpoint", "the revocation list of %s: %w", name, err)
					}
					text = append(text, pem.EncodeToMemory(&pem.Block{Type: crlType, Bytes: newerList(list, old)})...)
				}
				return text, nil
			})
		}),
	}
	cmd.Flags().StringVar(&file.Path, "out", "", "the file")
	cmd.Flags().BoolVar(&file.Once, "once", false, "write the file and exit")
	file.AddFlags(cmd)
	return command.Require(cmd, "out")
}

// newerList returns the fetched list in DER, unless the file has one of its CA that is as new. Each node signs its own, and may lag behind.
// A restore of a backup can lower the number, so a later time counts too.
func newerList(fetched *x509.RevocationList, file []byte) []byte {
	for block, rest := pem.Decode(file); block != nil; block, rest = pem.Decode(rest) {
		old, err := x509.ParseRevocationList(block.Bytes)
		if err == nil && old.Number != nil && fetched.Number != nil && bytes.Equal(old.AuthorityKeyId, fetched.AuthorityKeyId) &&
			old.Number.Cmp(fetched.Number) >= 0 && !fetched.ThisUpdate.After(old.ThisUpdate) {
			return old.Raw
		}
	}
	return fetched.Raw
}
