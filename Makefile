# Run `make` for the main targets. `make run` and `make test` work on a new Debian machine with Go and gcc, as root or with sudo.
SHELL       := /usr/bin/env bash
.SHELLFLAGS := -eu -o pipefail -c
.DEFAULT_GOAL := help

# Tests, tools and releases use the Go that go.mod pins. The installed go command downloads it if it is another release.
export GOTOOLCHAIN := $(shell sed -n 's/^toolchain //p' go.mod)

BUILD := .build
BIN   := $(CURDIR)/$(BUILD)/bin
# All clones share the tools in this folder.
CACHE := $(or $(XDG_CACHE_HOME),$(HOME)/.cache)/warder-build
# With the same flags, all go commands share one build cache. Only a debugger needs DWARF; for one, run `go build` yourself.
# Our packages compile a quarter faster without inlining. Libraries, releases and the targets below keep it: the last flag wins.
# Select packages by their paths only. The pattern "std" misses those that only tests import, so builds would differ by their arguments.
export GOFLAGS := $(GOFLAGS) -trimpath -gcflags=all=-dwarf=false '-gcflags=warder/...=-dwarf=false -l'
bench benchmarks simulate simulate-rollouts race race-long: GOFLAGS += -gcflags=all=-dwarf=false
# The versions of all tools. actionlint, ruff and mypy are from conda-forge, and the others are built from source.
BUF            := github.com/bufbuild/buf/cmd/buf@v1.76.0
PROTOC_GEN_GO  := google.golang.org/protobuf/cmd/protoc-gen-go@v1.36.12
PROTOC_CONNECT := connectrpc.com/connect/v2/cmd/protoc-gen-connect-go@v2.2.0
GOLANGCI       := github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v2.16.0
GOVULNCHECK    := golang.org/x/vuln/cmd/govulncheck@v1.11.0
VERSITYGW      := github.com/versity/versitygw/cmd/versitygw@v1.12.0
LOCAL_KMS      := github.com/nsmithuk/local-kms@v0.0.0-20260228092603-2a5e92d09ab6
TORCHWOOD      := v0.11.0
ACTIONLINT     := 1.7.12
RUFF           := 0.16.9
MYPY           := 2.3.0
INSTALL_TOOLS  := internal/tools/install-tools $(CACHE) $(BIN)
# How long each fuzz target runs.
FUZZTIME := 3s
# The fault tests need root to mount file systems and to create network namespaces.
ROOT := $(if $(filter 0,$(shell id -u)),,sudo -E env "PATH=$$PATH")

# Some tests act as another user, which only root can.
TAGS := $(if $(filter 0,$(shell id -u)),-tags root)
# The seed of property tests, hostile bots and faults.
SEED ?= $(or $(WARDER_SEED),1)
export WARDER_SEED := $(SEED)
# Runs `go test -vet=off`, and ends with a summary of the failures. `make lint` runs go vet.
# No makefile names a test. "-marked NAME" runs those with the line //suite:NAME in their comment, and "-unmarked NAME" the others.
GOTEST := go run ./internal/tools/gotest
# It keeps the latest test program of each package here, about 3 GB in all, and links only those that have changed.
export GOTEST_PROGRAMS := $(CACHE)/test-programs
# Without gcc's linker, a test program with the PKCS#11 binding links in a quarter less time. That is tested only on this platform.
QUICK_LINK := $(if $(findstring Linux x86_64,$(shell uname -sm)),-ldflags=-linkmode=internal)
# Tests take less processor time with one thread for each program, fewer garbage collections, and X25519 alone in TLS.
# `make test-long` and the end-to-end suites keep Go's defaults.
LESS_CPU := GOMAXPROCS=1 GOGC=1000 GOMEMLIMIT=2GiB GODEBUG=madvdontneed=0,tlsmlkem=0,tlsdemote256ecc=0
# .ci/run lowers the priority of the checks that need much processor time, and have no deadlines.
NICE :=

.PHONY: help deps deps-test deps-clients deps-s3 build man demo-programs run demo tutorial test test-slow race tools lint alerts generate generated-check breaking fuzz bench benchmarks ci clean

help:
	@awk -F':.*## ' '/^[a-z0-9-]+:.*## / {printf "  %-9s %s\n", $$1, $$2}' $(MAKEFILE_LIST)
	@echo "docs/develop/testing.md describes the suites, and the parts of ci and nightly."

# Install what Warder needs to run: SoftHSM 2, openssl, curl, jq.
deps:
	@internal/tools/install-packages softhsm2 openssl curl jq

