# The tests that give tokens and SSH certificates to real verifiers; needs micromamba.
SUITE_TAGS := e2e,root

# Debian's awscli ignores AWS_ENDPOINT_URL, and would call the real STS.
e2e-setup: deps deps-sshd
	@internal/tools/install-programs $(BIN)/programs cosign=3.0.4
	@internal/tools/install-packages gpg-agent
	@internal/tools/install-programs $(BIN)/programs kubernetes-server kubernetes-client etcd minio-server
	@internal/tools/install-programs $(BIN)/aws awscli=2
	go build -C internal/e2e/clients -o $(BIN)/verify-oidc ./oidc
