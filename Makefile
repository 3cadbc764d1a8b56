# Run `make` for a list of targets. `make run` and `make test` work on a new Debian machine with Go and gcc, as root or with sudo.
SHELL       := /usr/bin/env bash
.SHELLFLAGS := -eu -o pipefail -c
.DEFAULT_GOAL := help

BUILD := .build
BIN   := $(CURDIR)/$(BUILD)/bin
# With the same flags, all go commands share one build cache. Only a debugger needs DWARF; for one, run `go build` yourself.
# Warder's own packages compile a quarter faster without inlining. Releases and the targets below keep it, for speed: the last flag wins.
export GOFLAGS := $(GOFLAGS) -trimpath -gcflags=all=-dwarf=false '-gcflags=warder/...=-dwarf=false -l'
bench benchmarks simulate race race-long: GOFLAGS += -gcflags=all=-dwarf=false
# The versions of all tools. They are built from source.
BUF            := github.com/bufbuild/buf/cmd/buf@v1.75.0
PROTOC_GEN_GO  := google.golang.org/protobuf/cmd/protoc-gen-go@v1.36.12
PROTOC_CONNECT := connectrpc.com/connect/cmd/protoc-gen-connect-go@v1.21.1
GOLANGCI       := github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v2.15.0
VERSITYGW      := github.com/versity/versitygw/cmd/versitygw@v1.8.0
TORCHWOOD      := v0.6.1
# How long each fuzz target runs.
FUZZTIME := 3s
# `make faults` needs root to mount file systems and to create network namespaces.
ROOT := $(if $(filter 0,$(shell id -u)),,sudo -E env "PATH=$$PATH")

# Some tests act as another user, which only root can.
TAGS := $(if $(filter 0,$(shell id -u)),-tags root)
# The seed of property tests, hostile bots and faults.
SEED := $(or $(WARDER_SEED),1)
export WARDER_SEED := $(SEED)
# Runs `go test`, and ends with a summary of the failures. `make lint` runs go vet.
GOTEST := go run ./deploy/gotest -vet=off

.PHONY: help deps deps-test deps-faults deps-clients deps-s3 build man demo-programs run demo tutorial test race tools lint alerts generate generated-check breaking fuzz e2e bench benchmarks ci clean

help: ## show this list
	@awk -F':.*## ' '/^[a-z0-9-]+:.*## / {printf "  %-16s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

deps: ## install what Warder needs to run: SoftHSM 2, openssl, curl, jq
	@deploy/install-packages softhsm2 openssl curl jq

deps-test: deps ## install what the tests need
	@deploy/install-packages libnss3 libnss3-tools p11-kit p11-kit-modules iproute2 libtpm2-pkcs11-1 swtpm tpm2-tools libengine-pkcs11-openssl
	@deploy/install-postgresql

deps-faults: deps ## install what `make faults` needs
	@deploy/install-packages strace iproute2 iptables e2fsprogs xfsprogs nbdkit libnbd-bin fuse3

.PHONY: deps-browser
deps-browser: ## install the browser that the end-to-end tests run
	@deploy/install-packages chromium-headless-shell bsdutils

deps-clients: deps-browser internal/e2e/clients/node_modules/.package-lock.json ## install the client libraries that the end-to-end tests run
	@deploy/install-packages libmbedtls-dev libwolfssl-dev gnutls-bin mosquitto mosquitto-clients strongswan-pki libstrongswan-standard-plugins libstrongswan-extra-plugins \
		rauc squashfs-tools osslsigncode u-boot-tools device-tree-compiler swtpm-tools python3-cbor2 python3-cryptography

.PHONY: deps-workloads
deps-workloads: deps ## install PostgreSQL, Vault and its clients, sops, OpenTofu, OpenSSL 3.5, Kubernetes, nginx, rsyslog and HAProxy for the tests; needs micromamba
	@deploy/install-packages python3-hvac rsyslog rsyslog-relp rsyslog-gnutls haproxy
	@deploy/install-programs $(BIN)/programs vault=2.0.1 go-sops=3.13.1 opentofu=1.11.5 terraform-provider-vault=5.9.0 postgresql=18.6 kubernetes-server kubernetes-client etcd nginx
	@deploy/install-programs $(BIN)/openssl35 openssl=3.5

