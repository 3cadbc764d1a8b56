# Runs as root on a new Debian system with systemd: installs, uses, upgrades and removes the package.
. ./common.sh
trap 'journalctl --no-pager --lines 20 --unit warder' EXIT
main_pid() { systemctl show --value --property MainPID warder; }

# A user follows the README.
useradd --create-home alice
echo 'alice ALL=NOPASSWD: ALL' >/etc/sudoers.d/alice
systemd-run --unit terminal-1 --uid alice --same-dir --property StandardOutput=file:/test/terminal-1.log bash -e terminal-1.sh
eventually grep -s 'The development node runs' terminal-1.log || { cat terminal-1.log; exit 1; }
prints '^my first secret$' runuser -u alice -- bash -e terminal-2.sh
systemctl stop terminal-1

# The package has installed everything, and started nothing.
prints "^warder $VERSION$" warder version
prints '^warder:warder 700$' stat -c '%U:%G %a' /var/lib/warder
prints '^root:warder 750$' stat -c '%U:%G %a' /etc/warder
zgrep '^\.TH' /usr/share/man/man1/warder-credential-put.1.gz
prints warder bash -c '. /usr/share/bash-completion/completions/warder && complete -p warder'
fails inactive systemctl is-active warder

# The service works with a PKCS#11 library and an encrypted PIN.
printf 123456 >pin
bash -e softhsm.sh
eventually test -S /var/lib/warder/warder.sock
warder operator init
printf 'kept secret' | warder credential put example --profile static --field password=-

# The service is isolated as documented, but no list of allowed devices keeps it from an HSM.
pid=$(main_pid)
prints '^warder$' stat -c %U "/proc/$pid"
fails 'Read-only file system' touch "/proc/$pid/root/etc/new"
touch "/proc/$pid/root/var/backups/warder/new"
test -z "$(systemctl show --value --property DeviceAllow warder)"
prints "$(grep -o 'Overall exposure level.* OK' /usr/share/doc/warder/docs/reference/release.md)" systemd-analyze security warder

# An upgrade leaves the node running. After a restart, the node unseals itself.
prints 'systemctl restart warder' dpkg --install warder_*.deb
test "$(main_pid)" = "$pid"
systemctl restart warder
eventually prints '^kept secret$' warder credential show example --reveal --field password

# A purge stops the node and keeps its data.
apt purge warder
fails inactive systemctl is-active warder
apt install ./warder_*.deb
systemctl start warder
eventually prints '^kept secret$' warder credential show example --reveal --field password
touch passed
