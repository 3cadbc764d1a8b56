package agent

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"warder/cli/agent/delivery"
	"warder/cli/agent/vault"
	"warder/cli/internal/command"
	"warder/cli/internal/failure"
	"warder/internal/lazy"
)

// kvOptions are the flags for Vault's key-value engine.
type kvOptions struct {
	paths, mounts, namespaces []string
	engines                   map[string]*vault.KV // by their mounts
}

func (o *kvOptions) addFlags(cmd *cobra.Command) {
	cmd.Flags().StringArrayVar(&o.paths, "vault-path", nil,
		"path in Vault and the credential behind it, as `MOUNT/PATH=CREDENTIAL`, or FOLDER/=NAMESPACE for what was imported or put there; may be repeated")
	cmd.Flags().StringArrayVar(&o.mounts, "vault-mount", nil, "mount that has slashes or is of version 1, as `MOUNT=kv-v1` or MOUNT=kv-v2; may be repeated")
	cmd.Flags().StringArrayVar(&o.namespaces, "vault-namespace", nil,
		"`namespace` of Vault that clients may name; a path in another flag that begins with it applies only there; may be repeated")
	command.NotList(cmd, "vault-mount", "vault-path", "vault-namespace")
}

func (o *kvOptions) isUsed() bool { return len(o.paths)+len(o.mounts) > 0 }

var namespaceName = lazy.Regexp(`^[a-z0-9]+(-[a-z0-9]+)*$`)

func (o *kvOptions) parse(namespace string) (credentials []string, err error) {
	o.engines = map[string]*vault.KV{}
	for i, text := range o.namespaces {
		o.namespaces[i] = strings.Trim(text, "/")
		first, _, _ := strings.Cut(o.namespaces[i], "/")
		if !vaultPath().MatchString(o.namespaces[i]) || slices.Contains([]string{"root", "sys", "auth"}, first) {
			return nil, failure.New("name it as in --vault-namespace admin; root needs no flag", "invalid --vault-namespace %q", text)
		}
	}
	for _, text := range o.mounts {
		mount, version := cutAtLastEquals(text)
		if mount = strings.TrimSuffix(mount, "/"); !vaultPath().MatchString(mount) ||
			version != "kv-v1" && version != "kv-v2" || o.engines[mount] != nil {
			return nil, failure.New("name each mount once, as in --vault-mount teams/a/kv=kv-v2", "invalid --vault-mount %q", text)
		}
		o.engines[mount] = &vault.KV{IsVersion1: version == "kv-v1", Listed: map[string]string{}, Folders: map[string]string{}}
	}
	for _, text := range o.paths {
		fullPath, target := cutAtLastEquals(text)
		engine, path := o.engineFor(fullPath)
		switch isFolder := strings.HasSuffix(fullPath, "/"); {
		case !vaultPath().MatchString(strings.TrimSuffix(fullPath, "/")), engine.Listed[path]+engine.Folders[path] != "",
			isFolder && !namespaceName().MatchString(target), !isFolder && (path == "" || target == ""):
			return nil, failure.New("name each path once, as in --vault-path secret/app=shop/app or secret/prod/=shop", "invalid --vault-path %q", text)
		case isFolder:
			engine.Folders[path] = target
		default:
			engine.Listed[path] = delivery.FullName(target, namespace)
			credentials = append(credentials, engine.Listed[path])
		}
	}
	for mount, engine := range o.engines {
		engine.Namespace = o.namespaceOf(mount + "/")
		if engine.Namespace == mount+"/" {
			return nil, failure.New("name a mount below it, as in --vault-path "+mount+"/secret/=shop", "%s is a --vault-namespace", mount)
		}
		if len(engine.Paths()) == 0 {
			return nil, failure.New("add a --vault-path below it", "the mount %s has no path", mount)
		}
	}
	return credentials, nil
}

// cutAtLastEquals splits NAME=VALUE, because a path in Vault may contain an equals sign.
func cutAtLastEquals(text string) (name, value string) {
	if before, after, ok := strings.CutLast(text, "="); ok {
		return before, after
	}
	return text, ""
}

// namespaceOf returns the longest namespace of Vault with which a path begins, with its slash, or "".
func (o *kvOptions) namespaceOf(path string) (longest string) {
	for _, namespace := range o.namespaces {
		if strings.HasPrefix(path, namespace+"/") && len(namespace) >= len(longest) {
			longest = namespace + "/"
		}
	}
	return longest
}

// engineFor returns the engine of a path's longest mount, and the rest of the path. The default mount is the path's first part
// below its namespace.
func (o *kvOptions) engineFor(fullPath string) (engine *vault.KV, path string) {
	namespace := o.namespaceOf(fullPath)
	mount, path, _ := strings.Cut(fullPath[len(namespace):], "/")
	mount = strings.TrimSuffix(namespace+mount, "/")
	for candidate := range o.engines {
		if rest, fits := strings.CutPrefix(fullPath, candidate+"/"); fits && len(candidate) > len(mount) {
			mount, path = candidate, rest
		}
	}
	if o.engines[mount] == nil {
		o.engines[mount] = &vault.KV{MayNest: true, Listed: map[string]string{}, Folders: map[string]string{}}
	}
	return o.engines[mount], path
}
