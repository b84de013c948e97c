# A director, two workers and a web front end on one machine. docs/operate/kubernetes.md explains it.
name: orders

x-container: &container
  user: "${CERTS_UID:-1654}"           # the owner of ./certs, because only the owner can read the keys
  restart: unless-stopped
  stop_grace_period: 45s               # the default, 10 s, is too short for a server that drains
  mem_limit: 512m                      # .NET's heap limit and RpcNet's memory budget follow from it

x-member: &member
  RpcNet__Listen__Address: 0.0.0.0:61000
  RpcNet__Cluster__Seeds: director-1:61000,worker-1:61000,worker-2:61000
  RpcNet__Certificates__Directory: /certs

services:
  director-1:
    <<: *container
    image: orders-director:1
    environment:
      <<: *member
      RpcNet__Cluster__AdvertiseAddress: director-1
    volumes: [./certs/director-1:/certs:ro]

  worker-1:
    <<: *container
    image: orders-worker:1
    environment:
      <<: *member
      RpcNet__Cluster__AdvertiseAddress: worker-1
      RpcNet__Cluster__Tags__role: worker
    volumes: [./certs/worker-1:/certs:ro]

  worker-2:
    <<: *container
    image: orders-worker:1
    environment:
      <<: *member
      RpcNet__Cluster__AdvertiseAddress: worker-2
      RpcNet__Cluster__Tags__role: worker
    volumes: [./certs/worker-2:/certs:ro]

  web:
    <<: *container
    image: orders-web:1
    environment:
      RpcNet__Clients__IOrders__Target: director:director-1:61000?role=worker
      RpcNet__Certificates__Directory: /certs
    volumes: [./certs/web:/certs:ro]
    ports: ["8080:8080"]
