# Runs as root on a new Debian system with systemd: follows the page for one machine, and grows into a second node.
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
remove_node

# A TPM that does not answer is not used in silence.
export TPM2_PKCS11_TCTI=swtpm:host=127.0.0.1,port=2321
fails 'cannot use the token' warder setup --hsm tpm
warder setup --to-join --node node-2 --address 127.0.0.2 2>&1 | tee setup.log
grep 'not using the TPM' setup.log
grep 'join-token node-2 sha256:' setup.log
remove_node

# With a TPM, the keys are in it.
mkdir tpm
systemd-run --unit swtpm swtpm socket --tpm2 --tpmstate dir=/test/tpm --flags not-need-init,startup-clear --server type=tcp,port=2321 --ctrl type=tcp,port=2322
eventually bash -c '</dev/tcp/127.0.0.1/2322'
prints 'The TPM keeps your secrets' env SUDO_USER=alice warder setup
prints '^postgres://db/shop$' as_alice bash -e /test/program.sh
systemctl restart warder
eventually prints postgres as_alice warder exec --env-from shop/app -- printenv DATABASE_URL
touch passed
