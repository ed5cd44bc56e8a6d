apiVersion: slipway.dev/v1alpha1
kind: Cluster
metadata: {name: demo}
spec:
  cloud: {provider: local}
  access:
    people:
      - {name: ana@example.com, role: edit}
      - {name: "system:admin"}
      - {name: auth0|5f7c8ec7}
      - {name: "ana_example.com#EXT#@example.com"}
      - {name: o'brien@example.com}
      - {name: ana@example.com, role: viewer}
      - {role: admin}
      - {name: ben, role: edit, namespaces: []}
      - {name: eve, role: edit, namespaces: [shop, Shop, shop, kube-system]}
