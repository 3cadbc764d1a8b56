package alerts

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"

	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/alerts/notify"
	"warder/daemon/alerts/notify/channel"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/rpc"
	"warder/internal/remedy"
)

const (
	// maxCommandAge keeps a command that Telegram has held during an outage from taking effect long afterwards.
	maxCommandAge = 5 * time.Minute
	// A reply has at most 2000 bytes, so each list in it is bounded.
	maxChatLines, maxChatLine, maxChatReply = 3, 160, 1950

	ownURL   = "https://node.invalid"
	chatHelp = "/status%[1]s shows the state.\n/ack%[1]s NAMESPACE/ID acknowledges an alert.\n/halt%[1]s refuses all entries, and lets exits pass; " +
		"/halt%[1]s NAMESPACE/CREDENTIAL does that for one credential.\nResuming and everything else needs the warder command."
)

var (
	errOldCommand     = problem.Public(problem.InvalidArgument, "this command is more than five minutes old; send it again if you still want it")
	errUnknownCommand = problem.Public(problem.InvalidArgument, "this is no command of Warder")
	errUnknownName    = problem.Public(problem.InvalidArgument, "Telegram has not said whether this name is Warder's; send the command again, or without the name")
	errEndsResponse   = problem.Public(problem.PermissionDenied, "this alert throttles, halts or suspends, so only the warder command can acknowledge it")
)

// chat carries out one command with the RPCs that the command line would call. So the same rows authorize and audit it.
type chat struct {
	chatEvidence
	node *feature.Node
	rpcs *connect.Client
}

// executeCommand returns the reply. A user who is not listed gets none.
func executeCommand(ctx context.Context, n *feature.Node, member Member, e chatEvidence) string {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	transport := connecthttp.NewTransport(ownRPCs{member.RPCs(e)}, ownURL, connecthttp.WithReadMaxBytes(0)) // the node trusts itself
	reply, err := chat{e, n, connect.NewClient(transport)}.execute(ctx)
	switch {
	case !e.command.IsListed:
		return ""
	case err != nil:
		return strings.Fields(e.command.Text)[0] + " has failed: " + e.explain(err)
	}
	return reply
}

func (e chatEvidence) explain(err error) string {
	if reason.Of(err) == warderv1.Reason_REASON_TOKEN_SCOPE {
		return "this chat acts only in the namespace " + e.receiver.Namespace.String()
	}
	if refusal, ok := errors.AsType[*connect.Error](err); ok {
		return refusal.Message()
	}
	return err.Error()
}

func (c chat) execute(ctx context.Context) (string, error) {
	words := strings.Fields(c.command.Text)
	verb, addressee := c.command.Verb()
	// In a group, Telegram delivers a command without a name only to the bot that has written last.
	help := fmt.Sprintf(chatHelp, strings.TrimSuffix("@"+c.command.Bot, "@"))
	switch arguments := words[1:]; {
	case !c.command.IsListed:
		return "", c.refuse(ctx, "Command", access.ErrUnauthenticated)
	case c.node.Clock().Sub(c.command.Time) > maxCommandAge:
		return "", c.refuse(ctx, "OldCommand", errOldCommand)
	case addressee != "" && c.command.Bot == "":
		return "", c.refuse(ctx, "UnknownCommand", errUnknownName)
	case verb == "/status" && len(arguments) == 0:
		return c.status(ctx), nil
	case verb == "/ack" && len(arguments) == 1:
		return c.acknowledge(ctx, arguments[0])
	case verb == "/halt" && len(arguments) <= 1:
		return c.halt(ctx, strings.Join(arguments, ""))
	case verb == "/help" || verb == "/start":
		return help, nil
	}
	return "", fmt.Errorf("%w.\n%s", c.refuse(ctx, "UnknownCommand", errUnknownCommand), help)
}

// refuse records a command that is refused without an RPC, and returns the cause.
func (c chat) refuse(ctx context.Context, what string, cause error) error {
	_ = c.node.Access.Refuse(ctx, chatMethod+"/"+what, &access.Request{ID: rand.Text(), Evidence: c.chatEvidence}, cause) // it always returns an error
	return cause
}

// split parses NAMESPACE/NAME, or a name in the receiver's namespace.
func (c chat) split(text string) (namespace, name string) {
	if namespace, name, hasNamespace := strings.Cut(text, "/"); hasNamespace {
		return namespace, name
	}
	return c.receiver.Namespace.String(), text
}

func (c chat) author() string { return fmt.Sprintf("Telegram user %d", c.command.User) }

// status says of each list that it cannot read why, so that no refusal looks like an empty list.
func (c chat) status(ctx context.Context) string {
	var lines []string
	add := func(title string, items []string, err error) {
		if reason.Of(err) == problem.ProductOff {
			return
		} else if err != nil {
			lines = append(lines, title+" are unknown: "+c.explain(err))
			return
		}
		lines = append(lines, fmt.Sprintf("%s: %d", title, len(items)))
		for _, item := range items[:min(len(items), maxChatLines)] {
			if len(item) > maxChatLine {
				item = strings.ToValidUTF8(item[:maxChatLine], "") + "..."
			}
			lines = append(lines, "- "+item)
		}
	}
	var alerts []string
	halted, err := warderv1connect.NewRiskServiceClient(c.rpcs).ListHalts(ctx, &warderv1.ListHaltsRequest{})
	add("Halts", rpc.ConvertAll(halted.GetHalts(), describeHalt), err)
	open, err := warderv1connect.NewAlertServiceClient(c.rpcs).ListAlerts(ctx, &warderv1.ListAlertsRequest{
		Namespace: c.receiver.Namespace.String(), AllNamespaces: true, State: warderv1.AlertState_ALERT_STATE_OPEN, PageSize: 1000,
	})
	for _, a := range open.GetAlerts() {
		alerts = append(alerts, fmt.Sprintf("%s/%s %s: %s", a.GetNamespace(), a.GetId(), a.GetKind(), a.GetSummary()))
	}
	add("Open alerts", alerts, err)
	status, err := warderv1connect.NewSystemServiceClient(c.rpcs).GetStatus(ctx, &warderv1.GetStatusRequest{})
	add("Warnings", slices.Concat(status.GetProblems(), c.absentNodes(ctx), status.GetWarnings()), err)
	text := strings.Join(lines, "\n")
	return strings.TrimSpace(c.describeBots(ctx, maxChatReply-len(text)) + "\n" + text)
}

