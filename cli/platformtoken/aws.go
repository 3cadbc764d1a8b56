package platformtoken

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/aws/aws-sdk-go-v2/feature/ec2/imds"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"warder/internal/awsconfig"
	"warder/internal/lazy"
	"warder/internal/sockets"
)

// awsTokenSeconds is short, because STS refuses a token that would outlast the role's session.
const awsTokenSeconds int32 = 120

var awsRegion = lazy.Regexp(`^[a-z]+(-[a-z]+)+-\d+$`)

// stsRemedies has the error codes that messages may quote. STS's own text can contain the request, with its session token.
var stsRemedies = map[string]string{
	"AccessDenied":                          "allow the role sts:GetWebIdentityToken for this audience",
	"OutboundWebIdentityFederationDisabled": "run aws iam enable-outbound-web-identity-federation",
	"SessionDurationEscalation":             "renew the role's credentials",
	"ExpiredToken":                          "renew the role's credentials",
	"InvalidClientTokenId":                  "check the access key and the region",
	"SignatureDoesNotMatch":                 "check this machine's clock and the access key",
}

// AWS returns the token of sts:GetWebIdentityToken for the program's role
// (https://docs.aws.amazon.com/STS/latest/APIReference/API_GetWebIdentityToken.html). AWS's SDK reads the variables of the process itself.
func AWS(ctx context.Context, network sockets.Network, audience string, _ func(string) string) (string, error) {
	options := awsconfig.Options{IgnoresProfiles: true} // a person's own keys must not replace the role of the machine
	if network.DialFunc != nil {
		options.HTTPClient = &http.Client{
			Transport:     newTransport(network, nil),
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		}
	}
	settings, err := awsconfig.Load(ctx, options)
	if err != nil {
		return "", fmt.Errorf("get the credentials of the role: %w", err)
	}
	settings.Region = findAWSRegion(ctx, settings)
	if !awsRegion().MatchString(settings.Region) { // STS's global endpoint lacks the action
		return "", errors.New("set $AWS_REGION to a region, such as eu-west-1")
	}
	client := sts.NewFromConfig(settings.Config, awsconfig.KeepOwnEndpoint)
	answer, err := client.GetWebIdentityToken(ctx, &sts.GetWebIdentityTokenInput{
		Audience: []string{audience}, SigningAlgorithm: new("ES384"), DurationSeconds: new(awsTokenSeconds),
	})
	if err != nil {
		return "", explainSTS(err)
	}
	if answer.WebIdentityToken == nil {
		return "", errors.New("the response of STS contains no token")
	}
	return *answer.WebIdentityToken, nil
}

// findAWSRegion returns the configured region, or else that of the instance whose role is used. The result may be no valid region.
func findAWSRegion(ctx context.Context, settings awsconfig.Config) string {
	if settings.Region != awsconfig.GlobalRegion || !settings.IsMachineRole() {
		return settings.Region
	}
	instance, err := imds.NewFromConfig(settings.Config).GetRegion(ctx, nil)
	if err != nil {
		return ""
	}
	return instance.Region
}

func explainSTS(err error) error {
	if refusal, ok := errors.AsType[smithy.APIError](err); ok {
		if remedy := stsRemedies[strings.TrimSuffix(refusal.ErrorCode(), "Exception")]; remedy != "" {
			return fmt.Errorf("STS answered %s: %s", refusal.ErrorCode(), remedy)
		}
	}
	if response, ok := errors.AsType[*smithyhttp.ResponseError](err); ok && response.HTTPStatusCode() != 0 {
		return fmt.Errorf("STS answered with status %d and no token", response.HTTPStatusCode())
	}
	return fmt.Errorf("ask STS for a token: %s", awsconfig.Describe(err))
}
