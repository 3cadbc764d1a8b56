package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"path/filepath"
	"runtime"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
)

// imageUser is the user ID and group ID of the image's process. deploy/kubernetes/warder.yaml and deploy/helm use the same number.
const imageUser = 65532

// imageArchive returns one OCI archive with an image for each platform.
func (r *release) imageArchive(ctx context.Context) ([]byte, error) {
	var index v1.ImageIndex = empty.Index
	for _, arch := range serverArchitectures {
		if r.prebuilt != "" && arch != runtime.GOARCH {
			continue
		}
		p, err := r.platform(ctx, arch)
		if err != nil {
			return nil, err
		}
		image, err := r.image(p)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", arch, err)
		}
		index = mutate.AppendManifests(index, mutate.IndexAddendum{
			Add: image, Platform: &v1.Platform{OS: "linux", Architecture: arch},
		})
	}
	dir, err := layout.Write(filepath.Join(r.work, "image"), empty.Index)
	if err != nil {
		return nil, err
	}
	if err := dir.AppendIndex(index, layout.WithAnnotations(map[string]string{"org.opencontainers.image.ref.name": r.version})); err != nil {
		return nil, err
	}
	files, err := readTree(string(dir))
	if err != nil {
		return nil, err
	}
	return writeTar(files, r.time)
}

// image returns a platform's image. It has one layer for each Debian package, and one for Warder.
func (r *release) image(p platform) (v1.Image, error) {
	image := mutate.ConfigMediaType(mutate.MediaType(empty.Image, types.OCIManifestSchema1), types.OCIConfigJSON)
	image, err := mutate.ConfigFile(image, &v1.ConfigFile{
		OS: "linux", Architecture: p.arch, Created: v1.Time{Time: r.time}, RootFS: v1.RootFS{Type: "layers"},
		Config: v1.Config{
			User:         fmt.Sprintf("%d:%[1]d", imageUser), // Kubernetes can check runAsNonRoot only for a number
			Entrypoint:   []string{"/usr/bin/warder"},
			Cmd:          []string{"server", "--config", "/etc/warder/warder.yaml"},
			Env:          []string{"PATH=/usr/bin"},
			ExposedPorts: map[string]struct{}{"8443/tcp": {}, "8444/tcp": {}, "8445/tcp": {}},
			Labels: map[string]string{
				"org.opencontainers.image.title": "warder", "org.opencontainers.image.description": summary, "org.opencontainers.image.version": r.version,
			},
		},
	})
	if err != nil {
		return nil, err
	}
	for _, d := range p.base {
		if image, err = r.addLayer(image, "Debian package "+d.field("Package"), d.files); err != nil {
			return nil, err
		}
	}
	own, err := r.warderLayer(p)
	if err != nil {
		return nil, err
	}
	return r.addLayer(image, "warder", own)
}

// warderLayer returns a tar archive of the image's files that come from no Debian package.
func (r *release) warderLayer(p platform) ([]byte, error) {
	bundle, err := certificateBundle(p.base)
	if err != nil {
		return nil, err
	}
	files := []file{
		textFile("etc/group", fmt.Appendf(nil, "root:x:0:\nwarder:x:%d:\n", imageUser)),
		textFile("etc/passwd", fmt.Appendf(nil, "root:x:0:0::/root:/sbin/nologin\nwarder:x:%d:%[1]d::/var/lib/warder:/sbin/nologin\n", imageUser)),
		textFile("etc/nsswitch.conf", []byte("hosts: files dns\n")),
		textFile("etc/ssl/certs/ca-certificates.crt", bundle),
		{path: "etc/warder/", mode: 0o755},
		{path: "usr/bin/warder", mode: 0o755, data: p.full.data},
		{path: "usr/share/doc/warder/", mode: 0o755},
		textFile("usr/share/doc/warder/copyright", p.full.licences),
		{path: "var/lib/warder/", mode: 0o700, owner: imageUser},
		{path: "var/lib/dpkg/status.d/", mode: 0o755},
	}
	for _, d := range p.base { // vulnerability scanners look here for the packages of an image without dpkg
		files = append(files, textFile("var/lib/dpkg/status.d/"+d.field("Package"), d.control))
	}
	return writeTar(files, r.time)
}

func (r *release) addLayer(image v1.Image, name string, archive []byte) (v1.Image, error) {
	open := func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(archive)), nil }
	layer, err := tarball.LayerFromOpener(open, tarball.WithMediaType(types.OCILayer), tarball.WithCompressedCaching)
	if err != nil {
		return nil, fmt.Errorf("layer %q: %w", name, err)
	}
	return mutate.Append(image, mutate.Addendum{Layer: layer, History: v1.History{Created: v1.Time{Time: r.time}, CreatedBy: name}})
}