# Install what the tests need.
deps-test: deps
	@internal/tools/install-packages libnss3 libnss3-tools p11-kit p11-kit-modules iproute2 libtpm2-pkcs11-1 swtpm tpm2-tools libengine-pkcs11-openssl openssh-client
	@internal/tools/install-postgresql

# Install the browser and the client libraries that the end-to-end tests run.
deps-clients: internal/e2e/clients/node_modules/.package-lock.json
	@internal/tools/install-packages chromium-headless-shell bsdutils
	@internal/tools/install-packages libmbedtls-dev libwolfssl-dev gnutls-bin mosquitto mosquitto-clients strongswan-pki libstrongswan-standard-plugins libstrongswan-extra-plugins \
		rauc squashfs-tools osslsigncode u-boot-tools device-tree-compiler swtpm-tools python3-cbor2 python3-cryptography python3-jwt

.PHONY: deps-workloads
# Install PostgreSQL, Vault and its clients, sops, OpenTofu, OpenSSL 3.5, Kubernetes, Helm, nginx, rsyslog and HAProxy for the tests; needs micromamba.
deps-workloads: deps internal/e2e/clients/openapi/node_modules/.package-lock.json
	@internal/tools/install-packages python3-hvac rsyslog rsyslog-relp rsyslog-gnutls gunicorn haproxy systemd
	@internal/tools/install-programs $(BIN)/programs vault=2.0.1 go-sops=3.13.1 opentofu=1.11.5 terraform-provider-vault=5.9.0 postgresql=18.6 kubernetes-server kubernetes-client kubernetes-helm etcd nginx
	@internal/tools/install-programs $(BIN)/openssl35 openssl=3.5

%/node_modules/.package-lock.json: %/package-lock.json
	internal/tools/install-node-modules $(CACHE) $*
	@touch $@

build: ## build .build/warder for trials and tests; `make release` builds the faster program
	@mkdir -p $(BUILD)
	@internal/tools/build-program $(BUILD)/warder ./cli/warder

# Write the man pages to .build/man, and print how to install them.
man:
	@go run ./cli/manpages $(BUILD)/man/man1
	@echo "read one:    man -M $(BUILD)/man warder-credential-put"
	@echo "install all: sudo install -D -m 0644 -t /usr/local/share/man/man1 $(BUILD)/man/man1/*"

.PHONY: site
# Build the manual as a site with search in .build/site, and check its links and its search; needs Node.js and micromamba.
site:
	@internal/tools/install-programs $(BIN)/site mdbook=0.5.2 lychee=0.23.0
	@PATH="$(BIN)/site/bin:$$PATH" internal/tools/build-site $(BUILD)/site

demo-programs: build
	@internal/tools/build-program $(BUILD)/stubexchange ./internal/testkit/stubexchange/stubexchange
	@cd internal/tools/demo/bot && ../../build-program $(CURDIR)/$(BUILD)/bot .

run: deps demo-programs ## start three nodes with SoftHSM tokens, show the main features, and keep running; `make demo` exits
	@internal/tools/demo/demo --stay

# Like run, but exit at the end.
demo: deps demo-programs
	@internal/tools/demo/demo

tutorial: demo-programs ## start a node and a simulated exchange, and open a shell for docs/tutorial.md; MOVING_PRICE=1 moves the prices
	@internal/tools/demo/tutorial

# The tests keep their files in memory if there are 4 GiB of room, and programs may run from there. The fault tests use disks.
IN_MEMORY = $(shell findmnt -nb -O noro,nonoexec -o AVAIL /dev/shm 2>/dev/null | awk '$$1 > 2^32 {print "TMPDIR=/dev/shm"; exit}')

# Some tests wait for other programs, so one more package runs than there are processors. The slowest packages start first.
# The timeout is for each package.
TEST          = $(IN_MEMORY) $(LESS_CPU) $(GOTEST) -costs
TEST_FLAGS    = $(QUICK_LINK) $(TAGS) -short -timeout 15m -p $$(($$(nproc) + 1)) -parallel 2
TEST_PACKAGES = ./daemon/secrets ./internal/e2e/bots ./daemon ./daemon/devices ./hsm/pkcs11 ./cli ./...

test: deps-test ## run all but the slow tests, and list the slowest packages; PKG= and RUN= select tests, slow ones included; SEED= other cases
	$(TEST) $(if $(PKG)$(RUN),,-unmarked slow) $(TEST_FLAGS) $(if $(RUN),-run '$(RUN)') $(or $(PKG),$(TEST_PACKAGES))

test-slow: deps-test ## run the slow integration tests, which `make test` leaves out
	$(TEST) -marked slow $(TEST_FLAGS) $(TEST_PACKAGES)

