package feature

import (
	"context"
	"net/http"
	"slices"

	"warder/api/gateway"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/base/attention"
)

// OfProduct makes a feature part of a product that can be turned off. Its RPCs, routes, jobs, status and warnings then stop. Its judges
// stay in force, and so do the loops that keep their records in memory.
func (n *Node) OfProduct(name string, parts Parts) Parts {
	isOn := n.WhileOn(name, nil)
	for _, service := range parts.Services {
		service.SetProduct(name)
	}
	for i, route := range parts.Routes {
		parts.Routes[i].Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if err := n.Access.Products.Check(name); err != nil {
				w.Header().Set(gateway.OutcomeHeader, string(gateway.Refused)) // or an agent would not know what became of an order
				http.Error(w, err.Error(), http.StatusForbidden)
				n.Observe(route.Path, "product_off", 0)
				return
			}
			route.Handler.ServeHTTP(w, r)
		})
	}
	for i, job := range parts.Jobs {
		parts.Jobs[i].When = n.WhileOn(name, job.When)
	}
	for i, source := range parts.Attention {
		parts.Attention[i].Find = func(ctx context.Context) ([]attention.Condition, error) {
			if !isOn() {
				return nil, nil
			}
			return source.Find(ctx)
		}
	}
	addStatus := parts.Status
	parts.Status = func(ctx context.Context, status *warderv1.GetStatusResponse) {
		if addStatus != nil && isOn() {
			addStatus(ctx, status)
		}
	}
	return parts
}

// WhileOn returns a [Job].When that holds while a product is on and when holds. when may be nil.
func (n *Node) WhileOn(product string, when func() bool) func() bool {
	return func() bool { return !slices.Contains(n.Access.Products.Off(), product) && (when == nil || when()) }
}
