# The front end isn't a member. Its certificate lacks the DNS name "orders", so it can call the cluster but can't join.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: { name: orders-web }
spec:
  secretName: orders-web-tls
  issuerRef: { name: orders-ca, kind: Issuer }
  commonName: orders-web
  dnsNames: [orders-web]
  usages: [digital signature, client auth]
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Always }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: orders-web }
spec:
  replicas: 2
  selector: { matchLabels: { app: orders-web } }
  template:
    metadata: { labels: { app: orders-web } }
    spec:
      terminationGracePeriodSeconds: 55    # the preStop pause counts toward it
      securityContext:                 # 1654 is the user "app" of the .NET images
        runAsNonRoot: true
        runAsUser: 1654
        runAsGroup: 1654
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: web
          image: orders-web:1
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
          resources:
            requests: { cpu: 250m, memory: 512Mi }
            limits: { memory: 512Mi }  # .NET's heap limit and RpcNet's memory budget follow from it
          lifecycle:                   # serves until the Service has stopped sending requests; needs Kubernetes 1.30
            preStop: { sleep: { seconds: 10 } }
          ports:
            - { name: http, containerPort: 8080 }
          env:
            - { name: RpcNet__Clients__IOrders__Target, value: "director:orders:61000?role=worker" }
            - { name: RpcNet__Certificates__Path, value: /tls/tls.crt }
            - { name: RpcNet__Certificates__KeyPath, value: /tls/tls.key }
            - { name: RpcNet__Certificates__TrustedCaPath, value: /trust/ca.crt }
            - { name: RpcNet__Certificates__Cluster__TargetHost, value: orders }
          startupProbe: { httpGet: { path: /healthz/live, port: http }, periodSeconds: 1, failureThreshold: 60 }
          livenessProbe: { httpGet: { path: /healthz/live, port: http } }
          readinessProbe: { httpGet: { path: /healthz/ready, port: http }, periodSeconds: 2 }
          volumeMounts:
            - { name: tls, mountPath: /tls, readOnly: true }
            - { name: trust, mountPath: /trust, readOnly: true }
      volumes:
        - { name: tls, secret: { secretName: orders-web-tls } }
        - { name: trust, configMap: { name: orders-trust } }
---
# For HTTP only. Calls between pods never pass a Service with a cluster IP.
apiVersion: v1
kind: Service
metadata: { name: orders-web }
spec:
  selector: { app: orders-web }
  ports:
    - { name: http, port: 80, targetPort: http }
