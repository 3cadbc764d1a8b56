package storage_test

import (
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"testing"

	"warder/api/archive/storage"
)

func TestFullAndLockedBucketsAreRecognized(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "id")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	for _, test := range []struct {
		status int
		code   string
		full   bool
	}{
		{http.StatusInsufficientStorage, "XMinioStorageFull", true},
		{http.StatusBadRequest, "XMinioAdminBucketQuotaExceeded", true},
		{http.StatusForbidden, "QuotaExceeded", true},
		{http.StatusForbidden, "AccessDenied", false},
		{http.StatusConflict, "ObjectLockedByBucketPolicy", false},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(test.status)
			fmt.Fprintf(w, "<Error><Code>%s</Code></Error>", test.code)
		}))
		t.Cleanup(server.Close)
		bucket, err := storage.Open(storage.Config{Location: "s3://backups?region=here&endpoint=" + server.URL})
		if err != nil {
			t.Fatal(err)
		}
		if err := bucket.Put(t.Context(), "file", []byte("data")); err == nil || storage.IsFull(err) != test.full {
			t.Errorf("%s: got %v; want full %t", test.code, err, test.full)
		}
		if err := bucket.Delete(t.Context(), "file"); errors.Is(err, fs.ErrPermission) == test.full {
			t.Errorf("%s: got %v; want a refusal unless the bucket is full", test.code, err)
		}
	}
}
