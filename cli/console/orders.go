package console

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"warder/api/verify"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/audit"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
)

const (
	orderMinutes = 60   // how far back the page shows orders
	maxOrders    = 100  // the latest orders that are kept of each bot
	maxLeases    = 20   // the latest leases that are kept of each bot
	maxBots      = 2000 // pairs of identity and credential; a bot can name any number of credentials that do not exist
)

// usualAnswerTime is how long an order may lack the exchange's answer before the page mentions it.
const usualAnswerTime = 2 * time.Second

// botKey is an identity together with a credential that it uses. The credential is empty for requests whose lease was refused.
type botKey struct {
	Identity   string `json:"identity"`
	Credential string `json:"credential"`
}

// order is a request of a bot that does more than read.
type order struct {
	Time    time.Time `json:"time"`
	Request string    `json:"request"`
	What    string    `json:"what"`
	Refusal string    `json:"refusal"` // the reason's name; empty if the order was allowed
	Why     string    `json:"why"`
	Outcome string    `json:"outcome"` // the exchange's answer; empty if none is recorded
	Result  string    `json:"result"`  // see [audit.Result]; empty like Outcome

	joined *audit.Order
}

type minuteCount struct {
	Allowed int `json:"allowed"`
	Refused int `json:"refused"`
	// Failed and Unknown are among the allowed. A failed order was rejected by the exchange, or has not reached it.
	Failed  int `json:"failed"`
	Unknown int `json:"unclear"`
}

func (c *minuteCount) add(other minuteCount) {
	*c = minuteCount{c.Allowed + other.Allowed, c.Refused + other.Refused, c.Failed + other.Failed, c.Unknown + other.Unknown}
}

// activity is what one node has recorded of one bot.
type activity struct {
	minutes map[int64]minuteCount // by minutes since 1970
	orders  []order               // oldest first
	leases  map[string]time.Time  // the last use, by ID
	joiner  audit.OrderJoiner
}

// nodeOrders follows the audit log of one node.
type nodeOrders struct {
	origin   string
	next     uint64
	bots     map[botKey]*activity
	isBehind bool
	isFull   bool // some bots are left out
}

// orderFeed reads the nodes' new audit records whenever the page asks, so the policies decide about each request of the page.
type orderFeed struct {
	cluster *cluster
	mu      sync.Mutex
	logs    map[string]*nodeOrders // by node
}

func newOrderFeed(nodes *cluster) *orderFeed {
	return &orderFeed{cluster: nodes, logs: map[string]*nodeOrders{}}
}

type botActivity struct {
	botKey
	minuteCount
	Last time.Time `json:"last,omitzero"`
	// Waiting counts those of the latest allowed orders that have no recorded outcome after [usualAnswerTime].
	Waiting int `json:"waiting"`
}

type orderReport struct {
	Bots     []botActivity `json:"bots"`
	Warnings []string      `json:"warnings"`
	// The other fields describe the bot of the request.
	FirstMinute int64                     `json:"firstMinute"`
	Minutes     [orderMinutes]minuteCount `json:"minutes"`
	Orders      []order                   `json:"orders"`
	Leases      map[string]time.Time      `json:"leases"`
}

