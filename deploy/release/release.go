package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

const summary = "Secrets daemon that lets trading bots trade without holding API keys"

// release holds the inputs of a release.
type release struct {
	source string    // directory with Warder's source
	debian string    // directory with the image's Debian packages, in one subdirectory for each architecture
	out    string    // directory that receives the release
	work   string    // directory for temporary files
	key    string    // file with the SSH key that signs; empty for no signature
	time   time.Time // time of all files

	version string // as the compiled program prints it; set by build
}

// build writes all files of the release.
func (r *release) build(ctx context.Context) error {
	platforms, err := r.buildPlatforms(ctx)
	if err != nil {
		return err
	}
	if r.version, err = r.readVersion(ctx); err != nil {
		return fmt.Errorf("read the version: %w", err)
	}
	manuals, err := r.manuals(ctx)
	if err != nil {
		return fmt.Errorf("generate the manuals: %w", err)
	}
	for _, p := range platforms {
		fmt.Println("packing for", p.arch)
		if err := r.writeArchives(p); err != nil {
			return fmt.Errorf("write the archives for %s: %w", p.arch, err)
		}
		if err := r.writeDeb(p, manuals); err != nil {
			return fmt.Errorf("write the Debian package for %s: %w", p.arch, err)
		}
		if err := r.writeSBOM(p); err != nil {
			return fmt.Errorf("write the bill of materials for %s: %w", p.arch, err)
		}
	}
	fmt.Println("building the image")
	if err := r.writeImage(platforms); err != nil {
		return fmt.Errorf("write the image: %w", err)
	}
	if err := r.writeChecksums(); err != nil {
		return fmt.Errorf("write the checksums: %w", err)
	}
	if r.key == "" {
		fmt.Printf("release %s is in %s, WITHOUT a signature: to sign it, run make release KEY=FILE\n", r.version, r.out)
		return nil
	}
	if err := r.sign(ctx); err != nil {
		return fmt.Errorf("sign the checksums: %w", err)
	}
	fmt.Printf("release %s is in %s\n", r.version, r.out)
	return nil
}

// write writes the file NAME_VERSION_SUFFIX of the release.
func (r *release) write(name, suffix string, data []byte) error {
	return os.WriteFile(filepath.Join(r.out, name+"_"+r.version+"_"+suffix), data, 0o644)
}

// writeArchives writes a tar.gz file for each of the platform's programs.
func (r *release) writeArchives(p platform) error {
	for _, program := range []program{p.full, p.client} {
		archive, err := writeTar([]file{{path: "warder", mode: 0o755, data: program.data}, textFile("LICENSES", p.licences)}, r.time)
		if err != nil {
			return err
		}
		if err := r.write(program.name, "linux_"+p.arch+".tar.gz", compress(archive)); err != nil {
			return err
		}
	}
	return nil
}

const checksumsFile = "SHA256SUMS"

// writeChecksums lists all files of the release in the format of sha256sum(1).
func (r *release) writeChecksums() error {
	files, err := readTree(r.out)
	if err != nil {
		return err
	}
	var list bytes.Buffer
	for _, f := range files {
		fmt.Fprintf(&list, "%x  %s\n", sha256.Sum256(f.data), f.path)
	}
	return os.WriteFile(filepath.Join(r.out, checksumsFile), list.Bytes(), 0o644)
}

// sign writes SHA256SUMS.sig. Only ssh-keygen reads the key, so the key may have a passphrase, or be in an agent or in hardware.
// Because of the namespace, a signature that the key made for another purpose is not valid for a release.
func (r *release) sign(ctx context.Context) error {
	cmd := exec.CommandContext(ctx, "ssh-keygen", "-Y", "sign", "-n", "warder-release", "-f", r.key, filepath.Join(r.out, checksumsFile))
	cmd.Stdin, cmd.Stderr = os.Stdin, os.Stderr
	return cmd.Run()
}

// output runs a command in the source directory, with additional environment variables, and returns its standard output.
func (r *release) output(ctx context.Context, env []string, command ...string) ([]byte, error) {
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Dir, cmd.Stderr = r.source, os.Stderr
	cmd.Env = append(cmd.Environ(), env...)
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s: %w", strings.Join(command, " "), err)
	}
	return out, nil
}
