package trading

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/proto"

	"warder/api/verify"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/audit"
	"warder/cli/internal/command"
	"warder/cli/internal/halts"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
	"warder/cli/internal/session"
)

func newOrdersCmd(sess *session.Session) *cobra.Command {
	return command.Parent("orders", "Show what bots asked exchanges to do, and what became of it",
		newOrdersSearchCmd(sess),
		newOrdersTailCmd(sess),
	)
}

// orderFilter holds the flags that select orders.
type orderFilter struct {
	principal, credential, symbol string
	reads, wouldRefuse            bool
}

func (f *orderFilter) addFlags(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.principal, "identity", "", "only orders of this identity, as workload:namespace/name")
	cmd.Flags().StringVar(&f.credential, "credential", "", "only orders with this credential, as namespace/name")
	cmd.Flags().StringVar(&f.symbol, "symbol", "", "only orders for this symbol; case and separators do not matter")
	cmd.Flags().BoolVar(&f.reads, "reads", false, "also show requests that only read")
	cmd.Flags().BoolVar(&f.wouldRefuse, "would-refuse", false, "only orders that a limit with --observe would refuse")
}

// matches reports whether a record has what the flags select and the nodes do not filter by.
func (f *orderFilter) matches(r *warderv1.AuditRecord) bool {
	return (f.reads || audit.Attribute(r, "class") != "read") && (f.symbol == "" || hasSymbol(r, f.symbol)) &&
		(!f.wouldRefuse || audit.Attribute(r, verify.NoteWouldRefuse) != "")
}

func (f *orderFilter) query(namespace, since, until string) (query *warderv1.SearchAuditRequest, err error) {
	query = &warderv1.SearchAuditRequest{Action: "credential.use"}
	if err := audit.ParseFilter(query, since, until, f.principal, namespace); err != nil {
		return nil, err
	}
	if f.credential != "" {
		query.Resource, err = input.ParseResource("credential:"+f.credential, namespace)
	}
	return query, err
}

const ordersHelp = `Each line shows an order, or another request that a bot sent through the gateway: who sent it, with which credential, the
decision of the policies and limits, the outcome at the exchange, and how long node and exchange took.
If Warder has set or removed parameters of an order, "changed by Warder" names them.

An order is refused by Warder, unsent, accepted, rejected, partly-rejected, or unknown: the exchange may have executed it. "answered" alone
means that the answer names no order and shows no failure. In JSON, this word is "result", and unknown is spelt "unclear".`

func newOrdersSearchCmd(sess *session.Session) *cobra.Command {
	var since, until string
	filter := &orderFilter{}
	cmd := &cobra.Command{
		Use:     "search",
		Short:   "Search the orders on all nodes",
		Long:    "Search the audit logs of all nodes for orders, and print them, oldest first.\n\n" + ordersHelp,
		Example: "  warder orders search --since 1d --credential trading/main --symbol BTCUSDT",
		RunE: sess.Call(func(c *session.Client) error {
			query, err := filter.query(c.Settings.Namespace, since, until)
			if err != nil {
				return err
			}
			orders := &orderPrinter{sess: sess, filter: filter}
			closingErr := orders.findClosings(c, query)
			err = audit.Search(c.Context(), c, query, orders.add)
			if err == nil {
				err = closingErr
			}
			if err := errors.Join(orders.printAll(), err); err != nil {
				return err
			}
			switch {
			case audit.HasEmptyRange(query):
				c.Noticef("the range of time is empty, because --until %s is not after --since %s; give an earlier --since", until, since)
			case !orders.hasPrinted:
				c.Noticef("no orders match (searched since %s)", cmp.Or(output.Time(query.GetSince()), "the start of the logs"))
			}
			halts.Warn(c.Context(), c)
			return nil
		}),
	}
	filter.addFlags(cmd)
	cmd.Flags().StringVar(&since, "since", "1d", "only orders since this time, given as an age such as 7d, a date in UTC, or a time such as 2026-01-31T00:00:00Z")
	cmd.Flags().StringVar(&until, "until", "", "only orders before this time, given in the same way")
	return cmd
}

