# For `promtool test rules`: each alert is silent in a first hour that is just well, and fires in the second.
rule_files: [plugin.yaml]
tests:
  - interval: 1m
    input_series:
      - series: 'up{job="claviger-plugin",instance="a"}'
        values: '1x59 0x90'
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="ClavigerPluginDown",alertstate="firing"}[1h])
        eval_time: 59m
        exp_samples: []
      - expr: count(ALERTS{alertname="ClavigerPluginDown",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - series: 'process_start_time_seconds{job="claviger-plugin",instance="a"}'
        values: '1x50 2 3x7 4+1x90'
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="ClavigerPluginRestarting",alertstate="firing"}[1h])
        eval_time: 59m
        exp_samples: []
      - expr: count(ALERTS{alertname="ClavigerPluginRestarting",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - series: 'claviger_plugin_health{job="claviger-plugin",instance="a",socket="s",state="closed"}'
        values: '0x50 1 0x7 1x90'
      - series: 'claviger_plugin_health{job="claviger-plugin",instance="a",socket="s",state="ok"}'
        values: '1x50 0 1x7 0x90'
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="ClavigerPluginSocketClosed",alertstate="firing"}[1h])
        eval_time: 59m
        exp_samples: []
      - expr: count(ALERTS{alertname="ClavigerPluginSocketClosed",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - series: 'claviger_plugin_health{job="claviger-plugin",instance="a",socket="s",state="unusable"}'
        values: '0x59 1x90'
      - series: 'claviger_plugin_health{job="claviger-plugin",instance="a",socket="s",state="ok"}'
        values: '1x59 0x90'
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="ClavigerPluginKeyUnusable",alertstate="firing"}[1h])
        eval_time: 59m
        exp_samples: []
      - expr: count(ALERTS{alertname="ClavigerPluginKeyUnusable",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - series: 'claviger_plugin_health{job="claviger-plugin",instance="a",socket="s",state="troubled"}'
        values: '0x50 1 0x7 1x90'
      - series: 'claviger_plugin_health{job="claviger-plugin",instance="a",socket="s",state="ok"}'
        values: '1x50 0 1x7 0x90'
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="ClavigerPluginKeyUnchecked",alertstate="firing"}[1h])
        eval_time: 59m
        exp_samples: []
      - expr: count(ALERTS{alertname="ClavigerPluginKeyUnchecked",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - series: 'claviger_plugin_lost_versions_total{job="claviger-plugin",instance="a",socket="s"}'
        values: '0x59 1x90'
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="ClavigerPluginVersionLost",alertstate="firing"}[1h])
        eval_time: 59m
        exp_samples: []
      - expr: count(ALERTS{alertname="ClavigerPluginVersionLost",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - series: 'claviger_plugin_calls_total{job="claviger-plugin",instance="a",socket="s",method="Decrypt",result="unavailable"}'
        values: '0x59 0+1x90'
      - series: 'claviger_plugin_calls_total{job="claviger-plugin",instance="a",socket="s",method="Decrypt",result="ok"}'
        values: '0+1x150'
      - series: 'claviger_plugin_calls_total{job="claviger-plugin",instance="a",socket="s",method="Status",result="unavailable"}'
        values: '0+1x150'
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="ClavigerPluginCallsFailing",alertstate="firing"}[1h])
        eval_time: 59m
        exp_samples: []
      - expr: count(ALERTS{alertname="ClavigerPluginCallsFailing",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - series: 'claviger_plugin_calls_total{job="claviger-plugin",instance="a",socket="s",method="Status",result="ok"}'
        values: '0+1x59 59x90'
      - series: 'claviger_plugin_calls_total{job="claviger-plugin",instance="a",socket="s",method="Status",result="denied"}'
        values: '0+1x150'
      - series: 'claviger_plugin_calls_total{job="claviger-plugin",instance="a",socket="s",method="Status",result="unavailable"}'
        values: '0x150'
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="ClavigerPluginNotCalled",alertstate="firing"}[1h])
        eval_time: 59m
        exp_samples: []
      - expr: count(ALERTS{alertname="ClavigerPluginNotCalled",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - series: 'claviger_plugin_reachable_holders{job="claviger-plugin",instance="a",socket="s"}'
        values: '3x50 2x5 3x2 2x90'
      - series: 'claviger_plugin_holders{job="claviger-plugin",instance="a",socket="s"}'
        values: '3x150'
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="ClavigerPluginHolderUnreachable",alertstate="firing"}[1h])
        eval_time: 59m
        exp_samples: []
      - expr: count(ALERTS{alertname="ClavigerPluginHolderUnreachable",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - series: 'claviger_plugin_failovers_total{job="claviger-plugin",instance="a",socket="s"}'
        values: '0+1x59 60+2x90'
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="ClavigerPluginFailingOver",alertstate="firing"}[1h])
        eval_time: 59m
        exp_samples: []
      - expr: count(ALERTS{alertname="ClavigerPluginFailingOver",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - series: 'claviger_plugin_check_duration_seconds_bucket{job="claviger-plugin",instance="a",socket="s",le="1"}'
        values: '0+30x59 1770x90'
      - series: 'claviger_plugin_check_duration_seconds_bucket{job="claviger-plugin",instance="a",socket="s",le="2"}'
        values: '0+30x150'
      - series: 'claviger_plugin_check_duration_seconds_bucket{job="claviger-plugin",instance="a",socket="s",le="+Inf"}'
        values: '0+30x150'
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="ClavigerPluginSlow",alertstate="firing"}[1h])
        eval_time: 59m
        exp_samples: []
      - expr: count(ALERTS{alertname="ClavigerPluginSlow",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - series: 'claviger_plugin_certificate_expiry_timestamp_seconds{job="claviger-plugin",instance="a",socket="s"}'
        values: '2595600x150'
      - series: 'claviger_plugin_certificate_start_timestamp_seconds{job="claviger-plugin",instance="a",socket="s"}'
        values: '-28944000x150'
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="ClavigerPluginRenewalOverdue",alertstate="firing"}[1h])
        eval_time: 59m
        exp_samples: []
      - expr: count(ALERTS{alertname="ClavigerPluginRenewalOverdue",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - series: 'claviger_plugin_certificate_expiry_timestamp_seconds{job="claviger-plugin",instance="a",socket="s"}'
        values: '12240x150'
      - series: 'claviger_plugin_certificate_start_timestamp_seconds{job="claviger-plugin",instance="a",socket="s"}'
        values: '-74160x150'
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="ClavigerPluginCertificateExpiring",alertstate="firing"}[1h])
        eval_time: 59m
        exp_samples: []
      - expr: count(ALERTS{alertname="ClavigerPluginCertificateExpiring",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - series: 'claviger_plugin_identity_refused{job="claviger-plugin",instance="a",socket="s"}'
        values: '0x50 1 1 0x6 1x90'
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="ClavigerPluginIdentityRefused",alertstate="firing"}[1h])
        eval_time: 59m
        exp_samples: []
      - expr: count(ALERTS{alertname="ClavigerPluginIdentityRefused",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
