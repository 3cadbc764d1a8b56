package platformtoken

import (
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/xml"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"warder/internal/lazy"
	"warder/internal/sockets"
)

// awsTokenSeconds is short, because STS refuses a token that would outlast the role's session.
const awsTokenSeconds = "120"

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

// AWS returns the token of sts:GetWebIdentityToken for the role of a Lambda function, an ECS task or an EC2 instance
// (https://docs.aws.amazon.com/STS/latest/APIReference/API_GetWebIdentityToken.html). It does without AWS's SDK, to keep clients small.
func AWS(ctx context.Context, network sockets.Network, audience string, getenv func(string) string) (string, error) {
	role, err := findAWSRole(ctx, network, getenv)
	if err != nil {
		return "", fmt.Errorf("get the credentials of the role: %w", err)
	}
	role.region = cmp.Or(getenv("AWS_REGION"), getenv("AWS_DEFAULT_REGION"), role.region)
	if !awsRegion().MatchString(role.region) { // STS's global endpoint lacks the action
		return "", errors.New("set $AWS_REGION to a region, such as eu-west-1")
	}
	regional := "https://sts." + role.region + ".amazonaws.com"
	if strings.HasPrefix(role.region, "cn-") {
		regional += ".cn"
	}
	form := url.Values{
		"Action": {"GetWebIdentityToken"}, "Version": {"2011-06-15"},
		"Audience.member.1": {audience}, "SigningAlgorithm": {"ES384"}, "DurationSeconds": {awsTokenSeconds},
	}.Encode()
	address := cmp.Or(getenv("AWS_ENDPOINT_URL_STS"), getenv("AWS_ENDPOINT_URL"), regional)
	post, err := http.NewRequestWithContext(ctx, http.MethodPost, address, strings.NewReader(form))
	if err != nil {
		return "", fmt.Errorf("invalid address of STS: %w", err)
	}
	role.sign(post, form)
	status, body, err := roundTrip(network, post, http.ProxyFromEnvironment)
	if err != nil {
		return "", err
	}
	var answer struct {
		Token string `xml:"GetWebIdentityTokenResult>WebIdentityToken"`
		Code  string `xml:"Error>Code"`
	}
	err = xml.Unmarshal(body, &answer)
	if remedy := stsRemedies[strings.TrimSuffix(answer.Code, "Exception")]; remedy != "" {
		return "", fmt.Errorf("%s answered %s: %s", post.URL.Host, answer.Code, remedy)
	}
	if err != nil || status != http.StatusOK || answer.Token == "" {
		return "", fmt.Errorf("%s answered with status %d and no token", post.URL.Host, status)
	}
	return answer.Token, nil
}

// sign adds the headers of AWS Signature Version 4 to a request to STS that has no query.
func (r awsRole) sign(post *http.Request, form string) {
	const algorithm = "AWS4-HMAC-SHA256"
	now := time.Now().UTC()
	stamp, scope := now.Format("20060102T150405Z"), now.Format("20060102")+"/"+r.region+"/sts/aws4_request"
	headers := map[string]string{"content-type": "application/x-www-form-urlencoded", "host": post.Host, "x-amz-date": stamp}
	if r.Token != "" {
		headers["x-amz-security-token"] = r.Token
	}
	names := slices.Sorted(maps.Keys(headers))
	signedHeaders, canonical := strings.Join(names, ";"), sha256.New()
	fmt.Fprintf(canonical, "POST\n%s\n\n", cmp.Or(post.URL.EscapedPath(), "/"))
	for _, name := range names {
		post.Header.Set(name, headers[name])
		fmt.Fprintf(canonical, "%s:%s\n", name, headers[name])
	}
	fmt.Fprintf(canonical, "\n%s\n%x", signedHeaders, sha256.Sum256([]byte(form)))
	// Each part of the scope derives the next key, and the last key signs the request.
	sum := []byte("AWS4" + r.SecretAccessKey)
	for _, text := range append(strings.Split(scope, "/"), fmt.Sprintf("%s\n%s\n%s\n%x", algorithm, stamp, scope, canonical.Sum(nil))) {
		mac := hmac.New(sha256.New, sum)
		mac.Write([]byte(text))
		sum = mac.Sum(nil)
	}
	post.Header.Set("Authorization",
		fmt.Sprintf("%s Credential=%s/%s, SignedHeaders=%s, Signature=%x", algorithm, r.AccessKeyID, scope, signedHeaders, sum))
}
