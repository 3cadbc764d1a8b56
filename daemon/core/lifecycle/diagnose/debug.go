package diagnose

import (
	"bytes"
	"fmt"
	"runtime/debug"
	"runtime/pprof"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/common/expfmt"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/base/config"
)

// The formats of [pprof.Profile.WriteTo]. Never use format 2: it prints the arguments of functions, which can be parts of keys.
const (
	binaryProfile = 0
	textProfile   = 1
)

// DebugData collects this process's part of a debug bundle. It reads no stored records, no files of the node and no environment
// variables, because these can contain secrets.
func DebugData(cfg config.Config, log *RecentLog, metrics prometheus.Gatherer) (*warderv1.GetDebugDataResponse, error) {
	configuration, err := cfg.Redacted()
	if err != nil {
		return nil, err
	}
	var goroutines, heap bytes.Buffer
	if err := pprof.Lookup("goroutine").WriteTo(&goroutines, textProfile); err != nil {
		return nil, fmt.Errorf("list the goroutines: %w", err)
	}
	if err := pprof.Lookup("heap").WriteTo(&heap, binaryProfile); err != nil {
		return nil, fmt.Errorf("write the heap profile: %w", err)
	}
	data := &warderv1.GetDebugDataResponse{Configuration: configuration, Log: log.Bytes(), Goroutines: goroutines.Bytes(), HeapProfile: heap.Bytes()}
	if data.Metrics, err = metricsText(metrics); err != nil {
		return nil, fmt.Errorf("read the metrics: %w", err)
	}
	if build, ok := debug.ReadBuildInfo(); ok {
		data.Build = []byte(build.String())
	}
	return data, nil
}

func metricsText(metrics prometheus.Gatherer) ([]byte, error) {
	families, err := metrics.Gather()
	if err != nil {
		return nil, err
	}
	var text bytes.Buffer
	for _, family := range families {
		if _, err := expfmt.MetricFamilyToText(&text, family); err != nil {
			return nil, err
		}
	}
	return text.Bytes(), nil
}
