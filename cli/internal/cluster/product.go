package cluster

import (
	"github.com/spf13/cobra"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

func newOperatorProductCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use:   "product PRODUCT STATE",
		Short: "Turn trading or devices off or on, for the whole cluster",
		Long: `PRODUCT is trading or devices, and STATE is off or on. "warder status" shows which products are off.

A product that is off answers no request, opens no connection and runs no job. You cannot turn it off while it is in use.
See docs/operate/install.md.`,
		Example: "  warder operator product trading off",
		RunE: sess.Call(func(c *session.Client) error {
			name, state := c.Args[0], c.Args[1]
			if state != "on" && state != "off" {
				return failure.New("write it as in: warder operator product trading off", "STATE must be off or on")
			}
			products := client.Service(c.Client, warderv1connect.NewProductServiceClient)
			reply, err := products.SetProduct(c.Context(), &warderv1.SetProductRequest{Product: name, On: state == "on"})
			return c.ShowResponse(reply, err, func(t *output.Table) { t.Row(name, state) })
		}),
	}
}