// describeBots returns a line for each bot, as far as room bytes allow. Those that need attention come first.
func (c chat) describeBots(ctx context.Context, room int) string {
	listed, err := warderv1connect.NewBotStatusServiceClient(c.rpcs).ListBotStatuses(ctx, &warderv1.ListBotStatusesRequest{
		Namespace: c.receiver.Namespace.String(), AllNamespaces: true,
	})
	if reason.Of(err) == problem.ProductOff {
		return ""
	} else if err != nil {
		return "Bots are unknown: " + c.explain(err)
	}
	text := fmt.Sprintf("Bots: %d", len(listed.GetBots()))
	for i, bot := range listed.GetBots() {
		line := "\n- " + botName(bot) + ": " + bot.GetTitle()
		if bot.GetLimitNotEnforced() {
			line += ", limit not enforced"
		}
		if why := ". " + bot.GetReason() + " " + bot.GetNextStep(); bot.GetNextStep() != "" && i < maxChatLines && len(text+line+why) <= room {
			line += why
		}
		if len(text+line) > room {
			return text + fmt.Sprintf("\n- and %d more", len(listed.GetBots())-i)
		}
		text += line
	}
	return text
}

// absentNodes names the members that do not answer, which the status lacks. Every receiver gets messages about them.
func (c chat) absentNodes(ctx context.Context) (warnings []string) {
	members, _ := c.node.Cluster.ProbeMembers(ctx) // the status has the node's own problems
	for _, member := range members {
		if !member.Responds {
			warnings = append(warnings, "the node "+member.ID+" does not answer")
		}
	}
	return warnings
}

func describeHalt(h *warderv1.Halt) string {
	s, allowed := h.GetScope(), "only cancellations pass"
	if h.GetReduceOnly() {
		allowed = "reduce-only"
	}
	names := strings.Fields(strings.Join([]string{strings.TrimSuffix(s.GetNamespace()+"/"+s.GetCredential(), "/"), s.GetIdentity().GetName(), s.GetBroker(), s.GetSymbol()}, " "))
	return fmt.Sprintf("%s (%s): %s", cmp.Or(strings.Join(names, " "), "all trading"), allowed, h.GetReason())
}

// acknowledge accepts only an alert that restricts nothing. An alert's response never changes, so it cannot begin to do so meanwhile.
func (c chat) acknowledge(ctx context.Context, alert string) (string, error) {
	namespace, id := c.split(alert)
	alerts := warderv1connect.NewAlertServiceClient(c.rpcs)
	found, err := alerts.GetAlert(ctx, &warderv1.GetAlertRequest{Namespace: namespace, Id: id})
	if err != nil {
		return "", err
	}
	if r := found.GetAlert().GetResponse(); r != warderv1.AlertResponse_ALERT_RESPONSE_NOTIFY && r != warderv1.AlertResponse_ALERT_RESPONSE_RECORD {
		return "", c.refuse(ctx, "AcknowledgeAlert", errEndsResponse)
	}
	_, err = alerts.AcknowledgeAlert(ctx, &warderv1.AcknowledgeAlertRequest{Namespace: namespace, Id: id, Note: "by " + c.author()})
	return fmt.Sprintf("The alert %s/%s is acknowledged.", namespace, id), err
}

// halt halts as reduce-only. The RPC refuses to replace a stricter halt.
func (c chat) halt(ctx context.Context, credential string) (string, error) {
	scope := &warderv1.HaltScope{}
	if credential != "" || c.receiver.Namespace != policy.SystemNamespace() {
		scope.Namespace, scope.Credential = c.split(credential)
	}
	halt := &warderv1.HaltTradingRequest{Scope: scope, ReduceOnly: true, Reason: "by " + c.author()}
	halted, err := warderv1connect.NewRiskServiceClient(c.rpcs).HaltTrading(ctx, halt)
	resume := remedy.Resume(remedy.Scope{Namespace: scope.GetNamespace(), Credential: scope.GetCredential()})
	lines := []string{"Halted: " + describeHalt(halted.GetHalt()) + fmt.Sprintf(`. Only "%s" ends that.`, resume)}
	return strings.Join(append(lines, halted.GetWarnings()...), "\n"), err
}

func newChatListener(n *feature.Node, member Member, notifier *notify.Notifier, sender channel.Sender) *notify.Listener {
	return &notify.Listener{Notifier: notifier, Leads: n.Leads, Poll: sender.Poll, Execute: func(ctx context.Context, r *notify.Receiver, c channel.Command) string {
		return executeCommand(ctx, n, member, chatEvidence{r, c})
	}}
}
