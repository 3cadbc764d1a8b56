package lifecycle

import (
	"context"
	"fmt"
	"slices"
	"strings"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/effect"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/product"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/requests/rpc"
	"warder/keystore/kv"
)

var (
	setProduct = policy.Declare(policy.ActionSpec{
		Name: "cluster.set-product", Resources: []policy.ResourceType{policy.Cluster}, Principals: []identity.Kind{identity.Operator},
		Doc: "turn trading or devices off or on",
	})
	errProductInUse = problem.Public(problem.IllegalState, "a product that is in use cannot be turned off",
		problem.Hint("delete its keys and CAs, revoke its devices and the workloads of ACME accounts, and let its grants and tokens expire"))
)

// ProductUses has, for each product, the function that names the objects which need it.
type ProductUses map[string]func(*kv.Tx) ([]string, error)

type productService struct {
	db   *kv.DB
	uses ProductUses
}

func ProductParts(n *feature.Node, uses ProductUses) feature.Parts {
	s, rows := productService{n.DB, uses}, rpc.Rows{"SetProduct": {
		Action: setProduct, Callers: access.Registered, Limit: ratelimit.Admin, Resolve: rpc.ClusterTarget, Judge: judgeProduct, JudgedFields: 2,
	}}
	return feature.Parts{
		Name:     "products",
		Services: []*rpc.Service{rpc.NewService[warderv1connect.ProductServiceHandler](warderv1connect.RegisterProductServiceHandler, s, rows)},
		Status: func(_ context.Context, status *warderv1.GetStatusResponse) {
			status.ProductsOff = n.Access.Products.Off()
			status.TradingUnused = status.GetTradingUnused() || slices.Contains(status.GetProductsOff(), product.Trading)
		},
		Close: n.Access.Products.Close,
	}
}

func judgeProduct(_ context.Context, _ *kv.Tx, change *access.Change) error {
	request := change.Message.(*warderv1.SetProductRequest)
	if request.GetOn() {
		change.Add(effect.Loosens("turns %s on, so that the nodes serve its requests", request.GetProduct()).AsTyped().Announce())
	} else {
		change.Add(effect.Interrupts("turns %s off, so that the nodes refuse its requests", request.GetProduct()))
	}
	return product.Validate(request.GetProduct())
}

func (s productService) SetProduct(ctx context.Context, request *warderv1.SetProductRequest) (*warderv1.SetProductResponse, error) {
	const maxNamed = 20
	name := request.GetProduct()
	return &warderv1.SetProductResponse{}, s.db.Update(ctx, func(tx *kv.Tx) error {
		if err := product.Set(tx, name, request.GetOn()); err != nil || request.GetOn() {
			return err
		}
		uses, err := s.uses[name](tx)
		slices.Sort(uses)
		switch {
		case err != nil || len(uses) == 0:
			return err
		case !rpc.SeesAll(ctx):
			return errProductInUse
		case len(uses) > maxNamed:
			uses = append(uses[:maxNamed], fmt.Sprintf("and %d more", len(uses)-maxNamed))
		}
		return fmt.Errorf("%w: %s has %s", errProductInUse, name, strings.Join(uses, ", "))
	})
}
