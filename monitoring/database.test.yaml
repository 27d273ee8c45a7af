# For `promtool test rules`: each alert is silent in a first hour that is just well, and fires in the second.
rule_files: [database.yaml]
tests:
  - interval: 1m
    input_series:
      - series: 'up{job="claviger-database",instance="a"}'
        values: '1x50 0 1x7 0x90'
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="ClavigerDatabaseProgramDown",alertstate="firing"}[1h])
        eval_time: 59m
        exp_samples: []
      - expr: count(ALERTS{alertname="ClavigerDatabaseProgramDown",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - series: 'claviger_database_contact{instance="a",peer="database"}'
        values: '1x50 0 1x7 0x90'
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="ClavigerDatabaseNotServed",alertstate="firing"}[1h])
        eval_time: 59m
        exp_samples: []
      - expr: count(ALERTS{alertname="ClavigerDatabaseNotServed",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - series: 'claviger_database_steps_total{instance="a",step="remove",result="failed"}'
        values: '0x30 1x28 2+1x90'
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="ClavigerDatabaseStepsFailing",alertstate="firing"}[1h])
        eval_time: 59m
        exp_samples: []
      - expr: count(ALERTS{alertname="ClavigerDatabaseStepsFailing",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - series: 'claviger_database_sweep_timestamp_seconds{instance="a"}'
        values: '0+60x59 3540x90'
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="ClavigerDatabaseNotSwept",alertstate="firing"}[1h])
        eval_time: 59m
        exp_samples: []
      - expr: count(ALERTS{alertname="ClavigerDatabaseNotSwept",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - series: 'claviger_database_missing_rights{instance="a"}'
        values: '0x40 2x4 0x13 1x90'
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="ClavigerDatabaseRightsMissing",alertstate="firing"}[1h])
        eval_time: 59m
        exp_samples: []
      - expr: count(ALERTS{alertname="ClavigerDatabaseRightsMissing",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - series: 'claviger_database_failing_rotations{instance="a"}'
        values: '0x40 1x4 0x13 1x90'
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="ClavigerDatabaseRotationFailing",alertstate="firing"}[1h])
        eval_time: 59m
        exp_samples: []
      - expr: count(ALERTS{alertname="ClavigerDatabaseRotationFailing",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
  - interval: 1m
    input_series:
      - series: 'claviger_database_certificate_expiry_timestamp_seconds{instance="a"}'
        values: '263000x150'
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="ClavigerDatabaseCertificateExpiring",alertstate="firing"}[1h])
        eval_time: 59m
        exp_samples: []
      - expr: count(ALERTS{alertname="ClavigerDatabaseCertificateExpiring",alertstate="firing"})
        eval_time: 2h
        exp_samples: [{labels: '{}', value: 1}]
