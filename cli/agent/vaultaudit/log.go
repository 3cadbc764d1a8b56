// Package vaultaudit reads the audit log of Vault or OpenBao in the format "json", and returns the requests that Vault has served for
// roles. It needs bounded memory for a log of any size.
package vaultaudit

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

const (
	maxLine   = 16 << 20 // bytes
	maxName   = 512      // bytes of a role's name or mount
	maxPath   = 8 << 10  // bytes
	maxTokens = 100_000  // whose logins the reader remembers
)

// Role is a role of an auth method.
type Role struct {
	Mount, Name string // the mount is below auth/, without slashes at its ends
	IsAppRole   bool
	// Subject is the claim "sub" of a pod's token, or empty.
	Subject string
	// HasLastingToken means that the pod's token comes from a Secret, and never expires.
	HasLastingToken bool
}

// Request is a request that Vault has allowed, and has answered without an error.
type Request struct {
	Role      Role
	Operation string // such as read, list, create, update, patch or delete
	Path      string
	Namespace string // of Vault Enterprise, or empty
	Engine    string // the mount's type, such as kv
	IsLogin   bool
	IsWrapped bool // the client has asked for a wrapped response
	IsByChild bool // the token comes from auth/token/create
	HasCAS    bool // the write names the version that it replaces
	// IsFound is false if Vault had nothing to return.
	IsFound bool
	// Version is the version of a secret that a read names, or 0.
	Version uint32
	// Fields are the sorted names in the body, and in the first item of its batch. The log has only hashes of the values.
	Fields []string
	// Options has those fields of the body whose use shows although the log hashes texts and numbers: whether a list is empty.
	Options map[string]json.RawMessage
	// Lease is the ID of the lease in the response, or empty.
	Lease string
}

// Skipped counts the entries that [Read] has not returned.
type Skipped struct {
	Refused     int `json:"refused"`     // Vault has answered with an error
	WithoutRole int `json:"withoutRole"` // by people, or with tokens that no role's login has issued
	Unreadable  int `json:"unreadable"`  // lines; an unfinished last line does not count
}

type auth struct {
	Accessor      string                  `json:"accessor"`
	Token         string                  `json:"client_token"`
	DisplayName   string                  `json:"display_name"`
	Metadata      map[string]string       `json:"metadata"`
	PolicyResults *struct{ Allowed bool } `json:"policy_results"`
}

// id returns the hash by which entries name a token. A batch token has no accessor.
func (a auth) id() string { return cmp.Or(a.Accessor, a.Token) }

type entry struct {
	Type, Error string
	Auth        auth
	Request     struct {
		Operation, Path string
		MountPoint      string `json:"mount_point"`
		MountType       string `json:"mount_type"`
		URI             string `json:"request_uri"`
		WrapTTL         int    `json:"wrap_ttl"`
		Namespace       struct{ Path string }
		Data            map[string]json.RawMessage
	}
	Response struct {
		Auth   *auth
		Data   map[string]json.RawMessage
		Secret struct {
			Lease string `json:"lease_id"`
		}
	}
}

type reader struct {
	mounts  []string
	roles   *Recent[Role] // by the IDs of tokens; the zero Role is for a person's token
	skipped Skipped
}

// Read calls use for each request, and stops at its first error. mounts are the known auth mounts. They help to find the role of a token
// whose login is older than the log.
func Read(log io.Reader, mounts []string, use func(Request) error) (Skipped, error) {
	r := &reader{mounts: mounts, roles: NewRecent[Role](maxTokens)}
	buffered := bufio.NewReaderSize(log, maxLine)
	for {
		line, err := buffered.ReadSlice('\n')
		for errors.Is(err, bufio.ErrBufferFull) {
			line = []byte("too long")
			_, err = buffered.ReadSlice('\n')
		}
		isLast := errors.Is(err, io.EOF)
		if err != nil && !isLast {
			return r.skipped, err
		}
		if request, isServed := r.parse(line, isLast); isServed {
			if err := use(request); err != nil {
				return r.skipped, err
			}
		}
		if isLast {
			return r.skipped, nil
		}
	}
}

