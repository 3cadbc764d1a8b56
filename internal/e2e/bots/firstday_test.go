package bots_test

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

//suite:slow
func TestFirstDay(t *testing.T) {
	withNode(t, func(t *testing.T, f *fixture) {
		f.newUserAt(t, "binance").run("policy delete bots --yes") // it permits every workload to use every credential

		step(t, "list finds the bots of other namespaces", func() {
			u := f.newUserAt(t, "binance")
			u.run("bot list", "no bots")
			u.run("bot add desk/grid --out DIR/a" + atBinance)
			u.run("bot list", "desk/grid", "!no bots")
			u.run("bot list --format json", `"bots": []`, "desk/grid")
			u.run("bot list --namespace trading", "no bots", "!desk/grid")
		})

		step(t, "halt and resume take a bot's name", func() {
			u := f.newUserAt(t, "binance")
			u.run("bot add named --out DIR/a" + atBinance)
			u.run("bot add spared --out DIR/b --credential named --symbols BTC/USDT --budget 100")
			u.run("bot add apart --out DIR/c" + atBinance)
			u.run("halt --credential named,apart --reason test")
			u.run("halt named", "!apart")
			u.run("resume named", "still halted", "warder resume --credential trading/named", "!apart")
			u.run("resume --credential named,apart")
			u.run("halt trading/named", "identity workload:trading/named")
			u.run("bot show named --format json", `"state": "halted"`)
			u.run("bot show spared --format json", `"state": "active"`)
			u.run("resume named", "resumed")
			u.refuse("resume named", "NOT_FOUND")
			u.refuse("halt", `"reason" not set`)
			u.refuse("halt lst", "trading/lst")
			u.refuse("halt *", "not the name of one bot")
			u.run("halt list", "!trading/", "!all trading")
			u.refuse("halt named --cancel-open", "halted", "were not cancelled", "warder halt --credential trading/named --cancel-open")
			u.run("close named --yes")
			u.run("resume named")
			u.run("halt list", "!named")
		})

		step(t, "the example of the dead-man switch works", func() {
			u := f.newUserAt(t, "binance")
			page, err := os.ReadFile("../../../docs/guides/closing.md")
			must(t, err)
			_, section, _ := strings.Cut(string(page), "## Dead-man switch")
			for _, match := range regexp.MustCompile(`(?m)^warder ([^#\n]*)`).FindAllStringSubmatch(section, -1) {
				if strings.HasPrefix(match[1], "bot add") {
					match[1] += " --out DIR/a" + keyFlags
				}
				u.run(match[1])
			}
			u.run("bot show trading/trend")
		})
	})
}
