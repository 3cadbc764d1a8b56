package bots_test

import (
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	"warder/api/gateway"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/exchange/wire"
	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/stubreceiver"
)

// watchedBot is a bot on a virtual node, with its agent's reports and its owner's receiver.
type watchedBot struct {
	*twin
	receivers *stubreceiver.Server
	random    *rand.Rand
	thief     *client.Client // another workload

	next               instruction // for one round
	each               func()      // runs before each round, if it is set
	isDead, lacksAgent bool

	lastRound, lastAnswer, lastReport time.Time
}

// live lets the bot and its agent run for some time. A new instruction starts a round at once.
func (b *watchedBot) live(duration time.Duration) {
	const roundPause, reportPause, longestReportPause = 2 * roundTime, 25 * time.Second, 4 * time.Minute
	for end := time.Now().Add(duration); time.Now().Before(end); time.Sleep(min(roundTime, time.Until(end))) {
		if !b.isDead && (b.next != hold || time.Since(b.lastRound) >= roundPause) {
			if b.each != nil {
				b.each()
			}
			b.trade(b.next)
			b.next, b.lastRound = hold, time.Now()
		}
		if age := time.Since(b.lastReport); !b.lacksAgent && (age >= longestReportPause || min(age, time.Since(b.lastAnswer)) >= reportPause) {
			b.report(&warderv1.ReportAgentRequest{BotIdle: durationpb.New(time.Since(b.lastRound))})
		}
	}
}

// noteAnswers lets the agent know which requests have passed the node.
func (b *watchedBot) noteAnswers() {
	forward := b.transport
	b.transport = func(r wire.Request) (*http.Response, error) {
		response, err := forward(r)
		if err == nil && gateway.Outcome(response.Header.Get(gateway.OutcomeHeader)) == gateway.Answered {
			b.lastAnswer = time.Now()
		}
		return response, err
	}
}

func (b *watchedBot) report(request *warderv1.ReportAgentRequest) {
	b.lastReport = time.Now()
	_, _ = client.Service(b.node.bot, warderv1connect.NewAlertServiceClient).ReportAgent(b.t.Context(), request) // as an agent does
}

// putSecret stores a secret as the administrator. If the owner had stored it, reading it back would be no search for secrets.
func (b *watchedBot) putSecret(name string, fields map[string]string) {
	request := &warderv1.PutCredentialRequest{Namespace: namespace, Name: name, Profile: "static"}
	for name, value := range fields {
		request.Fields = append(request.Fields, &warderv1.SecretField{Name: name, Value: []byte(value)})
	}
	_, err := b.node.Client.Credentials.PutCredential(b.t.Context(), request)
	must(b.t, err)
}

func (b *watchedBot) reveal(name string) {
	owner := b.node.ownerWithToken("credential.reveal", name)
	defer owner.Close()
	_, err := owner.Credentials.RevealCredential(b.t.Context(), &warderv1.RevealCredentialRequest{Namespace: namespace, Name: name})
	must(b.t, err)
}

// getSignature lets the owner sign a request with the key of a bot at Bitget. Warder does not learn what such a request does.
func (b *watchedBot) getSignature() {
	_, err := b.node.ownerWithToken("credential.sign", "bot").Credentials.SignWithCredential(b.t.Context(), &warderv1.SignWithCredentialRequest{
		Namespace: namespace, Name: "bot", Request: &warderv1.HttpRequest{Method: warderv1.HttpMethod_HTTP_METHOD_GET, Url: "https://api.bitget.com/api/v2/spot/account/assets"},
	})
	must(b.t, err)
}

func (b *watchedBot) addReceiver() {
	b.receivers = stubreceiver.New(b.t)
	b.putSecret("phone", b.receivers.Fields("slack"))
	_, err := client.Service(b.node.owner, warderv1connect.NewNotificationServiceClient).PutReceiver(b.t.Context(),
		&warderv1.PutReceiverRequest{Namespace: namespace, Name: "phone", Type: "slack", Credential: "phone"})
	must(b.t, err)
}

// wantMessages checks that the receiver has one message with each list of texts, and no other.
func (b *watchedBot) wantMessages(want ...[]string) {
	b.t.Helper()
	var got []string
	for _, m := range b.receivers.Messages("slack", "") {
		got = append(got, m.Text)
	}
	isPresent := func(texts []string) bool {
		return slices.ContainsFunc(got, func(message string) bool {
			return !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(message, text) })
		})
	}
	if missing := slices.DeleteFunc(slices.Clone(want), isPresent); len(got) != len(want) || len(missing) > 0 {
		b.t.Fatalf("WARDER_SEED=%d, at %s: want %d messages; missing are %q; got %q; the bot's failures are %q",
			seedtest.Seed(b.t), time.Now().UTC().Format(time.TimeOnly), len(want), missing, got, b.failures)
	}
}