func newOrdersTailCmd(sess *session.Session) *cobra.Command {
	filter := &orderFilter{}
	cmd := &cobra.Command{
		Use:   "tail",
		Short: "Print new orders on all nodes until Ctrl-C",
		Long: "Print the orders of the last minute, and then each new one, until you press Ctrl-C.\n\n" + ordersHelp + `

If a node does not answer, the command says so on stderr, and prints the node's orders when it is back. The command ends with
an error if no node answers for the time of --timeout, or if you may no longer read the audit log.`,
		Example: "  warder orders tail --credential trading/main",
		RunE: sess.Call(func(c *session.Client) error {
			query, err := filter.query(c.Settings.Namespace, "1m", "")
			if err != nil {
				return err
			}
			return followOrders(c.Context(), c, query, &orderPrinter{sess: sess, filter: filter, live: true})
		}),
	}
	filter.addFlags(cmd)
	return cmd
}

// maxBrokerTime is the longest time that a node waits for a broker's response, plus a margin.
const maxBrokerTime = time.Minute

// orderPrinter prints each order once it has both of its audit records.
type orderPrinter struct {
	sess       *session.Session
	filter     *orderFilter
	live       bool           // print each order as soon as it is complete, even if an earlier one is not
	waiting    []*audit.Order // not printed yet, oldest first
	closings   []*audit.Order // that nodes have sent to close positions, and that are not in waiting yet; oldest first
	joiner     audit.OrderJoiner
	hasPrinted bool
}

// findClosings collects the orders that nodes have sent to close positions. Their records have another action than those of bots.
func (l *orderPrinter) findClosings(c *session.Client, query *warderv1.SearchAuditRequest) error {
	query = proto.CloneOf(query)
	query.Action = audit.CloseAction
	return audit.Search(c.Context(), c, query, func(entry *warderv1.TailAuditResponse) error {
		r := entry.GetRecord()
		if audit.ClosingStepText(r) == "" || !l.filter.matches(r) {
			return nil
		}
		if o := l.joiner.Add(r); o != nil && o.Outcome == nil {
			l.closings = append(l.closings, o)
		}
		return nil
	})
}

func (l *orderPrinter) add(entry *warderv1.TailAuditResponse) error {
	r := entry.GetRecord()
	for len(l.closings) > 0 && l.closings[0].Decision.GetTime().AsTime().Before(r.GetTime().AsTime()) {
		l.waiting, l.closings = append(l.waiting, l.closings[0]), l.closings[1:]
	}
	if o := l.joiner.Add(r); o != nil && o.Outcome == nil && l.filter.matches(r) {
		l.waiting = append(l.waiting, o)
	}
	return l.printCompleted(r.GetTime().AsTime().Add(-maxBrokerTime))
}

// printCompleted prints the complete orders. It also prints an incomplete order if its decision is older than decidedBefore.
// In that case, the node probably stopped before it recorded the outcome.
func (l *orderPrinter) printCompleted(decidedBefore time.Time) error {
	for i := 0; i < len(l.waiting); {
		o := l.waiting[i]
		switch {
		case o.IsComplete() || o.Decision.GetTime().AsTime().Before(decidedBefore):
			if err := l.print(o); err != nil {
				return err
			}
			l.waiting, l.hasPrinted = slices.Delete(l.waiting, i, i+1), true
		case l.live:
			i++
		default:
			return nil
		}
	}
	return nil
}

func (l *orderPrinter) printAll() error {
	l.waiting, l.closings = append(l.waiting, l.closings...), nil
	return l.printCompleted(time.Now().Add(time.Hour))
}