internal/e2e/clients/node_modules/.package-lock.json: internal/e2e/clients/package-lock.json
	@command -v npm >/dev/null || deploy/install-packages nodejs npm
	npm ci --prefix internal/e2e/clients --ignore-scripts --no-audit --no-fund
	@touch $@

build: ## build .build/warder for trials and tests; `make release` builds the faster program
	@mkdir -p $(BUILD)
	@deploy/build-program $(BUILD)/warder ./cli/warder

man: ## write the man pages to .build/man, and print how to install them
	@go run ./cli/manpages $(BUILD)/man/man1
	@echo "read one:    man -M $(BUILD)/man warder-credential-put"
	@echo "install all: sudo install -D -m 0644 -t /usr/local/share/man/man1 $(BUILD)/man/man1/*"

.PHONY: site
site: ## build the manual as a site with search in .build/site, and check its links; needs micromamba
	@deploy/install-programs $(BIN)/site mdbook=0.5.2 lychee=0.23.0
	@PATH="$(BIN)/site/bin:$$PATH" deploy/build-site $(BUILD)/site

demo-programs: build
	@deploy/build-program $(BUILD)/stubexchange ./internal/testkit/stubexchange/stubexchange
	@cd deploy/demo/bot && ../../build-program $(CURDIR)/$(BUILD)/bot .

run: deps demo-programs ## start three nodes with SoftHSM tokens, show the main features, and keep running until Ctrl-C
	@deploy/demo/demo --stay

demo: deps demo-programs ## like run, but exit at the end
	@deploy/demo/demo

tutorial: demo-programs ## start a node and a simulated exchange, and open a shell for docs/tutorial.md; MOVING_PRICE=1 moves the prices
	@deploy/demo/tutorial

# The tests keep their files in memory if there are 4 GiB of room, and programs may run from there. `make faults` uses disks.
IN_MEMORY = $(shell findmnt -nb -O noro,nonoexec -o AVAIL /dev/shm 2>/dev/null | awk '$$1 > 2^32 {print "TMPDIR=/dev/shm"; exit}')

# Collecting garbage less often saves processor time.
# Many tests mostly wait, so more of them run at once than there are processors. The slowest packages start first.
test: deps-test ## run the unit and integration tests; SEED= chooses other random cases
	$(IN_MEMORY) GOGC=400 GOMEMLIMIT=3GiB $(GOTEST) $(TAGS) -short -timeout 60m -p 3 -parallel 6 ./internal/e2e/bots ./daemon ./daemon/devices ./hsm/pkcs11 ./cli ./...

.PHONY: test-long race-long
test-long: deps-test ## run the unit and integration tests in their long form
	$(GOTEST) $(TAGS) -count 1 -timeout 60m ./...

.PHONY: simulate
simulate: ## check the limits against the truth in random histories for 20 minutes; HISTORIES=100000 runs that many instead
	$(IN_MEMORY) GOGC=400 go test -vet=off -v -count 1 -timeout 0 -run TestSimulation ./daemon/trading/simulation \
		$(if $(HISTORIES),-histories $(HISTORIES),-duration 20m)

# The packages that start goroutines or share data between them. Package cli has the tests of the packages below cli/internal,
# and the products test whole nodes.
CONCURRENT = $(sort ./cli/ $(addprefix ./daemon/,alerts/ devices/ secrets/ signin/ trading/) $(dir $(addprefix ./,$(shell grep -rlE --include='*.go' --exclude='*_test.go' --exclude='*.pb.go' --exclude-dir=e2e --exclude-dir=testkit --exclude-dir=deploy \
	'^\s*go [a-z]|"sync"|"sync/atomic"|errgroup' api cli cluster daemon hsm internal keystore))))

# These tests repeat one step for every RPC, byte, name or test vector, or for years. `make test` runs them, and other tests use the same
# code concurrently. Under the race detector, they would take many minutes.
EXHAUSTIVE := TestEveryRPCCanNeedApproval|TestEveryRequestIsRecordedOnce|TestFailedRequestIssuesNothing|TestClusterRunsForYears
EXHAUSTIVE := $(EXHAUSTIVE)|TestEveryChangedByte|TestChangedByteAfterTheMark|TestChangedRowsAreDetected|TestDamageAfterCrashIsDetected
EXHAUSTIVE := $(EXHAUSTIVE)|TestSimilarParameterNames|TestSignatureCoverage|TestWycheproof|TestRestoreDoesNotKeepLargeValuesInMemory
# The race detector also needs more memory than this test allows.
EXHAUSTIVE := $(EXHAUSTIVE)|TestLargeInputIsRefusedWithinBounds

