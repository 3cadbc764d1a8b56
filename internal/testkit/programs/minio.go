package programs

import (
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"warder/internal/testkit/testcluster"
)

// MinIO's only credentials.
const MinIOAccessKey, MinIOSecretKey = "test-access", "test-secret"

// StartMinIO starts an S3 server with one bucket, and returns its host and port. It runs until the test ends. settings are variables.
func StartMinIO(t testing.TB, bucket string, settings ...string) (address string) {
	t.Helper()
	dir, address := t.TempDir(), testcluster.FreeAddress(t)
	env := []string{"HOME=" + dir, "MINIO_UPDATE=off", "MINIO_BROWSER=off", "MINIO_ROOT_USER=" + MinIOAccessKey, "MINIO_ROOT_PASSWORD=" + MinIOSecretKey}
	runProgram(t, dir, append(env, settings...), Path(t, "minio"), "server", "--address", address, "data")
	client, err := minio.New(address, &minio.Options{Creds: credentials.NewStaticV4(MinIOAccessKey, MinIOSecretKey, "")})
	if err != nil {
		t.Fatal(err)
	}
	testcluster.Eventually(t, "MinIO has the bucket", 3*time.Minute, func() error {
		return client.MakeBucket(t.Context(), bucket, minio.MakeBucketOptions{})
	})
	return address
}
