package awskms_test

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"warder/hsm"
	"warder/hsm/awskms"
	"warder/hsm/hsmtest"
	"warder/internal/kmsnames"
	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/usertexttest"
)

// newMock returns an account whose role has the printed policy for n1 and n2, and the configuration of n1.
func newMock(t *testing.T) (*mock, awskms.Config) {
	t.Helper()
	t.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	t.Setenv("AWS_ENDPOINT_URL", "http://127.0.0.1:1")
	t.Setenv("AWS_CA_BUNDLE", "")
	m := &mock{aliases: map[string]mockAlias{}, faults: map[string]string{}, policy: kmsnames.Policy("example.org", []string{"n1", "n2"})}
	dir := t.TempDir()
	c := awskms.Config{
		TrustDomain: "example.org", Node: "n1", Region: "eu-west-1", HTTPClient: m, Timeout: time.Minute,
		CredentialsFile: filepath.Join(dir, "credentials"), NotesFile: filepath.Join(dir, "notes"),
	}
	must(t, os.WriteFile(c.CredentialsFile, []byte("[default]\naws_access_key_id = TEST1234\naws_secret_access_key = test\n"), 0o600))
	return m, c
}

func withMock(t *testing.T, test func(*testing.T, *mock, awskms.Config)) {
	t.Helper()
	m, c := newMock(t)
	synctest.Test(t, func(t *testing.T) { test(t, m, c) })
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func errorOf[T any](_ T, err error) error { return err }

func wantUnavailable(t *testing.T, err error, text string) {
	t.Helper()
	if !errors.Is(err, hsm.ErrUnavailable) || errors.Is(err, hsm.ErrKeyNotFound) || !strings.Contains(err.Error(), text) {
		t.Fatalf("got %v; want an unavailable HSM with %q", err, text)
	}
}

func wantNotFound(t *testing.T, err error) {
	t.Helper()
	if !errors.Is(err, hsm.ErrKeyNotFound) {
		t.Fatalf("got %v; want a key that is not found", err)
	}
}

// wantKeys compares the states of all keys that were ever created.
func (m *mock) wantKeys(t *testing.T, want ...string) {
	t.Helper()
	var states []string
	for _, key := range m.keys {
		states = append(states, key.KeyState)
	}
	if !slices.Equal(states, want) {
		t.Fatalf("the keys are %v; want %v", states, want)
	}
}

func open(t *testing.T, c awskms.Config) hsm.Token {
	t.Helper()
	token, err := awskms.Open(t.Context(), c)
	must(t, err)
	return token
}

// establish creates a node key and then a root key, and lets both grow old.
func establish(t *testing.T, c awskms.Config) (hsm.Token, hsm.Fingerprint) {
	t.Helper()
	token := open(t, c)
	must(t, errorOf(token.NodeKey(t.Context())))
	root, err := token.CreateRootKey(t.Context(), "root")
	must(t, err)
	must(t, errorOf(token.RootKey(t.Context(), root.Fingerprint())))
	time.Sleep(time.Hour)
	return token, root.Fingerprint()
}

func TestContract(t *testing.T) {
	_, c := newMock(t)
	hsmtest.Run(t, func(t *testing.T) hsm.Token { return open(t, c) })
}

func TestKeysOfOthersAreNotFound(t *testing.T) {
	withMock(t, func(t *testing.T, m *mock, c awskms.Config) {
		_, root := establish(t, c)
		for _, other := range [][2]string{{"example_org", "n1"}, {"example.org", "n3"}, {"example.org", "n2"}} {
			c.TrustDomain, c.Node = other[0], other[1]
			wantNotFound(t, errorOf(open(t, c).RootKey(t.Context(), root)))
			wantNotFound(t, open(t, c).DestroyKey(t.Context(), root))
		}
		m.aliases["alias/warder/example_org/n2/node"] = mockAlias{key: m.keys[0]}
		wantUnavailable(t, errorOf(open(t, c).NodeKey(t.Context())), "lacks this node's tags")
		m.wantKeys(t, "Enabled", "Enabled")
	})
}

func TestFailureIsNeverAMissingKey(t *testing.T) {
	withMock(t, func(t *testing.T, m *mock, c awskms.Config) {
		running, root := establish(t, c)
		c.NotesFile = "" // an empty disk
		for _, operation := range []string{"DescribeKey", "ListResourceTags", "GetPublicKey"} {
			for fault, says := range map[string]string{"ThrottlingException": "quota", "AccessDeniedException": caller, hangs: "no answer in time"} {
				token := open(t, c)
				m.faults[operation] = fault
				err := errorOf(token.NodeKey(t.Context()))
				wantUnavailable(t, err, says)
				wantUnavailable(t, errorOf(token.RootKey(t.Context(), root)), err.Error()) // the same text, so a node logs it once
				wantUnavailable(t, token.DestroyKey(t.Context(), root), says)
				must(t, errorOf(running.NodeKey(t.Context())))
				clear(m.faults)
			}
		}
		m.wantKeys(t, "Enabled", "Enabled")
	})
}

func TestLateAnswersMakeNoSecondKey(t *testing.T) {
	withMock(t, func(t *testing.T, m *mock, c awskms.Config) {
		m.keyDelay, m.tagDelay, m.aliasDelay = time.Minute, 5*time.Minute, 5*time.Minute
		for range 10 { // the node restarts each minute
			token := open(t, c)
			wantUnavailable(t, errorOf(token.NodeKey(t.Context())), "not ready yet")
			wantUnavailable(t, errorOf(token.CreateRootKey(t.Context(), "root")), "not ready yet")
			time.Sleep(time.Minute)
		}
		must(t, errorOf(open(t, c).NodeKey(t.Context())))
		root, err := open(t, c).CreateRootKey(t.Context(), "root")
		must(t, err)
		m.aliasDelay, c.Timeout = m.aliasDelay+time.Minute, 10*time.Second // another server answers
		wantUnavailable(t, errorOf(open(t, c).RootKey(t.Context(), root.Fingerprint())), "not ready yet")
		m.wantKeys(t, "Enabled", "Enabled")
	})
}

func TestFirstNodeKeyStaysWithoutNotes(t *testing.T) {
	withMock(t, func(t *testing.T, m *mock, c awskms.Config) {
		first, err := open(t, c).NodeKey(t.Context())
		must(t, err)
		m.aliasDelay, c.NotesFile = 3*time.Second, ""
		again, err := hsm.Await(t.Context(), open(t, c).NodeKey)
		if err != nil || again.Fingerprint() != first.Fingerprint() {
			t.Fatalf("the node has another key: %v", err)
		}
		m.wantKeys(t, "Enabled", "PendingDeletion")
	})
}

func TestInterruptedCreationMakesNoSecondKey(t *testing.T) {
	for _, operation := range []string{"CreateKey", "CreateAlias"} {
		for _, fault := range []string{"ThrottlingException", "AccessDeniedException", "ExpiredTokenException", losesAnswer, hangs} {
			withMock(t, func(t *testing.T, m *mock, c awskms.Config) {
				m.faults[operation] = fault
				wantUnavailable(t, errorOf(open(t, c).NodeKey(t.Context())), operation)
				clear(m.faults)
				if operation == "CreateKey" && fault == hangs { // the key may yet appear
					wantUnavailable(t, errorOf(open(t, c).NodeKey(t.Context())), "not ready yet")
					time.Sleep(6 * time.Minute)
				}
				must(t, errorOf(open(t, c).NodeKey(t.Context())))
				m.wantKeys(t, "Enabled")
			})
		}
	}
}

func TestLostAnswerAndLatePermissionMakeNoSecondKey(t *testing.T) {
	withMock(t, func(t *testing.T, m *mock, c awskms.Config) {
		token, complete := open(t, c), m.policy
		m.faults["CreateKey"] = losesAnswer
		wantUnavailable(t, errorOf(token.NodeKey(t.Context())), "CreateKey")
		clear(m.faults)
		m.policy.Statement = []kmsnames.Statement{{Action: []string{"kms:ListKeys"}, Resource: []string{"*"}}}
		wantUnavailable(t, errorOf(token.NodeKey(t.Context())), "not ready yet")
		m.policy = complete
		time.Sleep(time.Hour)
		must(t, errorOf(token.NodeKey(t.Context())))
		m.wantKeys(t, "Enabled")
	})
}

func TestErrorsQuoteNoCredentials(t *testing.T) {
	_, c := newMock(t)
	check := func(says string) {
		t.Helper()
		err := errorOf(awskms.Open(t.Context(), c))
		wantUnavailable(t, err, says)
		if strings.Contains(err.Error(), "hidden") {
			t.Errorf("the error has the secret: %v", err)
		}
	}
	c.HTTPClient = refusingServer(`{"__type":"InvalidSignatureException","message":"No match.\n\nx-amz-security-token:hidden"}`)
	check("No match.")
	must(t, os.WriteFile(c.CredentialsFile, []byte("[default]\ncredential_process = echo hidden\n"), 0o600))
	check("process output")
	t.Setenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "")
	agent := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "hidden", http.StatusBadRequest) }))
	defer agent.Close()
	t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", agent.URL)
	must(t, os.WriteFile(c.CredentialsFile, []byte("[default]\n"), 0o600))
	c.HTTPClient = nil
	check("failed to load credentials")
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", c.CredentialsFile)
	for _, name := range []string{"AWS_ACCESS_KEY_ID", "AWS_PROFILE", "AWS_WEB_IDENTITY_TOKEN_FILE"} {
		t.Setenv(name, "")
	}
	t.Setenv("AWS_CONFIG_FILE", os.DevNull)
	c.CredentialsFile = ""
	check("failed to load credentials")
}

