# List this file in kustomization.yaml, and create the Secret farthing-edge as in docs/operating/containers.md.
# Never raise `replicas`: each edge needs its own name, certificate and volume.
apiVersion: v1
kind: Service
metadata: {name: farthing-edge, labels: {app: farthing-edge}}
spec:
  clusterIP: None
  # Prometheus must also reach a pod that is not ready.
  publishNotReadyAddresses: true
  selector: {app: farthing-edge}
  ports: [{name: api, port: 4001}, {name: metrics, port: 9400}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: farthing-edge, labels: {app: farthing-edge}}
spec:
  serviceName: farthing-edge
  replicas: 1
  # The default policy never replaces an unready pod. With either, the old pod stops before the new one starts.
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: farthing-edge}}
  template:
    metadata: {labels: {app: farthing-edge}}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      securityContext: {runAsNonRoot: true, runAsUser: 10001, runAsGroup: 10001, fsGroup: 10001, fsGroupChangePolicy: OnRootMismatch, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: edge
          image: farthing
          command: [farthing-edge, --dir=/data/edge, "--address=0.0.0.0:4001"]
          args: ["--metrics=0.0.0.0:9400", --metrics-public, --log-format=json]
          env:
            - {name: FARTHING_EDGE_ENDPOINTS, value: "farthing-0.farthing:4001,farthing-1.farthing:4001,farthing-2.farthing:4001"}
            - {name: FARTHING_EDGE_CERTIFICATES, value: /identity}
          envFrom: [{secretRef: {name: farthing-edge-env, optional: true}}]
          ports: [{name: metrics, containerPort: 9400}]
          startupProbe: {httpGet: {path: /healthz, port: 9400}, periodSeconds: 2, failureThreshold: 900}
          livenessProbe: {httpGet: {path: /healthz, port: 9400}, timeoutSeconds: 5, failureThreshold: 6}
          readinessProbe: {httpGet: {path: /readyz, port: 9400}, periodSeconds: 5}
          resources: {requests: {cpu: 250m, memory: 256Mi}, limits: {memory: 2Gi}}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: identity, mountPath: /identity, readOnly: true}
            - {name: data, mountPath: /data}
      volumes:
        - {name: identity, secret: {secretName: farthing-edge}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Gi}}}
