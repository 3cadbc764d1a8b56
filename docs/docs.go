// Package docs has the pages of the manual that "warder help" shows.
package docs

import "embed"

// Pages contains the manual without the pages for developers.
//
//go:embed *.md guides/*.md operate/*.md reference/*.md security/*.md
var Pages embed.FS

// MovedGuides maps the guides of earlier releases to the pages that contain them.
var MovedGuides = map[string]string{
	"approvals": "guides/changes", "bot-states": "guides/watching", "broker-logins": "guides/stock-brokers", "dead-man": "guides/outages",
	"go-client": "reference/api", "hyperliquid": "guides/exchanges", "oauth": "reference/api", "observing": "guides/limits",
}
