# The cluster of `make demo`.
apiVersion: slipway.dev/v1alpha1
kind: Cluster
metadata:
  name: demo
spec:
  cloud: {provider: local}
  controlPlane: {count: 3, zones: [local-a, local-b, local-c]}
  pools:
    - {name: nodes, count: 2, zones: [local-a, local-b], instanceType: local.small}
  network: {egress: false}
  addons: [{name: dns}]
