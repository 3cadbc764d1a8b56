# The tests with real ACME clients, Mosquitto and a real witness; needs micromamba.
$(BIN)/caddy:
	internal/tools/fetch-program $@

# Debian's package certbot would add a timer to the machine, so the tests start the program from python3-certbot.
e2e-setup: deps $(BIN)/caddy
	@internal/tools/install-packages python3-certbot lego mosquitto mosquitto-clients openssh-client
	@internal/tools/install-programs $(BIN)/programs traefik
	@$(INSTALL_TOOLS) filippo.io/torchwood/cmd/litewitness@$(TORCHWOOD) filippo.io/torchwood/cmd/witnessctl@$(TORCHWOOD)
