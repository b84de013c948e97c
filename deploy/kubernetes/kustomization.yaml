# A cluster of three members. docs/operate/kubernetes.md explains it.
# Use "kubectl apply --server-side". A client-side apply damages a port that has both UDP and TCP when it changes.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - certificate.yaml
  - service.yaml
  - statefulset.yaml
  - disruption-budget.yaml