func TestBothCodesForPendingDeletionMeanTheSame(t *testing.T) {
	withMock(t, func(t *testing.T, m *mock, c awskms.Config) {
		token, root := establish(t, c)
		key, err := token.RootKey(t.Context(), root)
		must(t, err)
		m.keys[1].KeyState = "PendingDeletion"
		for _, m.saysDisabled = range []bool{false, true} {
			wantNotFound(t, errorOf(key.Decrypt(t.Context(), make([]byte, key.Public().Size()))))
		}
	})
}

func TestPendingDeletion(t *testing.T) {
	withMock(t, func(t *testing.T, m *mock, c awskms.Config) {
		token, root := establish(t, c)
		must(t, token.DestroyKey(t.Context(), root))
		m.wantKeys(t, "Enabled", "PendingDeletion")
		wantNotFound(t, errorOf(open(t, c).RootKey(t.Context(), root)))
		m.keys[1].KeyState = "Disabled" // as after CancelKeyDeletion
		wantUnavailable(t, errorOf(token.RootKey(t.Context(), root)), "DisabledException")
		m.keys[1].KeyState = "Enabled"
		must(t, errorOf(token.RootKey(t.Context(), root)))

		m.keys[0].KeyState = "PendingDeletion"
		wantUnavailable(t, token.Check(t.Context()), "cancel-key-deletion --key-id key-0")
		wantUnavailable(t, errorOf(awskms.Open(t.Context(), c)), "awaits deletion")
		clear(m.aliases)
		c.RequireNodeKey, c.NotesFile = true, ""
		wantUnavailable(t, errorOf(awskms.Open(t.Context(), c)), "has no node key")
		m.wantKeys(t, "PendingDeletion", "Enabled")
	})
}

