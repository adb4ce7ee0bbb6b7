# One node on loopback, with TLS. Use it as root, with STORMGLASS_CERTS=/etc/stormglass/ca/root.
# For a cluster, see /usr/share/doc/stormglass/deployment.md.
node: n1
data: /var/lib/stormglass/data
nodes:
  n1: 127.0.0.1:7101
http: 127.0.0.1:8101
security:
  certs: /etc/stormglass/certs
  audit_log: /var/log/stormglass/audit.jsonl
