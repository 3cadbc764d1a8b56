# The parts of the suite faults. A part has the tests whose names match its pattern. Part "rest" has all others, so no test is left out.
FAULTS.crash    := Crash|NoRequestFails|Pause|ChecksFind
FAULTS.disk     := PowerCut|UnwritableDisk|SyncErrors|ReadErrors|DamagedFiles|CopiedNode|RestoredOldDisk
FAULTS.network  := NetworkPartitions|SlowNetwork|TradingLimitHolds|IdleAndSlowClients|Overload
FAULTS.machine  := WrongClock|ExpiredOperators|HSMFaults|Diagnose
FAULTS.state    := CatchUpWithLargeState
FAULTS.recovery := DisasterRecovery|RecoverQuorum|BreakIn
FAULTS.upgrade  := Migration|RollingUpgrade|MovesUnderLoad|RotateAuthority
FAULTS.socket   := WebSocketSoak
FAULTS.fix      := FIX|HostileBotOverFIX|LeaseOfOpenWebSocket
FAULTS.hostile  := HostileBot$$|HostileBotDuringFaults|HostileBotOverWebSocket|DeadManSwitch|Relay
FAULTS.honest   := HonestBot|CCXTPro|NPMClients|BotAt|Hyperliquid
FAULTS.twin     := Twin$$|TwinClose|CloseUnderFaults|TwinEvents|TwinBots|TwinRateLimit|TwinOverWebSocket|TwinIncidents|TwinReviews
FAULTS.days     := TwinDays
FAULTS.quiet    := QuietDay|QuietSessions
FAULTS.manual   := OperationsPage|Tutorial|PagesAbout|OAuthPage|Console|DeviceClients|TradingClients|MbedTLS|TPM|Replay
FAULT_PARTS     := crash disk network machine state recovery upgrade socket fix hostile honest twin days quiet manual
FAULT_PACKAGES   = ./internal/e2e ./internal/e2e/bots ./internal/e2e/console ./daemon/alerts/watch/detect $(sort $(dir $(call tagged,e2e.*root)))

# The tests get their own mount namespace. Otherwise a container that starts meanwhile would inherit their mounts.
# A test could then not mount its disk again after a simulated power cut.
FAULTS = $(ROOT) unshare --mount env WARDER_E2E_BINARY=$(CURDIR)/$(BUILD)/warder $(GOTEST) -tags e2e,root -count 1 -p 1 -parallel 1 -v
FAULT_TARGETS := $(addprefix faults-,$(FAULT_PARTS))
space := $() $()

.PHONY: faults faults-setup faults-rest $(FAULT_TARGETS)
faults-setup: demo-programs deps-test deps-s3 deps-faults deps-clients

# Run the tests of FAULT_PACKAGES in their long form, as root; faults-PART runs a part, RUN= selects tests, SEED= other faults.
faults: faults-setup $(if $(RUN),,$(FAULT_TARGETS) faults-rest)
	$(if $(RUN),$(FAULTS) -timeout 150m -run '$(RUN)' $(FAULT_PACKAGES))

$(FAULT_TARGETS): faults-%: faults-setup
	$(FAULTS) -timeout 90m -run '^Test($(FAULTS.$*))' $(FAULT_PACKAGES)

faults-rest: faults-setup
	$(FAULTS) -timeout 90m -skip '^Test($(subst $(space),|,$(foreach part,$(FAULT_PARTS),$(FAULTS.$(part)))))' $(FAULT_PACKAGES)
