# Three nodes on Kubernetes: docs/operating/kubernetes.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization

resources:
  - statefulset.yaml
  - services.yaml
  - disruption-budget.yaml
  # For a backup, enable this line and the last four of this file.
  # - backup.yaml

# For encoders with WHIP:
# patches: [{ path: whip.yaml }]

# Weir has no published image. Push yours to a registry, and add its name as newName.
images:
  - name: weir
    newTag: latest

configMapGenerator:
  - name: weir
    envs: [weir.env]

# The image's command `secrets` creates these files.
secretGenerator:
  - name: weir
    files:
      - private/secrets/cluster-secret
      - private/secrets/accounts-key
      - private/secrets/ca.pem
      - private/secrets/weir-0.pem
      - private/secrets/weir-0.key
      - private/secrets/weir-1.pem
      - private/secrets/weir-1.key
      - private/secrets/weir-2.pem
      - private/secrets/weir-2.key
  # - name: weir-backup
  #   envs: [private/backup.env]
  # - name: weir-backup-key
  #   files: [private/backup.pub]
