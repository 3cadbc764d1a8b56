package awskms

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/service/kms"
)

type operation[In, Out any] = func(context.Context, *In, ...func(*kms.Options)) (*Out, error)

// operations are those of KMS that a token calls. If a token held the [kms.Client], the linker would keep all others in the program too.
type operations struct {
	CreateAlias         operation[kms.CreateAliasInput, kms.CreateAliasOutput]
	CreateKey           operation[kms.CreateKeyInput, kms.CreateKeyOutput]
	Decrypt             operation[kms.DecryptInput, kms.DecryptOutput]
	DescribeKey         operation[kms.DescribeKeyInput, kms.DescribeKeyOutput]
	GetPublicKey        operation[kms.GetPublicKeyInput, kms.GetPublicKeyOutput]
	ListKeys            operation[kms.ListKeysInput, kms.ListKeysOutput]
	ListResourceTags    operation[kms.ListResourceTagsInput, kms.ListResourceTagsOutput]
	ScheduleKeyDeletion operation[kms.ScheduleKeyDeletionInput, kms.ScheduleKeyDeletionOutput]
	Sign                operation[kms.SignInput, kms.SignOutput]
	Options             func() kms.Options
}

func operationsOf(c *kms.Client) operations {
	return operations{
		c.CreateAlias, c.CreateKey, c.Decrypt, c.DescribeKey, c.GetPublicKey, c.ListKeys,
		c.ListResourceTags, c.ScheduleKeyDeletion, c.Sign, c.Options,
	}
}
