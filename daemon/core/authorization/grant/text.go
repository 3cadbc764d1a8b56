// SPDX-License-Identifier: Apache-2.0

package grant

import (
	"fmt"
	"strings"
	"time"
)

// This file writes a grant's policy. Folders and stored records have this text, so changing it turns their grants into plain policies.

// A policy's first line shows people the command that makes it.
const (
	roleCommand   = "// warder policy grant "
	secretCommand = "// warder secret allow "
	whileIn       = " # while in "
)

// onlySecret keeps a permit from covering an exchange's key, or tokens for anything else.
const onlySecret = `@only("secret")` + "\n"

const readOneByName = `@id("read")
permit (
    %s,
    action in [Action::"credential.read", Action::"credential.reveal"],
    resource == Credential::"%s/%s"
);
`

// Text returns the grant's policy.
func (g Grant) Text() string {
	command, statements := roleCommand, []string(nil)
	if g.Secret != "" {
		read := g.shareAnnotation() + onlySecret + g.endAnnotation() + fmt.Sprintf(readOneByName, g.Who.scope(), g.Namespace, g.Secret)
		command, statements = secretCommand, []string{read}
	} else {
		for _, p := range g.permits() {
			statements = append(statements, g.render(p))
		}
	}
	if g.NeedsTokens() {
		const format = `@id("token")` + "\n" + `permit (%s, action == Action::"token.issue", resource);` + "\n"
		statements = append(statements, onlySecret+g.endAnnotation()+fmt.Sprintf(format, g.Who.workloadScope()))
	}
	firstLine := command + g.arguments()
	if !g.End.IsZero() {
		firstLine += " --until " + g.endText()
	}
	if g.WhileIn != "" {
		firstLine += whileIn + g.WhileIn
	}
	return firstLine + "\n" + strings.Join(statements, "\n")
}

// NeedsTokens reports whether the policy lets workloads get tokens for its secrets. Operators and jobs need none.
func (g Grant) NeedsTokens() bool { return g.Who.Kind != Operator && !g.Role.isForJobs() }

func (g Grant) render(p permit) string {
	var text strings.Builder
	text.WriteString(g.shareAnnotation())
	if p.onlySecret {
		text.WriteString(onlySecret)
	}
	fmt.Fprintf(&text, "%s@id(%q)\npermit (\n    %s,\n    action in [\n", g.endAnnotation(), p.id, p.principal)
	var actions []string
	for _, action := range p.actions {
		actions = append(actions, fmt.Sprintf("        Action::%q", action))
	}
	fmt.Fprintf(&text, "%s\n    ],\n    resource in Namespace::%q\n)", strings.Join(actions, ",\n"), g.Namespace)
	for _, condition := range p.conditions {
		text.WriteString("\n" + condition)
	}
	for _, group := range g.teams() {
		fmt.Fprintf(&text, "\n"+`when { principal in Group::"%s/%s" }`, g.Namespace, group)
	}
	return text.String() + ";\n"
}

// shareAnnotation returns the line that lets a permit count between two namespaces, or "".
func (g Grant) shareAnnotation() string {
	switch {
	case !g.crossesNamespaces(), g.NeedsMappedGroup():
		return ""
	case g.Secret != "":
		return `@share("read")` + "\n"
	}
	return `@share("role")` + "\n"
}

// endAnnotation returns the line that ends a permit, or "".
func (g Grant) endAnnotation() string {
	if g.End.IsZero() {
		return ""
	}
	return `@until("` + g.endText() + `")` + "\n"
}

func (g Grant) endText() string { return g.End.UTC().Format(time.RFC3339) }
