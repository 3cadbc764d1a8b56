package access

import (
	"context"
	"slices"
	"strings"

	"warder/api/verify"
)

// maxChangeParts is how many attributes of one audit record describe a change.
const maxChangeParts = 24

// describeChange returns the effects and the fields of a judged request, in parts that fit attributes.
func (g *Grant) describeChange() (parts []string) {
	if g.change == nil {
		return nil
	}
	var texts []string
	for _, e := range g.change.Effects {
		texts = append(texts, e.String())
	}
	if g.request.Describe != nil && g.operation.Judge != nil { // nobody has said that other requests may be recorded
		texts = append(texts, g.request.Describe(g.shown()))
	}
	for part := range slices.Chunk([]byte(EscapeNonASCII(strings.Trim(strings.Join(texts, "; "), "; "))), maxFact) {
		parts = append(parts, sanitizeForAudit(string(part)))
	}
	return parts
}

// addChangeParts adds as many parts as a record has room for, and returns the others.
func addChangeParts(attributes map[string]any, parts []string) (rest []string) {
	count := min(len(parts), maxChangeParts, max(0, maxAttributes-len(attributes)))
	for i, part := range parts[:count] {
		attributes[verify.ChangePartName(i)] = part
	}
	return parts[count:]
}

// recordRestOfChange writes further records for the parts that a granted request's own record had no room for.
func (p *Pipeline) recordRestOfChange(ctx context.Context, g *Grant, parts []string) (err error) {
	for len(parts) > 0 && err == nil && !p.Audit.UsesReserve() { // the reserve is for halts and exits
		record, attributes := p.newRecord(g), map[string]any{}
		record.Method += verify.ChangeSuffix
		parts = addChangeParts(attributes, parts)
		if record.Inputs, err = verify.Inputs(attributes); err != nil {
			return err
		}
		if len(parts) > 0 {
			err = p.Audit.AppendAsync(ctx, record)
		} else {
			_, err = p.Audit.Append(ctx, record) // it waits for the earlier ones too
		}
	}
	return err
}
