# List this file in kustomization.yaml, and create the Secret farthing-gateway as in docs/operating/containers.md.
# It serves plain HTTP, so put it behind an ingress that terminates TLS.
apiVersion: v1
kind: Service
metadata: {name: farthing-gateway, labels: {app: farthing-gateway}}
spec:
  selector: {app: farthing-gateway}
  ports: [{name: api, port: 8080}, {name: metrics, port: 9400}]
---
apiVersion: v1
kind: Service
metadata: {name: farthing-gateway-metrics}
spec:
  clusterIP: None
  # Prometheus must also reach a pod that is not ready.
  publishNotReadyAddresses: true
  selector: {app: farthing-gateway}
  ports: [{name: metrics, port: 9400}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: farthing-gateway, labels: {app: farthing-gateway}}
spec:
  replicas: 2
  selector: {matchLabels: {app: farthing-gateway}}
  template:
    metadata: {labels: {app: farthing-gateway}}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      securityContext: {runAsNonRoot: true, runAsUser: 10001, runAsGroup: 10001, fsGroup: 10001, fsGroupChangePolicy: OnRootMismatch, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: gateway
          image: farthing
          command: [farthing, gateway, "--listen=0.0.0.0:8080", --allow-plaintext, --access-log]
          args: ["--metrics=0.0.0.0:9400", --metrics-public, --log-format=json]
          env:
            - {name: FARTHING_ENDPOINTS, value: "farthing-0.farthing:4001,farthing-1.farthing:4001,farthing-2.farthing:4001"}
            - {name: FARTHING_IDENTITY, value: /identity}
            - {name: FARTHING_STATE_DIR, value: /data}
          envFrom: [{secretRef: {name: farthing-gateway-env, optional: true}}]
          ports: [{name: metrics, containerPort: 9400}]
          startupProbe: {httpGet: {path: /healthz, port: 9400}, periodSeconds: 2, failureThreshold: 900}
          livenessProbe: {httpGet: {path: /healthz, port: 9400}, timeoutSeconds: 5, failureThreshold: 6}
          readinessProbe: {httpGet: {path: /readyz, port: 9400}, periodSeconds: 5}
          # Lets the load balancer remove the pod before it stops accepting connections.
          lifecycle: {preStop: {exec: {command: [sleep, "5"]}}}
          resources: {requests: {cpu: 250m, memory: 256Mi}, limits: {memory: 2Gi}}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: identity, mountPath: /identity, readOnly: true}
            - {name: data, mountPath: /data}
      volumes:
        - {name: identity, secret: {secretName: farthing-gateway}}
        # The history position outlives a container, but not its pod.
        - {name: data, emptyDir: {}}
