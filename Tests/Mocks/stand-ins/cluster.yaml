# The add-ons whose images the tests use. `make assets` downloads no others.
apiVersion: slipway.dev/v1alpha1
kind: Cluster
metadata: {name: tests}
spec:
  cloud: {provider: local}
  controlPlane: {zones: [local-a]}
  pools: [{name: nodes, count: 1, instanceType: local.small}]
  addons: [{name: dns}, {name: storage}]