.PHONY: test-stalled test-long race-long
# Run both tiers of tests, and stop their processes for ten seconds at ten random moments; WITHIN=5m spreads them over that time.
test-stalled: deps-test
	GOFLAGS="$$GOFLAGS -count=1" go run ./internal/tools/stall $(if $(WITHIN),-within $(WITHIN)) make --no-print-directory test test-slow

# Run the unit and integration tests in their long form.
test-long: deps-test
	$(GOTEST) $(TAGS) -count 1 -timeout 60m ./...

.PHONY: simulate
# Check the limits against the truth in random histories for 20 minutes; HISTORIES=100000 runs that many instead.
simulate:
	$(IN_MEMORY) GOGC=400 $(GOTEST) -marked simulation -v -count 1 -timeout 0 ./daemon/trading/simulation \
		$(if $(HISTORIES),-histories $(HISTORIES),-duration 20m)

.PHONY: simulate-rollouts
# Check the rules of rollouts against simulated programs in 100,000 histories; HISTORIES= runs another number.
simulate-rollouts:
	GOGC=400 $(GOTEST) -marked simulation -v -count 1 -timeout 0 ./cli/agent/delivery/rollout -histories $(or $(HISTORIES),100000)

# The packages that start goroutines or share data between them. Package cli has the tests of the packages below cli/internal,
# and the products test whole nodes.
CONCURRENT = $(sort ./cli/ $(addprefix ./daemon/,alerts/ core/services/custody/ core/services/lifecycle/ devices/ secrets/ signin/ trading/ trading/gateway/rest/) $(dir $(addprefix ./,$(shell grep -rlE --include='*.go' --exclude='*_test.go' --exclude='*.pb.go' --exclude-dir=e2e --exclude-dir=testkit --exclude-dir=tools \
	'^\s*go [a-z]|"sync"|"sync/atomic"|errgroup' api cli cluster daemon hsm internal keystore))))

# By default, the race detector lets each child process sleep for a second before it exits.
RACE = $(IN_MEMORY) GOGC=400 GORACE=atexit_sleep_ms=0 $(NICE) $(GOTEST)
RACE_FLAGS = $(TAGS) -race -short -timeout 30m

# Run the race detector on simultaneous requests in replication, the audit log and the path of an order.
race: deps-test
	$(RACE) -marked race $(RACE_FLAGS) ./cluster/... ./daemon/core/... ./daemon/trading/...
	$(RACE) $(RACE_FLAGS) ./cluster/transport ./daemon/trading/gateway/websocket

# Run the race detector on all packages with concurrency; PKG= selects packages.
race-long: deps-test
	$(RACE) -unmarked norace $(RACE_FLAGS) -count 1 $(or $(PKG),$(CONCURRENT))

# Build buf and its plugins.
tools:
	@$(INSTALL_TOOLS) $(BUF) $(PROTOC_GEN_GO) $(PROTOC_CONNECT)

# Build the S3 server that the end-to-end tests run.
deps-s3:
	@$(INSTALL_TOOLS) $(VERSITYGW)

.PHONY: deps-lint deps-workflow workflow-check vulncheck
deps-lint:
	@$(INSTALL_TOOLS) $(GOLANGCI)

.PHONY: dense-check
# Refuse dense expressions that are newer than release 0.7.0, whose commit this is; needs the Git history.
dense-check:
	$(NICE) go run ./internal/tools/dense 0149da5c3dc52d6b3686c72eeb1393b986073a03

.PHONY: fix-check
# Fail if `go fix` would change a file. Its fixer stringsbuilder is off, because it makes the code for short messages harder to read.
GO_FIX := $(NICE) go fix -diff -stringsbuilder=false
fix-check:
	$(GO_FIX) -tags e2e,root,mcp,breaking ./...
	cd internal/tools/release && $(GO_FIX) -tags release ./...

lint: dense-check fix-check tools deps-lint ## lint the Go code and the .proto files
	$(NICE) $(BIN)/golangci-lint run --allow-serial-runners ./...
	cd internal/tools/release && $(NICE) $(BIN)/golangci-lint run --allow-serial-runners --build-tags release ./...
	$(NICE) internal/tools/lint-new-lines $(BIN)/golangci-lint
	$(BIN)/buf lint

