package secrets

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/pages"
	"warder/cli/internal/session"
	"warder/cli/internal/vaultsource"
	"warder/internal/slicesx"
)

// This file finds out which parts of Vault the namespace has after an import. A place is a folder or a secret, with its mount.

func (v *vaultImport) importedPlaces() []string {
	return slicesx.AppendNew(nil, v.fullPath(v.tree.Folder()), v.fullPath(v.tree.Root))
}

// readPlaces returns the imported tree, and the places of the namespace's other secrets. Beside an imported folder, they are as narrow as
// that folder. In other mounts, they are the whole mount.
func (v *vaultImport) readPlaces(mounts []vaultsource.Tree) (places []string, _ error) {
	places = v.importedPlaces()
	parent := ""
	for folder := range strings.SplitAfterSeq(v.tree.Folder(), "/") {
		if folder == "" {
			break
		}
		keys, err := v.listStored(v.tree.Mount, parent)
		if err != nil {
			return nil, err
		}
		for _, key := range keys {
			if key != folder {
				places = slicesx.AppendNew(places, v.fullPath(parent+key))
			}
		}
		parent += folder
	}
	for _, other := range mounts {
		if other.Mount == v.tree.Mount {
			continue
		}
		keys, err := v.listStored(other.Mount, "")
		if err != nil {
			return nil, err
		}
		if len(keys) > 0 {
			places = append(places, other.Mount+"/")
		}
	}
	return places, nil
}

func (v *vaultImport) listStored(mount, folder string) ([]string, error) {
	request := &warderv1.ListVaultFolderRequest{Namespace: v.cluster.Settings.Namespace, Mount: mount, Folder: folder}
	c, err := v.cluster.DialWithGrant(session.NewGrant("credential.read", "namespace", request.GetNamespace(), ""), time.Minute)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	reply, err := pages.FetchAll(client.Linearizable(v.cluster.Context()), c.Credentials.ListVaultFolder, request)
	return reply.GetKeys(), err
}

// flagsForPlaces returns the flags with which an endpoint serves some places. It maps a single secret by its folder, because clients
// cannot change a secret that a flag names.
func (v *vaultImport) flagsForPlaces(mounts []vaultsource.Tree, places []string) (flags []string) {
	var folders []string
	for _, place := range places {
		if place == v.fullPath(v.tree.Root) && v.tree.Root != v.tree.Folder() && !v.hasSecretAt(place) {
			continue
		}
		folders = slicesx.AppendNew(folders, place[:strings.LastIndex(place, "/")+1])
	}
	folders = slices.DeleteFunc(slices.Sorted(slices.Values(folders)), func(folder string) bool {
		return slices.ContainsFunc(folders, func(other string) bool { return other != folder && strings.HasPrefix(folder, other) })
	})
	if !slices.ContainsFunc(mounts, func(tree vaultsource.Tree) bool { return tree.Mount == v.tree.Mount }) {
		mounts = append(slices.Clone(mounts), *v.tree)
	}
	for _, tree := range mounts {
		isInMount := func(folder string) bool { return strings.HasPrefix(folder, tree.Mount+"/") }
		if slices.ContainsFunc(folders, isInMount) {
			flags = append(flags, mountFlags(tree)...)
		}
	}
	for _, folder := range folders {
		flags = append(flags, "--vault-path", folder+"="+v.cluster.Settings.Namespace)
	}
	return flags
}

func (v *vaultImport) hasSecretAt(path string) bool {
	return slices.ContainsFunc(v.Secrets, func(s *vaultSecret) bool { return s.Path == path && s.Name != "" })
}

// mountFlags returns nothing for a mount that agents assume without a flag.
func mountFlags(tree vaultsource.Tree) []string {
	if tree.Version == 2 && !strings.Contains(tree.Mount, "/") {
		return nil
	}
	return []string{"--vault-mount", fmt.Sprintf("%s=kv-v%d", tree.Mount, tree.Version)}
}
