package secrets

import (
	"context"
	"fmt"
	"slices"

	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/rotation"
	"warder/internal/slicesx"
)

// This file describes the other secrets that have a source's login. It names one only to a caller who may read its settings.

func nameHolder(ctx context.Context, h credential.Handle) string {
	if !readsSecret(h)(ctx) {
		return "another secret, which you may not see"
	}
	return "the secret " + h.String()
}

// waitsFor is [rotation.Record.WaitsFor], with a step for each copy that the caller may see.
func waitsFor(ctx context.Context, r *rotation.Record) []string {
	reasons := slices.Clone(r.WaitsFor)
	if !r.WaitsForCopies() {
		return reasons
	}
	for _, h := range r.CopiedTo {
		if readsSecret(h)(ctx) {
			reasons = append(reasons, fmt.Sprintf("%s is such a secret: %s", h, stepForCopy(r, h)))
		}
	}
	return reasons
}

func stepForCopy(r *rotation.Record, h credential.Handle) string {
	const other = "store the new value there, or delete it; warder rotation status %s shows its programs"
	if r.Settings.Role.IsZero() || h.Namespace != r.Secret.Namespace {
		return fmt.Sprintf(other, h)
	}
	return fmt.Sprintf("give it its own login with warder rotation source %s --database %s/%s and warder rotation start %[1]s, or ",
		h, h.Namespace, r.Settings.Role) + fmt.Sprintf(other, h)
}

// brokenCopies names the secrets for which a rotation has not waited.
func brokenCopies(ctx context.Context, r *rotation.Record) (warnings []string) {
	if r.WaitsForCopies() {
		return nil
	}
	for _, h := range r.CopiedTo {
		const format = "the last rotation has not waited for %s; the old value was there too, so its programs fail until it gets a new one"
		warnings = slicesx.AppendNew(warnings, fmt.Sprintf(format, nameHolder(ctx, h)))
	}
	return warnings
}

// endOfFormer returns either the SQL that ends the replaced login from before the source, or what still has that login.
func (s sourceService) endOfFormer(ctx context.Context, r *rotation.Record) (statement string, holders []string) {
	if !r.HasReplacedFormer() || r.IsRunning() {
		return "", nil
	}
	found, err := s.store.HoldersOfFormer(ctx, r)
	if err != nil {
		return "", []string{"the secrets that Warder cannot search now (" + s.store.Explain(err) + ")"}
	}
	for _, name := range found.Fields {
		holders = append(holders, fmt.Sprintf("the field %s of %s", name, r.Secret))
	}
	for _, h := range found.Secrets {
		holders = slicesx.AppendNew(holders, nameHolder(ctx, h))
	}
	if len(holders) > 0 {
		return "", holders
	}
	return s.store.FormerStatement(ctx, r), nil
}
