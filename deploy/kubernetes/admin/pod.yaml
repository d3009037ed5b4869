# A temporary pod for CLI commands that must reach the nodes by their DNS names. It has the admin key and no CA key.
# See docs/operating/containers.md.
apiVersion: v1
kind: Pod
metadata: {name: farthing-admin}
spec:
  automountServiceAccountToken: false
  enableServiceLinks: false
  terminationGracePeriodSeconds: 1
  securityContext: {runAsNonRoot: true, runAsUser: 10001, runAsGroup: 10001, fsGroup: 10001, seccompProfile: {type: RuntimeDefault}}
  containers:
    - name: admin
      image: farthing
      command: [sleep, infinity]
      env:
        - {name: FARTHING_ENDPOINTS, value: "farthing-0.farthing:4001,farthing-1.farthing:4001,farthing-2.farthing:4001"}
        - {name: FARTHING_IDENTITY, value: /identity}
        - {name: FARTHING_DIR, value: /data}
      securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
      volumeMounts: [{name: identity, mountPath: /identity, readOnly: true}, {name: scratch, mountPath: /data}]
  volumes:
    - {name: identity, secret: {secretName: farthing-admin}}
    - {name: scratch, emptyDir: {}}
