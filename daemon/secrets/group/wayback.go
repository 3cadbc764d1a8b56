package group

import (
	"slices"

	"warder/daemon/core/base/identity"
	"warder/internal/rollouttime"
)

// lastGood returns the last good version of a secret, or zero.
func (v View) lastGood(name string) Version { return v.Secrets[name].Good }

// wayBack returns the last good version of a secret, or zero if it has ended or has the active values.
func (v View) wayBack(name string, fields []string) Version {
	good := v.lastGood(name)
	if v.facts.IsActive(name, good, fields) || !v.facts.IsAvailable(name, good) {
		return Version{}
	}
	return good
}

func (v View) setGood(name string, good Version) {
	if v.Secrets == nil {
		v.Secrets = map[string]Rollout{}
	}
	rollout := v.Secrets[name]
	rollout.Good, rollout.IsUnproven = good, false
	v.Secrets[name] = rollout
}

// adoptGood gives a group without a last good version the one that a member had before a change, however briefly that has run.
func (v View) adoptGood(r Report) {
	for name, use := range r.Secrets {
		if v.facts.IsActive(name, use.Previous, nil) || v.facts.IsAvailable(name, v.Secrets[name].Good) {
			continue
		}
		if v.facts.IsAvailable(name, use.Previous) {
			v.setGood(name, use.Previous)
		}
	}
}

// advanceGood moves each last good version to the oldest one that works, once no member can fail with its versions any more.
func (v View) advanceGood() {
	oldest, isSettled := map[string]Version{}, !slices.ContainsFunc(v.Members, v.mayStillFail)
	for _, m := range v.Members {
		if !m.IsWorking() && !v.hasJustDoneItsJob(m) {
			continue
		}
		for name, version := range m.Uses {
			if known, exists := oldest[name]; !exists || version.Stored < known.Stored {
				oldest[name] = version
			}
		}
	}
	for name, version := range oldest {
		if isSettled && version.Stored >= v.Secrets[name].Good.Stored && !v.isQuestioned(name, version) {
			v.setGood(name, version)
		}
		v.notePass(name, version)
	}
}

// hasJustDoneItsJob reports whether a finished member stands for its successor. One that is kept only for its health does not:
// its versions would keep the group from a later good one.
func (v View) hasJustDoneItsJob(m *Member) bool {
	return m.State == Finished && len(m.Troubles) == 0 && v.now.Sub(m.Since) <= downPause
}

// notePass notes when the rollout of the oldest version that works has ended. The all-clear can follow at once.
func (v View) notePass(name string, version Version) {
	rollout := v.Secrets[name]
	if rollout.Good == (Version{}) { // no old value can come back
		return
	}
	if version.Stored < rollout.Pass.Version.Stored {
		rollout.Pass = Pass{}
	}
	isNew := version.Stored > max(rollout.Good.Stored, rollout.Pass.Version.Stored) && v.facts.IsActive(name, version, nil)
	if isNew && !slices.ContainsFunc(v.Members, v.holdsPlace) {
		rollout.Pass = Pass{version, v.now}
	}
	v.Secrets[name] = rollout
}

// settlePasses makes a version the last good one the steady time after its rollout, or as soon as it is replaced.
// By then, the owner may have revoked the value before it. So only a failure prevents that, and no restart.
func (v View) settlePasses() {
	for name, rollout := range v.Secrets {
		pass := rollout.Pass
		if pass.Time.IsZero() {
			continue
		}
		isReplaced, isQuestioned := !v.facts.IsActive(name, pass.Version, nil), v.isQuestioned(name, pass.Version)
		if !isReplaced && (isQuestioned || v.now.Sub(pass.Time) < rollouttime.Steady) {
			continue
		}
		if !isQuestioned && pass.Version.Stored > rollout.Good.Stored {
			rollout.Good, rollout.IsUnproven = pass.Version, rollout.Proven != pass.Version
		}
		rollout.Pass = Pass{}
		v.Secrets[name] = rollout
	}
}

func (v View) mayStillFail(m *Member) bool {
	return m.State == Passed || v.IsSwitching(m)
}

// isQuestioned reports whether a version, or the one that it continues, still keeps a member from the all-clear.
func (v View) isQuestioned(name string, version Version) bool {
	for _, m := range v.Members {
		if version.Stored >= m.Troubles[name].Version.Stored && v.hasOpenTrouble(m, name) {
			return true
		}
	}
	return false
}

