# Workers need no Service: they join through the directors, and callers get their addresses from the cluster.
apiVersion: apps/v1
kind: Deployment
metadata: { name: orders-worker }
spec:
  replicas: 2
  strategy: { rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } }
  selector: { matchLabels: { app: orders-worker } }
  template:
    metadata: { labels: { app: orders-worker } }
    spec:
      terminationGracePeriodSeconds: 45
      securityContext:                 # 1654 is the user "app" of the .NET images
        runAsNonRoot: true
        runAsUser: 1654
        runAsGroup: 1654
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints:       # on different machines, where there are several
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: { matchLabels: { app: orders-worker } }
      containers:
        - name: worker
          image: orders-worker:1
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
          resources:                   # no CPU limit, because a throttled member answers probes late
            requests: { cpu: 250m, memory: 512Mi }
            limits: { memory: 512Mi }  # .NET's heap limit and RpcNet's memory budget follow from it
          ports:
            - { name: rpcnet, containerPort: 61000, protocol: UDP }
            - { name: rpcnet-tcp, containerPort: 61000, protocol: TCP }
            - { name: http, containerPort: 8080 }
          env:
            - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: RpcNet__Listen__Address, value: "[::]:61000" }     # IPv4 and IPv6
            - { name: RpcNet__Cluster__AdvertiseAddress, value: "$(POD_IP)" }
            - { name: RpcNet__Cluster__NodeId, value: "$(POD_NAME)" }
            - { name: RpcNet__Cluster__Seeds__0, value: "orders:61000" }
            - { name: RpcNet__Cluster__Tags__role, value: worker }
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
        - { name: tls, secret: { secretName: orders-tls } }
        - { name: trust, configMap: { name: orders-trust } }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: orders-worker }
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app: orders-worker } }
