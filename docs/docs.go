// Package docs has the pages of the manual that "warder help" shows.
package docs

import "embed"

// Pages contains the manual without the pages for developers, except those in [MovedPages].
//
//go:embed *.md guides/*.md operate/*.md reference/*.md security/*.md develop/formats.md
var Pages embed.FS

// MovedPages maps the pages of earlier releases to the pages that now contain them.
var MovedPages = map[string]string{
	"guides/approvals":     "guides/changes",
	"guides/bot-states":    "guides/watching",
	"guides/broker-logins": "guides/stock-brokers",
	"guides/dead-man":      "guides/outages",
	"guides/go-client":     "reference/api",
	"guides/hyperliquid":   "guides/exchanges",
	"guides/oauth":         "reference/api",
	"guides/observing":     "guides/limits",
	"operate/one-machine":  "operate/install",
	"operate/products":     "reference/products",
	"reference/formats":    "develop/formats",
}