// IsStoppedFor reports whether a failure keeps an identity's members from the active version of a secret.
func (v View) IsStoppedFor(who identity.Principal, name string) bool {
	for _, m := range v.Members {
		if len(m.Troubles) > 0 && m.Troubles[name].IsFailure() && v.concerns(m.Identity, who, name) {
			return true
		}
	}
	return false
}

// concerns reports whether one identity's failure holds back another. No reader may keep the others from a value that works.
func (v View) concerns(failed, who identity.Principal, name string) bool {
	rollout := v.Secrets[name]
	if failed == who || !v.facts.IsActive(name, rollout.Proven, nil) {
		return true
	}
	return !slices.ContainsFunc(rollout.ProvenBy, func(prover identity.Principal) bool {
		return prover != failed && v.facts.MayRead(prover, name)
	})
}

// noteProof is called when a member becomes steady. It ends the troubles that the member's test has refuted.
func (v View) noteProof(prover *Member) {
	for name, version := range prover.Tested {
		for _, m := range v.Members {
			if v.refutes(prover, m, name) {
				delete(m.Troubles, name)
			}
		}
		if v.facts.IsActive(name, version, nil) {
			v.addProver(prover.Identity, name, version)
		}
	}
}

func (v View) refutes(prover, m *Member, name string) bool {
	t, exists := m.Troubles[name]
	switch {
	case !exists, !v.facts.IsActive(name, prover.Tested[name], t.Fields):
		return false
	case m == prover:
		return true
	case t.IsFailure(): // a test that began earlier was no retry
		return prover.Began.After(t.Time) && v.concerns(m.Identity, prover.Identity, name)
	}
	return m.HasEnded() && (prover.HasProbe || !m.HasProbe)
}

func (v View) addProver(who identity.Principal, name string, version Version) {
	const enough = 2 // one of them differs from any identity that fails
	v.setGood(name, v.Secrets[name].Good)
	rollout := v.Secrets[name]
	if rollout.Proven != version {
		rollout.Proven, rollout.ProvenBy = version, nil
	}
	if len(rollout.ProvenBy) < enough && !slices.Contains(rollout.ProvenBy, who) {
		rollout.ProvenBy = append(rollout.ProvenBy, who)
	}
	v.Secrets[name] = rollout
}

// adviseStart says with which versions a member starts.
func (v View) adviseStart(r Report) map[string]Advice {
	starter := &Member{Key: r.Key, HasProbe: r.HasProbe}
	all := v.advise(starter, r)
	retries := !r.OutlastsCommand && v.isRetryDue(r)
	if retries {
		v.Retried = v.now
	}
	last := v.predecessor(r)
	for name, advice := range all {
		advice.HoldsBack = advice.HoldsBack && !retries
		if last != nil && last.State == Crashed { // while a program works with neither version, its starts get them alternately
			if v.facts.IsActive(name, last.Uses[name], r.Secrets[name].Fields) {
				advice.HoldsBack = advice.HoldsBack || v.doubts(last, name)
			} else if last.Health == Looping || last.Crashes >= maxCrashes {
				advice.HoldsBack = false
			}
		}
		all[name] = advice
	}
	return all
}

// isRetryDue reports whether a start may try the versions that have stopped the group.
func (v View) isRetryDue(r Report) (isDue bool) {
	if v.now.Sub(v.Retried) < retryDelay || !slices.ContainsFunc(v.Members, (*Member).IsWorking) {
		return false
	}
	for name := range r.Secrets {
		for _, m := range v.Members {
			if t := m.Troubles[name]; t.IsFailure() && v.now.Sub(t.Time) < retryDelay {
				return false
			}
		}
		isDue = isDue || v.IsStoppedFor(r.Identity, name)
	}
	return isDue
}

// Needs returns the last good versions that the group's next starts may get, by secret. They must outlast their grace periods.
func (v View) Needs() map[string]Version {
	needed := map[string]Version{}
	for name := range v.names() {
		if slices.ContainsFunc(v.Members, func(m *Member) bool { return v.hasOpenTrouble(m, name) }) {
			needed[name] = v.lastGood(name)
		}
	}
	return needed
}

// names returns the secrets that the group's members use.
func (v View) names() map[string]bool {
	names := map[string]bool{}
	for _, m := range v.Members {
		for name := range m.Uses {
			names[name] = true
		}
	}
	return names
}