// docs/operate/hsm.md states these numbers.
func TestBilledCalls(t *testing.T) {
	withMock(t, func(t *testing.T, m *mock, c awskms.Config) {
		token, _ := establish(t, c)
		m.calls = nil
		must(t, errors.Join(token.Check(t.Context()), errorOf(token.NodeKey(t.Context()))))
		if want := []string{"DescribeKey", "GetPublicKey", "Decrypt"}; !slices.Equal(m.calls, want) {
			t.Errorf("a health check and a status call %v; want %v", m.calls, want)
		}
	})
}

func TestCheckLeavesOnlyTheNodesKeys(t *testing.T) {
	withMock(t, func(t *testing.T, m *mock, c awskms.Config) {
		c.TrustDomain, c.Node = strings.Repeat("d", kmsnames.MaxTrustDomain), strings.Repeat("n", 63)
		m.policy = kmsnames.Policy(c.TrustDomain, []string{c.Node})
		establish(t, c)
		m.tagDelay = 2 * time.Second
		report, err := awskms.Check(t.Context(), c, func(error) {})
		must(t, errors.Join(err, report.RootKey, report.NodeKey))
		if !report.HasNodeKey || !strings.Contains(report.Info.Credentials, caller+", from SharedConfigCredentials") {
			t.Errorf("got %+v", report)
		}
		m.wantKeys(t, "Enabled", "Enabled", "PendingDeletion", "PendingDeletion")

		m.tagDelay, m.aliasDelay = 0, time.Minute
		ctx, interrupt := context.WithCancel(t.Context())
		defer interrupt()
		if _, err := awskms.Check(ctx, c, func(error) { interrupt() }); !errors.Is(err, context.Canceled) {
			t.Errorf("an interrupted check returns %v", err)
		}
		m.wantKeys(t, "Enabled", "Enabled", "PendingDeletion", "PendingDeletion", "PendingDeletion")
	})
}

