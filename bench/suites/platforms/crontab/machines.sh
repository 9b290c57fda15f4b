#!/bin/bash
# Boots the machines n1, n2 and n3: containers with their own systemd, which can reboot one at a
# time. They share the guest's kernel, and the folder /srv/seen.
set -e
install -d -m 777 /srv/seen
ip link add lan up type bridge
cat >/etc/systemd/system/machine@.service <<'END'
[Service]
Type=notify
ExecStart=systemd-nspawn --quiet --keep-unit --boot --directory /var/lib/machines/%i \
  --network-namespace-path /run/netns/%i --bind /srv/seen --link-journal no --resolv-conf off
Delegate=yes
KillMode=mixed
# That is how a container reboots.
RestartForceExitStatus=133
SuccessExitStatus=133
END

for n in 1 2 3; do
  ip netns add n$n
  ip link add n$n up master lan type veth peer name eth0 netns n$n
  ip -n n$n address add 10.0.0.$n/24 dev eth0
  ip -n n$n link set eth0 up
  ip -n n$n link set lo up

  root=/var/lib/machines/n$n
  mkdir -p $root/{root,home,tmp,srv,var/{lib,log/journal,cache/apt/archives/partial,tmp}}
  cp -al /usr /bin /sbin /lib /lib64 $root
  cp -a /etc $root
  cp -a /var/lib/{dpkg,apt} $root/var/lib
  cp -a /var/spool $root/var
  cp -l /root/new/*.deb $root/root
  cp /root/{cluster.key,agent.env} $root/root
  rm $root/etc/systemd/system/*.wants/serve@*
  echo n$n >$root/etc/hostname
  systemd-id128 new >$root/etc/machine-id
  for m in 1 2 3; do echo "10.0.0.$m n$m"; done >>$root/etc/hosts
  printf '#!/bin/sh\ncat >> /srv/seen/mail\n' >$root/usr/sbin/sendmail
  cat >$root/usr/local/bin/note <<'END'
#!/bin/sh
echo "$1 $BELLWETHER_DUE $(cat /etc/hostname)" >> /srv/seen/runs
END
  chmod +x $root/usr/sbin/sendmail $root/usr/local/bin/note
  systemctl start machine@n$n
done
