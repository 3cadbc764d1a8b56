package detect

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"
)

const (
	// shortSilence is the shortest pause that raises an alert. An agent calls a node three times as often.
	shortSilence = 75 * time.Second
	// longSilence replaces it for an older bot without an agent's reports, because Warder then sees only its signed requests.
	longSilence = 10 * time.Minute
	// agentLife is how long an agent counts as present while only its bot's requests arrive.
	agentLife = 15 * time.Minute
	// steadyTime is for how long a new bot must have run before its pauses mean anything. Until then, longSilence applies.
	steadyTime = 30 * time.Second
	// positionPause is the time between two questions about a silent bot's position.
	positionPause = time.Minute
)

// addAgent notes an agent's report. What the bot has sent directly to an exchange shows that it is alive.
func (d *Detector) addAgent(w *watched, r *AgentReport) {
	if !r.Last.Time.After(w.Agent) {
		return
	}
	if w.Credential == "" && len(w.Secrets) == 0 { // the learning period begins with the bot
		w.Since = r.Last.Time
	}
	d.hasNews = d.hasNews || w.Agent.IsZero()
	w.wasOffline = w.wasOffline || w.hasAgent() && r.Last.Time.Sub(w.lastContact()) >= shortSilence
	if w.Agent = r.Last.Time; w.Credential != "" && r.BotSeen.Sub(w.LastTrade.Time) > 5*time.Second { // not the last signed request again
		d.notePause(w, r.BotSeen, Evidence{r.Last.Node, r.Last.Request, r.BotSeen}, w.Credential)
	}
}

func (b *Baseline) hasAgent() bool {
	return !b.Agent.IsZero() && b.LastTrade.Time.Sub(b.Agent) < agentLife
}

func (b *Baseline) lastContact() time.Time { return latest(b.Agent, b.LastTrade.Time) }

// notePause learns the pause before a bot's requests.
func (d *Detector) notePause(w *watched, first time.Time, last Evidence, credential string) {
	if w.LastTrade.Time.After(d.started) && !w.wasOffline { // an earlier pause may be the cluster's own
		peak, pause := &w.Pauses[w.LastTrade.Time.UTC().Hour()], max(first.Sub(w.LastTrade.Time), time.Second)
		peak.observe(first, math.Ceil(pause.Seconds()), 0, false)
		if w.ReportedSilent && w.hasLearned(first) {
			peak.freeze(max(w.usualPause(w.LastTrade.Time, first), w.leastSilence(first)/factor).Seconds())
		}
	}
	if last.Time.After(w.LastTrade.Time) {
		d.hasNews = d.hasNews || w.Credential == ""
		w.LastTrade, w.Credential, w.ReportedSilent, w.wasOffline = last, credential, false, false
	}
}

func (b *Baseline) leastSilence(now time.Time) time.Duration {
	if b.hasLearned(now) && !b.hasAgent() {
		return longSilence
	}
	return shortSilence
}

// longestPause returns the longest pause so far, also of today.
func (b *Baseline) longestPause() time.Duration {
	var longest float64
	for i := range b.Pauses {
		longest = slices.Max(append([]float64{longest, b.Pauses[i].Today}, b.Pauses[i].Past...))
	}
	return time.Duration(longest) * time.Second
}

func (d *Detector) checkSilences(now time.Time) {
	if now.Sub(d.lastStep).Abs() > clockMargin { // the cluster was away, or the clock was set
		d.awake = now
	}
	d.lastStep = now
	for _, w := range d.identities {
		d.checkSilence(w, now)
	}
}

func (d *Detector) checkSilence(w *watched, now time.Time) {
	if w.Credential == "" || w.ReportedSilent || now.Sub(w.askedForPosition).Abs() < positionPause {
		return
	}
	if !strings.HasPrefix(w.Identity, "workload:") && !w.hasLearned(now) { // such as an operator who has closed a position
		return
	}
	what, why := d.describeSilence(w, now)
	if what == "" {
		return
	}
	if w.askedForPosition = now; d.holdsPosition(w.Identity, w.Credential) {
		w.ReportedSilent, w.hasChanged, d.hasNews = true, true, true
		d.findings = append(d.findings, Finding{
			Kind: Silence, Identity: w.Identity, Credential: w.Credential, Time: now, Evidence: []Evidence{w.LastTrade},
			Summary: fmt.Sprintf("%s although %s holds a position; %s.", what, w.Credential, why),
		})
	}
}

// describeSilence returns empty texts unless the bot's agent is gone, or the bot's pause is unusual.
func (d *Detector) describeSilence(w *watched, now time.Time) (what, why string) {
	least, silence := w.leastSilence(now), now.Sub(w.LastTrade.Time)
	if min(silence, now.Sub(d.started)) < least || now.Sub(d.awake) < shortSilence {
		return "", ""
	}
	if w.hasAgent() {
		if away := now.Sub(w.lastContact()); away >= shortSilence {
			return fmt.Sprintf("The agent of %s has not called for %s", w.Identity, duration(away)), "it has ended, or cannot reach the cluster"
		}
		silence = w.Agent.Sub(w.LastTrade.Time) // only the agent's next report can tell more
	}
	usual, why := w.longestPause(), "so far, it has paused for at most "
	if w.hasLearned(now) {
		usual, why = w.usualPause(w.LastTrade.Time, now), "at this hour, it usually pauses for at most "
	}
	if silence < least || silence <= factor*usual || w.LastTrade.Time.Sub(w.Since) < steadyTime && silence < longSilence {
		return "", ""
	}
	return fmt.Sprintf("%s has sent no request for %s", w.Identity, duration(silence)), why + duration(usual)
}
