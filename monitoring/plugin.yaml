# Prometheus alert rules for Kubernetes plugins that are scraped as the job `claviger-plugin`.
# docs/reference/kubernetes-plugin.md explains what the API server does in each case.
groups:
  - name: claviger-plugin
    rules:
      - alert: ClavigerPluginDown
        expr: up{job="claviger-plugin"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The plugin on {{ $labels.instance }} does not answer"
          reason: Its API server stops writing three minutes after it has lost the plugin.
          action: Start the plugin, and read its log. Do not restart the API server.

      - alert: ClavigerPluginRestarting
        expr: changes(process_start_time_seconds{job="claviger-plugin"}[15m]) > 2
        labels: {severity: warning}
        annotations:
          summary: "The plugin on {{ $labels.instance }} starts again and again"
          reason: An upgrade and its way back are two starts. A plugin exits when it cannot keep a socket.
          action: Read the last line of the plugin's previous run.

      - alert: ClavigerPluginSocketClosed
        expr: claviger_plugin_health{state="closed"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Socket {{ $labels.socket }} on {{ $labels.instance }} does not exist"
          reason: A socket appears only when its key works. Without it, the API server stops writing within three minutes.
          action: Read the plugin's log, which says why the key does not work.

      - alert: ClavigerPluginKeyUnusable
        expr: claviger_plugin_health{state="unusable"} == 1
        labels: {severity: critical}
        annotations:
          summary: "The key of socket {{ $labels.socket }} on {{ $labels.instance }} must not be used"
          reason: The key is disabled or missing, or the policy is gone. The API server stops writing in three minutes.
          action: Enable the key, or restore it or its policy. Do not restart the API server.

      - alert: ClavigerPluginKeyUnchecked
        expr: claviger_plugin_health{state="troubled"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Socket {{ $labels.socket }} on {{ $labels.instance }} cannot check its key"
          reason: The API server reports that it is not ready, and could not read its objects after a restart.
          action: Read the plugin's log, and run claviger doctor. Restart neither the plugin nor the API server.

      - alert: ClavigerPluginVersionLost
        expr: increase(claviger_plugin_lost_versions_total[6h]) > 0
        labels: {severity: critical}
        annotations:
          summary: "The key version in use at socket {{ $labels.socket }} on {{ $labels.instance }} is lost"
          reason: Objects that were written with it can be read only with the seed in the API servers' memory.
          action: Restart no API server. Wait for new seeds, and rewrite all objects at once.

      - alert: ClavigerPluginCallsFailing
        expr: increase(claviger_plugin_calls_total{method!="Status",result!="ok"}[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.method }} fails at socket {{ $labels.socket }} on {{ $labels.instance }} with {{ $labels.result }}"
          reason: These calls are rare. One seed that cannot be decrypted fails every list of its resource.
          action: Find the refusal in the plugin's log.

      - alert: ClavigerPluginNotCalled
        expr: sum without (result) (increase(claviger_plugin_calls_total{method="Status",result!="denied"}[5m])) == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "No API server uses socket {{ $labels.socket }} on {{ $labels.instance }}"
          reason: An API server asks for the status at least once a minute.
          action: Check the API server's encryption configuration and mounts, and the plugin's allowedUIDs.

      - alert: ClavigerPluginHolderUnreachable
        expr: claviger_plugin_reachable_holders < claviger_plugin_holders
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Socket {{ $labels.socket }} on {{ $labels.instance }} reaches only {{ $value }} holders"
          reason: Failover hides this until the last holder is gone. The nodes cannot see a blocked route from this machine.
          action: Run claviger doctor. If the nodes are well, check the network from this machine.

      - alert: ClavigerPluginFailingOver
        expr: increase(claviger_plugin_failovers_total[15m]) > 20
        labels: {severity: warning}
        annotations:
          summary: "Socket {{ $labels.socket }} on {{ $labels.instance }} keeps changing nodes"
          reason: A lost node causes a few failovers. Many mean that the preferred node is slow, or comes and goes.
          action: Check the first of the plugin's regions, and the route to it.

      - alert: ClavigerPluginSlow
        expr: histogram_quantile(0.9, rate(claviger_plugin_check_duration_seconds_bucket[5m])) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The nodes answer socket {{ $labels.socket }} on {{ $labels.instance }} slowly"
          reason: An API server waits 3 s by default, and an Encrypt needs two requests to the nodes.
          action: List the nearest regions first in the plugin's regions, and check the load of the nodes.

      - alert: ClavigerPluginRenewalOverdue
        expr: >-
          claviger_plugin_certificate_expiry_timestamp_seconds - time()
          < clamp_max((claviger_plugin_certificate_expiry_timestamp_seconds - claviger_plugin_certificate_start_timestamp_seconds) / 4, 30 * 86400)
        labels: {severity: warning}
        annotations:
          summary: "The certificate of socket {{ $labels.socket }} on {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          reason: A renewal is due when a third of the lifetime is left. This rule waits for the last quarter, or 30 days.
          action: Run claviger ca renew, and check its timer.

      - alert: ClavigerPluginCertificateExpiring
        expr: >-
          claviger_plugin_certificate_expiry_timestamp_seconds - time()
          < clamp_max((claviger_plugin_certificate_expiry_timestamp_seconds - claviger_plugin_certificate_start_timestamp_seconds) / 10, 3 * 86400)
        labels: {severity: critical}
        annotations:
          summary: "The certificate of socket {{ $labels.socket }} on {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          reason: No node accepts an expired certificate, and no signer renews one.
          action: Renew the certificate now.

      - alert: ClavigerPluginIdentityRefused
        expr: claviger_plugin_identity_refused == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The identity on disk of socket {{ $labels.socket }} on {{ $labels.instance }} cannot use the key"
          reason: The plugin still uses the former identity, but would not have it after a restart.
          action: Read the plugin's log, and correct the files or the policy before the plugin restarts.
