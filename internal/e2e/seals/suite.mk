# The tests of nodes that local-kms, a TPM with only RSA-2048 and SoftHSM seal; needs micromamba.
e2e-setup: deps-test deps-kms
	@internal/tools/install-packages opensc
	@internal/tools/install-programs $(BIN)/programs minio-server
