#!/bin/sh
# Boots systemd in a copy-on-write view of a Debian root. It must be process 1 of new user, mount, PID, network and
# cgroup namespaces. All writes go to memory, and the host's files are unreachable afterwards.
#
#	boot.sh DEBIAN_ROOT EMPTY_DIRECTORY NEW_PACKAGE RELEASED_PACKAGE PACKAGE_0.0.0
set -eu
[ $$ = 1 ] || { echo "$0 must run in its own namespaces" >&2 && exit 1; }

mount --make-rprivate /
mount -t tmpfs tmpfs "$2"
cd "$2"
mkdir upper work root
mount -t overlay overlay -o "userxattr,lowerdir=$1,upperdir=upper,workdir=work" root
cd root

touch new.deb released.deb 0.0.0.deb
mount -o bind,ro "$3" new.deb
mount -o bind,ro "$4" released.deb
mount -o bind,ro "$5" 0.0.0.deb
mount -t proc proc proc
mount -o bind,ro proc/sys proc/sys
mount -t sysfs -o ro sysfs sys
mount -t cgroup2 cgroup2 sys/fs/cgroup
mount -t tmpfs -o mode=755 tmpfs dev
for device in null zero random urandom; do
	touch dev/$device
	mount --bind /dev/$device dev/$device
done

# Start only the units that a test enables.
mkdir -p etc/systemd/system/service.d
rm -r usr/lib/systemd/system/*.wants usr/lib/systemd/system-generators
echo 0123456789abcdef0123456789abcdef >etc/machine-id
echo '127.0.0.1 localhost' >etc/hosts
printf '[Service]\nStandardOutput=append:/var/log/services\n' >etc/systemd/system/service.d/log.conf

mkdir host
pivot_root . host
umount --lazy /host
exec env -i container=test /usr/lib/systemd/systemd --unit=multi-user.target --log-target=null
