package apply

import (
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strings"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
	"warder/internal/lazy"
	"warder/internal/usertext"
)

const layoutHint = `files are NAMESPACE/KIND/NAME.yaml or NAMESPACE/policies/NAME.cedar: see warder apply --help`

// notAnObject matches hidden files, Markdown, the backups of editors and merge tools, and what Windows and macOS leave in folders.
var notAnObject = lazy.Regexp(`(?i)^[.#]|(\.md|~|\.bak|\.orig|\.rej|Zone\.Identifier)$|^(Thumbs\.db|desktop\.ini|__MACOSX|Icon\r)$`)

// listFolder returns the files of the objects in a folder, and the files that have no valid path. It leaves out [notAnObject].
// If only is not empty, it visits only that namespace's subfolder.
func listFolder(dir, only string) (files map[ref]string, foreign []string, _ error) {
	files = map[ref]string{}
	var visit func(folder string) error
	visit = func(folder string) error {
		entries, err := os.ReadDir(filepath.Join(dir, folder))
		if err != nil {
			return err
		}
		for _, entry := range entries {
			file := path.Join(folder, entry.Name())
			if notAnObject().MatchString(entry.Name()) {
				continue
			}
			info, err := os.Stat(filepath.Join(dir, file)) // follows links
			r, isValid := parsePath(file)
			switch {
			case err != nil:
			case info.IsDir() && strings.Count(file, "/") < 2:
				err = visit(file)
			case isValid && info.Mode().IsRegular() && files[r] == "":
				files[r] = file
			default:
				foreign = append(foreign, file)
			}
			if err != nil {
				return err
			}
		}
		return nil
	}
	if err := visit(only); err != nil {
		return nil, nil, failure.New("name a folder that you can read", "%w", err)
	}
	return files, foreign, nil
}

// readFolder returns the objects of a folder. It refuses a file with a wrong path, because its object would count as deleted.
// dir can also be the subfolder of the user's own namespace.
func readFolder(dir, ownNamespace, audience string) (objects, error) {
	files, foreign, err := listFolder(dir, "")
	if absolute, _ := filepath.Abs(dir); err == nil && len(files) == 0 && filepath.Base(absolute) == fileName(ownNamespace) {
		dir = filepath.Dir(absolute)
		files, foreign, err = listFolder(dir, fileName(ownNamespace))
	}
	switch {
	case err != nil:
		return nil, err
	case len(foreign) > 0:
		return nil, failure.New(layoutHint, "%s has files that belong to no object: %s", dir, strings.Join(foreign[:min(len(foreign), 10)], ", "))
	case len(files) == 0:
		return nil, failure.New("warder export writes a first folder; "+layoutHint, "%s has no objects", dir)
	}
	all := objects{}
	for r, file := range files {
		all[r] = &object{file: file}
	}
	var problems []error
	for _, r := range all.sorted() {
		if all[r], err = readObject(dir, files[r], r, audience); err == nil && r.kind == link && files[r.issuer()] == "" {
			err = fmt.Errorf("a link needs the file of its issuer, %s", r.issuer().path())
		}
		if err != nil {
			problems = append(problems, fmt.Errorf("%s: %w", filepath.Join(dir, files[r]), err))
		}
	}
	if len(problems) > 0 {
		return nil, failure.New("correct the files; nothing was changed", "%w", errors.Join(problems...))
	}
	all.separateLinks()
	return all, nil
}

func readObject(dir, file string, r ref, audience string) (*object, error) {
	limit := usertext.MaxSettingsFile
	if r.kind == policy {
		limit = maxPolicy
	}
	text, err := usertext.ReadShortFile(filepath.Join(dir, file), limit)
	if err != nil {
		if cause := errors.Unwrap(err); cause != nil { // the caller adds the path
			return nil, cause
		}
		return nil, err
	}
	if err := usertext.Check(text); err != nil {
		return nil, err
	}
	o, err := parse(r, text)
	if err != nil {
		return nil, err
	}
	o.file = file
	if secret := settingsOf[*warderv1.IssuerSettings](o).GetPublicClientSecret(); secret != "" && !strings.HasPrefix(secret, "env:") {
		return nil, errors.New("files hold no secrets: write public_client_secret as env:VARIABLE")
	}
	return o, normalize(o.settings, audience)
}

// resolveClientSecret replaces the variable in an issuer's file with its value. If the variable is not set, the stored secret stays.
func resolveClientSecret(file, stored *object, getenv func(string) string) error {
	settings := settingsOf[*warderv1.IssuerSettings](file)
	variable, ok := strings.CutPrefix(settings.GetPublicClientSecret(), "env:")
	if !ok {
		return nil
	}
	if settings.PublicClientSecret = getenv(variable); settings.GetPublicClientSecret() == "" {
		settings.PublicClientSecret = settingsOf[*warderv1.IssuerSettings](stored).GetPublicClientSecret()
	}
	if settings.GetPublicClientSecret() == "" {
		return failure.New("set it to the client secret", "%s: the variable %s is not set", file.file, variable)
	}
	return nil
}
