# The suites of `make e2e`. Each folder of internal/e2e with a file suite.mk is one, and `make nightly` runs it. That file gives the target
# e2e-setup its recipe, and may set SUITE_FLAGS and SUITE_TAGS for go test. With the tag root, the suite runs as root.
# The other suites select tests from several folders.
FOLDER_SUITES := $(sort $(patsubst internal/e2e/%/suite.mk,%,$(wildcard internal/e2e/*/suite.mk)))
MIXED_SUITES  := short smoke faults mcp release-test
SUITES        := $(MIXED_SUITES) $(FOLDER_SUITES)
SUITE         ?= short
UNKNOWN_SUITE := $(filter-out $(SUITES),$(or $(SUITE),""))

E2E       := env WARDER_E2E_BINARY=$(CURDIR)/$(BUILD)/warder $(GOTEST)
E2E_FLAGS := $(QUICK_LINK) -count 1 -timeout 60m

.PHONY: e2e e2e-setup $(addprefix e2e-,$(SUITES))
e2e: $(if $(UNKNOWN_SUITE),,e2e-$(SUITE)) ## run end-to-end tests; SUITE=short (default), smoke, faults, mcp, release-test or a folder of internal/e2e, RUN= selects tests
	@$(if $(UNKNOWN_SUITE),$(error there is no suite $(UNKNOWN_SUITE); choose from: $(SUITES)),echo "e2e: $(SUITE) passed")

ifneq ($(filter $(SUITE),$(FOLDER_SUITES)),)
SUITE_FLAGS :=
SUITE_TAGS  := e2e
include internal/e2e/$(SUITE)/suite.mk

e2e-$(SUITE): build e2e-setup
	$(if $(findstring root,$(SUITE_TAGS)),$(ROOT)) $(E2E) -tags $(SUITE_TAGS) $(E2E_FLAGS) $(SUITE_FLAGS) -run '$(RUN)' ./internal/e2e/$(SUITE)
endif

# Run one short end-to-end test of each product.
e2e-smoke: demo-programs deps-test deps-clients
	$(E2E) -marked smoke -tags e2e $(E2E_FLAGS) -short -p 3 -parallel 3 ./internal/e2e/console ./internal/e2e/...

# Run the end-to-end tests and the measurements in their short form, and the demo.
# The measurements use all processors, and run alone.
e2e-short: demo-programs deps-test deps-clients deps-s3 deps-workloads
ifneq ($(RUN)$(PKG),)
	$(E2E) -tags e2e $(E2E_FLAGS) -short -run '$(RUN)' $(or $(PKG),./internal/e2e ./internal/e2e/bots ./internal/e2e/console)
else
	$(E2E) -tags e2e $(E2E_FLAGS) -short -parallel 3 ./internal/e2e
	$(E2E) -marked short -tags e2e $(E2E_FLAGS) -short -p 1 ./...
	$(E2E) -marked short-full -tags e2e $(E2E_FLAGS) -p 1 ./...
	$(E2E) -tags e2e $(E2E_FLAGS) -short ./internal/e2e/speed
	internal/tools/demo/demo
endif

# Outside internal/e2e, the suite faults has the packages with a test file that needs the tags e2e and root.
ROOT_FILES = $(shell grep -rlE --include='*_test.go' --exclude-dir=e2e --exclude-dir=node_modules '^//go:build e2e.*root' \
	./api ./cli ./cluster ./daemon ./hsm ./internal ./keystore)
FAULT_PACKAGES = ./internal/e2e ./internal/e2e/bots ./internal/e2e/console ./daemon/alerts/watch/detect $(sort $(dir $(ROOT_FILES)))

# Run the tests of FAULT_PACKAGES in their long form, as root; PKG= and RUN= select tests, SEED= other faults.
# The tests get their own mount namespace. Otherwise a container that starts meanwhile would inherit their mounts.
# A test could then not mount its disk again after a simulated power cut.
e2e-faults: demo-programs deps-test deps-s3 deps-clients
	@internal/tools/install-packages opensc strace iproute2 iptables e2fsprogs xfsprogs nbdkit libnbd-bin fuse3
	$(ROOT) unshare --mount $(E2E) -tags e2e,root -count 1 -p 1 -parallel 1 -v -timeout $(if $(RUN),150m,10h) \
		-run '$(RUN)' $(or $(PKG),$(FAULT_PACKAGES))

# Run unmodified MCP servers from npm at the simulated exchange.
e2e-mcp: demo-programs deps internal/e2e/clients/mcp/node_modules/.package-lock.json
	$(E2E) -marked mcp -tags e2e,mcp -count 1 ./internal/e2e

# Build a release twice, install it and run it, as root; SHORT=1 uses the build cache.
e2e-release-test: deps deps-release
	@internal/tools/install-packages mmdebstrap systemd-container skopeo umoci runc iproute2 socat qemu-user-static
	$(ROOT) go test -C internal/tools/release -tags release $(if $(SHORT),-short) -count 1 -timeout 180m -v -run '$(RUN)' ./releasetest

# Several suites need the following.
.PHONY: deps-mariadb deps-kms deps-sshd

# Install the programs of MariaDB, without its system service.
deps-mariadb:
	@internal/tools/install-packages mariadb-server-core mariadb-client-core

# Build the imitation of AWS KMS.
deps-kms:
	@internal/tools/install-packages socat iproute2
	@$(INSTALL_TOOLS) $(LOCAL_KMS)

$(BIN)/sshd:
	internal/tools/fetch-program $@ openssh-server

deps-sshd: $(BIN)/sshd
	@internal/tools/install-packages openssh-client libwrap0
