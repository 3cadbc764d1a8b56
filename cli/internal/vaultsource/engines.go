package vaultsource

import (
	"context"
	"maps"
	"slices"
	"strings"
)

// Key describes a key of the transit engine.
type Key struct {
	Mount, Name string `json:"-"`
	Type        string `json:"type"`
	IsDerived   bool   `json:"derived"`
}

// DatabaseRole is a role of the database engine.
type DatabaseRole struct {
	Mount, Name string    `json:"-"`
	Lifetimes   Lifetimes `json:"-"`
	Database    string    `json:"db_name"`
	Statements  []string  `json:"creation_statements"`
	// These are in seconds.
	TTL    int `json:"default_ttl"`
	MaxTTL int `json:"max_ttl"`
}

// CertificateRole is a role of the pki engine.
type CertificateRole struct {
	Mount, Name string    `json:"-"`
	Lifetimes   Lifetimes `json:"-"`
	// These are in seconds.
	TTL    int `json:"ttl"`
	MaxTTL int `json:"max_ttl"`

	Domains          []string `json:"allowed_domains"`
	AllowsAnyName    bool     `json:"allow_any_name"`
	AllowsBare       bool     `json:"allow_bare_domains"`
	AllowsSubdomains bool     `json:"allow_subdomains"`
	AllowsGlobs      bool     `json:"allow_glob_domains"`
	AllowsWildcards  bool     `json:"allow_wildcard_certificates"`
	AllowsLocalhost  bool     `json:"allow_localhost"`
	AllowsAddresses  bool     `json:"allow_ip_sans"`
	URIs             []string `json:"allowed_uri_sans"`
	KeyType          string   `json:"key_type"`
	KeyBits          int      `json:"key_bits"`
	IsForServers     bool     `json:"server_flag"`
	IsForClients     bool     `json:"client_flag"`
	Organizations    []string `json:"organization"`
	Units            []string `json:"ou"`
}

func (r accessReader) readEngines(ctx context.Context, mounts map[string]mount) error {
	for _, path := range slices.Sorted(maps.Keys(mounts)) {
		if err := r.readEngine(ctx, strings.TrimSuffix(path, "/"), mounts[path]); err != nil {
			return err
		}
	}
	return nil
}

func (r accessReader) readEngine(ctx context.Context, path string, engine mount) error {
	switch engine.Type {
	case "transit":
		keys, err := readEach(ctx, r, path+"/keys", func(name string) Key { return Key{Mount: path, Name: name} })
		r.Keys = append(r.Keys, keys...)
		return err
	case "database":
		roles, err := readEach(ctx, r, path+"/roles", func(name string) DatabaseRole {
			return DatabaseRole{Mount: path, Name: name, Lifetimes: engine.Config}
		})
		r.DatabaseRoles = append(r.DatabaseRoles, roles...)
		return err
	case "pki":
		roles, err := readEach(ctx, r, path+"/roles", func(name string) CertificateRole {
			return CertificateRole{Mount: path, Name: name, Lifetimes: engine.Config}
		})
		r.CertificateRoles = append(r.CertificateRoles, roles...)
		return err
	}
	return nil
}
