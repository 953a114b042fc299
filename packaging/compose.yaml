# Three members on one host, without TLS or authentication. Clients connect to 127.0.0.1:2379, :22379 and :32379.
# Load the image first: docker load --input cetera-@VERSION@-linux-ARCH-image.tar
name: cetera

x-member: &member
  image: ${CETERA_IMAGE:-localhost/cetera:@VERSION@}
  restart: unless-stopped
  read_only: true
  cap_drop: [ALL]
  tmpfs: [/tmp]
  mem_limit: 1g
  healthcheck:
    test: [CMD, etcdctl, endpoint, health]
    interval: 15s
    timeout: 10s
    start_period: 30s

x-environment: &environment
  ETCD_AUTOPILOT: "true"
  ETCD_DATA_DIR: /var/lib/etcd/data
  ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
  ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
  ETCD_INITIAL_CLUSTER: s1=http://s1:2380,s2=http://s2:2380,s3=http://s3:2380

services:
  s1:
    <<: *member
    environment:
      <<: *environment
      ETCD_NAME: s1
      ETCD_ADVERTISE_CLIENT_URLS: http://s1:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://s1:2380
    ports: ["127.0.0.1:2379:2379"]
    volumes: ["s1:/var/lib/etcd"]
  s2:
    <<: *member
    environment:
      <<: *environment
      ETCD_NAME: s2
      ETCD_ADVERTISE_CLIENT_URLS: http://s2:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://s2:2380
    ports: ["127.0.0.1:22379:2379"]
    volumes: ["s2:/var/lib/etcd"]
  s3:
    <<: *member
    environment:
      <<: *environment
      ETCD_NAME: s3
      ETCD_ADVERTISE_CLIENT_URLS: http://s3:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://s3:2380
    ports: ["127.0.0.1:32379:2379"]
    volumes: ["s3:/var/lib/etcd"]

volumes:
  s1:
  s2:
  s3:
