# Restores a backup into the volume of farthing-0, before the StatefulSet exists. See docs/operating/containers.md.
# Set both `image` fields and `args`. For a bucket, remove the volume `backup` and its mount.
apiVersion: batch/v1
kind: Job
metadata: {name: farthing-restore}
spec:
  backoffLimit: 2
  template:
    spec:
      # Selects the keys of node 1.
      hostname: farthing-0
      restartPolicy: Never
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext: {runAsNonRoot: true, runAsUser: 10001, runAsGroup: 10001, fsGroup: 10001, fsGroupChangePolicy: OnRootMismatch, seccompProfile: {type: RuntimeDefault}}
      initContainers:
        - name: certificates
          image: farthing
          command: [/opt/farthing/pod-keys, install]
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: secret, mountPath: /secret, readOnly: true}, {name: certs, mountPath: /certs}]
      containers:
        - name: restore
          image: farthing
          command: [farthing, backup, restore, --into-node]
          # The backup's directory or URL, then optionally --until-time=TIME or --until-sequence=SEQUENCE.
          args: [/backup/backups]
          # These must match farthing.yaml.
          env:
            - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: DOMAIN, value: farthing.$(NAMESPACE).svc.cluster.local}
            - {name: FARTHING_NODE_CERTIFICATES, value: /certs/node}
            - {name: FARTHING_NODE_DIR, value: /data/node}
            - {name: FARTHING_NODE_CLIENT_ADDRESS, value: "0.0.0.0:4001"}
            - {name: FARTHING_NODE_PEER_ADDRESS, value: "0.0.0.0:4002"}
            - name: FARTHING_NODE_MEMBERS
              value: "1=farthing-0.$(DOMAIN):4001,farthing-0.$(DOMAIN):4002;\
                2=farthing-1.$(DOMAIN):4001,farthing-1.$(DOMAIN):4002;\
                3=farthing-2.$(DOMAIN):4001,farthing-2.$(DOMAIN):4002"
          envFrom: [{secretRef: {name: farthing-backup-env, optional: true}}]
          resources: {requests: {cpu: "1", memory: 2Gi}, limits: {memory: 4Gi}}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: certs, mountPath: /certs, readOnly: true}
            - {name: backup, mountPath: /backup, readOnly: true}
      volumes:
        - {name: secret, secret: {secretName: farthing-node-keys}}
        - {name: certs, emptyDir: {medium: Memory}}
        - {name: data, persistentVolumeClaim: {claimName: data-farthing-0}}
        - {name: backup, persistentVolumeClaim: {claimName: data-farthing-backup-0}}
