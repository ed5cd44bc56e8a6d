apiVersion: slipway.dev/v1alpha1
kind: Cluster
metadata: {name: demo}
spec:
  cloud: {provider: local}
  manifests:
    - name: dns
      content: "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}"
    - name: shop
      content: |
        apiVersion: v1
        kind: Namespace
        metadata: {name: shop}
        ---
        kind: ConfigMap
        metadata: {name: a}
    - name: shop
      content: |
        apiVersion: v1
        kind: Secret
        metadata: {name: door, namespace: shop}
        stringData: {password: hunter2}
    - name: twice
      content: |
        {apiVersion: v1, kind: Namespace, metadata: {name: a}}
        ---
        {apiVersion: v1, kind: Namespace, metadata: {name: a, labels: {tier: db}}}
    - name: broken
      content: "{"
    - name: here
      files: [shop.yaml]
    - name: both
      files: [shop.yaml]
      content: "{}"
    - name: empty
