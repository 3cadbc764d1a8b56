package archive

import (
	"context"
	"errors"
	"maps"
	"path"
	"slices"
	"strings"

	"warder/api/archive/storage"
)

// WithDeleted returns a view of a store for reading, which includes the backups that were deleted although they had not expired. It finds
// them if the store keeps old versions. It also returns the number of files that it has found.
func WithDeleted(ctx context.Context, store storage.Store) (view storage.Store, found int, err error) {
	versioned, ok := store.(storage.Versioned)
	if !ok {
		return store, 0, nil
	}
	deleted := map[string]string{}
	for _, folder := range []string{manifestFolder, expiredFolder, dataFolder, auditFolder} {
		versions, err := versioned.ListDeleted(ctx, folder)
		if errors.Is(err, errors.ErrUnsupported) {
			return store, 0, nil
		}
		if err != nil {
			return nil, 0, err
		}
		maps.Copy(deleted, versions)
	}
	whole := undeleted{versioned, deleted}
	if len(deleted) > 0 {
		err = whole.dropExpired(ctx)
	}
	return whole, len(deleted), err
}

// undeleted is a store together with some of its deleted files.
type undeleted struct {
	storage.Versioned
	versions map[string]string // by name
}

// dropExpired leaves out the files that [Expire] has deleted. Whoever can delete backups can also mark them as expired. But Expire always
// leaves a later backup, so the mark is not believed without one.
func (u undeleted) dropExpired(ctx context.Context) error {
	expired, err := idsIn(ctx, u, expiredFolder)
	if err != nil {
		return err
	}
	all, err := IDs(ctx, u)
	if err != nil {
		return err
	}
	isKept, isBelieved := map[string]bool{}, false
	for _, id := range slices.Backward(all) {
		_, isDeleted := u.versions[manifestName(manifestFolder, id)]
		_, isMarked := slices.BinarySearch(expired, id)
		isKept[id] = !isDeleted || !isMarked || !isBelieved
		isBelieved = isBelieved || !isMarked
	}
	maps.DeleteFunc(u.versions, func(name, _ string) bool {
		switch folder, _, _ := strings.Cut(name, "/"); folder {
		case manifestFolder:
			return !isKept[strings.TrimSuffix(path.Base(name), ".json")]
		case dataFolder:
			return !isKept[path.Base(path.Dir(name))]
		}
		return false
	})
	return nil
}

func (u undeleted) Get(ctx context.Context, name string) ([]byte, error) {
	if version, isDeleted := u.versions[name]; isDeleted {
		return u.GetVersion(ctx, name, version)
	}
	return u.Versioned.Get(ctx, name)
}

func (u undeleted) List(ctx context.Context, folder string) ([]string, error) {
	names, err := u.Versioned.List(ctx, folder)
	for name := range u.versions {
		if strings.HasPrefix(name, folder+"/") {
			names = append(names, name)
		}
	}
	return names, err
}
