// Package identity defines the names of callers and objects: [Name] and [Principal].
//
// Text from outside is parsed once and then has an opaque type. The parsers accept exactly one spelling of each name and never
// correct a text, so two different texts cannot mean the same identity.
package identity
