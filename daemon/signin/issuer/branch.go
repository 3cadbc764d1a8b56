package issuer

import (
	"fmt"
	"slices"

	"warder/daemon/core/base/problem"
	"warder/internal/issuerpreset"
)

// This file keeps the jobs of unreviewed branches and of pull requests from signing in, unless an issuer's conditions ask for them.

var errAnyBranch = problem.Public(problem.InvalidArgument, "the jobs of every branch and pull request could sign in")

// LacksBranch reports whether the issuer is for CI jobs, and its conditions say nothing about branches or environments.
func (i *Issuer) LacksBranch() bool {
	ci, isForJobs := issuerpreset.CIOf(string(i.Preset), i.URL)
	if !isForJobs || i.HasLinks() { // a link names one subject
		return false
	}
	return !slices.ContainsFunc(i.Conditions, func(c Condition) bool { return ci.NamesBranch(c.Claim, c.Values) })
}

// BranchAdvice names the conditions with which an issuer no longer lacks a branch.
func (i *Issuer) BranchAdvice() string {
	ci, _ := issuerpreset.CIOf(string(i.Preset), i.URL)
	const format = "--require %s=refs/heads/main or --require environment=NAME; to admit all jobs, --require '%[1]s=%s'"
	return fmt.Sprintf(format, ci.RefClaim, issuerpreset.AnyRef)
}

// checkBranch refuses settings that lack a branch. An issuer that is stored without one can still be changed, so that it can get new keys.
func (i *Issuer) checkBranch(stored *Issuer) error {
	if !i.LacksBranch() {
		return nil
	}
	if stored != nil && stored.LacksBranch() {
		return nil
	}
	ci, _ := issuerpreset.CIOf(string(i.Preset), i.URL)
	return fmt.Errorf("%w: add a condition, with %s; in a file, add {claim: %s, values: [%s]} or a narrower one to conditions",
		errAnyBranch, i.BranchAdvice(), ci.RefClaim, issuerpreset.AnyRef)
}
