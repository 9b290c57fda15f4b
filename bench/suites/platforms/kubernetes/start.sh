#!/bin/bash
# Starts a cluster of one node in the guest. Each program is a unit, with its log in the journal.
set -eu
mkdir -p /root/.kube /root/logs /etc/cni/net.d
cd /root/.kube
start() { systemd-run --quiet --same-dir --unit "k8s-$1" --setenv GOGC=400 "$@"; }

ip link add node type bridge
ip address add 192.0.2.1/24 dev node
ip link set node up

cat >/etc/cni/net.d/pods.conflist <<END
{ "cniVersion": "0.4.0", "name": "pods", "plugins": [{
  "type": "bridge", "isDefaultGateway": true,
  "ipam": { "type": "host-local", "subnet": "10.244.0.0/24" } }] }
END
cat >containerd.toml <<END
version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/bellwether:pause"
cni = { bin_dir = "/usr/lib/cni", conf_dir = "/etc/cni/net.d" }
[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
runtime_type = "io.containerd.runc.v2"
options = { BinaryName = "crun" }
END
start containerd --config containerd.toml
start etcd --unsafe-no-fsync --heartbeat-interval 500 --election-timeout 2500

# RSA is slow under emulation.
openssl ecparam -name prime256v1 -genkey -noout -out key.pem
openssl req -x509 -key key.pem -subj /CN=api -addext subjectAltName=IP:127.0.0.1 -out cert.pem
token=$(openssl rand -hex 16)
echo "$token,admin,1,system:masters" >tokens.csv
cat >config <<END
apiVersion: v1
kind: Config
clusters:
  - name: guest
    cluster: { server: 'https://127.0.0.1:6443', certificate-authority: $PWD/cert.pem }
users: [{ name: admin, user: { token: '$token' } }]
contexts: [{ name: guest, context: { cluster: guest, user: admin } }]
current-context: guest
END
cat >curl <<END
silent
show-error
cacert = $PWD/cert.pem
oauth2-bearer = $token
END
start kube-apiserver --etcd-servers http://127.0.0.1:2379 --token-auth-file tokens.csv \
  --tls-cert-file cert.pem --tls-private-key-file key.pem --bind-address 127.0.0.1 \
  --advertise-address 192.0.2.1 --endpoint-reconciler-type none \
  --service-cluster-ip-range 10.96.0.0/24 --service-account-issuer guest \
  --service-account-key-file key.pem --service-account-signing-key-file key.pem \
  --disable-admission-plugins ServiceAccount,TaintNodesByCondition \
  --enable-priority-and-fairness=false --watch-cache=false
until curl --config curl --fail https://127.0.0.1:6443/readyz; do
  systemctl is-active --quiet k8s-kube-apiserver
  sleep 3
done

alone=(--kubeconfig config --leader-elect=false --secure-port 0)
start kube-controller-manager "${alone[@]}" \
  --controllers deployment,replicaset,statefulset,endpointslice,disruption,persistentvolume-binder,garbagecollector
start kube-scheduler "${alone[@]}"

cat >Corefile <<END
. {
  bind 192.0.2.1
  errors
  kubernetes cluster.local {
    kubeconfig $PWD/config guest
    ttl $DNS_CACHE_S
  }
  cache $DNS_CACHE_S
}
END
start coredns

cat >kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: { webhook: { enabled: false } }
authorization: { mode: AlwaysAllow }
enableServer: false
tlsCertFile: cert.pem
tlsPrivateKeyFile: key.pem
makeIPTablesUtilChains: false
clusterDNS: [192.0.2.1]
clusterDomain: cluster.local
END
start kubelet --config kubelet.yaml --kubeconfig config --node-ip 192.0.2.1 \
  --housekeeping-interval 1m

# The kubelet deletes a log with its container. A second link keeps it, to the last line.
cat >keep-logs.sh <<'END'
shopt -s nullglob
exec 3<> <(:)
while :; do
  for log in /var/log/containers/*.log; do
    [ -e "/root/logs/${log##*/}" ] || ln --logical "$log" /root/logs/
  done
  read -r -t 0.5 -u 3
done
END
start bash keep-logs.sh
touch started
