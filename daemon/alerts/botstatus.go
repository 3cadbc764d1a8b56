package alerts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/alerts/watch"
	"warder/daemon/alerts/watch/botstate"
	"warder/daemon/alerts/watch/detect"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading"
	"warder/daemon/trading/bot"
	"warder/daemon/trading/exchangekey"
	"warder/daemon/trading/gateway"
	"warder/daemon/trading/risk"
	"warder/keystore/kv"
)

const (
	// maxStatusBots is how many bots a node's status names.
	maxStatusBots = 20
	// streamInterval is how often the leader looks for unopened streams.
	streamInterval = 20 * time.Second
	// listedTime is how long a workload counts as a bot after its last request, unless "warder bot add" has created it.
	listedTime = 7 * 24 * time.Hour
)

// botStates answers every question about the states of bots: the RPC, the node's status and the metric.
type botStates struct {
	*Observer
	node        *feature.Node
	credentials *exchangekey.Store
	trading     *trading.Trading
}

func botStateParts(n *feature.Node, observer *Observer, credentials *exchangekey.Store, trade *trading.Trading) feature.Parts {
	s, writer := botStates{observer, n, credentials, trade}, botstate.NewWriter(n.DB)
	service := rpc.NewService[warderv1connect.BotStatusServiceHandler](warderv1connect.RegisterBotStatusServiceHandler, s, rpc.Rows{
		"ListBotStatuses": {
			Action: policy.LimitRead, Callers: access.Registered, Limit: ratelimit.Read, Resolve: rpc.NamespaceTarget,
			Asks: access.Asks{access.Shows: {policy.CredentialRead, policy.LimitRead}},
		},
	})
	counts := prometheus.NewDesc("warder_bots",
		"The cluster's bots in each state; NaN while the node is sealed or out of date.", []string{"state"}, nil)
	return feature.Parts{
		Name:     "bot states",
		Services: []*rpc.Service{service},
		Loops:    []func(context.Context) error{func(ctx context.Context) error { return s.keepStoring(ctx, writer) }},
		Metrics:  []prometheus.Collector{botCounts{s, counts}},
		Jobs:     []feature.Job{{Every: streamInterval, When: n.Leads, Run: s.findUnopenedStreams}},
		Status:   s.addStatus,
	}
}

// keepStoring ignores errors. The notes wait, and a node that cannot store anything reports that as a problem of its own.
func (s botStates) keepStoring(ctx context.Context, writer *botstate.Writer) error {
	store := func(ctx context.Context, timeout time.Duration, isLast bool) {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		notes := s.collector.TakeBots()
		for _, user := range s.trading.SocketUsers() {
			if user.Principal.Kind == identity.Workload {
				notes.AddOpenSocket(user.Principal.String(), user.Credential.String(), s.clock())
			}
		}
		_ = writer.Store(ctx, notes, s.clock(), isLast)
	}
	tick := time.NewTicker(watch.ReportInterval)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			store(ctx, stepTimeout, false)
		case <-ctx.Done():
			if s.node.Current() {
				store(context.WithoutCancel(ctx), stopTimeout, true)
			}
			return nil
		}
	}
}

// findUnopenedStreams reads the cluster's records, because a bot can get its token from one node, and connect through another.
func (s botStates) findUnopenedStreams(ctx context.Context) error {
	records, err := kvread.View(ctx, s.db, botstate.Read)
	for bot, r := range records {
		for credential := range r.Uses {
			if problem := r.UnopenedStream(credential, s.clock(), 2*streamInterval); problem != "" {
				s.queue(detect.Finding{Kind: detect.NoStream, Identity: bot, Credential: credential, Time: s.clock(), Summary: problem})
			}
		}
	}
	return err
}

func mayListLimits(ctx context.Context, namespace identity.Name) bool {
	return rpc.Permits(ctx, policy.LimitRead, policy.Resource{Type: policy.Namespace, Namespace: namespace})
}

func (s botStates) ListBotStatuses(ctx context.Context, request *warderv1.ListBotStatusesRequest) (*warderv1.ListBotStatusesResponse, error) {
	bots, err := s.list(ctx, func(namespace identity.Name) bool {
		return namespace == namespaceOf(ctx) || request.GetAllNamespaces() && mayListLimits(ctx, namespace)
	})
	return &warderv1.ListBotStatusesResponse{Bots: bots}, err
}

// addStatus adds nothing on a node that is out of date, whose records would show every bot as offline.
func (s botStates) addStatus(ctx context.Context, status *warderv1.GetStatusResponse) {
	if s.node.Access.CheckNodeCurrent() != nil {
		return
	}
	bots, err := s.list(ctx, func(namespace identity.Name) bool { return mayListLimits(ctx, namespace) })
	if err != nil && len(status.GetProblems()) == 0 {
		status.Warnings = append(status.Warnings, "the states of the bots are unknown: check the node with warder diagnose")
	}
	status.Bots = bots[:min(len(bots), maxStatusBots)]
	status.MoreBots = uint32(len(bots) - len(status.Bots))
}

