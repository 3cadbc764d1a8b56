package runbook

import (
	"fmt"
	"regexp"
	"strings"
)

// Section is the text between a heading of any level and the next heading.
type Section struct {
	Page  string // the page's name, for messages; Parse leaves it empty
	Title string
	// Commands are the commands in the section's console blocks.
	Commands []Command
	// Inline are the code spans that begin with "warder ".
	Inline []Command
	// Files are the other code blocks, by language.
	Files map[string][]string
}

// Command is a command for a shell.
type Command struct {
	Line   int  // counted from 1
	Root   bool // the prompt is "#" instead of "$"
	Text   string
	Output []string // the lines that the page shows below the command
}

var (
	heading  = regexp.MustCompile(`^#+ (.+)`)
	codeSpan = regexp.MustCompile("`[^`]+`")
)

// Parse returns the sections of a page. It refuses code blocks whose commands it would miss.
func Parse(page string) ([]*Section, error) {
	section := &Section{Files: map[string][]string{}}
	sections, lines := []*Section{section}, strings.Split(page, "\n")
	for i := range lines {
		lines[i] = strings.TrimRight(lines[i], " ")
	}
	for i := 0; i < len(lines); {
		end := i + 1
		switch title := heading.FindStringSubmatch(lines[i]); {
		case title != nil:
			section = &Section{Title: title[1], Files: map[string][]string{}}
			sections = append(sections, section)
		case isFence(lines[i]):
			for end < len(lines) && !isFence(lines[end]) {
				end++
			}
			if err := section.addBlock(strings.Trim(lines[i], " `"), lines[i+1:end], i+2); err != nil {
				return nil, fmt.Errorf("line %d: %w", i+1, err)
			}
			end++
		default:
			for end < len(lines) && lines[end] != "" && !isFence(lines[end]) && !heading.MatchString(lines[end]) {
				end++
			}
			section.addParagraph(strings.Join(lines[i:end], "\n"), i+1)
		}
		i = end
	}
	return sections, nil
}

func isFence(line string) bool { return strings.HasPrefix(strings.TrimSpace(line), "```") }

func (s *Section) addBlock(language string, lines []string, firstLine int) error {
	switch language {
	case "console":
		return s.addCommands(lines, firstLine)
	case "", "sh", "bash", "shell":
		return fmt.Errorf("the block has the language %q: use console for commands, and text for other text", language)
	}
	s.Files[language] = append(s.Files[language], strings.Join(lines, "\n")+"\n")
	return nil
}

func (s *Section) addCommands(lines []string, firstLine int) error {
	var last *Command
	for i, line := range lines {
		switch line = strings.TrimSpace(line); {
		case strings.HasPrefix(line, "$ "), strings.HasPrefix(line, "# "):
			s.Commands = append(s.Commands, Command{Line: firstLine + i, Root: line[0] == '#', Text: line[2:]})
			last = &s.Commands[len(s.Commands)-1]
		case last == nil:
			return fmt.Errorf("the console block begins with %q instead of a prompt", line)
		case strings.HasSuffix(last.Text, `\`):
			last.Text = strings.TrimSuffix(last.Text, `\`) + line
		default:
			last.Output = append(last.Output, line)
		}
	}
	return nil
}

func (s *Section) addParagraph(text string, firstLine int) {
	for _, at := range codeSpan.FindAllStringIndex(text, -1) {
		if span := singleSpaced(text[at[0]+1 : at[1]-1]); strings.HasPrefix(span, "warder ") {
			s.Inline = append(s.Inline, Command{Line: firstLine + strings.Count(text[:at[0]], "\n"), Text: span})
		}
	}
}

func singleSpaced(text string) string { return strings.Join(strings.Fields(text), " ") }
