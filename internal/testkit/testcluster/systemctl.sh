#!/usr/bin/env bash
# Replaces systemctl on a Machine, which has no systemd. Unlike systemd, it does not restart a daemon that has failed.
set -eu

running() { [ -e "$MACHINE/pid" ] && kill -0 "$(<"$MACHINE/pid")" 2>/dev/null; }

stop() {
	if running; then kill "$(<"$MACHINE/pid")"; fi
	while running; do sleep 0.05; done
}

# start waits for the local socket, because a test types faster than a person.
start() {
	if running; then return; fi
	CREDENTIALS_DIRECTORY=$MACHINE/credentials setsid warder server --config /etc/warder/warder.yaml </dev/null >>"$MACHINE/log" 2>&1 &
	echo $! >"$MACHINE/pid"
	while running && ! grep -q '00010000 .*warder\.sock' /proc/net/unix; do sleep 0.05; done # 00010000 marks a listening socket
}

case "$*" in
"start warder" | "enable --now warder") start ;;
"stop warder" | "disable --now warder") stop ;;
"restart warder") stop && start ;;
"is-active warder") running ;;
*) echo "the test's systemctl does not support: $*" >&2 && exit 1 ;;
esac