# The race detector makes nodes several times slower. With more packages at once than processors, their leaders miss heartbeats.
# By default, it also lets each child process sleep for a second before it exits.
RACE := GORACE=atexit_sleep_ms=0 $(GOTEST) $(TAGS) -race -short -timeout 30m

race: deps-test ## run the race detector on replication, the audit log and the path of an order
	$(RACE) ./cluster ./cluster/transport ./daemon/core/audit ./daemon/trading/gateway/... ./daemon/trading/risk/... ./daemon/trading/lease ./daemon/core/ratelimit ./cli/agent

race-long: deps-test ## run the race detector on all packages with concurrency
	$(RACE) -count 1 -skip '$(EXHAUSTIVE)' $(CONCURRENT)

# A stamp's name contains the tool's version, so a tool is built again when its version changes.
tools: $(BIN)/.buf-$(lastword $(subst @, ,$(BUF))) $(BIN)/.gen-$(lastword $(subst @, ,$(PROTOC_CONNECT))) ## build the tools

$(BIN)/.buf-%:
	GOBIN=$(BIN) go install $(BUF)
	@touch $@

$(BIN)/.gen-%:
	GOBIN=$(BIN) go install $(PROTOC_GEN_GO)
	GOBIN=$(BIN) go install $(PROTOC_CONNECT)
	@touch $@

$(BIN)/.golangci-%:
	GOBIN=$(BIN) go install $(GOLANGCI)
	@touch $@

$(BIN)/.versitygw-%:
	GOBIN=$(BIN) go install $(VERSITYGW)
	@touch $@

deps-s3: $(BIN)/.versitygw-$(lastword $(subst @, ,$(VERSITYGW))) ## build the S3 server that the end-to-end tests run

lint: tools $(BIN)/.golangci-$(lastword $(subst @, ,$(GOLANGCI))) ## run the linters, go vet among them
	$(BIN)/golangci-lint run ./...
	cd deploy/release && $(BIN)/golangci-lint run --build-tags release ./...
	$(BIN)/buf lint

generate: tools ## generate Go code from the .proto files
	$(BIN)/buf format -w --path api/warder
	$(BIN)/buf generate

generated-check: generate ## fail if the committed code does not match the .proto files
	git diff --exit-code -- api

breaking: tools ## fail if a change breaks the RPCs, commands, keys, Go API or scripts of any release
	deploy/check-breaking $(BIN)/buf

.PHONY: baseline
baseline: tools ## record the API and the stored data of this release; run it before you tag the release
	deploy/record-baseline $(BIN)/buf

$(BIN)/promtool:
	deploy/fetch-program $@ prometheus

# promtool reads no dashboards, so the last command gives it the dashboard's queries as rules.
alerts: deps $(BIN)/promtool ## test the alert rules, and check the dashboard's queries
	$(BIN)/promtool check rules --lint-fatal deploy/monitoring/alerts.yaml
	$(BIN)/promtool test rules deploy/monitoring/alerts_test.yaml
	jq '{groups: [{name: "dashboard", rules: [.panels[] | {alert: "Panel\(.id)", expr: .targets[].expr}]}]}' deploy/monitoring/dashboard.json \
		| sed 's/$$__rate_interval/5m/g' | $(BIN)/promtool check rules /dev/stdin

fuzz: ## run every fuzz target for a few seconds
	deploy/fuzz $(FUZZTIME)

E2E := WARDER_E2E_BINARY=$(CURDIR)/$(BUILD)/warder $(GOTEST) -tags e2e -count 1 -timeout 60m
# With a crash of the leader, these tests cover signin, secrets, trading and exchange, devices, alerts, and the console.
SMOKE := TestPeopleSignInWithFactors|TestProgramsGetTheirSecrets|TestTutorial|TestFIXWithQuickFIXGo
SMOKE := $(SMOKE)|TestPagesAboutDevices|TestAReachedLossLimitSendsANotification|TestConsole

