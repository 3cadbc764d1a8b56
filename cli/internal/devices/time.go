package devices

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"warder/api/signedtime"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

func newDeviceTimeCmd(sess *session.Session) *cobra.Command {
	return &cobra.Command{
		Use: "time", Short: "Print the cluster's signed time, for a device whose clock is wrong",
		Long: `Print the time in UTC, as the cluster's CA has signed it for this request. The command works whatever this machine's clock says.
The time can be late by as long as the request took.`,
		Example: `  now=$(warder device time --endpoint https://warder.example.org:8443 --ca ca.pem) && date -s "$now"`,
		RunE: session.Run(sess.DialAnonymously, func(c *session.Client) error {
			roots, err := c.ReadText("CA certificate", c.Settings.CA)
			if err != nil {
				return err
			}
			for _, endpoint := range c.Endpoints() {
				now, failed := fetchTime(c.Session, endpoint, roots)
				if failed == nil {
					return c.Show(map[string]time.Time{"time": now}, func(t *output.Table) { t.Row(now.Format(time.RFC3339)) })
				}
				err = errors.Join(err, fmt.Errorf("%s: %w", endpoint, failed))
			}
			return failure.New("check --endpoint and --ca", "%w", err)
		}),
	}
}

func fetchTime(sess *session.Session, endpoint string, roots []byte) (time.Time, error) {
	ctx, cancel := context.WithTimeout(sess.Context(), sess.Flags.Timeout)
	defer cancel()
	nonce := rand.Text()
	endpoint, _, _ = strings.Cut(endpoint, "#")
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.TrimSuffix(endpoint, "/")+signedtime.Path+nonce, nil)
	if err != nil {
		return time.Time{}, err
	}
	// Without a clock, the node's certificate cannot be verified. The request has no secret, and the answer is signed.
	transport := &http.Transport{
		DialContext: sess.Env.Network.DialFunc, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true,
	}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return time.Time{}, err
	}
	defer response.Body.Close()
	var answer signedtime.Answer
	if body, err := io.ReadAll(io.LimitReader(response.Body, 64<<10)); err != nil || json.Unmarshal(body, &answer) != nil {
		return time.Time{}, fmt.Errorf("%s: %.200q", response.Status, body)
	}
	return answer.Verify(nonce, roots)
}
