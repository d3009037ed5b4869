# List this file in kustomization.yaml, and create the Secret farthing-payouts as in docs/operating/containers.md.
# The Secret farthing-rails holds rails.toml and the files that it names.
apiVersion: v1
kind: Service
metadata: {name: farthing-payouts, labels: {app: farthing-payouts}}
spec:
  clusterIP: None
  # Prometheus must also reach a pod that is not ready.
  publishNotReadyAddresses: true
  selector: {app: farthing-payouts}
  ports: [{name: metrics, port: 9400}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: farthing-payouts, labels: {app: farthing-payouts}}
spec:
  replicas: 2
  # Workers of different versions must not run together.
  strategy: {type: Recreate}
  selector: {matchLabels: {app: farthing-payouts}}
  template:
    metadata: {labels: {app: farthing-payouts}}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      securityContext: {runAsNonRoot: true, runAsUser: 10001, runAsGroup: 10001, fsGroup: 10001, fsGroupChangePolicy: OnRootMismatch, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: payouts
          image: farthing
          command: [farthing, payout, run, --rails=/config/rails.toml]
          args: ["--metrics=0.0.0.0:9400", --metrics-public, --log-format=json]
          env:
            - {name: FARTHING_ENDPOINTS, value: "farthing-0.farthing:4001,farthing-1.farthing:4001,farthing-2.farthing:4001"}
            - {name: FARTHING_IDENTITY, value: /identity}
            - {name: FARTHING_STATE_DIR, value: /data}
          envFrom: [{secretRef: {name: farthing-payouts-env, optional: true}}]
          ports: [{name: metrics, containerPort: 9400}]
          startupProbe: {httpGet: {path: /healthz, port: 9400}, periodSeconds: 2, failureThreshold: 900}
          livenessProbe: {httpGet: {path: /healthz, port: 9400}, timeoutSeconds: 5, failureThreshold: 6}
          readinessProbe: {httpGet: {path: /readyz, port: 9400}, periodSeconds: 5}
          resources: {requests: {cpu: 250m, memory: 256Mi}, limits: {memory: 2Gi}}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: identity, mountPath: /identity, readOnly: true}
            - {name: rails, mountPath: /config, readOnly: true}
            - {name: state, mountPath: /data}
      volumes:
        - {name: state, emptyDir: {}}
        - {name: identity, secret: {secretName: farthing-payouts}}
        - {name: rails, secret: {secretName: farthing-rails}}
