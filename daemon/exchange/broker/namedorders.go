package broker

import (
	"net/url"
	"slices"
	"strings"

	"warder/daemon/exchange/wire"
)

// MentionedIDs returns the texts by which a cancellation can name orders: the parts of its path, and the values of its parameters, with
// the elements of lists. Most of them are no IDs, so a caller must compare them with the IDs that it knows.
func (c *Call) MentionedIDs() []string {
	if c.Class() != ClassCancel {
		return nil
	}
	values := slices.Clone(c.request.Segments)
	for _, pair := range slices.Concat(c.request.Query.Pairs, c.request.Form.Pairs) {
		_, escaped, _ := strings.Cut(pair.Raw, "=")
		value, _ := url.QueryUnescape(escaped) // parsing has checked the escapes
		values = append(values, value)
	}
	if body := c.request.JSON; body != nil {
		for _, node := range body.Nodes {
			if node.Kind == wire.JSONString || node.Kind == wire.JSONLiteral {
				values = append(values, node.Value)
			}
		}
	}
	return strings.FieldsFunc(strings.Join(values, ","), func(r rune) bool { return strings.ContainsRune(`,[]" `, r) })
}
