package main

import (
	"bytes"
	"context"
	"debug/elf"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"

	"github.com/goreleaser/nfpm/v2"
	"github.com/goreleaser/nfpm/v2/deb"
	"github.com/goreleaser/nfpm/v2/files"
)

const description = summary + `
Warder checks each order, signs it with the real API key, and sends it to
the exchange. It also stores other secrets. It runs as a cluster, and each
node decrypts the data with its own hardware security module.`

// deb returns the Debian package. Its scripts in debian/ create the user and the directories.
func (r *release) deb(ctx context.Context, arch string) ([]byte, error) {
	p, err := r.compile(ctx, fullTarget(arch))
	if err != nil {
		return nil, err
	}
	glibc, err := requiredGlibc(p)
	if err != nil {
		return nil, err
	}
	manuals, err := r.manuals(ctx)
	if err != nil {
		return nil, fmt.Errorf("generate the manuals: %w", err)
	}
	contents, err := r.debContents(append([]file{
		{path: "usr/bin/warder", mode: 0o755, data: p.data}, textFile("usr/share/doc/warder/copyright", p.licences),
	}, manuals...))
	if err != nil {
		return nil, err
	}
	script := func(name string) string { return filepath.Join(r.source, "internal/tools/release/debian", name) }
	info := nfpm.WithDefaults(&nfpm.Info{
		Name: "warder", Version: r.version, Arch: arch, Section: "admin", Description: description, MTime: r.time, DisableGlobbing: true,
		Maintainer: "Warder maintainers <maintainers@warder.invalid>",
		Depends:    []string{"libc6 (>= " + glibc + ")", "ca-certificates", "passwd"},
		Recommends: []string{"softhsm2", "libtpm2-pkcs11-1"}, // for warder setup
		Contents:   contents,
		Scripts:    nfpm.Scripts{PostInstall: script("postinst"), PreRemove: script("prerm"), PostRemove: script("postrm")},
	})
	var packed bytes.Buffer
	err = deb.Default.Package(info, &packed)
	return packed.Bytes(), err
}

// debContents lists the package's files: some from the source, and the generated ones. It writes the latter to disk, where nfpm reads them.
func (r *release) debContents(generated []file) (files.Contents, error) {
	var contents files.Contents
	add := func(from, to string, mode fs.FileMode) {
		contents = append(contents, &files.Content{Source: from, Destination: "/" + to, FileInfo: &files.ContentFileInfo{Mode: mode, MTime: r.time}})
	}
	add(filepath.Join(r.source, "deploy/systemd/warder.service"), "lib/systemd/system/warder.service", 0o644)
	for _, unit := range []string{"warder-agent.service", "warder-vault.service"} {
		add(filepath.Join(r.source, "deploy/systemd", unit), "usr/share/doc/warder/examples/"+unit, 0o644)
	}
	// The manual keeps its folders, so that its links and the paths in help texts are valid below /usr/share/doc/warder.
	for _, pattern := range []string{
		"*.md", "docs/*.md", "docs/*/*.md", "docs/*/*.png", "api/openapi/warder.yaml",
		"deploy/monitoring/alerts.yaml", "deploy/monitoring/dashboard.json", "deploy/rotation/*.py",
	} {
		pages, err := fs.Glob(os.DirFS(r.source), pattern)
		if err != nil {
			return nil, err
		}
		for _, page := range pages {
			add(filepath.Join(r.source, page), "usr/share/doc/warder/"+page, 0o644)
		}
	}
	for i, f := range generated {
		path := filepath.Join(r.work, "deb-"+strconv.Itoa(i))
		if err := os.WriteFile(path, f.data, 0o600); err != nil {
			return nil, err
		}
		add(path, f.path, f.mode)
	}
	return contents, nil
}

// requiredGlibc returns the oldest version of glibc that has all symbols that the program imports.
func requiredGlibc(p program) (string, error) {
	binary, err := elf.NewFile(bytes.NewReader(p.data))
	if err != nil {
		return "", err
	}
	symbols, err := binary.ImportedSymbols()
	if err != nil {
		return "", err
	}
	required := 0
	for _, symbol := range symbols {
		var minor int
		if _, err := fmt.Sscanf(symbol.Version, "GLIBC_2.%d", &minor); err == nil {
			required = max(required, minor)
		}
	}
	return "2." + strconv.Itoa(required), nil
}
