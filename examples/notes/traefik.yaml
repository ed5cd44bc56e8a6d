# The tutorial's ingress controller, as a value for spec.helmReleases.
- name: traefik
  namespace: traefik
  repository: https://traefik.github.io/charts
  chart: traefik
  version: 41.3.0
  values:
    # One pod serves while the other one's machine is replaced.
    deployment: {replicas: 2}
    podDisruptionBudget: {enabled: true, maxUnavailable: 1}
    # A stopping pod keeps serving until no machine sends it requests.
    ports:
      web: {transport: {lifeCycle: {requestAcceptGraceTimeout: 5s}}}
      websecure: {transport: {lifeCycle: {requestAcceptGraceTimeout: 5s}}}
