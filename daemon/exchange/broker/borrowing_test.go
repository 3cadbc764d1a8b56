package broker_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"warder/daemon/exchange/broker"
)

var (
	loanWords = regexp.MustCompile(`(?i)borrow|loan`)
	// notALoan matches the paths that repay a loan or change its collateral, and those that lend the account's own money.
	notALoan = regexp.MustCompile(`(?i)/(repay|repayLoan|repay-loan|repayment|repay-borrowing-order|adjust.ltv|adjust-collateral|margin_call|merged_loans|loan_records/x)$`)
)

// A limit can forbid borrowing only if the profile marks each request that borrows. This test finds such requests by their names.
func TestRequestsNamedLikeLoansBorrow(t *testing.T) {
	for _, name := range registry(t).Names() {
		p := profile(t, name)
		for _, row := range p.Endpoints {
			if !p.Supports(broker.ControlNoBorrowing) || row.Class != broker.ClassTrade && row.Class != broker.ClassTransfer {
				continue
			}
			marks := strings.Join(slices.DeleteFunc(row.DescribeAttributes(), func(line string) bool { return !strings.HasPrefix(line, "reads borrows") }), "")
			isLoanPath := false
			for target, r := range sampleRequests(p, row.Hosts, row.Paths, row.Methods, row.RPCMethods, row.Headers) {
				isLoanPath = isLoanPath || loanWords.MatchString(r.URL)
				if !loanWords.MatchString(r.URL) || notALoan.MatchString(r.URL) || r.Method != "POST" {
					continue
				}
				if strings.HasSuffix(target, "*") { // "orders" borrows at Gate
					r.URL = strings.TrimSuffix(r.URL, "x") + map[bool]string{false: "borrow", true: "orders"}[name == "gate"]
					if strings.Contains(target, "margin/loans/") { // changes an offer
						continue
					}
				}
				if call, err := p.Parse(r); err != nil || len(call.Orders()) == 0 || !call.Orders()[0].Borrows {
					t.Errorf("%s: %s does not borrow (%v)", name, target, err)
				}
			}
			for _, param := range row.ParamNames() {
				param = param[strings.LastIndex(param, ".")+1:]
				isShared := param == "autoLoan" || param == "loanType" && strings.Contains(marks, "yes") // some endpoints ignore it, or always borrow
				if !isLoanPath && !isShared && loanWords.MatchString(param) && !strings.Contains(marks, "'"+param+"'") {
					t.Errorf("%s: %s accepts %s, but the attribute borrows does not read it", name, row.Paths[0], param)
				}
			}
		}
	}
}

func TestRepayingIsNotBorrowing(t *testing.T) {
	for name, cases := range map[string][]jsonOrderCase{
		"okx": {
			{"a loan", "www.okx.com/api/v5/account/spot-manual-borrow-repay", `{"amt":"5","side":"borrow"}`, "5 borrows"},
			{"a repayment", "www.okx.com/api/v5/account/spot-manual-borrow-repay", `{"amt":"5","side":"repay"}`, "5"},
			{"a fixed loan's repayment", "www.okx.com/api/v5/account/fixed-loan/repay-borrowing-order", `{"ordId":"1"}`, ""},
			{"a transfer", "www.okx.com/api/v5/asset/transfer", `{"amt":"5","loanTrans":false}`, "5"},
			{"a transfer of borrowed money", "www.okx.com/api/v5/asset/transfer", `{"amt":"5","loanTrans":true}`, "5 borrows"},
		},
		"bitget": {
			{"a repayment", "api.bitget.com/api/v2/margin/crossed/account/repay", `{"repayAmount":"5"}`, "5"},
			{"more collateral", "api.bitget.com/api/v3/loan/revise-pledge", `{"orderId":"1"}`, ""},
			{"a transfer", "api.bitget.com/api/v3/account/transfer", `{"amount":"5","allowBorrow":"no"}`, "5"},
			{"a transfer of borrowed money", "api.bitget.com/api/v3/account/transfer", `{"amount":"5","allowBorrow":"yes"}`, "5 borrows"},
		},
		"kucoin": {{"a repayment", "api.kucoin.com/api/v3/margin/repay", `{"size":"5"}`, "5"}},
	} {
		checkJSONOrders(t, name, "", cases)
	}
}
