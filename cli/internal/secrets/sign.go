package secrets

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

func newCredentialSignCmd(sess *session.Session) *cobra.Command {
	var headers []string
	var body string
	var curl bool
	cmd := &cobra.Command{
		Use:   "sign NAME METHOD URL",
		Short: "Sign a request to an exchange; the secret stays in the cluster",
		Example: `  warder credential sign main POST https://api.example.com/v1/orders \
      --body @order.json --curl
  warder credential sign main GET 'https://api.example.com/v1/accounts?currency=BTC'`,
		RunE: func(cmd *cobra.Command, args []string) error {
			request, err := buildBrokerRequest(sess, args[1], args[2], headers, body)
			if err != nil {
				return err
			}
			return sess.WithScopedToken(args[0], "credential.sign", "credential", func(c *session.Client, namespace, name string) error {
				reply, err := c.Credentials.SignWithCredential(c.Context(), &warderv1.SignWithCredentialRequest{Namespace: namespace, Name: name, Request: request})
				if err != nil {
					return err
				}
				if curl {
					_, err := fmt.Fprintln(c.Stdout, curlCommand(reply.GetRequest()))
					return err
				}
				return c.Show(reply, func(t *output.Table) { addSignedRequestRows(t, reply) })
			})
		},
	}
	cmd.Flags().StringArrayVar(&headers, "header", nil, "a header, as \"Name: value\"; may be repeated")
	cmd.Flags().StringVar(&body, "body", "", "request body, as @file or - (stdin); its Content-Type is JSON or form data unless --header sets another")
	cmd.Flags().BoolVar(&curl, "curl", false, "print a curl command that sends the signed request")
	return cmd
}

func buildBrokerRequest(sess *session.Session, method, url string, headers []string, body string) (*warderv1.HttpRequest, error) {
	parsed, err := input.ParseEnum[warderv1.HttpMethod]("method", method)
	if err != nil {
		return nil, err
	}
	request := &warderv1.HttpRequest{Method: parsed, Url: url}
	for _, header := range headers {
		name, value, found := strings.Cut(header, ":")
		if !found {
			return nil, failure.New("write it as \"Name: value\"", "header %q has no value", header)
		}
		request.Headers = append(request.Headers, &warderv1.HttpHeader{Name: name, Value: strings.TrimSpace(value)})
	}
	if body == "" {
		return request, nil
	}
	if request.Body, err = sess.ReadSecret("--body", body); err != nil {
		return nil, err
	}
	if !slices.ContainsFunc(request.GetHeaders(), func(h *warderv1.HttpHeader) bool { return strings.EqualFold(h.GetName(), "Content-Type") }) {
		request.Headers = append(request.Headers, &warderv1.HttpHeader{Name: "Content-Type", Value: contentType(request.GetBody())})
	}
	return request, nil
}

// contentType returns the Content-Type that brokers expect for a body: JSON if it is valid JSON, else form data.
func contentType(body []byte) string {
	if json.Valid(body) {
		return "application/json"
	}
	return "application/x-www-form-urlencoded"
}

func methodName(m warderv1.HttpMethod) string {
	return strings.TrimPrefix(m.String(), "HTTP_METHOD_")
}

func addSignedRequestRows(t *output.Table, reply *warderv1.SignWithCredentialResponse) {
	request := reply.GetRequest()
	t.Row("class", output.Enum(reply.GetEndpointClass()))
	t.Row("version", reply.GetVersion())
	t.Row("request", methodName(request.GetMethod())+" "+request.GetUrl())
	for _, header := range request.GetHeaders() {
		t.Row("header", header.GetName()+": "+header.GetValue())
	}
	t.RowIfSet("body", string(request.GetBody()))
}

// curlCommand returns the shell command that sends the request.
func curlCommand(request *warderv1.HttpRequest) string {
	parts := []string{"curl", "--request", methodName(request.GetMethod())}
	for _, header := range request.GetHeaders() {
		parts = append(parts, "--header", output.ShellQuote(header.GetName()+": "+header.GetValue()))
	}
	if len(request.GetBody()) > 0 {
		parts = append(parts, "--data-raw", output.ShellQuote(string(request.GetBody())))
	}
	return strings.Join(append(parts, output.ShellQuote(request.GetUrl())), " ")
}
