#!/bin/bash
# Sets up the guest as n1, with the job under the names that the guides use. The other voters are
# network namespaces that run /root/peer: n2 competes for the job, and n3 is a witness.
set -e
for n in 1 2 3; do grep -q n$n /etc/hosts || echo "10.0.0.$n n$n" >>/etc/hosts; done
for name in mail-worker worker; do
  printf '#!/bin/sh\nexec /usr/local/bin/job.sh "$BELLWETHER_NODE"\n' >/usr/local/bin/$name
  chmod +x /usr/local/bin/$name
done

cat >/root/lan.sh <<'END'
ip link add lan up type bridge
ip address add 10.0.0.1/24 dev lan
for n in 2 3; do
  ip netns add n$n
  ip link add n$n up master lan type veth peer name eth0 netns n$n
  ip -n n$n address add 10.0.0.$n/24 dev eth0
  ip -n n$n link set eth0 up
  ip -n n$n link set lo up
done
END
# The agent's unit does not wait for this, just as it would not wait for DHCP.
cat >/etc/systemd/system/lan.service <<'END'
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=sh -e /root/lan.sh
END

peer() {
  cat >"/etc/systemd/system/$1.service" <<END
[Unit]
Requires=lan.service
After=lan.service
[Service]
NetworkNamespacePath=/run/netns/$1
TemporaryFileSystem=/run /tmp
Environment=BELLWETHER_NAME=$1 BELLWETHER_MACHINE=$1 BELLWETHER_STATE_DIR=/root/state/$1
Environment=BELLWETHER_KEY_FILE=/root/cluster.key
EnvironmentFile=/root/agent.env
ExecStart=/root/peer $2
KillMode=mixed
SuccessExitStatus=143
[Install]
WantedBy=multi-user.target
END
}
peer n2 'exec --election mail -- /usr/local/bin/mail-worker'
peer n3 'agent --role witness'
systemctl enable n2 n3
systemctl start lan
