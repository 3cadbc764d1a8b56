package kmsnames

import "maps"

// Document is an IAM policy.
type Document struct {
	Version   string
	Statement []Statement
}

// Statement allows actions if all its conditions hold.
type Statement struct {
	Sid, Effect           string
	Action                []string
	Resource, NotResource []string          `json:",omitempty"`
	Condition             map[string]Values `json:",omitempty"` // by operator
}

// Values has the accepted values of condition keys.
type Values map[string][]string

// Policy returns what the role of these nodes needs. A node's name can be a variable of IAM.
func Policy(trustDomain string, nodes []string) Document {
	tags := func(of string) Values { return Values{of + TrustDomainTag: {trustDomain}, of + NodeTag: nodes} }
	withKinds := func(values Values) Values {
		values["kms:KeySpec"] = []string{"RSA_3072", "ECC_NIST_P256"}
		return values
	}
	var aliases []string
	for _, node := range nodes {
		aliases = append(aliases, "arn:*:kms:*:*:"+AliasPrefix(trustDomain, node)+"*")
	}
	const requested, present = "aws:RequestTag/", "aws:ResourceTag/"
	alreadyOwn := tags(requested)
	maps.Copy(alreadyOwn, tags(present))
	all, keys := []string{"*"}, []string{"arn:*:kms:*:*:key/*"}
	tagging := func(values Values) map[string]Values {
		return map[string]Values{"StringEquals": values, "ForAllValues:StringEquals": {"aws:TagKeys": {TrustDomainTag, NodeTag}}}
	}
	use := []string{"kms:ListResourceTags", "kms:GetPublicKey", "kms:Decrypt", "kms:Sign", "kms:CreateAlias", "kms:ScheduleKeyDeletion"}
	return Document{"2012-10-17", []Statement{
		// An alias that does not exist has no tags, and the answer must be "not found", not "denied". The list is for a lost answer of CreateKey.
		{"FindKeys", "Allow", []string{"kms:DescribeKey", "kms:ListKeys"}, all, nil, nil},
		{"CreateKeys", "Allow", []string{"kms:CreateKey"}, all, nil, map[string]Values{"StringEquals": withKinds(tags(requested))}},
		// CreateKey needs this action for its tags. AWS documents that it has no key as its resource, and so no aws:ResourceTag.
		{"TagNewKeys", "Allow", []string{"kms:TagResource"}, nil, keys, tagging(tags(requested))},
		// This applies instead if AWS counts the new key as having its tags. Neither lets the role make another key its own.
		{"TagOwnKeys", "Allow", []string{"kms:TagResource"}, all, nil, tagging(alreadyOwn)},
		{"CreateOwnAliases", "Allow", []string{"kms:CreateAlias"}, aliases, nil, nil},
		{"UseOwnKeys", "Allow", use, keys, nil, map[string]Values{"StringEquals": withKinds(tags(present))}},
	}}
}