func TestPolicyIsTheSmallest(t *testing.T) {
	for i, statement := range kmsnames.Policy("example.org", []string{"n1"}).Statement {
		for j, action := range statement.Action {
			if action == "kms:ListKeys" || statement.Sid == "TagOwnKeys" { // for TestInterruptedCreationMakesNoSecondKey, and the check below
				continue
			}
			withMock(t, func(t *testing.T, m *mock, c awskms.Config) {
				m.policy.Statement[i].Action[j] = ""
				report, err := awskms.Check(t.Context(), c, func(error) { time.Sleep(10 * time.Minute) })
				wantUnavailable(t, errors.Join(err, report.RootKey, report.NodeKey), "warder hsm policy")
			})
		}
	}
	of := func(node string) []tag {
		return []tag{{kmsnames.TrustDomainTag, "example.org"}, {kmsnames.NodeTag, node}}
	}
	if !allows(kmsnames.Policy("example.org", []string{"n1"}), "TagResource", arn+"key/*", conditionKeys("RSA_3072", of("n1"), of("n1"))) {
		t.Error("the policy fails if AWS counts a new key as having its tags")
	}
	for _, operation := range []string{"Decrypt", "Sign", "TagResource", "CreateAlias", "ScheduleKeyDeletion"} {
		for _, facts := range []kmsnames.Values{
			conditionKeys("RSA_3072", of("n1"), of("n2")), conditionKeys("SYMMETRIC_DEFAULT", of("n1"), nil),
			conditionKeys("RSA_3072", of("n1"), nil), conditionKeys("ECC_NIST_P256", of("n1"), of("n1")[:1]),
		} {
			if allows(kmsnames.Policy("example.org", []string{"n1"}), operation, arn+"key/other", facts) {
				t.Errorf("the policy allows %s with %v", operation, facts)
			}
		}
	}
}

func TestMissingCredentialsFileHasNoFallback(t *testing.T) {
	_, c := newMock(t)
	t.Setenv("AWS_ACCESS_KEY_ID", "OTHER")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "other")
	c.CredentialsFile += "-missing"
	wantUnavailable(t, errorOf(awskms.Open(t.Context(), c)), "no credentials")
}

func TestCheckExplainsRefusedTags(t *testing.T) {
	withMock(t, func(t *testing.T, m *mock, c awskms.Config) {
		m.faults["CreateKey"] = "AccessDeniedException"
		report, err := awskms.Check(t.Context(), c, func(error) {})
		wantUnavailable(t, errors.Join(err, report.RootKey), "TagNewKeys")
	})
}

