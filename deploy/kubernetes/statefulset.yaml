apiVersion: apps/v1
kind: StatefulSet
metadata: { name: orders }
spec:
  serviceName: orders
  replicas: 3
  selector: { matchLabels: { app: orders } }
  template:
    metadata: { labels: { app: orders } }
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
          labelSelector: { matchLabels: { app: orders } }
      containers:
        - name: orders
          image: orders:1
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
