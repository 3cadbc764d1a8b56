// Package profile finds the profile of a credential, and stores the profiles and additions that administrators write.
//
// A credential has a [Pin]: the name of a profile and a version. Version 0 is the built-in profile. A stored version never changes, and
// its number is never used again, so a pin always means the same hosts.
package profile
