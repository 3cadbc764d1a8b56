package console

import (
	"strings"
	"time"

	"warder/cli/internal/output"
	"warder/internal/lazy"
)

// csvHeading begins with a byte order mark, without which Excel does not read UTF-8.
const csvHeading = "\ufefftime,node,request,identity,action,resource,decision,reason,why,policies,method,address,facts\r\n"

func csvLine(r record) string {
	cells := []string{
		r.Time.Format(time.RFC3339Nano), r.Node, r.Request, r.Identity, r.Action, r.Resource, r.Decision, r.Reason, r.Why,
		strings.Join(r.Policies, " "), r.Method, r.Address, strings.Join(r.Facts, " "),
	}
	for i, text := range cells {
		cells[i] = csvCell(text)
	}
	return strings.Join(cells, ",") + "\r\n"
}

// formulaStart matches where a spreadsheet could begin a formula. One that expects semicolons also begins cells inside the quotes.
var formulaStart = lazy.Regexp(`(^|[;,])([\pZ\p{Cf}"]*[-=+@＝＋－＠])`)

// csvCell quotes a text as RFC 4180 says. It escapes control characters, and puts an apostrophe before each possible formula.
func csvCell(text string) string {
	if text == "" {
		return ""
	}
	text = formulaStart().ReplaceAllString(output.Safe(text), "$1'$2")
	return `"` + strings.ReplaceAll(text, `"`, `""`) + `"`
}