func (r *reader) parse(line []byte, mayBeUnfinished bool) (_ Request, isServed bool) {
	if len(bytes.TrimSpace(line)) == 0 {
		return Request{}, false
	}
	var e entry
	start := max(bytes.IndexByte(line, '{'), 0) // an audit device can write a prefix
	if json.Unmarshal(line[start:], &e) != nil || e.Type == "" || len(e.Request.Path)+len(e.Request.Namespace.Path) > maxPath {
		if !mayBeUnfinished {
			r.skipped.Unreadable++
		}
		return Request{}, false
	}
	if e.Type != "response" { // it repeats its request
		return Request{}, false
	}
	if e.isRefused() {
		r.skipped.Refused++
		return Request{}, false
	}
	role := r.roleOf(&e)
	if issued := e.Response.Auth; issued != nil { // by a login, or as a child
		r.roles.Put(issued.id(), role)
	}
	if role.Name == "" {
		r.skipped.WithoutRole++
		return Request{}, false
	}
	return e.toRequest(role), true
}

// status returns the status that an engine has chosen itself, or 0.
func (e *entry) status() (code int) {
	_ = json.Unmarshal(e.Response.Data["http_status_code"], &code) // most responses have none
	return code
}

func (e *entry) isRefused() bool {
	if results := e.Auth.PolicyResults; results != nil && !results.Allowed {
		return true
	}
	if status := e.status(); status >= http.StatusBadRequest && status != http.StatusNotFound {
		return true
	}
	isError := len(e.Response.Data) == 1 && e.Response.Data["error"] != nil
	return e.Error != "" || isError
}

func (e *entry) isLogin() bool {
	return e.Response.Auth != nil && strings.HasPrefix(e.Request.Path, "auth/") && !strings.HasPrefix(e.Request.Path, "auth/token/")
}

// roleOf returns the zero value if no role's login has led to an entry.
func (r *reader) roleOf(e *entry) Role {
	if e.isLogin() {
		mount, isOfProgram := strings.CutSuffix(strings.TrimPrefix(e.Request.Path, "auth/"), "/login")
		if !isOfProgram {
			return Role{}
		}
		return newRole(mount, e.Response.Auth.Metadata)
	}
	if role, isKnown := r.roles.Get(e.Auth.id()); isKnown {
		return role
	}
	return newRole(r.mountOf(e.Auth.DisplayName), e.Auth.Metadata)
}

// mountOf returns the mount with which a token's display name begins. It returns "" for the tokens of people and of auth/token.
func (r *reader) mountOf(displayName string) (mount string) {
	for _, known := range r.mounts {
		if strings.HasPrefix(displayName+"-", strings.ReplaceAll(known, "/", "-")+"-") && len(known) > len(mount) {
			mount = known
		}
	}
	if first, _, _ := strings.Cut(displayName, "-"); mount == "" && first != "token" && first != "oidc" {
		return first
	}
	return mount
}

func newRole(mount string, metadata map[string]string) Role {
	role := Role{Mount: mount, Name: cmp.Or(metadata["role_name"], metadata["role"]), IsAppRole: metadata["role_name"] != ""}
	if account := metadata["service_account_name"]; account != "" && !role.IsAppRole {
		role.Subject = "system:serviceaccount:" + metadata["service_account_namespace"] + ":" + account
		role.HasLastingToken = metadata["service_account_secret_name"] != ""
	}
	if mount == "" || role.Name == "" || len(mount)+len(role.Name)+len(role.Subject) > maxName {
		return Role{}
	}
	return role
}

func (e *entry) toRequest(role Role) Request {
	var batch []map[string]json.RawMessage
	var options struct{ CAS json.RawMessage }
	_ = json.Unmarshal(e.Request.Data["batch_input"], &batch) // most requests have neither
	_ = json.Unmarshal(e.Request.Data["options"], &options)
	fields := slices.Collect(maps.Keys(e.Request.Data))
	if len(batch) > 0 {
		fields = slices.AppendSeq(fields, maps.Keys(batch[0]))
	}
	slices.Sort(fields)
	_, query, _ := strings.Cut(e.Request.URI, "?")
	parameters, _ := url.ParseQuery(query)                             // Vault has accepted it
	version, _ := strconv.ParseUint(parameters.Get("version"), 10, 32) // most reads name none
	visible := map[string]json.RawMessage{}
	for _, field := range []string{"policies", "uri_sans"} {
		if value := e.Request.Data[field]; len(value) > 0 && value[0] != '"' {
			visible[field] = value
		}
	}
	return Request{
		Version: uint32(version), Options: visible, IsByChild: strings.HasPrefix(e.Auth.DisplayName, "token"),
		Role: role, Operation: e.Request.Operation, Path: e.Request.Path, Namespace: e.Request.Namespace.Path, Engine: e.Request.MountType,
		IsLogin: e.isLogin(), IsWrapped: e.Request.WrapTTL > 0, HasCAS: options.CAS != nil,
		IsFound: len(e.Response.Data) > 0 && e.status() != http.StatusNotFound, Fields: fields, Lease: e.Response.Secret.Lease,
	}
}
