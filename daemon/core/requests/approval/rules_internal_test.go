package approval

import (
	"bytes"
	"io"
	"strings"
	"testing"
	"time"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/internal/testkit/ruletest"
)

func TestHowLongAClosedEntryKeepsFurtherRequestsQuiet(t *testing.T) {
	asked := time.Date(2027, 1, 4, 12, 0, 0, 0, time.UTC)
	quietFor := func(earlierQuiet time.Duration, r Request) time.Duration {
		r.Entry, r.Expires = &Entry{Asked: asked, QuietUntil: asked.Add(earlierQuiet)}, asked.Add(time.Hour)
		return r.quietUntil().Sub(asked)
	}
	ruletest.Equal(t, "rejected", quietFor(0, Request{Rejection: &Vote{Time: asked.Add(time.Minute)}}), 6*time.Hour+time.Minute)
	ruletest.Equal(t, "ignored", quietFor(0, Request{}), 7*time.Hour)
	ruletest.Equal(t, "approved", quietFor(0, Request{Votes: []Vote{{}}}), 0)
	ruletest.Equal(t, "nobody has heard of it", quietFor(time.Minute, Request{}), time.Minute)
}

func TestWhoMayVoteAtAll(t *testing.T) {
	bot, other, operator := ruletest.Must(identity.ParsePrincipal("workload:a/bot")), ruletest.Must(
		identity.ParsePrincipal("workload:a/other"),
	), ruletest.Must(identity.ParsePrincipal("operator:a/ann"))
	change, entry := Request{Requester: bot}, Request{Requester: bot, Entry: &Entry{}}
	ruletest.Accepted(t, map[string]error{
		"an operator approves an entry":  entry.CheckVoter(operator, policy.ApprovalApprove),
		"a workload approves a change":   change.CheckVoter(other, policy.ApprovalApprove),
		"the requester breaks the glass": change.CheckVoter(bot, policy.ApprovalBreakGlass),
	})
	ruletest.RefusedAs(t, ErrNeedsOperator, map[string]error{
		"a workload approves an entry":         entry.CheckVoter(other, policy.ApprovalApprove),
		"a bot breaks the glass for its entry": entry.CheckVoter(bot, policy.ApprovalBreakGlass),
	})
}

func TestARequiredReasonIsNotBlank(t *testing.T) {
	ruletest.Accepted(t, map[string]error{"optional and empty": CheckReason("", false), "required and given": CheckReason("outage", true)})
	ruletest.RefusedAs(t, ErrReason, map[string]error{
		"required and blank": CheckReason("  ", true),
		"two lines":          CheckReason("a\nb", false),
	})
}

func TestApproversSeeSmallBinaryValuesAndTheAuditLogDoesNot(t *testing.T) {
	isShown := func(size int, isForAudit bool) bool {
		c := content{digest: io.Discard, isForAudit: isForAudit}
		c.addBytes("value", bytes.Repeat([]byte{0xff}, size))
		return strings.Contains(c.text.String(), "0xffff")
	}
	ruletest.True(t, map[string]bool{"4 KiB": isShown(4096, false)})
	ruletest.False(t, map[string]bool{"more": isShown(4097, false), "for the audit log": isShown(2, true)})
}
