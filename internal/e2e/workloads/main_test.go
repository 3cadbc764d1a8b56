//go:build e2e

package workloads_test

import (
	"os"
	"testing"

	"warder/internal/e2e/testcluster"
)

func TestMain(m *testing.M) { os.Exit(testcluster.Main(m)) }
