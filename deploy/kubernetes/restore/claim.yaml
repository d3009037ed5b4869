# The volume of pod farthing-0, created early so that job.yaml can fill it. Keep it equal to the claim template in farthing.yaml.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data-farthing-0, labels: {app: farthing}}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 100Gi}}}
