package client

import (
	"context"
	"fmt"
	"net/url"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
)

// CheckChange asks a node what a request would do, and what it needs. Nothing changes.
func (c *Client) CheckChange(ctx context.Context, request proto.Message) (*warderv1.CheckChangeResponse, error) {
	encoded, err := proto.Marshal(request)
	if err != nil {
		return nil, fmt.Errorf("the request was not sent: %w", err)
	}
	defer clear(encoded) // it may have secrets
	checked := &warderv1.CheckChangeRequest{Method: procedureOf(request.ProtoReflect().Descriptor()), Request: encoded}
	return Service(c, warderv1connect.NewChangeServiceClient).CheckChange(ctx, checked)
}

// reportLoosening passes the effects in a response's header to [Config].OnLoosening and [Config].OnSideEffect.
func (c *Client) reportLoosening(header *connect.Header) {
	reportEffects(header.Values("Warder-Loosens"), c.config.OnLoosening)
	reportEffects(header.Values("Warder-Side-Effect"), c.config.OnSideEffect)
}

func reportEffects(all []string, report func(effect string)) {
	if report == nil {
		return
	}
	for _, encoded := range all {
		if effect, err := url.PathUnescape(encoded); err == nil {
			report(effect)
		}
	}
}

// procedureOf returns the path of the RPC that takes a message, or "". Each request has its service in its own file.
func procedureOf(request protoreflect.MessageDescriptor) string {
	services := request.ParentFile().Services()
	for i := range services.Len() {
		methods := services.Get(i).Methods()
		for j := range methods.Len() {
			if methods.Get(j).Input() == request {
				return fmt.Sprintf("/%s/%s", services.Get(i).FullName(), methods.Get(j).Name())
			}
		}
	}
	return ""
}
