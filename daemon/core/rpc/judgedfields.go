package rpc

import (
	"context"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"warder/daemon/core/access"
	"warder/daemon/core/effect"
	"warder/keystore/kv"
)

// judgedFields has the requests that can be neutral and the messages in them, each with the number of the last field that its judge knows.
// A request that sets any other field loosens. Raise a number once the judge handles the new field, or if no value of it can loosen.
var judgedFields = map[protoreflect.Name]protoreflect.FieldNumber{
	"AcknowledgeAlertRequest": 3, "CancelOpenOrdersRequest": 1, "CheckCredentialRequest": 2, "ClosePositionsRequest": 3,
	"CreateEncryptionKeyRequest": 3, "CreateEnrolmentTokenRequest": 7, "CreateKeyRequest": 8, "DeleteCredentialRequest": 2,
	"DeleteDatabaseRequest": 3, "DeleteDatabaseRoleRequest": 2, "DeleteDeviceCARequest": 2, "DeleteDeviceProfileRequest": 2,
	"DeleteExchangeProfileRequest": 2, "DeleteLimitRequest": 3, "DeletePolicyRequest": 3, "DestroyCredentialVersionRequest": 3,
	"DestroyKeyVersionRequest": 3, "DeviceEntry": 5, "DisableIdentityRequest": 1, "EndBrokerLoginRequest": 2, "HaltScope": 5,
	"HaltTradingRequest": 3, "ImportDevicesRequest": 3, "ImportedKeyVersion": 2, "MuteAlertsRequest": 4, "Principal": 3,
	"PutCredentialRequest": 5, "PutPolicyRequest": 4, "RemoveFactorRequest": 2, "RemoveIssuerRequest": 2, "RemoveMemberRequest": 1,
	"ResetFactorsRequest": 1, "ResumeTradingRequest": 3, "RevokeDatabaseUsersRequest": 4, "RevokeIdentityRequest": 1,
	"RevokeLeaseRequest": 1, "RevokeTokenRequest": 2, "RotateCredentialRequest": 9, "RotateDatabasePasswordRequest": 2,
	"RotateDelegationKeyRequest": 1, "RotateKeyRequest": 2, "RotateRootRequest": 1, "SecretField": 2, "SetAlertResponseRequest": 4,
	"SetDecoyRequest": 3, "SetDeviceStateRequest": 4, "SetIdentityGroupsRequest": 2, "SetLimitRequest": 3,
	"SetMinKeyVersionRequest": 3, "SymbolLimit": 5, "TestReceiverRequest": 2, "TradingLimit": 28, "TradingRate": 3,
	"UnlinkAccountRequest": 3,
	"DeleteSignerRequest":  2, "DropSignerKeyRequest": 3, "PrepareSignerKeyRequest": 2,
}

// judgedAfterGap has the known fields that follow an unused number, which a new field could take.
var judgedAfterGap = map[protoreflect.FullName]bool{
	"warder.v1.PutCredentialRequest.check_key":    true,
	"warder.v1.TradingLimit.close_on_loss":        true,
	"warder.v1.TradingLimit.allow_slippage":       true,
	"warder.v1.TradingLimit.observe":              true,
	"warder.v1.TradingLimit.max_drawdown":         true,
	"warder.v1.TradingLimit.bound_market_entries": true,
	"warder.v1.TradingLimit.approve_above":        true,
	"warder.v1.TradingLimit.no_repeats":           true,
	"warder.v1.TradingLimit.no_account_modes":     true,
	"warder.v1.TradingLimit.max_equity":           true,
}

func judgeUnknownFields(_ context.Context, _ *kv.Tx, change *access.Change) error {
	if message, ok := change.Message.(proto.Message); ok && !change.Effects.Loosens() {
		if name := findUnjudged(message.ProtoReflect()); name != "" {
			change.AddQuoting("", effect.Loosens("sets %s, which is not known to be safe", name))
		}
	}
	return nil
}

// findUnjudged returns the first field of Warder's API that is set and that [judgedFields] lacks, or "".
func findUnjudged(message protoreflect.Message) (name protoreflect.Name) {
	kind := message.Descriptor()
	if kind.ParentFile().Package() != "warder.v1" {
		return ""
	}
	for i := 0; i < kind.Fields().Len() && name == ""; i++ {
		switch field := kind.Fields().Get(i); {
		case !message.Has(field):
		case field.Number() > judgedFields[kind.Name()] && !judgedAfterGap[field.FullName()]:
			name = field.Name()
		case field.Message() == nil || field.IsMap():
		case field.IsList():
			for list, j := message.Get(field).List(), 0; j < list.Len() && name == ""; j++ {
				name = findUnjudged(list.Get(j).Message())
			}
		default:
			name = findUnjudged(message.Get(field).Message())
		}
	}
	return name
}