func TestCredentialsFileMustBePlain(t *testing.T) {
	_, c := newMock(t)
	forms := usertexttest.Saved("[default]\naws_access_key_id = TEST1234\naws_secret_access_key = test\n")
	for _, form := range []string{"clean", "CRLF"} {
		must(t, os.WriteFile(c.CredentialsFile, forms[form], 0o600))
		token, err := awskms.Open(t.Context(), c)
		if err != nil || !strings.HasSuffix(token.Info().Credentials, c.CredentialsFile) {
			t.Errorf("%s: the credentials are not from the file: %v", form, err)
		}
	}
	for _, form := range []string{"byte order mark", "UTF-16LE", "UTF-16BE"} {
		must(t, os.WriteFile(c.CredentialsFile, forms[form], 0o600))
		wantUnavailable(t, errorOf(awskms.Open(t.Context(), c)), "save it as UTF-8 without a byte order mark")
	}
}

// Each run gets stale responses at a later request, until none is left. The first attempt of each signature gets one too.
func TestYoungKeyCanBeMissingAgain(t *testing.T) {
	for first, isReached := 1, true; isReached && !t.Failed(); first += seedtest.Size(7, 1) {
		withMock(t, func(t *testing.T, m *mock, c awskms.Config) {
			ctx, requests, missedSign := t.Context(), 0, false
			m.isStale = func(operation string) bool {
				requests++
				missedSign = operation == "Sign" && !missedSign
				return missedSign || requests == first || requests == first+1
			}
			report, err := awskms.Check(ctx, c, func(error) {})
			must(t, errors.Join(err, report.RootKey, report.NodeKey))

			token := open(t, c)
			node, err := hsm.Await(ctx, token.NodeKey)
			must(t, err)
			root, err := hsm.Await(ctx, func(ctx context.Context) (hsm.RootKey, error) { return token.CreateRootKey(ctx, "root") })
			must(t, err)
			must(t, errorOf(node.Sign(ctx, make([]byte, hsm.DigestSize))))
			sealed, err := hsm.EncryptOAEP(root.Public(), root.Hash(), []byte("secret"))
			must(t, errors.Join(err, errorOf(root.Decrypt(ctx, sealed))))

			c.RequireNodeKey = true
			token = open(t, c)
			must(t, errors.Join(errorOf(token.RootKey(ctx, root.Fingerprint())), token.Check(ctx), token.DestroyKey(ctx, root.Fingerprint())))
			m.wantKeys(t, "PendingDeletion", "PendingDeletion", "Enabled", "PendingDeletion")
			isReached = requests >= first
		})
	}
}

func TestAnIncompleteSourceDoesNotKeepANodeFromItsRole(t *testing.T) {
	role := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, `{"AccessKeyId": "ROLE", "SecretAccessKey": "role"}`)
	}))
	defer role.Close()
	for _, text := range []string{"[default]\n", "\uFEFF[default]\nregion = eu-west-1\n"} {
		m, c := newMock(t)
		must(t, os.WriteFile(c.CredentialsFile, []byte(text), 0o600))
		for name, value := range map[string]string{
			"AWS_ACCESS_KEY_ID": "WITHOUT-SECRET", "AWS_SECRET_ACCESS_KEY": "", "AWS_PROFILE": "", "AWS_WEB_IDENTITY_TOKEN_FILE": "",
			"AWS_CONTAINER_CREDENTIALS_RELATIVE_URI": "", "AWS_CONTAINER_CREDENTIALS_FULL_URI": role.URL,
			"AWS_CONFIG_FILE": c.CredentialsFile, "AWS_SHARED_CREDENTIALS_FILE": os.DevNull,
		} {
			t.Setenv(name, value)
		}
		if text != "[default]\n" {
			c.CredentialsFile = ""
		}
		c.HTTPClient = besideServer{m, role}
		if _, err := awskms.Open(t.Context(), c); err != nil {
			t.Errorf("%q: %v", text, err)
		}
	}
}

// besideServer sends the requests for a server to that server, and all others to the mock.
type besideServer struct {
	mock   *mock
	server *httptest.Server
}

func (b besideServer) Do(r *http.Request) (*http.Response, error) {
	if r.URL.Host == b.server.Listener.Addr().String() {
		return b.server.Client().Do(r)
	}
	return b.mock.Do(r)
}
