# Prometheus alert rules for the keeper. Replace demo with your cluster's name.
#
# To scrape keepers on the control plane, set keeper.exposeMetrics in the spec and add this job to Prometheus:
#
#   - job_name: slipway-keeper
#     kubernetes_sd_configs: [{role: node, selectors: [{role: node, label: node-role.kubernetes.io/control-plane}]}]
#     relabel_configs:
#       - {source_labels: [__meta_kubernetes_node_address_InternalIP], target_label: __address__, replacement: "$1:9478"}
groups:
  - name: slipway-keeper
    rules:
      # This is 1 while anything is held or needs an operator, even during another repair, and while a control plane machine is down.
      - alert: KeeperNeedsAttention
        expr: slipway_keeper_needs_attention == 1
        for: 30m    # longer than your own commands take
      - alert: KeeperAbsent
        expr: absent(slipway_keeper_alive_timestamp_seconds{cluster="demo"} > time() - 180)
        for: 5m
      - alert: PoolShortOfNodes
        expr: slipway_keeper_pool_ready_machines < slipway_keeper_pool_desired_machines
        for: 30m
      # This metric exists only if a pool scales.
      - alert: AutoscalerSilent
        expr: time() - slipway_keeper_autoscaler_timestamp_seconds > 300
        for: 10m
