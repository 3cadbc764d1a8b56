package session

import (
	"sync"

	"github.com/spf13/pflag"
)

// AddKMSFlags adds the flags that correspond to hsm.aws_kms, and lets the token report a wait once.
func (sess *Session) AddKMSFlags(f *pflag.FlagSet, token *KMSToken) {
	f.StringVar(&token.Region, "kms-region", "", "region of AWS KMS, such as eu-west-1")
	f.StringVar(&token.Endpoint, "kms-endpoint", "", "https://HOST of a VPC or FIPS endpoint of KMS")
	f.StringVar(&token.CredentialsFile, "kms-credentials-file", "", "file like ~/.aws/credentials (default: the environment or the IAM role)")
	var once sync.Once
	token.Waiting = func(why error) { once.Do(func() { sess.Noticef("waiting: %v", why) }) }
}
