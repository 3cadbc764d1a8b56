// Package halts describes halts of trading, and warns of them in the commands that they affect.
package halts

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

// Text describes a halt in one line.
func Text(h *warderv1.Halt) string {
	return fmt.Sprintf("%s, since %s by %s: %s", ScopeText(h.GetScope()), output.Time(h.GetHaltedAt()), Author(h), h.GetReason())
}

// Warn prints the active trading halts on stderr. It prints nothing if it cannot fetch them.
func Warn(ctx context.Context, c *session.Client) {
	reply, _ := c.Risk.ListHalts(ctx, &warderv1.ListHaltsRequest{})
	for _, h := range reply.GetHalts() {
		c.Logf("trading is halted: %s", output.Safe(Text(h)))
	}
}

// WarnForLimit is like Warn, but leaves out the halts of other credentials, and of their bots.
func WarnForLimit(ctx context.Context, c *session.Client, namespace, name string) {
	reply, _ := c.Risk.ListHalts(ctx, &warderv1.ListHaltsRequest{})
	if len(reply.GetHalts()) == 0 {
		return
	}
	stored, _ := c.Credentials.GetCredential(ctx, &warderv1.GetCredentialRequest{Namespace: namespace, Name: name})
	for _, h := range reply.GetHalts() {
		broker := cmp.Or(stored.GetCredential().GetProfile(), h.GetScope().GetBroker()) // an unknown broker can be the halted one
		if coversCredential(h.GetScope(), namespace, name, broker) && !usesOtherCredential(ctx, c, h.GetScope().GetIdentity(), namespace, name) {
			c.Logf("trading is halted: %s", output.Safe(Text(h)))
		}
	}
}

// usesOtherCredential reports whether the node knows an identity as the bot of another credential.
func usesOtherCredential(ctx context.Context, c *session.Client, who *warderv1.Principal, namespace, name string) bool {
	if who.GetKind() != warderv1.PrincipalKind_PRINCIPAL_KIND_WORKLOAD {
		return false
	}
	reply, _ := c.Bots.ListBots(ctx, &warderv1.ListBotsRequest{Namespace: who.GetNamespace()}) // without a response, the halt is shown
	return slices.ContainsFunc(reply.GetBots(), func(bot *warderv1.Bot) bool {
		return bot.GetName() == who.GetName() && (who.GetNamespace() != namespace || bot.GetCredential() != name)
	})
}

func coversCredential(scope *warderv1.HaltScope, namespace, name, broker string) bool {
	covers := func(halted, own string) bool { return halted == "" || halted == own }
	return covers(scope.GetNamespace(), namespace) && covers(scope.GetCredential(), name) && covers(scope.GetBroker(), broker)
}

// WarnForCredential prints the halts that stop all or some orders with a credential. It prints nothing if it cannot fetch them.
func WarnForCredential(ctx context.Context, sess *session.Session, namespace, name, broker string) {
	c, err := sess.DialWithCertificate() // a workload's token covers only the credential
	if err != nil {
		return
	}
	defer c.Close()
	reply, _ := c.Risk.ListHalts(ctx, &warderv1.ListHaltsRequest{})
	for _, h := range reply.GetHalts() {
		if coversCredential(h.GetScope(), namespace, name, broker) {
			sess.Notice("trading is halted: " + Text(h))
		}
	}
}

// ScopeText describes what a halt applies to.
func ScopeText(s *warderv1.HaltScope) string {
	var parts []string
	add := func(name, value string) {
		if value != "" {
			parts = append(parts, name+" "+value)
		}
	}
	if s.GetCredential() != "" {
		add("credential", output.FullName(s.GetNamespace(), s.GetCredential()))
	} else {
		add("namespace", s.GetNamespace())
	}
	add("exchange", s.GetBroker())
	add("symbol", s.GetSymbol())
	add("identity", output.Principal(s.GetIdentity()))
	if len(parts) == 0 {
		return "all trading"
	}
	return strings.Join(parts, ", ")
}

// Author returns who has halted trading. Callers on a node's local socket have no name.
func Author(h *warderv1.Halt) string {
	if h.GetByDrawdown() && h.GetHaltedBy() == nil {
		return "the drawdown limit"
	}
	if h.GetByLossLimit() && h.GetHaltedBy() == nil {
		return "the daily loss limit"
	}
	if h.GetByAlert() != "" {
		return "alert " + h.GetByAlert()
	}
	return cmp.Or(output.Principal(h.GetHaltedBy()), "root on a node")
}
