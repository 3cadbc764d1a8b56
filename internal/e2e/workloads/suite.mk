# The tests with real databases, Vault and Kubernetes; needs micromamba.
SUITE_FLAGS := -parallel 2

e2e-setup: deps-test deps-workloads internal/e2e/clients/node_modules/.package-lock.json
