# Directors, workers and a web front end. docs/operate/kubernetes.md explains it.
# Use "kubectl apply --server-side". A client-side apply damages a port that has both UDP and TCP when it changes.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../kubernetes                      # its StatefulSet runs the directors, and its headless Service is the seed
  - workers.yaml
  - web.yaml
images:
  - { name: orders, newName: orders-director }
