# Three nodes on three machines. Create the Secret farthing-node-keys before you apply kustomization.yaml.
# A new cluster then waits for `farthing-node init`. See docs/operating/containers.md.
apiVersion: v1
kind: Service
metadata: {name: farthing, labels: {app: farthing}}
spec:
  clusterIP: None
  # The nodes must find each other before they are ready.
  publishNotReadyAddresses: true
  selector: {app: farthing}
  ports:
    - {name: clients, port: 4001}
    - {name: peers, port: 4002}
    - {name: metrics, port: 4003}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: farthing, labels: {app: farthing}}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: farthing}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: farthing, labels: {app: farthing}}
spec:
  serviceName: farthing
  replicas: 3
  # No node is ready without a quorum, so a pod must start without waiting for another.
  podManagementPolicy: Parallel
  # A rolling update ignores the disruption budget, and deletes a healthy pod while another is down. The `rollout` script replaces the pods.
  # The null removes the default that an existing StatefulSet has stored.
  updateStrategy: {type: OnDelete, rollingUpdate: null}
  # How long every pod must have been ready before `rollout` stops the next one.
  minReadySeconds: 30
  selector: {matchLabels: {app: farthing}}
  template:
    metadata:
      labels: {app: farthing}
      annotations: {kubectl.kubernetes.io/default-container: node}
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 30
      securityContext: {runAsNonRoot: true, runAsUser: 10001, runAsGroup: 10001, fsGroup: 10001, fsGroupChangePolicy: OnRootMismatch, seccompProfile: {type: RuntimeDefault}}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: farthing}}}
      # DoNotSchedule would strand pods whose volumes already share a zone, or whose machines have no zone label.
      topologySpreadConstraints:
        - {topologyKey: topology.kubernetes.io/zone, maxSkew: 1, whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {app: farthing}}}
      initContainers:
        - name: certificates
          image: farthing
          command: [/opt/farthing/pod-keys, install]
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: secret, mountPath: /secret, readOnly: true}, {name: certs, mountPath: /certs}]
      containers:
        - name: node
          image: farthing
          command: [/opt/farthing/node]
          env:
            # The certificate determines the cluster id and the node id.
            - {name: FARTHING_NODE_CERTIFICATES, value: /certs/node}
            # The pods named here start without their node, for offline commands.
            - {name: MAINTENANCE_PODS, valueFrom: {configMapKeyRef: {name: farthing-maintenance, key: pods, optional: true}}}
            - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            # Change cluster.local if your cluster has another DNS domain.
            - {name: DOMAIN, value: farthing.$(NAMESPACE).svc.cluster.local}
            - {name: FARTHING_NODE_DIR, value: /data/node}
            # Listen addresses. Use [::] instead of 0.0.0.0 if pods have IPv6 addresses.
            - {name: FARTHING_NODE_CLIENT_ADDRESS, value: "0.0.0.0:4001"}
            - {name: FARTHING_NODE_PEER_ADDRESS, value: "0.0.0.0:4002"}
            # Metrics and probes, without TLS.
            - {name: FARTHING_NODE_ADMIN_ADDRESS, value: "0.0.0.0:4003"}
            - {name: FARTHING_NODE_METRICS_PUBLIC, value: "true"}
            # Advertised addresses of the initial members. Do not edit this list when you replace a node.
            - name: FARTHING_NODE_MEMBERS
              value: "1=farthing-0.$(DOMAIN):4001,farthing-0.$(DOMAIN):4002;\
                2=farthing-1.$(DOMAIN):4001,farthing-1.$(DOMAIN):4002;\
                3=farthing-2.$(DOMAIN):4001,farthing-2.$(DOMAIN):4002"
          ports: [{name: clients, containerPort: 4001}, {name: peers, containerPort: 4002}, {name: metrics, containerPort: 4003}]
          readinessProbe: {httpGet: {path: "/readyz?voter", port: 4003}, periodSeconds: 5, timeoutSeconds: 2}
          resources: {requests: {cpu: "1", memory: 2Gi}, limits: {memory: 4Gi}}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: data, mountPath: /data}, {name: certs, mountPath: /certs, readOnly: true}]
        # Passes renewals and revocations on to the running node. It mounts the whole Secret, because a subPath mount gets no updates.
        - name: keys
          image: farthing
          command: [/opt/farthing/pod-keys, watch]
          resources: {requests: {cpu: 10m, memory: 16Mi}, limits: {memory: 64Mi}}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: secret, mountPath: /secret, readOnly: true}, {name: certs, mountPath: /certs}]
      volumes:
        - {name: secret, secret: {secretName: farthing-node-keys}}
        - {name: certs, emptyDir: {medium: Memory}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 100Gi}}}
