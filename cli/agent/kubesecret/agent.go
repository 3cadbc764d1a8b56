// Package kubesecret is "warder agent kubernetes". It keeps Kubernetes Secrets, and restarts their readers.
//
// Each Secret is a target, and a group with one member. One [Keeper] serves them all, because they share workloads, lists and
// the report. The package kubernetes decides which workload restarts next, and when one has failed.
package kubesecret

import (
	"context"
	"time"

	"warder/api/client"
	"warder/cli/agent/delivery"
	"warder/cli/agent/kubernetes"
	"warder/cli/internal/failure"
	"warder/internal/slicesx"
)

// Config says what the agent keeps.
type Config struct {
	Source      delivery.Config
	API         *kubernetes.Client // only the keeper may use it
	Secrets     []*Secret
	MayRecreate bool // see [kubernetes.Client.Keep]
	// Once makes the agent write the Secrets and return.
	Once bool
	// WatchesPods makes the keeper test the values at the Secrets' readers, and report those. The next two fields need it.
	WatchesPods bool
	Restarts    bool
	Margin      time.Duration // for which a kubelet may hand out old values
}

// Run keeps the Secrets up to date until ctx ends.
func Run(ctx context.Context, config Config) error {
	var names []string
	for _, secret := range config.Secrets {
		names = append(names, secret.Credentials()...)
	}
	source, err := delivery.Open(ctx, config.Source, client.SecretStoreConfig{
		Names:         names,
		Consumer:      config.consumer(),
		AllowRefusals: true,                                            // a credential may have been deleted while no agent ran
		CADirectory:   func(string) (string, error) { return "", nil }, // the pods mount the field DATABASE_CA
	})
	if err != nil {
		return err
	}
	defer source.Close(ctx)
	source.LeavesValues.Store(config.WatchesPods)
	source.Store.DeclareFields(config.fields())
	keeper := New(source, config)
	defer keeper.Deliver(ctx)()
	failed, err := keeper.Update(ctx)
	switch {
	case failed > 0 && (config.Once || failed == len(config.Secrets)):
		return failure.New("see the messages above", "%d of %d Secrets were not written", failed, len(config.Secrets))
	case config.Once:
		source.WarnOfOnce(names)
		return err
	}
	defer source.KeepUpToDate(ctx)()
	for err == nil {
		_, err = keeper.Update(ctx)
	}
	return source.WhyAbandoned() // the keeper has then deleted the Secrets
}

// fields returns the fields of each credential that the Secrets have. It is empty for a credential that one of them has as a whole.
func (c Config) fields() map[string][]string {
	all := map[string][]string{}
	for _, secret := range c.Secrets {
		for name, fields := range secret.Secrets() {
			all[name] = slicesx.AppendNew(all[name], fields...)
		}
	}
	for _, secret := range c.Secrets {
		delete(all, secret.Whole)
	}
	return all
}

// consumer says how the agent reports. Unless it watches pods, it cannot see when they switch.
func (c Config) consumer() *client.ConsumerConfig {
	config := &client.ConsumerConfig{Program: "agent kubernetes", HandsOn: func(string) bool { return !c.WatchesPods }}
	if !c.WatchesPods {
		return config
	}
	config.Confirms, config.Destination = true, "kubernetes" // the copies tell agents apart
	logged := ""
	config.OnError = func(err error) {
		text := "rotations wait, because the cluster refuses the report of pods: " + delivery.Describe(err)
		if !delivery.IsOutage(err) && text != logged {
			logged = text
			c.Source.Host.Notice(text)
		}
	}
	return config
}
