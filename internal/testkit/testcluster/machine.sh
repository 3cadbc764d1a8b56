# The first process of a Machine. $1 is the machine's directory. The machine ends when standard input is closed.
set -eu
cd "$1"
mkdir -p etc/warder
for name in alternatives group hosts ld.so.cache nsswitch.conf passwd; do
	if [ -e "/etc/$name" ]; then cp -R "/etc/$name" etc; fi
done
mount --bind etc /etc
mount -t tmpfs -o size=16g,mode=755 disk /var/lib
for path in /mnt /var/backups; do
	if [ -d $path ] && [[ $1 != $path/* ]]; then mount -t tmpfs -o mode=755 disk $path; fi
done
ip link set lo up
echo ready
cat >/dev/null # while bash waits, it also reaps the orphaned processes
exit
