package vaultdraft

import (
	"errors"
	"slices"
	"strings"

	"warder/cli/internal/vaultsource"
	"warder/internal/issuerpreset"
	"warder/internal/lazy"
	"warder/internal/slicesx"
)

// This file has the roles of Vault's method kubernetes. See path_login.go of github.com/hashicorp/vault-plugin-auth-kubernetes.

// maxAccounts is how many service accounts of a role get workloads of their own.
const maxAccounts = 64

var (
	namespaceName = lazy.Regexp(`^[a-z0-9-]{1,63}$`)
	accountName   = lazy.Regexp(`^[a-z0-9.-]{1,160}$`) // short enough for a subject
)

func areAll(names []string, matches func(string) bool) bool {
	return len(names) > 0 && !slices.ContainsFunc(names, func(name string) bool { return !matches(name) })
}

// workloadsOfPods returns a workload for each service account that a role names. If it has wildcards, all its pods share one workload.
func workloadsOfPods(source vaultsource.Role) (all []*workload) {
	namespaces, accounts := slicesx.AppendNew(nil, source.Namespaces...), slicesx.AppendNew(nil, source.Accounts...)
	areNamed := areAll(namespaces, namespaceName().MatchString) && areAll(accounts, accountName().MatchString)
	if !areNamed || len(namespaces)*len(accounts) > maxAccounts {
		shared := alias{accessor: source.Method.Accessor, metadata: map[string]string{}}
		if exact := slices.DeleteFunc(namespaces, hasWildcard); len(exact) == 1 { // the issuer admits no other
			shared.metadata["service_account_namespace"] = exact[0]
		}
		if len(accounts) == 1 && !hasWildcard(accounts[0]) {
			shared.metadata["service_account_name"] = accounts[0]
		}
		return []*workload{{alias: shared}}
	}
	for _, namespace := range namespaces {
		for _, account := range accounts {
			w := &workload{subject: "system:serviceaccount:" + namespace + ":" + account}
			w.alias.accessor = source.Method.Accessor
			w.alias.metadata = map[string]string{"service_account_namespace": namespace, "service_account_name": account}
			if source.AliasSource == "serviceaccount_name" {
				w.alias.name = namespace + "/" + account
			}
			if len(namespaces) > 1 {
				w.suffix += "-" + namespace
			}
			if len(accounts) > 1 {
				w.suffix += "-" + account
			}
			all = append(all, w)
		}
	}
	return all
}

func (d *drafter) settingsForPods(r *role) (_ *issuerSettings, err error) {
	method := r.Method
	if !strings.HasPrefix(method.Issuer, "https://") { // "kubernetes/serviceaccount" is that of old tokens, which never expire
		return nil, errNoURL(r)
	}
	s := &issuerSettings{preset: vaultsource.Kubernetes, url: method.Issuer, audiences: []string{r.Audience}}
	if r.Audience == "" {
		s.audiences = audiencesOfAPIServer(method.Issuer)
	}
	switch {
	case len(method.PEMKeys) > 0:
		if s.keys, err = toKeySet(method.PEMKeys); err != nil {
			return nil, err
		}
	case method.PublishesKeys, vaultsource.IsInCluster(method.Issuer):
		s.keysURL, s.ca = strings.TrimSuffix(method.APIServer, "/")+"/openid/v1/jwks", method.APIServerCA
	}
	if r.NamespaceSelector != "" {
		d.leaveOutf("%s: the namespaces that it selects by their labels; name them in the role", r)
	}
	if r.workloads[0].subject == "" {
		s.conditions, err = d.conditionsForPods(r)
	}
	return s, err
}

// audiencesOfAPIServer returns those that a pod's default token can have, the most likely first.
func audiencesOfAPIServer(issuer string) []string {
	const inCluster = "https://kubernetes.default.svc"
	if strings.HasPrefix(issuerpreset.Host(issuer), "oidc.eks.") {
		return []string{inCluster}
	}
	return slicesx.AppendNew([]string{issuer}, inCluster)
}

func (d *drafter) conditionsForPods(r *role) ([]condition, error) {
	namespaces := slices.DeleteFunc(slices.Clone(r.Namespaces), hasWildcard)
	if len(namespaces) == 0 {
		return nil, errors.New("an issuer for pods must name their namespaces, without *")
	}
	if len(namespaces) < len(r.Namespaces) {
		d.leaveOutf("%s: its namespaces with *, because an issuer for pods must name each", r)
	}
	conditions := []condition{{"/kubernetes.io/namespace", namespaces}}
	if slices.Contains(r.Accounts, "*") {
		return conditions, nil
	}
	accounts := d.keepValues(r, "the service account", r.Accounts, true)
	if len(accounts) == 0 {
		return nil, errors.New("none of its service accounts is left")
	}
	return append(conditions, condition{"/kubernetes.io/serviceaccount/name", accounts}), nil
}