.PHONY: smoke
smoke: demo-programs deps-test deps-clients ## run one short end-to-end test of each product
	$(E2E) -short -p 3 -parallel 3 -run '^TestCrash$$/^leader$$|^($(SMOKE))$$' ./internal/e2e/console ./internal/e2e ./internal/e2e/bots

# The measurements use all processors, and run alone.
e2e: demo-programs deps-test deps-clients deps-s3 deps-workloads ## run the end-to-end tests and the measurements in their short form, and the demo
	$(E2E) -short -parallel 3 ./internal/e2e
	$(E2E) -run 'TestHonestBot|TestDerivClient|TestReplay' ./internal/e2e/bots ./daemon/alerts/watch/detect
	$(E2E) -short -run 'TestCCXTPro|TestFIXWith|TestFIXLogons|TestFIXAcceptance|TestFIXGarbled|TestHostileBotOverFIX|WithoutQuorum' ./internal/e2e/bots
	$(E2E) -run TestConsoleApprovesAnEntry ./internal/e2e/console
	$(E2E) -short ./internal/e2e/speed
	deploy/demo/demo

.PHONY: workloads
workloads: build deps-test deps-workloads ## run the tests with real databases, Vault and Kubernetes; RUN= selects tests
	$(E2E) -parallel 2 -run '$(RUN)' ./internal/e2e/workloads

$(BIN)/caddy:
	deploy/fetch-program $@

$(BIN)/.torchwood-%:
	GOBIN=$(BIN) go install filippo.io/torchwood/cmd/litewitness@$* filippo.io/torchwood/cmd/witnessctl@$*
	@touch $@

# Debian's package certbot would add a timer to the machine, so the tests start the program from python3-certbot.
.PHONY: deps-certificates certificates
deps-certificates: deps $(BIN)/caddy $(BIN)/.torchwood-$(TORCHWOOD) ## install ACME clients, Mosquitto and a witness for the tests; needs micromamba
	@deploy/install-packages python3-certbot lego mosquitto mosquitto-clients openssh-client
	@deploy/install-programs $(BIN)/programs traefik

certificates: build deps-certificates ## run the tests with real ACME clients and a real witness; RUN= selects tests
	$(E2E) -run '$(RUN)' ./internal/e2e/certificates

# Debian's Node.js ignores the agent as its proxy.
WITH_NODE_24 := PATH="$(BIN)/node24/bin:$$PATH"

.PHONY: mcp
mcp: demo-programs deps ## run unmodified MCP servers from npm at the simulated exchange; needs micromamba
	@deploy/install-programs $(BIN)/node24 nodejs=24
	$(WITH_NODE_24) npm ci --prefix internal/e2e/clients/mcp --ignore-scripts --no-audit --no-fund
	$(WITH_NODE_24) WARDER_E2E_BINARY=$(CURDIR)/$(BUILD)/warder $(GOTEST) -tags e2e,mcp -count 1 -run 'TestModelsPage|TestMCPServer' ./internal/e2e

include deploy/faults.mk

VERSION = $(shell sed -n 's/^const Release = "\(.*\)"$$/\1/p' internal/version/version.go)

