# Runs as root on a new Debian system with systemd: follows the page for one machine, grows into a second node, and restores a lost machine.
. ./common.sh
trap 'journalctl --no-pager --lines 20 --unit warder' EXIT
useradd --create-home alice
echo 'alice ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/alice
as_alice() { runuser -u alice -- env --chdir /home/alice "$@"; }
cp warder_*.deb /home/alice

# remove_node makes the machine new again.
remove_node() {
  systemctl disable --now warder
  rm -r /etc/warder/* /etc/systemd/system/warder.service.d /var/lib/warder-hsm
  rm -rf /var/lib/warder/* /var/backups/warder/* /home/alice/*/ /home/alice/.config
  ! id web || userdel --remove web
}

# save_backup makes a backup, and keeps what the page says to store away from the machine.
save_backup() {
  as_alice warder backup create
  rm -rf saved
  mkdir saved
  cp -r /var/backups/warder saved/backups
  cp /home/alice/warder-recovery/share-*.txt saved
  chown -R alice: saved
}

# restore_node HSM follows the page on a machine that has only the saved files. The node must choose this kind of HSM.
restore_node() {
  cp -a saved/{backups,share-1.txt,share-2.txt} /home/alice
  at_terminal bash -e /test/restore.sh
  grep -E "^keys +$1" terminal.log
  grep '^postgres://db/shop' terminal.log
  test ! -e /home/alice/share-1.txt

  # The administrator can read and change secrets without sudo, also after a restart.
  systemctl restart warder
  eventually prints '^postgres://db/shop$' as_alice warder credential show shop/app --reveal --field DATABASE_URL
  printf new | as_alice warder credential put shop/new --profile static --field password=-

  # The backups continue, and the old shares open them.
  prints 'every 1h' as_alice warder backup schedule
  prints 'restored into a sandbox' as_alice warder backup create
  warder backup verify --from /var/backups/warder --share saved/share-2.txt --share saved/share-3.txt

  # The audit log is proved once the administrator has acknowledged the loss of the old one.
  local acknowledge
  acknowledge=$(grep -o 'warder audit acknowledge .*' <(as_alice warder audit verify 2>&1))
  as_alice sh -c "$acknowledge"
  as_alice warder audit verify
}

# at_terminal COMMAND… runs the command as alice, and types yes when it asks. The output goes to terminal.log.
at_terminal() {
  : >terminal.log
  { eventually grep -q 'Type yes' terminal.log && echo yes; } 2>/dev/null |
    as_alice script --quiet --return --command "$*" /dev/null | tee terminal.log
}

# start_tpm starts a new software TPM.
start_tpm() {
  systemd-run --unit swtpm --collect swtpm socket --tpm2 --tpmstate "dir=$(mktemp -d)" --flags not-need-init,startup-clear \
    --server type=tcp,port=2321 --ctrl type=tcp,port=2322
  eventually bash -c '</dev/tcp/127.0.0.1/2322'
}

# The page works without a TPM. This system's apt ignores recommended packages, so they are installed first.
prints '^softhsm2, libtpm2-pkcs11-1$' dpkg-deb --field warder_*.deb Recommends
apt-get install softhsm2 libtpm2-pkcs11-1 swtpm
as_alice bash -e /test/install.sh | tee setup.log
grep 'SoftHSM keeps its keys in files' setup.log
prints 'warder bot add$' tail -1 setup.log
prints '^postgres://db/shop$' as_alice bash -e /test/program.sh
prints 'every 1h' as_alice warder backup schedule
prints 'drill +passed' as_alice warder recovery drill --share warder-recovery/share-1.txt --share warder-recovery/share-3.txt
fails 'Permission denied' as_alice ls /var/lib/warder-hsm
systemctl restart warder
eventually prints postgres as_alice warder exec --env-from shop/app -- printenv DATABASE_URL
save_backup

# A program's service that starts before the node gets its secret when the node is ready. A stop is not a failure.
systemctl stop warder
sh service.sh warder exec --wait --context /home/web/web/context.yaml --env-from shop/app -- sh -c 'printenv DATABASE_URL >~/secret && exec sleep infinity'
eventually prints 'waiting for the cluster' journalctl --no-pager --unit web
test ! -e /home/web/secret
systemctl start warder
eventually grep -sx postgres://db/shop /home/web/secret
systemctl stop web
fails '^inactive$' systemctl is-active web

# A second run changes nothing, and refuses what it would not do.
sha256sum /etc/warder/* /home/alice/warder-recovery/* /home/alice/.config/warder/* >sums
as_alice sudo warder setup --format json
sha256sum --check --quiet sums
fails 'needs root' as_alice warder setup
fails 'already set up with another --hsm' as_alice sudo warder setup --hsm tpm
fails 'already set up with another --address' as_alice sudo warder setup --address 127.0.0.2
mv /etc/warder/warder.yaml .
fails 'belongs to an earlier node' as_alice sudo warder setup
mv warder.yaml /etc/warder

# The node gets a new address, and another node joins it. That one runs outside of the service, because this is one machine.
sed -i 's/\["127.0.0.1:8443"\]/["127.0.0.2:8443", "127.0.0.1:8443"]/; s/127.0.0.1:8444/127.0.0.2:8444/' /etc/warder/warder.yaml
systemctl restart warder
printf 'node: node-2\ndata_dir: /test/node-2\ntrust_domain: warder.internal\ndev: true\napi: {listen: ["127.0.0.3:8443"]}\ncluster: {listen: "127.0.0.3:8444"}\n' >node-2.yaml
systemd-run --unit node-2 warder server --config /test/node-2.yaml
eventually test -S node-2/warder.sock
eventually as_alice warder credential list -n shop
warder operator join --socket node-2/warder.sock --context /home/alice/.config/warder/context.yaml
prints postgres as_alice warder exec --endpoint https://127.0.0.3:8443 --env-from shop/app -- printenv DATABASE_URL
systemctl stop node-2
cp -r /home/alice/.config/warder old-key
remove_node

# The machine is lost, and a new one takes over.
restore_node SoftHSM

# The administrator's old key works until it is revoked.
warder credential list -n shop --context old-key/context.yaml
rm -r /home/alice/.config/warder
as_alice bash -ec "$(sed 's/certificate admin/certificate alice/' administrator.sh)"
at_terminal warder identity revoke operator:system/admin
as_alice warder credential list -n shop
fails CERTIFICATE_WRONG_KEY warder credential list -n shop --context old-key/context.yaml
remove_node

# If a TPM does not answer, setup takes SoftHSM only when asked.
export TPM2_PKCS11_TCTI=swtpm:host=127.0.0.1,port=2321
fails 'cannot use the token' warder setup --hsm tpm
fails 'cannot use the token' warder setup --to-join --node node-2 --address 127.0.0.2
warder setup --hsm softhsm --to-join --node node-2 --address 127.0.0.2 2>&1 | tee setup.log
grep 'join-token node-2 sha256:' setup.log
remove_node

# A machine with a TPM takes over from one without.
echo 'Defaults env_keep += TPM2_PKCS11_TCTI' >/etc/sudoers.d/tpm
start_tpm
restore_node TPM
remove_node

# With a TPM, the keys are in it.
prints 'The TPM keeps your secrets' env SUDO_USER=alice warder setup
prints '^postgres://db/shop$' as_alice bash -e /test/program.sh
systemctl restart warder
eventually prints postgres as_alice warder exec --env-from shop/app -- printenv DATABASE_URL

# That machine is lost too, and one with another TPM takes over.
save_backup
remove_node
systemctl stop swtpm
start_tpm
restore_node TPM
touch passed
