package main

import (
	"context"
	"debug/buildinfo"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
)

// platform contains everything that the release ships for one architecture.
type platform struct {
	arch     string          // Go, Debian and OCI use the same names for these architectures
	full     program         // linked to glibc dynamically, because a static program cannot load a PKCS#11 library
	client   program         // static, without the daemon
	compiler string          // name and version of the C compiler
	licences []byte          // of Warder and of everything that is linked into it
	base     []debianPackage // what the image contains besides Warder
}

// program is a build of cli/warder.
type program struct {
	name string
	data []byte
	info *buildinfo.BuildInfo
}

func (r *release) buildPlatforms(ctx context.Context) ([]platform, error) {
	var platforms []platform
	for _, target := range []struct{ arch, cc string }{{"amd64", "x86_64-linux-gnu-gcc"}, {"arm64", "aarch64-linux-gnu-gcc"}} {
		if target.arch == runtime.GOARCH {
			target.cc = "gcc" // the same compiler; under this name, Go finds the results of "make build" in its cache
		}
		fmt.Println("compiling for", target.arch)
		p, err := r.buildPlatform(ctx, target.arch, target.cc)
		if err != nil {
			return nil, fmt.Errorf("build for %s: %w", target.arch, err)
		}
		platforms = append(platforms, p)
	}
	return platforms, nil
}

func (r *release) buildPlatform(ctx context.Context, arch, cc string) (platform, error) {
	banner, err := r.output(ctx, nil, cc, "--version")
	if err != nil {
		return platform{}, err
	}
	p := platform{arch: arch}
	p.compiler, _, _ = strings.Cut(string(banner), "\n")
	if p.base, err = r.readDebianPackages(ctx, arch); err != nil {
		return platform{}, err
	}
	if p.full, err = r.compile(ctx, "warder", arch, "CGO_ENABLED=1", "CC="+cc); err != nil {
		return platform{}, err
	}
	if p.client, err = r.compile(ctx, "warder-client", arch, "CGO_ENABLED=0"); err != nil {
		return platform{}, err
	}
	p.licences, err = r.licences(ctx, p.full)
	return p, err
}

// goEnvironment sets every Go variable that affects the compiled code, so that the user's environment cannot change a release.
func goEnvironment(arch string, more ...string) []string {
	return append([]string{
		"GOOS=linux", "GOARCH=" + arch, "GOAMD64=v1", "GOARM64=v8.0", "GOFLAGS=-trimpath -buildvcs=false", "GOWORK=off", "GOEXPERIMENT=", "GOFIPS140=off",
		"CGO_CPPFLAGS=", "CGO_CFLAGS=-O2 -g", "CGO_LDFLAGS=-O2 -g",
	}, more...)
}

// compile builds cli/warder. It leaves out the debugging data, but keeps the symbols, which vulnerability scanners read.
func (r *release) compile(ctx context.Context, name, arch string, env ...string) (program, error) {
	path := r.programPath(name, arch)
	if _, err := r.output(ctx, goEnvironment(arch, env...), "go", "build", "-ldflags=-w", "-o", path, "./cli/warder"); err != nil {
		return program{}, err
	}
	info, err := buildinfo.ReadFile(path)
	if err != nil {
		return program{}, err
	}
	data, err := os.ReadFile(path)
	return program{name: name, data: data, info: info}, err
}

func (r *release) programPath(name, arch string) string { return filepath.Join(r.work, name+"-"+arch) }

// warder runs the program that was compiled for this machine, and returns its output.
func (r *release) warder(ctx context.Context, args ...string) ([]byte, error) {
	return r.output(ctx, nil, append([]string{r.programPath("warder", runtime.GOARCH)}, args...)...)
}

// readVersion asks the compiled program, so that the names of the files always agree with "warder version".
func (r *release) readVersion(ctx context.Context) (string, error) {
	text, err := r.warder(ctx, "version", "--format", "json")
	if err != nil {
		return "", err
	}
	var printed struct{ Version string }
	err = json.Unmarshal(text, &printed)
	return printed.Version, err
}
