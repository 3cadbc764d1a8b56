package diagnose

import (
	"slices"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/cluster"
)

// Quorum checks whether the node with the ID self reaches enough voters. upToDate says whether a leader has recently confirmed its state.
func Quorum(self string, members []cluster.Probe, upToDate bool) Findings {
	r := Report{Check: warderv1.Check_CHECK_QUORUM}
	if !slices.ContainsFunc(members, func(m cluster.Probe) bool { return m.ID == self }) {
		r.fault("if the node was removed, stop it; if it is new, check that the leader can connect to its cluster address",
			"the node is not in its own list of the cluster's members")
		return r.Findings
	}
	if at := slices.IndexFunc(members, func(m cluster.Probe) bool { return m.IsTooOld }); at >= 0 {
		r.fault("start this node's earlier program again; or stop all nodes, install this release on each, and start them",
			"%s runs a release that is too old to talk to this node", members[at].ID)
		return r.Findings
	}
	voters, responding := countVoters(members)
	majority := voters/2 + 1
	switch {
	case responding < majority:
		r.fault("start the missing nodes, or repair the network; only if they are lost for good, see warder operator recover-quorum --help",
			"no quorum: the node reaches %d of %d voters, including itself, and needs %d", responding, voters, majority)
	case !upToDate:
		r.fault("wait a minute; if the fault stays, check that the other nodes can connect to this one, and look for slow disks",
			"a majority of the voters responds, but no leader confirms that the node is up to date")
	case len(members) == 1:
		r.OK("the cluster has a single node")
	case voters < 3:
		r.Warn("add nodes until three of them vote: warder operator join", "the cluster has fewer than three voters, so it stops if one fails")
	case responding == majority:
		r.Warn("bring the missing nodes back before you restart or remove another one",
			"%d of %d voters respond, so the cluster stops if another one fails", responding, voters)
	default:
		r.OK("%d of %d voters respond", responding, voters)
	}
	for _, member := range members {
		if member.Responds {
			continue
		}
		remedy := "start " + member.ID + ", or repair the network"
		if responding >= majority { // a removal needs a quorum
			remedy += "; if the node is lost for good, run warder operator remove " + member.ID
		}
		r.fault(remedy, "%s does not respond on its cluster address %s", member.ID, member.Addr)
	}
	return r.Findings
}

func countVoters(members []cluster.Probe) (voters, responding int) {
	for _, member := range members {
		if member.Voter {
			voters++
			if member.Responds {
				responding++
			}
		}
	}
	return voters, responding
}

// NoCluster returns the finding for a node that has neither created nor joined a cluster.
func NoCluster() Findings {
	r := Report{Check: warderv1.Check_CHECK_QUORUM}
	r.fault("run warder operator init or warder operator join on the node's machine", "the node belongs to no cluster yet")
	return r.Findings
}

// maxClockDifference is how far two clocks may differ without a finding. A probe's measurement error is at most half of this limit.
const maxClockDifference = time.Second

// Clock compares the node's clock with those of the members. distrust is why the node refuses requests because of its clock, or nil.
// If most clocks agree with the node's, the findings name the other nodes as wrong.
func Clock(members []cluster.Probe, distrust error) Findings {
	r := Report{Check: warderv1.Check_CHECK_CLOCK}
	var differing []cluster.Probe
	agreeing := 0
	for _, member := range members {
		if member.ClockAhead.Abs() > maxClockDifference {
			differing = append(differing, member)
		} else if member.Responds {
			agreeing++
		}
	}
	const synchronise = "check the node's clock, and synchronise it: timedatectl set-ntp true"
	switch {
	case distrust != nil && len(differing) == 0:
		r.fault("start a majority of the nodes, and wait a few seconds", "the node refuses requests until a majority has confirmed its clock")
	case distrust != nil:
		r.fault(synchronise, "the node refuses requests: %v", distrust)
	case len(differing) == 0:
		r.OK("no clock of a responding node differs by more than %s", maxClockDifference)
	case agreeing <= len(differing):
		r.Warn(synchronise, "the node's clock is %s that of %s", describeLead(-differing[0].ClockAhead), differing[0].ID)
	default:
		for _, member := range differing {
			r.Warn("synchronise the clock of "+member.ID+": timedatectl set-ntp true", "the clock of %s is %s most others", member.ID, describeLead(member.ClockAhead))
		}
	}
	return r.Findings
}

func describeLead(ahead time.Duration) string {
	if ahead < 0 {
		return (-ahead).Round(time.Second).String() + " behind"
	}
	return ahead.Round(time.Second).String() + " ahead of"
}
