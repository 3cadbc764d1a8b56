package trading

import (
	"context"
	"fmt"

	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
)

// store lets the node store the bot, and then writes the bot's files. The bot's private key is on the disk before the node learns of it.
// After a lost response or an approval, a second run therefore sends the same key.
func (r *botAdder) store(ctx context.Context) (*warderv1.AddBotResponse, error) {
	request := r.addRequest()
	if !r.dir.isComplete {
		if err := r.dir.moveOldFilesAside(); err != nil {
			return nil, err
		}
		csr, err := r.dir.certificateRequest(r.bot.name)
		if err != nil {
			return nil, err
		}
		request.Csr = csr.Raw
	}
	added, err := r.Bots.AddBot(ctx, request)
	if err != nil {
		return nil, fmt.Errorf("add the bot: %w", err)
	}
	if r.dir.isComplete {
		return added, nil
	}
	if err := r.dir.write(added.GetCertificate(), r.Settings.ForOther(r.bot.namespace), r.botFile()); err != nil {
		return nil, stoppedAfterStoring("write the files", err)
	}
	return added, nil
}

// addRequest leaves out a key or a limit that is stored, such as those that the removal of a bot has kept.
func (r *botAdder) addRequest() *warderv1.AddBotRequest {
	request := &warderv1.AddBotRequest{
		Namespace: r.bot.namespace, Name: r.bot.name, Adopt: r.request.GetAdopt(), RealMoney: r.options.realMoney, ForModel: r.options.mcp,
	}
	if r.sharesCredential() {
		request.SharedCredential = r.bot.credential
	}
	if r.stored.credential == nil {
		request.Profile, request.Environment, request.Fields = r.request.GetProfile(), r.plan.GetEnvironment(), r.request.GetFields()
	}
	if r.storedLimit() == nil {
		request.Limit = r.plan.GetLimit()
	}
	for _, o := range r.adoptedOrders() {
		request.Orders = append(request.Orders, o.GetOrder())
	}
	if r.options.mcp {
		request.Ttl = durationpb.New(modelCertificateTTL)
	}
	return request
}

// limitRemoval returns a request that loosens as much as any. It is only for dry runs.
func (r *botAdder) limitRemoval() *warderv1.DeleteLimitRequest {
	return &warderv1.DeleteLimitRequest{Namespace: r.bot.namespace, Name: r.bot.credential, Identity: r.plan.GetLimit().GetIdentity()}
}
