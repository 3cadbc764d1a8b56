package rules

import (
	"strings"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/lifecycle/diagnose"
	"warder/daemon/trading/risk"
	"warder/internal/slicesx"
)

// withoutSetting says what a limit does without each setting of "warder bot add".
var withoutSetting = map[string]string{
	"--without-quorum 1h": "refuses exits while the cluster has no quorum",
	"--sell-in-doubt":     "refuses spot exits while the state of an order is unknown",
	"--count-fills":       "counts unfilled orders as turnover",
	"--allow-slippage":    "refuses market exits whose slippage could exceed its bounds on prices",
}

// Settings offers a limit the settings of "warder bot add" that it lacks. They give a stolen bot something, so the operator must accept them.
func Settings(l *risk.Limit, flags []string) diagnose.Findings {
	if len(flags) == 0 {
		return nil
	}
	effects := slicesx.Map(flags, func(flag string) string { return withoutSetting[flag] })
	r := diagnose.Report{Check: warderv1.Check_CHECK_RULES}
	r.Warn("unless you want that, run "+l.SetCommand()+" "+strings.Join(flags, " ")+"; warder bot show then says what a stolen bot gains",
		"limit %s %s", strings.TrimPrefix(l.SetCommand(), "warder limit set "), strings.Join(effects, ", and "))
	return r.Findings
}
