# Alert rules for Prometheus. Give each cluster a job of its own, whose name starts with "warder".
# docs/operate/alerts.md explains each alert. `make alerts` tests this file.
groups:
  - name: warder-nodes
    rules:
      - alert: WarderNodeDown
        expr: up{job=~"warder.*"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer."
          runbook: docs/operate/alerts.md#wardernodedown
      - alert: WarderNotMonitored
        expr: absent(up{job=~"warder.*"})
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Prometheus has no job for Warder."
          runbook: docs/operate/alerts.md#wardernotmonitored
      - alert: WarderSealed
        expr: warder_sealed == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is sealed."
          runbook: docs/operate/alerts.md#wardersealed
      - alert: WarderHSMFailing
        expr: warder_hsm_healthy == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The HSM of {{ $labels.instance }} does not work."
          runbook: docs/operate/alerts.md#warderhsmfailing
      - alert: WarderAuditFailing
        expr: warder_audit_healthy == 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot write its audit log."
          runbook: docs/operate/alerts.md#warderauditfailing
      - alert: WarderDiskLow
        expr: warder_disk_free_bytes < 2 * 1024^3
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has less than 2 GiB of free disk space."
          runbook: docs/operate/alerts.md#warderdisklow
      - alert: WarderClockWrong
        expr: warder_clock_right == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "No majority confirms the clock of {{ $labels.instance }}."
          runbook: docs/operate/alerts.md#warderclockwrong
      # The counter does not exist before its first request, so increase() alone would miss that request.
      - alert: WarderRequestsFailing
        expr: |
          sum by (job, instance) (
            increase(warder_requests_total{reason=~"internal|overloaded"}[15m]) > 0
            or warder_requests_total{reason=~"internal|overloaded"} unless last_over_time(warder_requests_total[1h] offset 15m)
          )
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is overloaded or has internal errors."
          runbook: docs/operate/alerts.md#warderrequestsfailing

  - name: warder-cluster
    rules:
      - alert: WarderNoQuorum
        expr: min by (job) (warder_cluster_staleness_seconds) > 5
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No node of {{ $labels.job }} has contact with a leader."
          runbook: docs/operate/alerts.md#wardernoquorum
      - alert: WarderNodeOutOfDate
        expr: warder_cluster_staleness_seconds > 5 and on (job) min by (job) (warder_cluster_staleness_seconds) <= 5
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has no contact with the leader."
          runbook: docs/operate/alerts.md#wardernodeoutofdate
      - alert: WarderLeaderUnstable
        expr: max by (job) (delta(warder_cluster_term[15m])) > 5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} elects leaders again and again."
          runbook: docs/operate/alerts.md#warderleaderunstable
      - alert: WarderChangesSlow
        expr: histogram_quantile(0.9, rate(warder_cluster_commit_seconds_bucket[5m])) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Changes on {{ $labels.instance }} take longer than half a second."
          runbook: docs/operate/alerts.md#warderchangesslow
      - alert: WarderStatesDiffer
        expr: increase(warder_cluster_divergences_total[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has found that the nodes' data differ."
          runbook: docs/operate/alerts.md#warderstatesdiffer
      - alert: WarderVersionsDiffer
        expr: count by (job) (count by (job, version) (warder_build_info)) > 1
        for: 2h
        labels: {severity: warning}
        annotations:
          summary: "The nodes of {{ $labels.job }} have different versions."
          runbook: docs/operate/alerts.md#warderversionsdiffer

  - name: warder-certificates-and-keys
    rules:
      - alert: WarderNodeCertificateExpiring
        expr: warder_node_certificate_expiry_timestamp_seconds - time() < 90 * 86400
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires within 90 days."
          runbook: docs/operate/alerts.md#wardernodecertificateexpiring
      - alert: WarderAuthorityExpiring
        expr: min by (job) (warder_authority_expiry_timestamp_seconds) - time() < 900 * 86400
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The certificate authority of {{ $labels.job }} expires within 900 days."
          runbook: docs/operate/alerts.md#warderauthorityexpiring
      - alert: WarderDataKeyOverused
        expr: max by (job) (warder_data_key_encryptions) > 1.25 * 2^30
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has not replaced its data key in time."
          runbook: docs/operate/alerts.md#warderdatakeyoverused
      - alert: WarderCallerCertificatesExpiring
        expr: max by (job) (warder_certificates_ending) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "A caller of {{ $labels.job }} has not renewed its certificate."
          runbook: docs/operate/alerts.md#wardercallercertificatesexpiring

  # On a sealed node these metrics are NaN, which min and max ignore.
  - name: warder-backups
    rules:
      - alert: WarderRecoveryMissing
        expr: max by (job) (warder_recovery_configured) == 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has no recovery shares."
          runbook: docs/operate/alerts.md#warderrecoverymissing
      - alert: WarderRecoveryDrillOverdue
        expr: time() - max by (job) (warder_recovery_drill_timestamp_seconds and warder_recovery_configured == 1) > 365 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The recovery shares of {{ $labels.job }} were not tested in the last year."
          runbook: docs/operate/alerts.md#warderrecoverydrilloverdue
      - alert: WarderBackupNotScheduled
        expr: max by (job) (warder_backup_interval_seconds) == 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has no schedule for backups."
          runbook: docs/operate/alerts.md#warderbackupnotscheduled
      - alert: WarderBackupFailing
        expr: max by (job) (warder_backup_failing) == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The last backup of {{ $labels.job }} has failed."
          runbook: docs/operate/alerts.md#warderbackupfailing
      - alert: WarderBackupTooOld
        expr: min by (job) (warder_backup_verified_age_seconds) > 2 * max by (job) (warder_backup_interval_seconds > 0)
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has no verified backup from the last two intervals."
          runbook: docs/operate/alerts.md#warderbackuptooold

  - name: warder-security-and-trading
    rules:
      - alert: WarderAuditLogLost
        expr: warder_audit_lost_logs > 0
        labels: {severity: warning}
        annotations:
          summary: "An audit log of {{ $labels.instance }} is lost."
          runbook: docs/operate/alerts.md#warderauditloglost
      - alert: WarderBreakGlass
        expr: time() - max by (job) (warder_break_glass_timestamp_seconds > 0) < 3600
        labels: {severity: critical}
        annotations:
          summary: "An operator has skipped the approvals of a request on {{ $labels.job }}."
          runbook: docs/operate/alerts.md#warderbreakglass
      - alert: WarderLeaseStolen
        expr: delta(warder_lease_misuses[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has refused a lease that was probably stolen."
          runbook: docs/operate/alerts.md#warderleasestolen
      - alert: WarderExchangeLogin
        expr: max by (job) (warder_exchange_login_warnings) > 0
        labels: {severity: warning}
        annotations:
          summary: "A login of {{ $labels.job }} at an exchange fails, or needs a person."
          runbook: docs/operate/alerts.md#warderexchangelogin
      - alert: WarderTradingHalted
        expr: max by (job) (warder_trading_halts) > 0
        labels: {severity: warning}
        annotations:
          summary: "Trading is halted on {{ $labels.job }}."
          runbook: docs/operate/alerts.md#wardertradinghalted
      - alert: WarderBotCannotTrade
        expr: max by (job, state) (warder_bots{state=~"failing|blocked"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A bot on {{ $labels.job }} is {{ $labels.state }}."
          runbook: docs/operate/alerts.md#warderbotcannottrade
      # The counter does not exist before its first request, so increase() alone would miss that request.
      - alert: WarderOrderOutcomeUnknown
        expr: |
          sum by (job, instance) (
            increase(warder_requests_total{method="gateway/rest", reason="outcome_unknown"}[15m]) > 0
            or warder_requests_total{method="gateway/rest", reason="outcome_unknown"} unless last_over_time(warder_requests_total[1h] offset 15m)
          )
        labels: {severity: critical}
        annotations:
          summary: "An exchange has not answered a request of {{ $labels.instance }}."
          runbook: docs/operate/alerts.md#warderorderoutcomeunknown
