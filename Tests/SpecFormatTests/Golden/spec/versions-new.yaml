apiVersion: slipway.dev/v1alpha1
kind: Cluster
metadata:
  name: demo
spec:
  cloud: {provider: local}
  kubernetesVersion: v1.38.1
