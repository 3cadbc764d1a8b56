package trading

import (
	"context"
	"fmt"
	"strings"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
	"warder/cli/internal/input"
	"warder/cli/internal/output"
)

// parseLowestPrices parses the values of --lowest-price. A bot with one symbol need not name it.
func parseLowestPrices(values, symbols []string) (prices []*warderv1.SymbolLimit, _ error) {
	for _, value := range values {
		items, err := splitSymbolBounds("lowest-price", value)
		if err != nil {
			return nil, err
		}
		for _, item := range items {
			if item.symbol == "" && len(symbols) == 1 {
				item.symbol = symbols[0]
			}
			if item.symbol == "" || parseNumber(item.text) <= 0 {
				return nil, failure.New("write SYMBOL=PRICE, for example BTC/EUR=30000",
					"--lowest-price %q is not a symbol with a price above 0", value)
			}
			prices = append(prices, &warderv1.SymbolLimit{Symbol: item.symbol, LowestPrice: item.text})
		}
	}
	return prices, nil
}

// askForLowestPrices completes the plan of a bot that could buy, but not sell. Without a terminal, it returns an error.
func (r *botAdder) askForLowestPrices(ctx context.Context) (err error) {
	symbols := r.plan.GetNeedsLowestPrice()
	if len(symbols) == 0 {
		return nil
	}
	const meaning = "A purchase lets the bot sell its quantity, but at most its value divided by that price. " +
		"About half of today's price will do."
	missing := failure.New("add --lowest-price "+strings.Join(symbols, "=PRICE,")+"=PRICE. "+meaning,
		"Warder reads no prices at %s, so the bot could not sell without a lowest price", r.broker.GetTitle())
	if !input.IsTerminal(r.Stdin) || r.HasPastedCommands() {
		return missing
	}
	_, _ = fmt.Fprint(r.Stderr, output.Escape("Warder reads no prices at "+r.broker.GetTitle()+", so it needs a lowest price.\n"+meaning+"\n"))
	for _, name := range symbols {
		price := r.askForPrice(name)
		if price == "" {
			if err := r.CheckInterrupted(); err != nil {
				return err
			}
			return missing
		}
		r.request.SymbolLimits = append(r.request.SymbolLimits, &warderv1.SymbolLimit{Symbol: name, LowestPrice: price})
	}
	r.plan, err = r.planBot(ctx, r.request)
	return err
}

// askForPrice repeats its question after a wrong answer, so that the user need not type the key again. It returns "" for no answer.
func (r *botAdder) askForPrice(symbol string) string {
	for {
		_, _ = fmt.Fprint(r.Stderr, output.Escape("lowest price of "+symbol+": "))
		if answer := r.ReadAnswer(); answer == "" || parseNumber(answer) > 0 {
			return answer
		}
		r.Logf("answer a number above 0, such as 30000.5")
	}
}
