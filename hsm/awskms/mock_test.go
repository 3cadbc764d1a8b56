package awskms_test

import (
	"cmp"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"warder/hsm/hsmtest"
	"warder/internal/kmsnames"
)

const (
	arn    = "arn:aws:kms:eu-west-1:111122223333:"
	caller = "arn:aws:sts::111122223333:assumed-role/machine/i-1"

	// The faults that are no error code.
	hangs       = "hangs"
	losesAnswer = "loses the answer"
)

// mock is KMS as its API reference and the developer guide's "ABAC for AWS KMS" describe it. It opens no socket.
type mock struct {
	mu      sync.Mutex
	keys    []*mockKey
	aliases map[string]mockAlias
	calls   []string
	policy  kmsnames.Document

	keyDelay, tagDelay, aliasDelay time.Duration
	faults                         map[string]string // by operation

	// isStale decides whether a server responds that has not heard of a young key yet. It may be nil.
	isStale        func(operation string) bool
	staleResponses int
	// saysDisabled chooses the other of the two codes that "Key states of AWS KMS keys" gives for a key that awaits deletion.
	saysDisabled bool
}

// youth is how long a key can be missing again after it was seen: "AWS KMS eventual consistency" in the developer guide.
const youth = 30 * time.Second

type tag struct{ TagKey, TagValue string }

type mockKey struct {
	KeyID                                            string `json:"KeyId"`
	KeySpec, KeyUsage, KeyState, Origin, Description string
	tags                                             []tag
	private                                          crypto.Signer
	created                                          time.Time
}

type mockAlias struct {
	key     *mockKey
	created time.Time
}

type request struct {
	KeyID, TargetKeyID, AliasName, KeySpec, KeyUsage, Description string
	EncryptionAlgorithm, SigningAlgorithm, MessageType            string
	CiphertextBlob, Message                                       []byte
	PendingWindowInDays                                           int
	Tags                                                          []tag
}

type object = map[string]any

