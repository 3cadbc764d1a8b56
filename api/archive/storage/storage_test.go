package storage_test

import (
	"strings"
	"testing"

	"warder/api/archive/storage"
)

func TestOpenAcceptsLocations(t *testing.T) {
	for location, want := range map[string]string{
		"/mnt/backups": "/mnt/backups",
		"s3://backups": "s3://backups",
		"s3://backups/prod/?endpoint=https://s3.example.org:9000/&region=eu": "s3://backups/prod",
	} {
		if store, err := storage.Open(storage.Config{Location: location}); err != nil || store.String() != want {
			t.Errorf("%s: got %v, %v; want %s", location, store, err, want)
		}
	}
}

// A typing mistake must not send backups to Amazon or to a local folder instead of the operator's server.
func TestOpenRefusesMistypedLocations(t *testing.T) {
	for _, location := range []string{
		"s3://backups/prod?endpoint=https://s3.example.org;region=eu",
		"s3://backups/prod?endpoint=",
		"s3://backups/prod?endpoint=https://s3.example.org&endpoint=https://other.example.org",
		"s3://backups/prod?endpoint=https://s3.example.org?region=eu",
		"s3://backups/prod?endpoint=https://example.org/s3",
		"s3://backups/prod#1?endpoint=https://s3.example.org",
		"s3://backups/prod?endpoint=https://user:canary@s3.example.org",
		"s3://backups/prod?secret=canary",
		"s3://user:canary@backups/prod",
		"s3:/backups/prod",
		"s3:backups/prod",
	} {
		if _, err := storage.Open(storage.Config{Location: location}); err == nil || strings.Contains(err.Error(), "canary") {
			t.Errorf("%s: got %v; want an error without the password", location, err)
		}
	}
}