func (f *orderFeed) read(ctx context.Context, selected botKey) (any, error) {
	m, err := f.cluster.members(ctx)
	if err != nil {
		return nil, err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	firstMinute := time.Now().Unix()/60 - orderMinutes + 1
	logs, byNode := make([]*nodeOrders, len(m.nodes)), map[string]*nodeOrders{}
	for i, node := range m.nodes {
		logs[i] = cmp.Or(f.logs[node.ID], &nodeOrders{})
		byNode[node.ID] = logs[i]
	}
	f.logs = byNode
	errs := m.eachNode(ctx, func(ctx context.Context, i int) error {
		return logs[i].catchUp(ctx, m.client.Audit.SearchAudit, firstMinute)
	})
	if len(errs) > 0 && !slices.Contains(errs, nil) {
		return nil, errs[max(0, slices.IndexFunc(errs, audit.IsFinalRefusal))]
	}
	report := summarize(logs, selected, firstMinute)
	for i, log := range logs {
		switch node := m.nodes[i].ID; {
		case isOutage(errs[i]): // the page's banner has the cause
			report.Warnings = append(report.Warnings, "The latest orders of node "+node+" are missing.")
		case errs[i] != nil:
			report.Warnings = append(report.Warnings, "The latest orders of node "+node+" are missing: "+failure.Summary(errs[i]))
		case log.isBehind:
			report.Warnings = append(report.Warnings, "The latest orders of node "+node+" are still being read.")
		case log.isFull:
			report.Warnings = append(report.Warnings, "Node "+node+" has orders of more bots than the console can follow.")
		}
	}
	return report, nil
}

type searchFunc = func(context.Context, *warderv1.SearchAuditRequest) (*warderv1.SearchAuditResponse, error)

// catchUp reads new records. On a busy node, it stops early and continues at the next call.
func (n *nodeOrders) catchUp(ctx context.Context, search searchFunc, firstMinute int64) error {
	since := time.Unix(firstMinute*60, 0)
	maps.DeleteFunc(n.bots, func(_ botKey, a *activity) bool { return a.forgetBefore(since) })
	n.isFull = n.isFull && len(n.bots) >= maxBots
	for start := time.Now(); time.Since(start) < nodeTimeout/3; {
		page, err := search(ctx, &warderv1.SearchAuditRequest{Action: "credential.use", Since: timestamppb.New(since), FromIndex: n.next})
		if err != nil {
			if audit.IsFinalRefusal(err) { // the index may be deleted, or the right to read may have ended
				*n = nodeOrders{}
			}
			return err
		}
		if n.next > 0 && (page.GetOrigin() != n.origin || page.GetNextIndex() < n.next) { // the node has lost records
			*n = nodeOrders{isBehind: true}
			continue
		}
		for _, entry := range page.GetEntries() {
			n.add(entry.GetRecord())
		}
		if n.origin, n.next, n.isBehind = page.GetOrigin(), page.GetNextIndex(), page.GetMore(); !n.isBehind {
			break
		}
	}
	return nil
}

// forgetBefore reports whether nothing is left.
func (a *activity) forgetBefore(since time.Time) bool {
	maps.DeleteFunc(a.minutes, func(minute int64, _ minuteCount) bool { return minute < since.Unix()/60 })
	maps.DeleteFunc(a.leases, func(_ string, used time.Time) bool { return used.Before(since) })
	a.orders = slices.DeleteFunc(a.orders, func(o order) bool { return o.Time.Before(since) })
	a.joiner.ForgetBefore(since)
	return len(a.minutes)+len(a.leases) == 0
}

func (n *nodeOrders) add(r *warderv1.AuditRecord) {
	if r.GetPrincipal() == nil {
		return
	}
	key := botKey{Identity: output.Principal(r.GetPrincipal())}
	if used := r.GetResource(); used.GetName() != "" {
		key.Credential = output.FullName(used.GetNamespace(), used.GetName())
	}
	a := n.bots[key]
	if a == nil {
		if len(n.bots) >= maxBots {
			n.isFull = true
			return
		}
		if n.bots == nil {
			n.bots = map[botKey]*activity{}
		}
		a = &activity{minutes: map[int64]minuteCount{}, leases: map[string]time.Time{}}
		n.bots[key] = a
	}
	a.add(r)
}

func (a *activity) add(r *warderv1.AuditRecord) {
	joined := a.joiner.Add(r)
	if joined == nil {
		return
	}
	if joined.Outcome != nil {
		if at := slices.IndexFunc(a.orders, func(o order) bool { return o.joined == joined }); at >= 0 {
			a.addOutcome(&a.orders[at], r)
		}
		return
	}
	at, isRefused := r.GetTime().AsTime(), joined.IsRefused()
	if r.GetTokenId() != "" && r.GetAuthentication() == "lease" {
		a.leases[r.GetTokenId()] = at
		if len(a.leases) > maxLeases {
			delete(a.leases, slices.MinFunc(slices.Collect(maps.Keys(a.leases)), func(x, y string) int { return a.leases[x].Compare(a.leases[y]) }))
		}
	}
	if joined.IsRead() && !isRefused {
		return
	}
	o, count := order{Time: at, Request: r.GetRequestId(), What: describeOrder(r), joined: joined}, a.minutes[at.Unix()/60]
	if isRefused {
		o.Refusal, o.Why = output.Enum(r.GetReason()), whyDenied(r)
		count.Refused++
	} else {
		count.Allowed++
	}
	a.minutes[at.Unix()/60] = count
	a.orders = append(a.orders[max(0, len(a.orders)-maxOrders+1):], o)
}

func describeOrder(r *warderv1.AuditRecord) string {
	fact := func(name string) string { return audit.Attribute(r, name) }
	switch {
	case fact("class") == "trade" && fact(verify.NoteBatchSize) != "":
		return "batch of " + fact(verify.NoteBatchSize) + " orders"
	case fact("class") != "trade" || fact("side") == "" || fact("qty")+fact("quote_qty") == "":
		return cmp.Or(strings.TrimSpace(strings.Join([]string{r.GetBrokerMethod(), r.GetBrokerPath(), fact("symbol")}, " ")), "unknown request")
	case fact("qty") == "":
		return fact("side") + " " + fact("symbol") + " for " + fact("quote_qty")
	case fact("price") == "":
		return fact("side") + " " + fact("qty") + " " + fact("symbol")
	}
	return fact("side") + " " + fact("qty") + " " + fact("symbol") + " at " + fact("price")
}

func (a *activity) addOutcome(o *order, r *warderv1.AuditRecord) {
	o.Result = audit.Result(r)
	o.Outcome = strings.TrimPrefix(audit.AnswerText(r), o.Result+": ")
	count := a.minutes[o.Time.Unix()/60]
	switch o.Result {
	case "accepted", "answered":
	case "refused": // while it waited for its turn
		count.Allowed, count.Refused = count.Allowed-1, count.Refused+1
	case "unclear":
		count.Unknown++
	default:
		count.Failed++
	}
	a.minutes[o.Time.Unix()/60] = count
}

func (a *activity) countWaiting() (count int) {
	for _, o := range a.orders {
		hasEnded := o.Refusal != "" || o.Result != ""
		if !hasEnded && time.Since(o.Time) > usualAnswerTime {
			count++
		}
	}
	return count
}

// summarize adds up what the nodes have recorded.
func summarize(logs []*nodeOrders, selected botKey, firstMinute int64) orderReport {
	report := orderReport{Bots: []botActivity{}, Warnings: []string{}, FirstMinute: firstMinute, Orders: []order{}, Leases: map[string]time.Time{}}
	totals := map[botKey]botActivity{}
	for _, log := range logs {
		for key, a := range log.bots {
			isSelected := key == selected || key == botKey{Identity: selected.Identity}
			total := totals[key]
			total.botKey = key
			for minute, count := range a.minutes {
				total.add(count)
				if isSelected {
					report.Minutes[min(max(minute-firstMinute, 0), orderMinutes-1)].add(count) // a node's clock can be ahead
				}
			}
			if len(a.orders) > 0 && a.orders[len(a.orders)-1].Time.After(total.Last) {
				total.Last = a.orders[len(a.orders)-1].Time
			}
			total.Waiting += a.countWaiting()
			totals[key] = total
			if !isSelected {
				continue
			}
			report.Orders = append(report.Orders, a.orders...)
			for id, used := range a.leases {
				if used.After(report.Leases[id]) {
					report.Leases[id] = used
				}
			}
		}
	}
	report.Bots = slices.AppendSeq(report.Bots, maps.Values(totals))
	slices.SortFunc(report.Orders, func(a, b order) int { return b.Time.Compare(a.Time) })
	report.Orders = report.Orders[:min(len(report.Orders), maxOrders)]
	return report
}
