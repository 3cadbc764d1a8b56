package e2e_test

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	codeBlock     = regexp.MustCompile("(?ms)^ *```.*?^ *```")
	codeSpan      = regexp.MustCompile("`[^`\n]*`")
	markdownLink  = regexp.MustCompile(`\]\(([^):\s]+)\)`) // a URL has a colon
	headingLine   = regexp.MustCompile(`(?m)^#+ (.+)`)
	notInAnchor   = regexp.MustCompile(`[^\pL\pN _-]`)
	pageInProgram = regexp.MustCompile(`(?:^|[^\w/.-]|\.\./)(docs/[\w/-]+\.md(?:#[\w-]+)?)`)
)

// notSource lists the folders that tools write.
var notSource = []string{".git", ".build", ".demo", "node_modules"}

// TestLinksResolve checks the relative links in all Markdown files, and the pages that code, scripts and configuration files name.
func TestLinksResolve(t *testing.T) {
	project := os.DirFS("../..")
	check := func(file, target string) {
		page, anchor, hasAnchor := strings.Cut(target, "#")
		if _, err := fs.Stat(project, page); err != nil {
			t.Errorf("%s names %s, which does not exist", file, page)
		} else if text, _ := fs.ReadFile(project, page); hasAnchor && !slices.Contains(anchors(string(text)), anchor) {
			t.Errorf("%s names %s, but that page has no such heading", file, target)
		}
	}
	err := fs.WalkDir(project, ".", func(file string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() && slices.Contains(notSource, entry.Name()) {
			return fs.SkipDir
		}
		if !entry.Type().IsRegular() || !slices.Contains([]string{".md", ".go", ".proto", ".yaml", ".service", ".sh", ".mjs", ""}, path.Ext(file)) {
			return nil
		}
		content, err := fs.ReadFile(project, file)
		text := string(content)
		if path.Ext(file) == ".md" {
			for _, link := range markdownLink.FindAllStringSubmatch(codeSpan.ReplaceAllString(codeBlock.ReplaceAllString(text, ""), ""), -1) {
				if strings.HasPrefix(link[1], "#") {
					check(file, file+link[1])
				} else {
					check(file, path.Join(path.Dir(file), link[1]))
				}
			}
			return err
		}
		for line := range strings.Lines(text) {
			if strings.Contains(line, "docs/") { // much faster than the regular expression
				for _, name := range pageInProgram.FindAllStringSubmatch(line, -1) {
					check(file, name[1])
				}
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// anchors returns the anchors of a page's headings, as GitHub derives them.
func anchors(page string) (names []string) {
	for _, heading := range headingLine.FindAllStringSubmatch(codeBlock.ReplaceAllString(page, ""), -1) {
		names = append(names, strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(heading[1]), ""), " ", "-"))
	}
	return names
}
