package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/output"
	"warder/internal/version"
)

// upgradePlan says what will happen if every node of a cluster gets a program.
type upgradePlan struct {
	Target    string           `json:"target"` // the program's release
	Nodes     []plannedNode    `json:"nodes"`  // in the order in which to restart them
	Quorum    plannedQuorum    `json:"quorum"`
	Hold      string           `json:"hold"`
	Features  []plannedFeature `json:"features"`
	CanGoBack bool             `json:"canGoBack"` // afterwards, without a backup
	GoingBack string           `json:"goingBack"` // how
	Obstacles []string         `json:"obstacles"` // reasons not to begin

	Notices []upgradeNotice `json:"notices"` // about stored limits, halts, policies and profiles

	// The feature of release 0.10.0 waits while it would refuse recent requests, and while nodes search for those.
	RefusedRequests []string `json:"refusedRequests,omitempty"`
	SearchingNodes  []string `json:"searchingNodes,omitempty"`

	needsMigration bool // the cluster lacks a feature that the program requires
}

type plannedNode struct {
	Step          int    `json:"step"` // from 1; 0 if the node already runs the target
	Node          string `json:"node"`
	Role          string `json:"role"`
	State         string `json:"state"`
	Version       string `json:"version"`
	SealType      string `json:"sealType"`
	SealSupported bool   `json:"sealSupported"`
}

type plannedQuorum struct {
	Voters int  `json:"voters"`
	Ready  int  `json:"ready"`
	Needed int  `json:"needed"`
	Holds  bool `json:"holds"` // while one ready voter restarts
}

type plannedFeature struct {
	version.Feature
	Reversible bool   `json:"reversible"` // always false; the field is documented
	Effect     string `json:"effect"`
}

// The values of plannedFeature.Effect.
const (
	featureIsOn        = "is on"
	featureSwitchesOn  = "switches on when every node supports it and is ready"
	featureWouldRefuse = "waits until it would refuse no request of the last 30 days, or for: warder upgrade finish --stop-programs"
	featureHeldBack    = "stays off until: warder upgrade finish"
)

func planUpgrade(target version.Build, cluster *warderv1.GetUpgradeStatusResponse) upgradePlan {
	p := upgradePlan{Target: target.Release, Hold: cluster.GetHold(), Features: []plannedFeature{}, Obstacles: []string{}, Notices: []upgradeNotice{}}
	p.RefusedRequests, p.SearchingNodes = cluster.GetRefusedRequests(), cluster.GetSearchingNodes()
	p.planNodes(target, cluster.GetNodes())
	p.planQuorum(cluster.GetNodes())
	p.planFeatures(target, cluster.GetFeatures())
	p.planMigration(target)
	p.planGoingBack()
	return p
}

// isOn reports whether the cluster uses a feature now.
func (p *upgradePlan) isOn(name string) bool {
	return slices.ContainsFunc(p.Features, func(f plannedFeature) bool { return f.Name == name && f.Effect == featureIsOn })
}

func (p *upgradePlan) addObstacle(format string, args ...any) {
	p.Obstacles = append(p.Obstacles, fmt.Sprintf(format, args...))
}

// restartRank orders the restarts. Non-voters come first, because their restart risks nothing. The leader comes last, so that the
// leadership moves only once.
func restartRank(n *warderv1.NodeBuild) int {
	switch {
	case n.GetLeader():
		return 2
	case n.GetVoter():
		return 1
	}
	return 0
}

func (p *upgradePlan) planNodes(target version.Build, nodes []*warderv1.NodeBuild) {
	steps := 0
	for _, n := range slices.SortedStableFunc(slices.Values(nodes), func(a, b *warderv1.NodeBuild) int { return cmp.Compare(restartRank(a), restartRank(b)) }) {
		planned := plannedNode{
			Node: n.GetNodeId(), Role: [...]string{"non-voter", "follower", "leader"}[restartRank(n)], State: "ready", Version: n.GetVersion(),
			SealType: n.GetSealType(), SealSupported: slices.Contains(target.SealTypes, n.GetSealType()),
		}
		if planned.Version != target.Release {
			steps++
			planned.Step = steps
		}
		switch {
		case !n.GetAnswers():
			planned.State = "no answer"
			p.addObstacle("%s does not answer, so its version and seal type are unknown: start it, or remove it from the cluster", planned.Node)
		case !n.GetReady() || planned.SealType == "":
			planned.State = "not ready"
			p.addObstacle("%s is not ready: see why with warder status", planned.Node)
		}
		if planned.SealType != "" && !planned.SealSupported {
			p.addObstacle("%s would stay sealed, because this program does not support its seal type %s: use a program that does", planned.Node, planned.SealType)
		}
		p.Nodes = append(p.Nodes, planned)
	}
}

func (p *upgradePlan) planQuorum(nodes []*warderv1.NodeBuild) {
	q := &p.Quorum
	for _, n := range nodes {
		if n.GetVoter() {
			q.Voters++
		}
		if n.GetVoter() && n.GetReady() {
			q.Ready++
		}
	}
	q.Needed = q.Voters/2 + 1
	q.Holds = q.Ready-1 >= q.Needed
}

