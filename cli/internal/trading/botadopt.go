package trading

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
)

// This file lets a new bot take over the coins of its open spot trades.

// couldTradeBefore reports whether an earlier run has completed the bot. Adopting again would then give back coins that it has sold.
func (r *botAdder) couldTradeBefore() bool {
	return r.stored.policy != nil && len(r.stored.identity.GetKeyFingerprints()) > 0
}

func (r *botAdder) assignCommand(coins string) string {
	return fmt.Sprintf("warder limit assign %s --identity workload:%s %s", r.bot.fullCredential(), r.bot, coins)
}

// parseAdopted returns the coins of --adopt, unless the bot may have traded. The node checks the symbols and quantities.
func (r *botAdder) parseAdopted() (adopted []*warderv1.AdoptedCoins, err error) {
	for _, text := range r.options.adopt {
		symbol, quantity, _ := strings.Cut(text, "=")
		if symbol == "" || quantity == "" || strings.Contains(quantity, "=") {
			return nil, failure.New("write it as in --adopt BTC/USDT=0.25, once for each symbol", "--adopt %.80q is not SYMBOL=QUANTITY", text)
		}
		if !r.couldTradeBefore() {
			adopted = append(adopted, &warderv1.AdoptedCoins{Symbol: strings.TrimSpace(symbol), Quantity: strings.TrimSpace(quantity)})
		}
	}
	return adopted, nil
}

// askForOpenTrades asks at a terminal how many of the account's coins are the bot's. Flags that say whose the coins are replace the question.
func (r *botAdder) askForOpenTrades(ctx context.Context) error {
	if r.options.statesAccount || len(r.options.adopt) > 0 {
		return nil
	}
	if r.couldTradeBefore() || r.stored.sharedLimit.GetDedicatedAccount() {
		return nil
	}
	for _, b := range r.plan.GetBalances() {
		if parseNumber(b.GetQuantity()) <= 0 || !r.mayAsk() {
			continue
		}
		if err := r.askForOpenTrade(ctx, b); err != nil {
			return err
		}
	}
	return nil
}

// askForOpenTrade repeats its question after a wrong answer, so that the user need not type the key again.
func (r *botAdder) askForOpenTrade(ctx context.Context, b *warderv1.AssetBalance) error {
	question := fmt.Sprintf("The account has %s %s", b.GetQuantity(), b.GetAsset())
	if b.GetInOpenSales() != "" {
		question += ", of which open orders sell " + b.GetInOpenSales()
	}
	question += ". The bot may sell only the coins of its own open trade.\nHow many has the bot bought, and not sold yet? [0] "
	for earlier := r.request.GetAdopt(); ; r.request.Adopt = earlier {
		_, _ = fmt.Fprint(r.Stderr, output.Escape(question))
		answer := r.ReadAnswer()
		if strings.Trim(answer, "0.") == "" {
			return nil
		}
		r.request.Adopt = append(r.request.Adopt, &warderv1.AdoptedCoins{Symbol: b.GetSymbol(), Quantity: answer})
		plan, err := r.planBot(ctx, r.request)
		if !errors.Is(err, client.ErrInvalidArgument) {
			r.plan = plan
			return err
		}
		r.Logf("%s", failure.Summary(err))
	}
}

func adoptedTexts(adopted []*warderv1.AdoptedCoins) (texts []string) {
	for _, coins := range adopted {
		texts = append(texts, coins.GetSymbol()+"="+coins.GetQuantity())
	}
	return texts
}