# govulncheck takes any folder for a database, and finds nothing in an empty one. It needs the pinned go command itself in PATH.
vulncheck: ## look for known vulnerabilities in Go and the dependencies; VULNDB= names a folder with a copy of the database
	@[ -z "$(VULNDB)" ] || [ -s "$(VULNDB)/index/modules.json" ] || { echo "VULNDB must be a folder with index/modules.json" >&2; exit 1; }
	@$(INSTALL_TOOLS) $(GOVULNCHECK)
	PATH="$$(go env GOROOT)/bin:$$PATH" $(BIN)/govulncheck $(if $(VULNDB),-db "file://$$(realpath "$(VULNDB)")") $(or $(PKG),./...)

deps-workflow:
	@internal/tools/install-programs $(CACHE)/actionlint-$(ACTIONLINT) actionlint=$(ACTIONLINT)

# Lint the workflow, without the optional linters that only some machines have; needs micromamba.
workflow-check: deps-workflow
	$(CACHE)/actionlint-$(ACTIONLINT)/bin/actionlint -shellcheck= -pyflakes= .github/workflows/*.yml

.PHONY: generators
# Build the generator of the OpenAPI description too. internal/tools/openapi/go.mod has its version.
generators: tools
	$(NICE) go build -C internal/tools/openapi -ldflags=-s -o $(BIN)/ tool

generate: generators ## generate Go code and the OpenAPI description from the .proto files
	$(BIN)/buf format -w --path api/warder
	$(BIN)/buf generate

# Fail if `make generate` would change a file.
generated-check: generators
	$(BIN)/buf format --diff --exit-code --path api/warder
	out=$$(mktemp -d) && trap 'rm -rf "$$out"' EXIT && $(BIN)/buf generate --output "$$out" && \
		find "$$out" -type f -printf '%P\n' | xargs -I FILE diff -u FILE "$$out/FILE" || { echo "run make generate" >&2; exit 1; }

BREAKING = PATH="$(BIN):$$PATH" $(IN_MEMORY) $(LESS_CPU) $(GOTEST)
BREAKING_FLAGS := $(QUICK_LINK) -parallel 2 -tags breaking -count 1

# Fail if a change breaks the last release's RPCs, commands, keys, Go API or scripts, unless that is intended; needs the Git history.
breaking: tools deps
	$(BREAKING) $(BREAKING_FLAGS) ./internal/tools/breaking
	$(BREAKING) -marked breaking $(BREAKING_FLAGS) ./cli

.PHONY: baseline
# Record the API and the stored data of this release; run it before you tag the release.
baseline: tools deps-mariadb
	internal/tools/record-baseline $(BIN)/buf

$(CACHE)/promtool:
	internal/tools/fetch-program $@ prometheus

# Test the alert rules, and check the dashboard's queries.
# promtool reads no dashboards, so the last command gives it the dashboard's queries as rules.
alerts: deps $(CACHE)/promtool
	$(CACHE)/promtool check rules --lint-fatal deploy/monitoring/alerts.yaml
	$(CACHE)/promtool test rules deploy/monitoring/alerts_test.yaml
	jq '{groups: [{name: "dashboard", rules: [.panels[] | {alert: "Panel\(.id)", expr: .targets[].expr}]}]}' deploy/monitoring/dashboard.json \
		| sed 's/$$__rate_interval/5m/g' | $(CACHE)/promtool check rules /dev/stdin

# Run every fuzz target for a few seconds.
fuzz:
	internal/tools/fuzz $(FUZZTIME)

include internal/tools/suites.mk

VERSION = $(shell sed -n 's/^const Release = "\(.*\)"$$/\1/p' internal/version/version.go)

# Measure the release's build for docs/reference/performance.md, in about an hour on an idle machine; RUN= selects tests, SIZE= the largest store.
bench: deps deps-workloads
	@rm -f $(BUILD)/performance.md
	$(MAKE) --no-print-directory release FILE=warder_$(VERSION)_linux_$(shell go env GOARCH).tar.gz
	mkdir -p $(BUILD)/bench && tar -xzf $(BUILD)/release/*.tar.gz -C $(BUILD)/bench
	WARDER_SPEED_SIZE=$(SIZE) WARDER_SPEED_REPORT=$(CURDIR)/$(BUILD)/performance.md WARDER_E2E_BINARY=$(CURDIR)/$(BUILD)/bench/warder \
		$(GOTEST) -tags e2e -count 1 -timeout 120m -v -run '$(RUN)' ./internal/e2e/speed
	@echo "the tables are in $(BUILD)/performance.md"

# Run the benchmarks of all packages.
benchmarks:
	go test -run '^$$' -bench . -benchmem ./...

.PHONY: deps-release release deploy-check
# The Debian packages in the image. Many PKCS#11 libraries need libstdc++.
IMAGE_PACKAGES := base-files ca-certificates gcc-12-base libc6 libgcc-s1 libstdc++6

# Install what `make release` needs, and download the image's Debian packages.
deps-release:
	@internal/tools/install-packages gcc-aarch64-linux-gnu libc6-dev-arm64-cross openssh-client
	internal/tools/release/download-packages $(BUILD)/debian $(IMAGE_PACKAGES)

# The clients, and the package and the program for this machine, need neither a cross compiler nor the image's packages.
SIMPLE_FILES := warder-client_% %_chart.tgz %_$(shell go env GOARCH).deb %_$(shell go env GOARCH).tar.gz

release: $(if $(filter $(SIMPLE_FILES),$(FILE)),,deps-release) ## build a release in .build/release; FILE= builds one file, KEY= names the SSH key that signs
	@if [ -n "$(KEY)" ] && [ -e .git ] && git status --short | grep .; then echo "commit these changes before you sign a release" >&2; exit 1; fi
	rm -rf $(BUILD)/release && mkdir -p $(BUILD)
	go run -C internal/tools/release . -source $(CURDIR) -debian $(CURDIR)/$(BUILD)/debian -out $(CURDIR)/$(BUILD)/release \
		-time "$${SOURCE_DATE_EPOCH:-$$(git log -1 --format=%ct)}" $(if $(KEY),-key $(KEY)) -file '$(FILE)'

# Check the Kubernetes manifests, the systemd unit and the manual in the package.
deploy-check:
	@internal/tools/install-packages systemd
	go test -C internal/tools/release -vet=off -count 1 ./...

.PHONY: clients-check
# Compile and vet the command line for macOS, Windows and 32-bit ARM.
clients-check: deps-lint
	for target in darwin/arm64 windows/amd64 linux/arm; do export CGO_ENABLED=0 GOOS=$${target%/*} GOARCH=$${target#*/} && \
		go build -o /dev/null ./cli/warder && \
		$(BIN)/golangci-lint run --tests=false --enable-only govet $$(go list -deps ./cli/warder | sed -n 's|^warder/|./|p') || exit 1; done