func (p *upgradePlan) planFeatures(target version.Build, used []*warderv1.ClusterFeature) {
	for _, f := range used {
		feature := version.Feature{Name: f.GetName(), Release: f.GetRelease()}
		p.Features = append(p.Features, plannedFeature{Feature: feature, Effect: featureIsOn})
		if !target.Supports(feature.Name) {
			p.addObstacle("this program lacks the feature %s, which cannot be switched off: use %s or later", feature.Name, feature.Release)
		}
	}
	for _, f := range target.Features {
		switch {
		case p.isOn(f.Name):
		case f.HeldBackBy(p.Hold):
			p.Features = append(p.Features, plannedFeature{Feature: f, Effect: featureHeldBack})
		case len(p.RefusedRequests) > 0:
			p.Features = append(p.Features, plannedFeature{Feature: f, Effect: featureWouldRefuse})
		default:
			p.Features = append(p.Features, plannedFeature{Feature: f, Effect: featureSwitchesOn})
		}
	}
}

// planMigration adds obstacles if the cluster lacks a required feature: an upgraded node would serve nobody until that is on.
func (p *upgradePlan) planMigration(target version.Build) {
	const oldest = version.OldestSupported
	p.needsMigration = slices.ContainsFunc(target.Required(), func(f version.Feature) bool { return !p.isOn(f.Name) })
	if !p.needsMigration {
		return
	}
	for i, n := range p.Nodes {
		if n.Version == p.Target {
			p.Nodes[i].State = "not migrated"
		}
	}
	hasOlderNode := slices.ContainsFunc(p.Nodes, func(n plannedNode) bool { return n.Version != "" && version.Newer(oldest, n.Version) })
	if hasOlderNode {
		p.addObstacle("nodes before %s cannot upgrade to %s one by one: upgrade them to %[1]s first; or stop all nodes, "+
			"install %[2]s on each, and start them", oldest, p.Target)
	}
	if p.Hold != "" && version.Newer(oldest, p.Hold) {
		p.addObstacle("the formats are held at %s, and %s needs those of %s: once all nodes run at least %[3]s, "+
			"run warder upgrade finish, or warder upgrade hold %[3]s", p.Hold, p.Target, oldest)
	} else if !hasOlderNode {
		p.addObstacle("the features of %s are not on yet: they switch on when all voters run at least %[1]s, and are ready", oldest)
	}
}

// planGoingBack finds out how the cluster can return to the oldest release that a node runs now, or to that of the hold.
func (p *upgradePlan) planGoingBack() {
	if p.needsMigration {
		p.GoingBack = "the earlier program works again until the cluster has migrated; then only from a backup"
		return
	}
	previous := cmp.Or(p.Hold, p.Target)
	for _, n := range p.Nodes {
		if n.Version != "" && version.Newer(previous, n.Version) {
			previous = n.Version
		}
	}
	if !version.Newer(p.Target, previous) {
		p.GoingBack = "to check the way to an older release, run this command with that release's program"
		return
	}
	p.CanGoBack, p.GoingBack = true, fmt.Sprintf("possible: install %s again, node by node", previous)
	for _, f := range p.Features {
		if version.Newer(f.Release, previous) && f.Effect != featureHeldBack {
			p.CanGoBack, p.GoingBack = false, whyOnlyFromBackup(f, previous)
			return
		}
	}
}

func whyOnlyFromBackup(f plannedFeature, previous string) string {
	if f.Effect == featureIsOn {
		return "only from a backup"
	}
	return fmt.Sprintf("only from a backup once %s is on; to keep it off, first run warder upgrade hold %s", f.Name, previous)
}

func (p *upgradePlan) addRows(t *output.Table) {
	t.Row("STEP", "NODE", "ROLE", "STATE", "VERSION", "SEAL TYPE")
	for _, n := range p.Nodes {
		step, versions, seal := "done", n.Version, n.SealType
		if n.Step > 0 {
			step, versions = fmt.Sprint(n.Step), cmp.Or(n.Version, "unknown")+" -> "+p.Target
		}
		if n.SealSupported {
			seal += " (supported)"
		} else if seal != "" {
			seal += " (NOT supported)"
		}
		t.Row(step, n.Node, n.Role, n.State, versions, seal)
	}
	t.AppendText("\n")
	quorum := "holds while one node restarts"
	if !p.Quorum.Holds {
		quorum = "is lost while a voter restarts, so requests fail meanwhile"
	}
	t.Row("quorum", fmt.Sprintf("%s (voters: %d, ready: %d, needed: %d)", quorum, p.Quorum.Voters, p.Quorum.Ready, p.Quorum.Needed))
	t.Row("hold", cmp.Or(p.Hold, "none"))
	for _, f := range p.Features {
		if version.Newer(f.Release, version.OldestSupported) { // the migration has the others, and an obstacle names it
			t.Row("feature", fmt.Sprintf("%s (%s, NOT reversible) %s", f.Name, f.Release, f.Effect))
		}
	}
	t.Rows("would refuse", p.RefusedRequests)
	if len(p.SearchingNodes) > 0 {
		t.Row("searching", "for requests that the feature would refuse: "+strings.Join(p.SearchingNodes, ", "))
	}
	t.Row("going back", p.GoingBack)
	t.Rows("obstacle", p.Obstacles)
	for _, notice := range p.Notices {
		t.Row("notice", notice.Message)
		t.Row("  next", notice.Remedy)
	}
}