bench: deps deps-workloads ## measure the release's build for docs/reference/performance.md, in about an hour on an idle machine; RUN= selects tests, SIZE= the largest store
	@rm -f $(BUILD)/performance.md
	$(MAKE) --no-print-directory release FILE=warder_$(VERSION)_linux_$(shell go env GOARCH).tar.gz
	mkdir -p $(BUILD)/bench && tar -xzf $(BUILD)/release/*.tar.gz -C $(BUILD)/bench
	WARDER_SPEED_SIZE=$(SIZE) WARDER_SPEED_REPORT=$(CURDIR)/$(BUILD)/performance.md WARDER_E2E_BINARY=$(CURDIR)/$(BUILD)/bench/warder \
		$(GOTEST) -tags e2e -count 1 -timeout 120m -v -run '$(RUN)' ./internal/e2e/speed
	@echo "the tables are in $(BUILD)/performance.md"

benchmarks: ## run the benchmarks of all packages
	go test -run '^$$' -bench . -benchmem ./...

.PHONY: deps-release release release-test deploy-check
# The Debian packages in the image. Many PKCS#11 libraries need libstdc++.
IMAGE_PACKAGES := base-files ca-certificates gcc-12-base libc6 libgcc-s1 libstdc++6

deps-release: ## install what `make release` needs, and download the image's Debian packages
	@deploy/install-packages gcc-aarch64-linux-gnu libc6-dev-arm64-cross openssh-client
	deploy/release/download-packages $(BUILD)/debian $(IMAGE_PACKAGES)

# The clients, and the package and the program for this machine, need neither a cross compiler nor the image's packages.
SIMPLE_FILES := warder-client_% %_$(shell go env GOARCH).deb %_$(shell go env GOARCH).tar.gz

release: $(if $(filter $(SIMPLE_FILES),$(FILE)),,deps-release) ## build a release in .build/release; FILE= builds one file, KEY= names the SSH key that signs
	@if [ -n "$(KEY)" ] && [ -e .git ] && git status --short | grep .; then echo "commit these changes before you sign a release" >&2; exit 1; fi
	rm -rf $(BUILD)/release && mkdir -p $(BUILD)
	go run -C deploy/release . -source $(CURDIR) -debian $(CURDIR)/$(BUILD)/debian -out $(CURDIR)/$(BUILD)/release \
		-time "$${SOURCE_DATE_EPOCH:-$$(git log -1 --format=%ct)}" $(if $(KEY),-key $(KEY)) -file '$(FILE)'

release-test: deps deps-release ## build a release twice, install it and run it, as root; RUN= selects tests, SHORT=1 uses the build cache
	@deploy/install-packages mmdebstrap systemd-container skopeo umoci runc iproute2 socat qemu-user-static
	$(ROOT) go test -C deploy/release -tags release $(if $(SHORT),-short) -count 1 -timeout 60m -v -run '$(RUN)' ./releasetest

deploy-check: ## check the Kubernetes manifests, the systemd unit and the manual in the package
	@deploy/install-packages systemd
	go test -C deploy/release -count 1 ./...

.PHONY: clients-check
clients-check: $(BIN)/.golangci-$(lastword $(subst @, ,$(GOLANGCI))) ## compile and vet the command line for macOS, Windows and 32-bit ARM
	for target in darwin/arm64 windows/amd64 linux/arm; do export CGO_ENABLED=0 GOOS=$${target%/*} GOARCH=$${target#*/} && \
		go build -o /dev/null ./cli/warder && \
		$(BIN)/golangci-lint run --tests=false --enable-only govet $$(go list -deps ./cli/warder | sed -n 's|^warder/|./|p') || exit 1; done

cli/console/node_modules/.package-lock.json: cli/console/package-lock.json
	@command -v npm >/dev/null || deploy/install-packages nodejs npm
	npm ci --prefix cli/console --ignore-scripts --no-audit --no-fund
	@touch $@

.PHONY: console-check
console-check: cli/console/node_modules/.package-lock.json internal/e2e/clients/node_modules/.package-lock.json ## check the types of the console's scripts, and lint them
	cli/console/node_modules/.bin/tsc --project cli/console
	cli/console/node_modules/.bin/eslint --max-warnings 0 --config cli/console/eslint.config.js cli/console/page internal/e2e/clients/console.mjs

.PHONY: linters checks nightly
linters: lint console-check generated-check alerts deploy-check ## check code, scripts, generated files, alert rules and manifests

checks: linters breaking race smoke ## run what CI runs besides `make test`

ci: linters test breaking race smoke ## run what CI runs
	@echo "ci: all passed"

nightly: ## run what is too slow or too random for CI, with a random seed; SEED= repeats a run
	@seed=$(if $(filter command,$(origin SEED)),$(SEED),$$((RANDOM * 32768 + RANDOM + 1))) && echo "to repeat: make nightly SEED=$$seed" && \
		$(MAKE) --no-print-directory SEED=$$seed site clients-check test-long simulate fuzz race-long e2e workloads certificates mcp benchmarks
	@echo "nightly: all passed"

clean: ## delete the build and the demo's files
	rm -rf $(BUILD) .demo internal/e2e/clients/node_modules internal/e2e/clients/mcp/node_modules cli/console/node_modules
