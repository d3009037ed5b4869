# Set the image, and list the services that you run. `rollout` applies this file. See docs/operating/containers.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
images:
  - {name: farthing, newName: example.com/farthing, newTag: VERSION}
resources:
  - farthing.yaml
  # - services/backup.yaml
  # - services/edge.yaml
  # - services/gateway.yaml
  # - services/payouts.yaml
  # - services/sink.yaml
  # - services/treasury.yaml