func (m *mock) Do(r *http.Request) (*http.Response, error) {
	operation, isKMS := strings.CutPrefix(r.Header.Get("X-Amz-Target"), "TrentService.")
	if m.faults[operation] == hangs {
		<-r.Context().Done()
	}
	if err := r.Context().Err(); err != nil {
		return nil, err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	w := httptest.NewRecorder()
	w.Header().Set("X-Amzn-Requestid", rand.Text())
	if !isKMS {
		_, err := w.WriteString("<Response><GetCallerIdentityResult><Arn>" + caller + "</Arn></GetCallerIdentityResult></Response>")
		return w.Result(), err
	}
	m.calls = append(m.calls, operation)
	var in request
	if err := json.NewDecoder(r.Body).Decode(&in); err != nil {
		return nil, err
	}
	var out object
	code := m.faults[operation]
	switch code {
	case losesAnswer:
		m.serve(operation, in)
		return nil, io.ErrUnexpectedEOF
	case "":
		out, code = m.serve(operation, in)
	}
	if code != "" {
		w.WriteHeader(http.StatusBadRequest)
		out = object{"__type": code, "message": "refused"}
	}
	err := json.NewEncoder(w).Encode(out)
	return w.Result(), err
}

// refusingServer answers each request with the status 400 and this body.
type refusingServer string

func (s refusingServer) Do(*http.Request) (*http.Response, error) {
	return &http.Response{StatusCode: http.StatusBadRequest, Body: io.NopCloser(strings.NewReader(string(s)))}, nil
}

var aliasName = regexp.MustCompile(`^alias/[a-zA-Z0-9/_-]{1,250}$`)

func (m *mock) serve(operation string, in request) (out object, code string) {
	if operation == "CreateKey" {
		return m.createKey(in)
	}
	if operation == "ListKeys" && allows(m.policy, operation, "*", nil) {
		return object{"Keys": m.keys}, ""
	}
	key := m.find(cmp.Or(in.KeyID, in.TargetKeyID))
	if key == nil {
		return nil, "NotFoundException"
	}
	var tags []tag
	if time.Since(key.created) >= m.tagDelay {
		tags = key.tags
	}
	if m.isStale != nil && time.Since(key.created) < youth && m.isStale(operation) {
		m.staleResponses++
		if m.staleResponses%2 == 1 {
			return nil, "NotFoundException"
		}
		tags = nil // this server knows the key, but not its tags
	}
	switch {
	case !allows(m.policy, operation, arn+"key/"+key.KeyID, conditionKeys(key.KeySpec, nil, tags)),
		operation == "CreateAlias" && !allows(m.policy, operation, arn+in.AliasName, nil):
		return nil, "AccessDeniedException"
	case operation == "DescribeKey":
		return object{"KeyMetadata": key}, ""
	case operation == "ListResourceTags":
		return object{"Tags": tags}, ""
	case key.KeyState == "PendingDeletion" && operation == "Decrypt" && m.saysDisabled:
		return nil, "DisabledException"
	case key.KeyState == "PendingDeletion":
		return nil, "KMSInvalidStateException"
	case operation == "ScheduleKeyDeletion" && in.PendingWindowInDays == 7:
		key.KeyState = "PendingDeletion"
		return object{}, ""
	case operation == "CreateAlias" && m.aliases[in.AliasName].key != nil:
		return nil, "AlreadyExistsException"
	case operation == "CreateAlias" && aliasName.MatchString(in.AliasName):
		m.aliases[in.AliasName] = mockAlias{key, time.Now()}
		return object{}, ""
	}
	return key.use(operation, in)
}

func (k *mockKey) use(operation string, in request) (out object, code string) {
	switch {
	case k.KeyState == "Disabled":
		return nil, "DisabledException"
	case operation == "GetPublicKey":
		public, _ := x509.MarshalPKIXPublicKey(k.private.Public())
		return object{"PublicKey": public}, ""
	case operation == "Sign" && in.MessageType == "DIGEST" && in.SigningAlgorithm == "ECDSA_SHA_256":
		signature, _ := k.private.Sign(rand.Reader, in.Message, crypto.SHA256)
		return object{"Signature": signature}, ""
	case operation == "Decrypt" && in.EncryptionAlgorithm == "RSAES_OAEP_SHA_256":
		plain, err := k.private.(crypto.Decrypter).Decrypt(nil, in.CiphertextBlob, &rsa.OAEPOptions{Hash: crypto.SHA256})
		if err != nil {
			return nil, "InvalidCiphertextException"
		}
		return object{"Plaintext": plain}, ""
	}
	return nil, "ValidationException"
}

func (m *mock) createKey(in request) (out object, code string) {
	facts := conditionKeys(in.KeySpec, in.Tags, nil) // by AWS's guide, aws:ResourceTag needs an existing key
	if !allows(m.policy, "CreateKey", "*", facts) || !allows(m.policy, "TagResource", "*", facts) {
		return nil, "AccessDeniedException"
	}
	key := &mockKey{fmt.Sprint("key-", len(m.keys)), in.KeySpec, in.KeyUsage, "Enabled", "AWS_KMS", in.Description, in.Tags, nil, time.Now()}
	var err error
	if in.KeySpec == "RSA_3072" {
		key.private, err = hsmtest.NewRSAKey()
	} else {
		key.private, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	}
	if err != nil {
		return nil, "KMSInternalException"
	}
	m.keys = append(m.keys, key)
	return object{"KeyMetadata": key}, ""
}

func (m *mock) find(name string) *mockKey {
	if alias, exists := m.aliases[name]; exists && time.Since(alias.created) >= m.aliasDelay {
		return alias.key
	}
	for _, key := range m.keys {
		if key.KeyID == name && time.Since(key.created) >= m.keyDelay {
			return key
		}
	}
	return nil
}

func conditionKeys(spec string, requested, present []tag) kmsnames.Values {
	facts := kmsnames.Values{"kms:KeySpec": {spec}}
	for _, t := range requested {
		facts["aws:RequestTag/"+t.TagKey], facts["aws:TagKeys"] = []string{t.TagValue}, append(facts["aws:TagKeys"], t.TagKey)
	}
	for _, t := range present {
		facts["aws:ResourceTag/"+t.TagKey] = []string{t.TagValue}
	}
	return facts
}

// allows evaluates a policy. Of its operators, only StringEquals fails for a missing key.
func allows(policy kmsnames.Document, operation, resource string, facts kmsnames.Values) bool {
	return slices.ContainsFunc(policy.Statement, func(s kmsnames.Statement) bool {
		for operator, values := range s.Condition {
			for key, accepted := range values {
				isRefused := func(value string) bool { return !slices.Contains(accepted, value) }
				if facts[key] == nil && operator == "StringEquals" || slices.ContainsFunc(facts[key], isRefused) {
					return false
				}
			}
		}
		isListed := slices.ContainsFunc(slices.Concat(s.Resource, s.NotResource), func(pattern string) bool {
			return strings.HasPrefix(resource, strings.TrimSuffix(strings.Replace(pattern, "arn:*:kms:*:*:", arn, 1), "*"))
		})
		return slices.Contains(s.Action, "kms:"+operation) && isListed == (s.NotResource == nil)
	})
}
