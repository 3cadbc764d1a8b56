package policy_test

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"time"

	"warder/cluster"
	"warder/daemon/core/policy"
	"warder/daemon/core/upgrade"
	"warder/internal/testkit/virtualtime"
	"warder/internal/version"
	"warder/keystore/keystoretest"
)

// upgradedCluster is a cluster whose only node runs this release.
type upgradedCluster struct{}

func (upgradedCluster) Members(context.Context) ([]cluster.Member, error) {
	return []cluster.Member{{ID: "one", Voter: true}}, nil
}

func (upgradedCluster) Descriptions(context.Context) map[string][]byte {
	build := version.Current()
	return map[string][]byte{"one": upgrade.Description{Version: build.Release, Features: build.FeatureNames(), Ready: true}.Encode()}
}

// Release 0.1.0 cannot load a policy about effects, so none is stored before all nodes are upgraded.
func TestPoliciesAboutEffectsNeedTheFeature(t *testing.T) {
	forbid := func(t *testing.T, condition string) policy.Document {
		return doc(t, "trading/rule", `forbid (principal, action == Action::"credential.sign", resource) when { `+condition+` };`)
	}
	conditions := []string{
		`context has effect && context.effect == "increases"`, `context has market && context["market"] == "margin"`, `context has borrows`,
		`context.class == "trade" && context has leverage && context.leverage > 300000000`,
	}
	virtualtime.Test(t, func(t *testing.T) {
		db, _ := keystoretest.Open(t)
		store := policy.New(db, nil)
		if _, err := store.Put(t.Context(), forbid(t, `context has symbol && context.symbol == "market"`), nil); err != nil || store.Current().HasHostCondition() {
			t.Errorf("a policy without the new attributes: got %v, or it counts as a condition on the host", err)
		}
		for _, condition := range conditions {
			if _, err := store.Put(t.Context(), forbid(t, condition), nil); !errors.Is(err, policy.ErrInvalid) || !strings.Contains(err.Error(), version.AccountLimits) {
				t.Errorf("%s, before the upgrade: got %v, want an error that names the feature", condition, err)
			}
		}
		manager, err := upgrade.New(upgrade.Config{DB: db, Cluster: upgradedCluster{}, Build: version.Current(), Logger: slog.New(slog.DiscardHandler)})
		if err != nil {
			t.Fatal(err)
		}
		upgrading, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if err := manager.Run(upgrading); upgrading.Err() == nil {
			t.Fatal(err)
		}
		for _, condition := range conditions {
			if _, err := store.Put(t.Context(), forbid(t, condition), nil); err != nil || !store.Current().HasHostCondition() {
				t.Errorf("%s, after the upgrade: got %v, or it does not count as a condition on the host", condition, err)
			}
		}
	})
}
