# Three nodes with TLS, for Kubernetes 1.31 or newer. Set the image, and create the secret first:
#
#   hosts() { for name in stormglass-client stormglass-$1.stormglass; do echo $name $name.NAMESPACE{,.svc,.svc.cluster.local}; done | xargs | tr ' ' ,; }
#   stormglass cert init $(for i in 1 2 3; do echo n$i=$(hosts $i); done)
#   (umask 077; openssl rand -hex 32 > certs/dynamodb.key)    # only once: a new one invalidates all access keys
#   kubectl create secret generic stormglass-certs --from-file=certs/ca.crt --from-file=certs/dynamodb.key \
#       $(for n in $(ls certs | grep '^n[0-9]'); do echo --from-file=$n.crt=certs/$n/tls.crt --from-file=$n.key=certs/$n/tls.key; done) \
#       --dry-run=client -o yaml | kubectl apply -f -
#
# ../docs/deployment.md has the steps for a restart and for another node.
apiVersion: v1
kind: ConfigMap
metadata: { name: stormglass }
data:
  node.yaml: |
    data: /var/lib/stormglass/data
    listen: 0.0.0.0:7101
    # The initial members. A pod that is not among them waits for `stormglass cluster add`.
    nodes:
      n1: stormglass-1.stormglass:7101
      n2: stormglass-2.stormglass:7101
      n3: stormglass-3.stormglass:7101
    http: 0.0.0.0:8101
    dynamodb: 0.0.0.0:8000
    dynamodb_key: /certs/dynamodb.key
    memory_bytes: 1GiB
    json: true
---
# Nodes must find each other before they are ready.
apiVersion: v1
kind: Service
metadata: { name: stormglass }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: stormglass }
  ports: [{ name: node, port: 7101 }, { name: https, port: 8101 }, { name: dynamodb, port: 8000 }]
---
apiVersion: v1
kind: Service
metadata: { name: stormglass-client }
spec:
  selector: { app.kubernetes.io/name: stormglass }
  ports: [{ name: node, port: 7101 }, { name: https, port: 8101 }, { name: dynamodb, port: 8000 }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: stormglass }
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app.kubernetes.io/name: stormglass } }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: stormglass }
spec:
  serviceName: stormglass
  replicas: 3
  ordinals: { start: 1 }
  # No node is ready until a majority runs, so pods cannot start one after the other.
  podManagementPolicy: Parallel
  # With that policy, a rolling update may delete a pod while another is not ready.
  updateStrategy: { type: OnDelete }
  minReadySeconds: 10
  selector: { matchLabels: { app.kubernetes.io/name: stormglass } }
  template:
    metadata: { labels: { app.kubernetes.io/name: stormglass } }
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: { matchLabels: { app.kubernetes.io/name: stormglass } }
      containers:
        - name: stormglass
          image: stormglass
          args: [serve, --config, /etc/stormglass/node.yaml]
          env:
            - name: INDEX
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']" } }
            - { name: STORMGLASS_SERVE_NODE, value: "n$(INDEX)" }
            - { name: STORMGLASS_SERVE_SECURITY_CA, value: /certs/ca.crt }
            - { name: STORMGLASS_SERVE_SECURITY_CERTIFICATE, value: "/certs/n$(INDEX).crt" }
            - { name: STORMGLASS_SERVE_SECURITY_KEY, value: "/certs/n$(INDEX).key" }
          ports: [{ name: node, containerPort: 7101 }, { name: https, containerPort: 8101 }, { name: dynamodb, containerPort: 8000 }]
          # Recovery may take long. A node without a quorum is not ready, but restarting it would not help.
          startupProbe: { httpGet: { path: /health, port: https, scheme: HTTPS }, periodSeconds: 5, failureThreshold: 360 }
          livenessProbe: { httpGet: { path: /health, port: https, scheme: HTTPS }, timeoutSeconds: 5, failureThreshold: 6 }
          readinessProbe: { httpGet: { path: /ready, port: dynamodb, scheme: HTTPS }, periodSeconds: 5, timeoutSeconds: 4 }
          # Gives the service time to stop routing to the pod.
          lifecycle: { preStop: { sleep: { seconds: 5 } } }
          resources: { requests: { cpu: "1", memory: 2Gi }, limits: { memory: 2Gi } }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/stormglass }
            - { name: config, mountPath: /etc/stormglass, readOnly: true }
            - { name: certs, mountPath: /certs, readOnly: true }
      volumes:
        - { name: config, configMap: { name: stormglass } }
        - { name: certs, secret: { secretName: stormglass-certs, defaultMode: 288 } }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 20Gi } }
