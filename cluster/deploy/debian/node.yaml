# One node on loopback, without TLS. For a cluster, see /usr/share/doc/stormglass/deployment.md.
node: n1
data: /var/lib/stormglass/data
nodes:
  n1: 127.0.0.1:7101
http: 127.0.0.1:8101