func (l *orderPrinter) print(o *audit.Order) error {
	if l.sess.JSON() {
		record := map[string]any{"decision": output.MessageJSON(o.Decision), "result": o.Result()}
		if o.Outcome != nil {
			record["outcome"] = output.MessageJSON(o.Outcome)
		}
		return l.sess.PrintJSON(record, "")
	}
	d := o.Decision
	parts := []string{
		output.Time(d.GetTime()), output.Principal(d.GetPrincipal()), output.FullName(d.GetResource().GetNamespace(), d.GetResource().GetName()),
		cmp.Or(audit.ClosingStepText(d), batchText(d), audit.OrderText(d), d.GetBrokerMethod()+" "+d.GetBrokerPath()), outcomeText(o),
	}
	if change := audit.FreeText(d, verify.NoteChanged); change != "" {
		parts = append(parts, "changed by Warder: "+change)
	}
	if limits := audit.FreeText(d, verify.NoteLimits); limits != "" {
		parts = append(parts, limits)
	}
	if why := audit.Attribute(d, verify.NoteWouldRefuse); why != "" {
		parts = append(parts, "an enforced limit would refuse it: "+why)
	}
	if len(d.GetPolicies()) > 0 {
		parts = append(parts, "policies "+strings.Join(d.GetPolicies(), " "))
	}
	l.sess.PrintText("%s", output.Safe(strings.Join(append(parts, "request "+d.GetRequestId()), "  ")))
	return nil
}

// ordersInBatch returns the order descriptions in a batch's audit record. The record may omit the later orders of the batch.
func ordersInBatch(r *warderv1.AuditRecord) (orders []string) {
	for _, fact := range r.GetContext() {
		if strings.HasPrefix(fact.GetName(), verify.NoteOrder) {
			orders = append(orders, audit.UnescapeSymbol(fact.GetStringValue()))
		}
	}
	return orders
}

// isSameSpelling reports whether two symbols differ only in case and separators.
func isSameSpelling(a, b string) bool {
	letters := strings.NewReplacer("/", "", "-", "", "_", "").Replace
	return strings.EqualFold(letters(a), letters(b))
}

// namesContract reports whether a name such as BTC/USDT:USDT stands for an exchange's symbol of futures, such as BTCUSDT or BTC-USDT-SWAP.
func namesContract(name, contract string) bool {
	pair, settle, _ := strings.Cut(name, ":")
	return settle != "" && !strings.Contains(settle, "-") && isSameSpelling(pair, strings.TrimSuffix(contract, "-SWAP"))
}

func hasSymbol(r *warderv1.AuditRecord, symbol string) bool {
	matches := func(name string) bool {
		return isSameSpelling(name, symbol) || audit.Attribute(r, "market") == "futures" && namesContract(symbol, name)
	}
	return matches(audit.Attribute(r, "symbol")) ||
		slices.ContainsFunc(ordersInBatch(r), func(order string) bool { return slices.ContainsFunc(strings.Fields(order), matches) })
}

// batchText describes a batch of orders. It returns "" for other requests.
func batchText(r *warderv1.AuditRecord) string {
	size := audit.Attribute(r, verify.NoteBatchSize)
	if size == "" || audit.Attribute(r, "class") != "trade" {
		return ""
	}
	if size == "1" {
		return "1 order of a batch: " + strings.Join(ordersInBatch(r), ", ")
	}
	return size + " orders: " + strings.Join(ordersInBatch(r), ", ")
}

// outcomeText describes an order's outcome: the reason for its refusal, or the broker's answer.
func outcomeText(o *audit.Order) string {
	r := o.Outcome
	switch {
	case o.IsRefused():
		return "refused: " + output.Enum(o.Decision.GetReason())
	case o.IsRead():
		return "sent"
	case r == nil:
		return "unknown: allowed, outcome not recorded"
	case r.GetAction() == audit.CloseAction:
		return audit.AnswerText(r) + " (closing)"
	}
	return audit.AnswerText(r) + fmt.Sprintf(" (node %s, exchange %s)", durationAttribute(r, "node_us"), durationAttribute(r, "broker_us"))
}

func durationAttribute(r *warderv1.AuditRecord, name string) time.Duration {
	for _, fact := range r.GetContext() {
		if fact.GetName() == name {
			return time.Duration(fact.GetIntValue()) * time.Microsecond
		}
	}
	return 0
}
