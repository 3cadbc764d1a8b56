// Package docs has the pages of the manual that "warder help" shows.
package docs

import "embed"

// Pages contains the manual without the pages for developers, except those in [MovedPages].
//
//go:embed *.md guides/*.md operate/*.md reference/*.md security/*.md develop/formats.md
var Pages embed.FS

// MovedPages maps the pages of earlier releases to the pages that now contain them.
var MovedPages = map[string]string{
	"guides/acme":              "guides/mtls",
	"guides/approvals":         "guides/changes",
	"guides/binary-options":    "reference/brokers",
	"guides/bot-states":        "guides/watching",
	"guides/broker-logins":     "reference/brokers",
	"guides/console":           "guides/watching",
	"guides/database-rotation": "reference/database-rotation",
	"guides/dead-man":          "guides/closing",
	"guides/everyday-secrets":  "guides/secrets",
	"guides/exchanges":         "reference/bots",
	"guides/fix":               "guides/websockets",
	"guides/freqtrade":         "guides/bots",
	"guides/go-client":         "reference/api",
	"guides/hyperliquid":       "reference/brokers",
	"guides/machines":          "guides/apply",
	"guides/notifications":     "guides/watching",
	"guides/oauth":             "reference/api",
	"guides/observing":         "guides/limits",
	"guides/outages":           "guides/closing",
	"guides/positions":         "guides/limits",
	"guides/rollouts":          "guides/rotation",
	"guides/stock-brokers":     "reference/brokers",
	"guides/workloads":         "guides/sign-in",
	"operate/break-in":         "guides/offboarding",
	"operate/move":             "operate/set-up",
	"operate/one-machine":      "operate/install",
	"operate/products":         "reference/products",
	"operate/troubleshoot":     "operate/alerts",
	"reference/formats":        "develop/formats",
}