.PHONY: console-check
# Check the types of the console's scripts, and lint them.
console-check: cli/console/node_modules/.package-lock.json internal/e2e/clients/node_modules/.package-lock.json
	cli/console/node_modules/.bin/tsc --project cli/console
	cli/console/node_modules/.bin/eslint --max-warnings 0 --config cli/console/eslint.config.js cli/console/page internal/e2e/clients/console.mjs

.PHONY: python-check
PYTHON_TOOLS := $(CACHE)/ruff-$(RUFF)-mypy-$(MYPY)

# Lint the example programs for rotations, and check their types; needs micromamba.
python-check:
	@internal/tools/install-programs $(PYTHON_TOOLS) ruff=$(RUFF) mypy=$(MYPY)
	$(PYTHON_TOOLS)/bin/ruff check --no-cache deploy/rotation
	$(PYTHON_TOOLS)/bin/mypy --strict --ignore-missing-imports --cache-dir $(PYTHON_TOOLS)/cache deploy/rotation

.PHONY: linters checks ci-setup nightly nightly-parts
# Check code, scripts, generated files, alert rules and manifests.
linters: lint console-check python-check generated-check alerts deploy-check workflow-check

# Run what .ci/run runs beside `make test` and `make test-slow`.
checks: e2e-smoke breaking linters race

ci-setup: deps-workflow demo-programs deps-clients cli/console/node_modules/.package-lock.json deps-test generators deps-lint

ci: ## run the gate for each commit, .ci/run; needs micromamba
	@.ci/run

# Each part is a target or a suite of e2e. The workflow nightly.yml runs each in a job of its own.
PARTS := site clients-check test-long test-stalled simulate simulate-rollouts fuzz race-long short $(FOLDER_SUITES) mcp benchmarks

nightly-parts:
	@echo $(PARTS)

nightly: ## run what is too slow or too random for the gate, with a random seed; SEED= repeats a run, PARTS= selects parts
	@seed=$(if $(filter command environment,$(origin SEED)),$(SEED),$$((RANDOM * 32768 + RANDOM + 1))) && echo "to repeat: make nightly SEED=$$seed" && \
		$(foreach part,$(PARTS),$(MAKE) --no-print-directory SEED=$$seed $(if $(filter $(part),$(SUITES)),e2e SUITE=)$(part) &&) \
		echo "nightly: all passed"

clean: ## delete the build and the demo's files
	rm -rf $(BUILD) .demo internal/e2e/clients/node_modules internal/e2e/clients/mcp/node_modules cli/console/node_modules
