// Package exchange maps the classes of requests to their names in the API. The packages below it say what an exchange is: its profile,
// its requests and its money. They serve no requests. docs/develop/architecture.md lists them.
package exchange

import (
	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/exchange/broker"
)

// EndpointClasses are the classes of requests to exchanges.
var EndpointClasses = rpc.Enum[warderv1.EndpointClass, broker.Class]{
	warderv1.EndpointClass_ENDPOINT_CLASS_READ:           broker.ClassRead,
	warderv1.EndpointClass_ENDPOINT_CLASS_TRADE:          broker.ClassTrade,
	warderv1.EndpointClass_ENDPOINT_CLASS_CANCEL:         broker.ClassCancel,
	warderv1.EndpointClass_ENDPOINT_CLASS_TRANSFER:       broker.ClassTransfer,
	warderv1.EndpointClass_ENDPOINT_CLASS_WITHDRAW:       broker.ClassWithdraw,
	warderv1.EndpointClass_ENDPOINT_CLASS_KEY_MANAGEMENT: broker.ClassKeyManagement,
	warderv1.EndpointClass_ENDPOINT_CLASS_TOKEN:          broker.ClassToken,
}