// botCounts is the metric.
type botCounts struct {
	botStates
	description *prometheus.Desc
}

func (c botCounts) Describe(to chan<- *prometheus.Desc) { to <- c.description }

func (c botCounts) Collect(to chan<- prometheus.Metric) {
	counts, err := map[string]float64{}, c.node.Access.CheckNodeCurrent()
	if err == nil {
		var bots []*warderv1.BotStatus
		bots, err = c.list(context.Background(), func(identity.Name) bool { return true })
		for _, bot := range bots {
			counts[bot.GetState()]++
		}
	}
	for _, state := range botstate.States() {
		if err != nil {
			counts[string(state)] = math.NaN()
		}
		to <- prometheus.MustNewConstMetric(c.description, prometheus.GaugeValue, counts[string(state)], string(state))
	}
}

// botsByNamespace returns the workloads that "warder bot add" has added, or that have traded.
func (s botStates) botsByNamespace(added *bot.Directory, records map[string]*botstate.Record) map[identity.Name][]registry.Identity {
	hasTraded := map[identity.Principal]bool{}
	for name := range records {
		who, _ := identity.ParsePrincipal(name) // no identity has the zero value
		hasTraded[who] = who.Kind == identity.Workload
	}
	found := map[identity.Name][]registry.Identity{}
	for who := range s.node.Identities.All() {
		if _, isAdded := added.Find(&who); isAdded || hasTraded[who.Principal] {
			found[who.Principal.Namespace] = append(found[who.Principal.Namespace], who)
		}
	}
	return found
}

// list returns the bots of some namespaces, those that need attention first.
func (s botStates) list(ctx context.Context, selects func(namespace identity.Name) bool) (bots []*warderv1.BotStatus, err error) {
	records, err := kvread.View(ctx, s.db, botstate.Read)
	if err == nil {
		err = s.alerts.Refresh(ctx)
	}
	if err != nil {
		return nil, err
	}
	added, err := kvread.View(ctx, s.db, func(tx *kv.Tx) (*bot.Directory, error) { return bot.ReadDirectory(tx, s.node.Policies.Current()) })
	if err != nil {
		return nil, err
	}
	for namespace, workloads := range s.botsByNamespace(added, records) {
		if !selects(namespace) {
			continue
		}
		policies, err := s.node.Policies.List(ctx, namespace)
		if err != nil {
			return nil, err
		}
		for _, who := range workloads {
			facts := botstate.Facts{Now: s.clock(), Identity: who.Principal.String()}
			facts.Record = cmp.Or(records[facts.Identity], &botstate.Record{})
			for _, p := range policies {
				if p.Updated.After(facts.PolicyChanged) {
					facts.PolicyChanged = p.Updated
				}
			}
			for of, isAdded := range credentialsOf(&who, &facts, added) {
				bot, err := s.judge(ctx, &who, of, isAdded, facts)
				if err != nil {
					return nil, err
				} else if bot != nil {
					bots = append(bots, bot)
				}
			}
		}
	}
	rank := func(bot *warderv1.BotStatus) int {
		return slices.Index(botstate.States(), botstate.State(bot.GetState()))
	}
	slices.SortFunc(bots, func(a, b *warderv1.BotStatus) int {
		return cmp.Or(rank(a)-rank(b), strings.Compare(botName(a), botName(b)), strings.Compare(a.GetCredential(), b.GetCredential()))
	})
	return bots, nil
}

func botName(bot *warderv1.BotStatus) string {
	return bot.GetIdentity().GetNamespace() + "/" + bot.GetIdentity().GetName()
}

// credentialsOf returns the credentials that a workload trades with. The value is true for the one of "warder bot add".
// A removed bot has none.
func credentialsOf(who *registry.Identity, facts *botstate.Facts, bots *bot.Directory) map[credential.Handle]bool {
	added, isAdded := bots.Find(who)
	if !isAdded && who.State != registry.Enabled && len(who.Keys) == 0 {
		return nil
	}
	found := map[credential.Handle]bool{}
	for name, use := range facts.Record.Uses {
		of, err := credential.ParseHandle(name)
		if err == nil && of.Namespace == who.Principal.Namespace && facts.Now.Sub(use.LastUse()) < listedTime {
			found[of] = false
		}
	}
	if isAdded {
		found[added.Handle()] = true
	}
	return found
}

