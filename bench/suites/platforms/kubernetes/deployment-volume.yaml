# An only voter, whose state directory lies on a volume. It keeps the default strategy of a
# Deployment, which starts the new pod first.
apiVersion: v1
kind: Service
metadata: { name: volume }
spec:
  clusterIP: None
  selector: { app: volume }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: volume }
spec:
  replicas: 1
  selector: { matchLabels: { app: volume } }
  template:
    metadata: { labels: { app: volume } }
    spec:
      containers:
        - name: app
          image: bellwether
          env:
            - { name: BELLWETHER_NAME, value: app }
            - { name: BELLWETHER_VOTERS, value: app }
            - { name: BELLWETHER_STATE_DIR, value: /data/state }
            - { name: BELLWETHER_BIND, value: '127.0.0.1:7946' } # so it needs no key
            - { name: BELLWETHER_HTTP, value: '0.0.0.0:7947' }
          readinessProbe:
            httpGet: { path: /live, port: 7947 }
          volumeMounts:
            - { name: data, mountPath: /data }
      volumes:
        - { name: data, hostPath: { path: /srv/volume } }
