# The tests that set up clusters through sshd and from the Helm chart; needs micromamba.
SUITE_TAGS := e2e,root

# Also build the release's image around .build/warder, in .build/image, and its chart in .build/chart.
e2e-setup: build deps deps-sshd deps-kms
	internal/tools/release/download-packages $(BUILD)/debian $(IMAGE_PACKAGES)
	rm -rf $(BUILD)/image $(BUILD)/chart
	go run -C internal/tools/release . -source $(CURDIR) -debian $(CURDIR)/$(BUILD)/debian -out $(CURDIR)/$(BUILD)/image -time 1 \
		-program $(CURDIR)/$(BUILD)/warder -file warder_$(VERSION)_image.tar
	go run -C internal/tools/release . -source $(CURDIR) -debian $(CURDIR)/$(BUILD)/debian -out $(CURDIR)/$(BUILD)/chart -time 1 -file warder_$(VERSION)_chart.tgz
	@internal/tools/install-packages skopeo umoci runc iproute2 socat
	@internal/tools/install-programs $(BIN)/programs kubernetes-helm kubernetes-server kubernetes-client etcd minio-server
