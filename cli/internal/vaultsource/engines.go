package vaultsource

import (
	"context"
	"maps"
	"slices"
	"strings"
)

// Key describes a key of the transit engine.
type Key struct {
	Mount, Name  string `json:"-"`
	Type         string `json:"type"`
	IsDerived    bool   `json:"derived"`
	Version      int    `json:"latest_version"`
	IsExportable bool   `json:"exportable"`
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
	// AllowedRoles are the patterns of the roles that its database serves. They are nil if Vault does not return them.
	AllowedRoles []string `json:"allowed_roles"`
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
	Countries        []string `json:"country"`
	Provinces        []string `json:"province"`
	Localities       []string `json:"locality"`

	// Warder has none of these.
	Streets           []string `json:"street_address"`
	PostalCodes       []string `json:"postal_code"`
	OtherNames        []string `json:"allowed_other_sans"`
	Usages            []string `json:"ext_key_usage_oids"`
	IsForCode         bool     `json:"code_signing_flag"`
	IsForMail         bool     `json:"email_protection_flag"`
	HasLeases         bool     `json:"generate_lease"`
	EnforcesHostNames bool     `json:"enforce_hostnames"`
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
		for _, role := range roles {
			if _, err := r.read(ctx, path+"/config/"+role.Database, &role); err != nil {
				return err
			}
			r.DatabaseRoles = append(r.DatabaseRoles, role)
		}
		return err
	case "pki":
		r.PKIMounts = append(r.PKIMounts, path)
		roles, err := readEach(ctx, r, path+"/roles", func(name string) CertificateRole {
			return CertificateRole{Mount: path, Name: name, Lifetimes: engine.Config, EnforcesHostNames: true}
		})
		r.CertificateRoles = append(r.CertificateRoles, roles...)
		return err
	}
	return nil
}
