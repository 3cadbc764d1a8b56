# The functions of the script demo: its output, its nodes, and its checks. They run in the folder $DIR.

step() { printf '\n\033[1m%s\033[0m\n' "$*" && printf '\n# %s\n' "$*" >>demo.log; }
say() { printf '   %s\n' "$*" | tee -a demo.log; }

# attempt ARGUMENT… runs warder, and leaves its output in the files stdout and stderr, and in the log. It prints every warning.
attempt() {
  local status=0
  "$WARDER" "$@" >stdout 2>stderr || status=$?
  { echo "\$ warder $*" && cat stderr && if [ -z "${IS_SECRET:-}" ]; then cat stdout; fi; } >>demo.log
  sed -n 's/^\(warder: \)\?warning/     &/p' stderr stdout
  return "$status"
}

# prepare ARGUMENT… runs a command that must succeed, and that only the log shows. With IS_SECRET=1, the log omits its standard output.
prepare() { attempt "$@" || fail "warder $*: $(cat stderr)"; }

# run ARGUMENT… shows and runs a command that must succeed.
run() { echo "   \$ warder $*" && prepare "$@"; }

# refused ARGUMENT… shows and runs a command that must fail.
refused() {
  echo "   \$ warder $*"
  if attempt "$@"; then fail "warder $* has succeeded"; fi
}

# result PATTERN prints the parts of the last command's output that match. There must be one.
result() { grep -Eoh -- "$1" stdout stderr | sed 's/^/     /' || fail "the output does not match $1: $(cat stdout stderr)"; }

fail() {
  printf '\nFAILED: %s\n' "$*" >&2
  for node in "${NODES[@]}"; do
    printf -- '--- %s, the last lines of its log\n' "$node" >&2
    tail -n 15 "$DIR/$node/log" >&2 2>/dev/null || true
  done
  exit 1
}
number() { echo "${1#n}"; }
endpoint() { echo "https://127.0.0.1:$((BASE + $(number "$1")))"; }

stop() {
  local status=$?
  trap - EXIT INT TERM
  for pid in "${LOOPS[@]}" "${PIDS[@]}"; do kill "$pid" 2>/dev/null || true; done
  for pid in "${LOOPS[@]}" "${PIDS[@]}"; do wait "$pid" 2>/dev/null || true; done
  exit "$status"
}
trap stop EXIT
trap 'exit 130' INT TERM

# prepare_node NODE creates a node's token, PIN file and configuration.
prepare_node() {
  local node=$1 home=$DIR/$1
  mkdir -p "$home/tokens"
  printf 'directories.tokendir = %s/tokens\nobjectstore.backend = file\nlog.level = ERROR\n' "$home" >"$home/softhsm2.conf"
  (umask 077 && head -c 12 /dev/urandom | od -An -tx1 | tr -d ' \n' >"$home/pin")
  SOFTHSM2_CONF=$home/softhsm2.conf softhsm2-util --init-token --free --label "warder-$node" \
    --so-pin "$(head -c 12 /dev/urandom | od -An -tx1 | tr -d ' \n')" --pin "$(cat "$home/pin")" >/dev/null
  cat >"$home/warder.yaml" <<EOF
node: $node
data_dir: $home/data
trust_domain: demo.warder.internal
api:
  listen: ["127.0.0.1:$((BASE + $(number "$node")))"]
cluster:
  listen: 127.0.0.1:$((BASE + 10 + $(number "$node")))
hsm:
  module: $MODULE
  label: warder-$node
  pin: file:$home/pin
brokers:
  proxy: $EXCHANGE
  ca_file: $DIR/exchange/ca.pem
notify:
  private_networks: [127.0.0.1/32]
backup:
  destination: $DIR/backups
metrics:
  listen: 127.0.0.1:$((BASE + 20 + $(number "$node")))
EOF
}

# start_node NODE starts a node and waits until it answers on its local socket.
start_node() {
  local home=$DIR/$1
  SOFTHSM2_CONF=$home/softhsm2.conf "$WARDER" server --config "$home/warder.yaml" >>"$home/log" 2>&1 &
  PIDS[$1]=$!
  for _ in $(seq 200); do
    [ -S "$home/data/warder.sock" ] && "$WARDER" operator status --socket "$home/data/warder.sock" >/dev/null 2>&1 && return
    kill -0 "${PIDS[$1]}" 2>/dev/null || fail "node $1 has exited"
    sleep 0.1
  done
  fail "node $1 does not answer on its socket"
}

# wait_ready NODE waits until a node is ready for clients.
wait_ready() {
  for _ in $(seq 300); do
    curl -sk --max-time 1 "$(endpoint "$1")/readyz" 2>/dev/null | grep -q ok && return
    sleep 0.1
  done
  fail "node $1 does not become ready"
}

# leader prints the name of the leader. It waits until there is one.
leader() {
  local id
  for _ in $(seq 100); do
    id=$("$WARDER" operator status --format json 2>/dev/null | jq -r '.members[] | select(.role == "NODE_ROLE_LEADER") | .id') || true
    [ -n "$id" ] && echo "$id" && return
    sleep 0.1
  done
  return 1
}

# loop NAME COMMAND… runs a command again and again in the background. It counts the successes and saves the errors.
loop() {
  local name=$1
  shift
  (
    trap 'exit 0' TERM
    done=0
    while :; do
      if "$@" >/dev/null 2>"$DIR/$name.err"; then
        done=$((done + 1))
        echo "$done" >"$DIR/$name.done.new" && mv "$DIR/$name.done.new" "$DIR/$name.done"
      else
        cat "$DIR/$name.err" >>"$DIR/$name.failed"
      fi
    done
  ) &
  LOOPS+=($!)
}

# check_work checks that the bot and the device have worked since the last call, and that no request failed.
check_work() {
  sleep 0.5
  wc -l <"$DIR/exchange/orders" >"$DIR/bot.done"
  kill -0 "$TRADING" 2>/dev/null || fail "the bot has stopped: $(tail -n 3 "$DIR/bot.log")"
  for name in bot device; do
    local now
    now=$(cat "$DIR/$name.done" 2>/dev/null || echo 0)
    [ ! -s "$DIR/$name.failed" ] || fail "a request of the $name failed: $(cat "$DIR/$name.failed")"
    [ "$now" -gt "$(cat "$DIR/$name.seen" 2>/dev/null || echo 0)" ] || fail "the $name has done nothing for half a second"
    echo "$now" >"$DIR/$name.seen"
  done
}

report_work() {
  check_work
  local replaced
  replaced=$(grep -cE '^order .* (did not reach the exchange|was not sent)' bot.log || true)
  say "So far, $(cat bot.done) orders are filled, and the bot has replaced $replaced that did not reach the exchange."
  say "The device has sent $(cat device.done) requests. None has failed."
}

# wait_for WHAT COMMAND… repeats a command until it succeeds.
wait_for() {
  for _ in $(seq 300); do
    "${@:2}" >/dev/null 2>&1 && return
    sleep 0.2
  done
  fail "timed out waiting for $1"
}