// judge completes the facts about a bot. It returns nil for a credential that the bot once used, and that was deleted.
func (s botStates) judge(ctx context.Context, who *registry.Identity, of credential.Handle, isAdded bool, facts botstate.Facts) (*warderv1.BotStatus, error) {
	stored, err := s.credentials.Get(ctx, of)
	exists := err == nil
	if !exists && !errors.Is(err, credential.ErrNotFound) {
		return nil, err
	} else if !exists && !isAdded {
		return nil, nil
	}
	limits := slices.DeleteFunc(s.trading.Risk.Rules.LimitsOf(of), func(l risk.Limit) bool {
		return l.Identity != who.Principal && l.Identity != identity.Principal{}
	})
	facts.Credential, facts.KeyStored, facts.LimitRevision = of.String(), stored.Active().Created, s.trading.Risk.Rules.LimitRevision(of,
		who.Principal)
	facts.IsModel, facts.HowToClose = gateway.IsModel(who.Groups), howToClose(ctx, s.credentials, of, facts.Identity)
	facts.Obstacle.Problem, facts.Obstacle.Remedy = s.obstacle(who, of, facts.HowToClose, isAdded, exists)
	facts.Halts = haltsOf(slices.DeleteFunc(slices.Clone(s.trading.Risk.Halts.All()), func(h risk.Halt) bool {
		return !h.Scope.Includes(of, stored.Profile, who.Principal)
	}), limits)
	facts.EquityExcess = s.trading.Risk.Reports.EquityExcess(of, who.Principal)
	facts.Silence = s.alerts.LastSeen(detect.Finding{Kind: detect.Silence, Identity: facts.Identity})
	if facts.DeadKey = s.alerts.LastSeen(detect.Finding{Kind: detect.DeadKey, Credential: facts.Credential}); exists && facts.DeadKey.After(facts.KeyStored) {
		account, _ := s.trading.Risk.Accounts.Ledger().Status(ctx, of, false) // without a reading, the key stays dead
		facts.AccountRead = account.ReadAt
	}
	status := botstate.Judge(facts)
	bot := &warderv1.BotStatus{
		Identity: rpc.FromPrincipal(who.Principal), Credential: facts.Credential, State: string(status.State), Title: status.Title(),
		Reason: status.Reason, NextStep: status.NextStep, Notes: status.Notes, UnopenedStream: status.UnopenedStream,
	}
	bot.LimitNotEnforced = slices.ContainsFunc(limits, func(l risk.Limit) bool { return l.Observe })
	return bot, nil
}

// obstacle says why Warder refuses all requests of a bot, and what helps.
func (s botStates) obstacle(who *registry.Identity, of credential.Handle, closeIt string, isAdded, hasCredential bool) (why, advice string) {
	const noExits = ", so no request passes, not even an exit."
	p := who.Principal
	use := policy.Request{Principal: p, Groups: who.Groups, Action: policy.CredentialUse, Resource: of.Resource()}
	switch {
	case !hasCredential:
		return fmt.Sprintf("The bot is incomplete: its credential %s does not exist.", of), fmt.Sprintf(`Run "warder bot remove %s/%s", and add the bot again.`, p.Namespace, p.Name)
	case who.State != registry.Enabled:
		return "The bot's identity is disabled" + noExits, fmt.Sprintf(
			`Run "warder identity enable %s", and get a new lease with "warder bot connect DIRECTORY". Or close its positions %s.`, p, closeIt)
	case !s.node.Policies.Current().CouldPermit(use) && isAdded:
		return fmt.Sprintf("The bot is incomplete: no policy lets it use %s.", of), `Repeat "warder bot add".`
	case !s.node.Policies.Current().CouldPermit(use):
		return fmt.Sprintf("No policy lets the bot use %s.", of), fmt.Sprintf(`Check the policies with "warder policy list --namespace %s".`, of.Namespace)
	case isAdded && len(who.Keys) == 0 && who.Epoch > 1:
		return "The bot's identity was revoked" + noExits, "Close its positions " + closeIt + "."
	case isAdded && len(who.Keys) == 0:
		return "The bot is incomplete: it has no certificate.", `Repeat "warder bot add".`
	}
	return "", ""
}

// haltsOf converts the halts of a bot. Halts of single symbols are partial, unless they cover all symbols of a limit that is enforced.
func haltsOf(halts []risk.Halt, limits []risk.Limit) []botstate.Halt {
	isFree := func(name string) bool {
		return !slices.ContainsFunc(halts, func(h risk.Halt) bool { return h.Scope.Symbol != "" && h.Scope.HasSymbol(name) })
	}
	return rpc.ConvertAll(halts, func(h risk.Halt) botstate.Halt {
		coversAll := slices.ContainsFunc(limits, func(l risk.Limit) bool {
			return !l.Observe && slices.ContainsFunc(l.Symbols, h.Scope.HasSymbol) && !slices.ContainsFunc(l.Symbols, isFree)
		})
		return botstate.Halt{
			Scope: h.Scope.String(), Reason: h.Reason, Resume: resumeCommand(&h), At: h.At, ReduceOnly: h.ReduceOnly, IsPartial: h.Scope.Symbol != "" && !coversAll,
		}
	})
}
