package vault

import (
	"context"
	"net/http"
	"strings"
	"time"
)

// apiVersion is the release of Vault whose answers the tests compare with the agent's. Clients choose their calls by it.
const apiVersion = "2.0.1+warder"

// defaultTTL is Vault's default lifetime of tokens and leases, in seconds.
const defaultTTL = 768 * 60 * 60

// status answers the requests that need no token, and returns nil for the others. The agent is healthy also while the cluster is down,
// because it still serves the values that it has.
func (s *Server) status(r *Request) *Response {
	if r.Operation != Read {
		return nil
	}
	const name = "warder-agent"
	var body map[string]any
	switch r.Path {
	case "sys/health":
		body = map[string]any{
			"initialized": true, "sealed": false, "standby": false, "performance_standby": false, "enterprise": false,
			"replication_performance_mode": "disabled", "replication_dr_mode": "disabled",
			"server_time_utc": time.Now().Unix(), "version": apiVersion, "cluster_name": name, "cluster_id": name,
		}
	case "sys/seal-status":
		body = map[string]any{
			"type": "shamir", "initialized": true, "sealed": false, "t": 1, "n": 1, "progress": 0, "nonce": "", "migration": false, "recovery_seal": false,
			"version": apiVersion, "build_date": "", "cluster_name": name, "cluster_id": name, "storage_type": "warder",
		}
	case "sys/leader":
		body = map[string]any{"ha_enabled": false, "is_self": false, "leader_address": "", "leader_cluster_address": "", "performance_standby": false}
	case "sys/init":
		body = map[string]any{"initialized": true}
	default:
		return nil
	}
	return &Response{top: body, isBare: true}
}

func (s *Server) handleMounts() {
	s.Handle("sys/mounts", s.serveMounts)
	s.Handle("sys/internal/ui/mounts", s.findMount)
}

func (s *Server) serveMounts(_ context.Context, r *Request) (*Response, error) {
	if r.Operation != Read {
		return nil, Unsupported("change or tune mounts; its flags choose them")
	}
	if r.Path == "" {
		return systemResponse(s.describeMounts(r.Namespace)), nil
	}
	path, isTune := strings.CutSuffix(strings.TrimSuffix(r.Path, "/"), "/tune")
	mount, _, found := s.mountOf(r.Namespace, path)
	switch {
	case !found:
		return nil, Errorf(http.StatusBadRequest, "No secret engine mount at %s/", path)
	case isTune:
		return systemResponse(describeTuning(s.mounts[mount])), nil
	}
	return systemResponse(describeMount(s.mounts[mount])), nil
}

// systemResponse repeats the data beside "data", where older clients look.
func systemResponse(data map[string]any) *Response {
	return &Response{Data: data, top: data, mountType: "system"}
}

// findMount answers the request with which "vault kv", Vault Agent and several libraries find out a path's mount and its version.
func (s *Server) findMount(_ context.Context, r *Request) (*Response, error) {
	if r.Operation != Read {
		return nil, Unsupported("change mounts")
	}
	if r.Path == "" {
		return &Response{Data: map[string]any{"secret": s.describeMounts(r.Namespace), "auth": map[string]any{}}}, nil
	}
	mount, rest, found := s.mountOf(r.Namespace, r.Path)
	if !found {
		return nil, Errorf(http.StatusForbidden, "permission denied: Warder's agent has no mount for %q", r.Path)
	}
	data := describeMount(s.mounts[mount])
	path := strings.TrimPrefix(mount, r.Namespace) + "/"
	if kv, ok := s.mounts[mount].(*KV); ok {
		path += kv.innerMount(rest)
	}
	data["path"] = path
	data["config"] = effectiveConfig()
	return &Response{Data: data}, nil
}

func (s *Server) describeMounts(namespace string) map[string]any {
	all := map[string]any{}
	for mount, engine := range s.mountsIn(namespace) {
		all[mount+"/"] = describeMount(engine)
	}
	return all
}

const mountDescription = "served by Warder's agent"

func describeMount(engine Engine) map[string]any {
	name, options := engine.Type()
	return map[string]any{
		"type": name, "options": options, "description": mountDescription, "accessor": name + "_warder", "local": false, "seal_wrap": false,
		"external_entropy_access": false, "plugin_version": "", "running_plugin_version": "", "running_sha256": "", "uuid": "",
		"config": map[string]any{"default_lease_ttl": 0, "max_lease_ttl": 0, "force_no_cache": false},
	}
}

// effectiveConfig is a mount's configuration with Vault's defaults in place of zeros.
func effectiveConfig() map[string]any {
	return map[string]any{"default_lease_ttl": defaultTTL, "max_lease_ttl": defaultTTL, "force_no_cache": false}
}

func describeTuning(engine Engine) map[string]any {
	data := effectiveConfig()
	data["description"] = mountDescription
	if _, options := engine.Type(); len(options) > 0 {
		data["options"] = options
	}
	return data
}
