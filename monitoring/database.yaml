# Prometheus alert rules for claviger-database, scraped as the job `claviger-database`.
# docs/reference/databases.md explains what applications see in each case.
groups:
  - name: claviger-database
    rules:
      - alert: ClavigerDatabaseProgramDown
        expr: up{job="claviger-database"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "claviger-database on {{ $labels.instance }} does not answer"
          reason: Without a running program, no account is created, renewed or removed.
          action: Start the program, and read its log.

      - alert: ClavigerDatabaseNotServed
        expr: claviger_database_contact == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "claviger-database on {{ $labels.instance }} cannot use the {{ $labels.peer }}"
          reason: This program creates, renews and removes no account.
          action: Read the program's log, which has the cause.

      - alert: ClavigerDatabaseStepsFailing
        expr: increase(claviger_database_steps_total{result="failed"}[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The step {{ $labels.step }} keeps failing on {{ $labels.instance }}"
          reason: A role is missing, the administrator lacks a right, or a long transaction uses an account's table.
          action: Read the program's log, which has the account and the database's message.

      - alert: ClavigerDatabaseRightsMissing
        expr: claviger_database_missing_rights > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The administrator of claviger-database on {{ $labels.instance }} lacks {{ $value }} grants"
          reason: A lease, a revocation or a rotation is going to fail.
          action: Run the statements that the program's log has under remedy.

      - alert: ClavigerDatabaseNotSwept
        expr: time() - claviger_database_sweep_timestamp_seconds > 600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "claviger-database on {{ $labels.instance }} does not compare accounts with leases"
          reason: After a restore, accounts without a lease would stay.
          action: Read the program's log, and run claviger doctor.

      - alert: ClavigerDatabaseRotationFailing
        expr: claviger_database_failing_rotations > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} rotations fail on {{ $labels.instance }}"
          reason: The published password is not replaced, or cannot be tested.
          action: Read the program's log, which has the secret and the cause.

      - alert: ClavigerDatabaseCertificateExpiring
        expr: claviger_database_certificate_expiry_timestamp_seconds - time() < 3 * 86400
        labels: {severity: critical}
        annotations:
          summary: "The certificate of claviger-database on {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          reason: No node accepts an expired certificate, and no signer renews one.
          action: Run claviger ca renew, and check its timer.
