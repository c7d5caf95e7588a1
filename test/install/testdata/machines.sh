#!/usr/bin/env bash
# Creates the guide's machines, with their packages installed. It must run as root in new mount, network and PID
# namespaces, which become the workstation. Each other machine has its own network, host name, /etc, /run and /var/lib.
# $STOCKD and $CADDY name the programs.
set -euo pipefail
if [ "$PPID" != 1 ] || [ -z "${IN_NAMESPACES-}" ]; then
	echo "Run this through make test-install, which provides the namespaces." >&2
	exit 1
fi
here=$(cd "$(dirname "$0")" && pwd)
repo=$here/../../..

# overlay DIR SCRATCH makes changes to DIR private.
overlay() {
	mkdir -p "$2/upper" "$2/work"
	mount -t overlay overlay -o "lowerdir=$1,upperdir=$2/upper,workdir=$2/work" "$1"
}

mount --make-rprivate /
mount -t proc proc /proc
mount -t tmpfs -o mode=755 tmpfs /run
mount -t tmpfs -o mode=755 tmpfs /usr/local/bin
mount -t tmpfs tmpfs /usr/share/doc
install -d -m 1777 /run/logs
install "$STOCKD" /usr/local/bin/stockd
install "$CADDY" /usr/local/bin/ticketrush-caddy
install "$here/ssh" "$here/systemctl" /usr/local/bin
install -D -m 644 "$repo/charts/arena.json" /usr/share/doc/ticketrush/charts/arena.json

# The files of /etc that all machines share. Each gets a copy.
overlay /etc /run/etc
rm -rf /etc/hosts /etc/resolv.conf /etc/ticketrush /etc/postgresql
echo 'nameserver 127.0.0.1' >/etc/resolv.conf
printf '%s\n' '127.0.0.1 localhost' '10.0.0.21 tickets.internal' 10.0.0.1{1,2,3}' nodes.internal' >/etc/hosts
install -D -m 644 -t /etc/ticketrush "$repo"/deploy/etc/{stockd.toml,Caddyfile}
install -D -m 644 -t /etc/systemd/system "$repo"/deploy/{stockd,ticketrush-caddy}.service

ip link set lo up
ip link add lan up type bridge
ip address add 10.0.0.2/24 dev lan

for machine in db:10 n1:11 n2:12 n3:13 edge:21; do
	name=${machine%:*} address=10.0.0.${machine#*:}
	dir=/run/machines/$address
	mkdir -p "$dir"
	mkfifo "$dir/ready"
	unshare --net --uts --mount sh -c "echo \$\$ >$dir/ready && exec sleep infinity" >/dev/null 2>&1 &
	cat "$dir/ready" >"$dir/pid"
	ip link add "$name" up master lan type veth peer name eth0 netns "$(cat "$dir/pid")"
	# shellcheck disable=SC2087 # the variables are those of this loop
	ssh "$address" bash -eu <<-END
		$(declare -f overlay)
		echo $name >/proc/sys/kernel/hostname
		ip link set lo up
		ip link set eth0 up
		ip address add $address/24 dev eth0
		# A second network, as a public interface would be. A node must not choose it.
		ip address add 198.51.100.${machine#*:}/24 dev eth0
		umount --lazy /etc
		cp -a /run/etc/upper $dir/
		overlay /etc $dir
		mount -t tmpfs -o mode=755 tmpfs /var/lib
		mkdir -p $dir/run/logs
		mount --bind /run/logs $dir/run/logs
		mount --rbind $dir/run /run
		for user in ticketrush ticketrush-caddy postgres; do
			getent passwd \$user >/dev/null || useradd --system --no-log-init --user-group \$user
		done
	END
done

# Postgres as Debian's package configures it: on localhost, with a self-signed certificate and peer authentication.
ssh 10.0.0.10 bash -eu <<'END'
install -d -o postgres /var/lib/postgresql /run/postgresql /etc/postgresql/15/main
cd /var/lib/postgresql
runuser -u postgres -- sh -e <<'POSTGRES'
initdb --no-sync --auth peer --encoding UTF8 --locale C.UTF-8 . >/dev/null
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=db -keyout server.key -out server.crt
chmod 600 server.key
echo 'local all all peer' >/etc/postgresql/15/main/pg_hba.conf
printf '%s\n' 'ssl = on' "hba_file = '/etc/postgresql/15/main/pg_hba.conf'" >>postgresql.conf
pg_ctl start --silent --pgdata /var/lib/postgresql --log /run/logs/postgres </dev/null
POSTGRES
END
