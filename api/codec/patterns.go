package codec

// patterns maps each regular expression in the .proto files to a description. Error messages read "must be <description>".
// TestEveryPatternHasADescription fails if one is missing.
var patterns = map[string]string{
	`^[a-z0-9]+(-[a-z0-9]+)*$`:              `lower-case letters, digits and single hyphens between them, such as "press-1"`,
	`^[a-z0-9]+([.-][a-z0-9]+)*$`:           `lower-case letters and digits, with single dots or hyphens between them, such as "example.com"`,
	`^[a-z0-9]([a-z0-9._-]*[a-z0-9])?$`:     `lower-case letters, digits, dots, underscores and hyphens; the first and the last character must be a letter or a digit`,
	`^[a-z0-9]+(-[a-z0-9]+)*(@[a-z0-9]+)?$`: `lower-case letters, digits and single hyphens between them, and optionally a version, such as "binance" or "binance@2"`,
	`^[a-z][a-z0-9_]*$`:                     `lower-case letters, digits and underscores; the first character must be a letter`,
	`^[a-z]+(-[a-z]+)*[.][a-z]+(-[a-z]+)*$`: `an action in lower-case letters, such as "credential.sign"`,
	`^[A-Za-z0-9][A-Za-z0-9._-]*$`:          `letters (a to z), digits, dots, underscores and hyphens; the first character must be a letter or a digit`,
	`^[A-Za-z0-9_-]+$`:                      `letters (a to z), digits, underscores and hyphens, and not empty`,
	`^[!-~]+$`:                              `printable ASCII characters without spaces, and not empty`,
	`^[!#-\[\]-~]+$`:                        `printable ASCII characters without spaces, double quotes and backslashes, and not empty`,
	`^[A-Za-z0-9_][A-Za-z0-9._@:/+-]*$`:     `one name of letters (a to z), digits and the characters ._@:/+-, such as "deploy"`,
	`^sha256:[0-9a-f]{64}$`:                 `"sha256:" and 64 lower-case hexadecimal digits`,
	`^[0-9a-f]+$`:                           `lower-case hexadecimal digits`,
	`^[0-9a-f]{32}$`:                        `32 lower-case hexadecimal digits`,
	`^\P{Cc}+$`:                             `one line without control characters, and not empty`,
	"^[!#$%&'*+.^_`|~0-9A-Za-z-]+$":         "letters (a to z), digits and the characters !#$%&'*+-.^_`|~, and not empty",
	`^[\t\x20-\x7e]*$`:                      `printable ASCII characters, spaces and tabs`,

	`^(0|[1-9][0-9]*)\.(0|[1-9][0-9]*)\.(0|[1-9][0-9]*)$`: `a release number, such as "0.1.0"`,

	`^[A-Za-z0-9][A-Za-z0-9._-]{0,62}(=\w+)?$`: `a field's name of up to 63 characters, or NAME=PART, such as DB_USER=username`,
}
