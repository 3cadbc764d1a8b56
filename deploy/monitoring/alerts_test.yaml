# Tests for `promtool test rules`. Each fault begins after one hour. Its alert must be silent before that, and fire soon after.
rule_files: [alerts.yaml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="warder", instance="node-1"}', values: 1x60 0x180}
    alert_rule_test:
      - {alertname: WarderNodeDown, eval_time: 62m}
      - alertname: WarderNodeDown
        eval_time: 64m
        exp_alerts:
          - exp_labels: {severity: critical, job: warder, instance: node-1}
            exp_annotations: {summary: "node-1 does not answer.", runbook: "docs/operate/alerts.md#wardernodedown"}
  - interval: 1m
    input_series:
      - {series: 'up{job="warder", instance="node-1"}', values: 1x60 stale}
    alert_rule_test:
      - {alertname: WarderNotMonitored, eval_time: 70m}
      - alertname: WarderNotMonitored
        eval_time: 72m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations: {summary: "Prometheus has no job for Warder.", runbook: "docs/operate/alerts.md#wardernotmonitored"}
  - interval: 1m
    input_series:
      - {series: 'warder_sealed{job="warder", instance="node-1"}', values: 0x60 1x180}
    alert_rule_test:
      - {alertname: WarderSealed, eval_time: 62m}
      - alertname: WarderSealed
        eval_time: 64m
        exp_alerts:
          - exp_labels: {severity: critical, job: warder, instance: node-1}
            exp_annotations: {summary: "node-1 is sealed.", runbook: "docs/operate/alerts.md#wardersealed"}
  - interval: 1m
    input_series:
      - {series: 'warder_hsm_healthy{job="warder", instance="node-1"}', values: 1x60 0x180}
    alert_rule_test:
      - {alertname: WarderHSMFailing, eval_time: 62m}
      - alertname: WarderHSMFailing
        eval_time: 64m
        exp_alerts:
          - exp_labels: {severity: critical, job: warder, instance: node-1}
            exp_annotations: {summary: "The HSM of node-1 does not work.", runbook: "docs/operate/alerts.md#warderhsmfailing"}
  - interval: 1m
    input_series:
      - {series: 'warder_audit_healthy{job="warder", instance="node-1"}', values: 1x60 0x180}
    alert_rule_test:
      - {alertname: WarderAuditFailing, eval_time: 60m}
      - alertname: WarderAuditFailing
        eval_time: 62m
        exp_alerts:
          - exp_labels: {severity: critical, job: warder, instance: node-1}
            exp_annotations: {summary: "node-1 cannot write its audit log.", runbook: "docs/operate/alerts.md#warderauditfailing"}
  - interval: 1m
    input_series:
      - {series: 'warder_disk_free_bytes{job="warder", instance="node-1"}', values: 2200000000x60 2100000000x180}
    alert_rule_test:
      - {alertname: WarderDiskLow, eval_time: 65m}
      - alertname: WarderDiskLow
        eval_time: 67m
        exp_alerts:
          - exp_labels: {severity: warning, job: warder, instance: node-1}
            exp_annotations: {summary: "node-1 has less than 2 GiB of free disk space.", runbook: "docs/operate/alerts.md#warderdisklow"}
  - interval: 1m
    input_series:
      - {series: 'warder_clock_right{job="warder", instance="node-1"}', values: 1x60 0x180}
    alert_rule_test:
      - {alertname: WarderClockWrong, eval_time: 62m}
      - alertname: WarderClockWrong
        eval_time: 64m
        exp_alerts:
          - exp_labels: {severity: critical, job: warder, instance: node-1}
            exp_annotations: {summary: "No majority confirms the clock of node-1.", runbook: "docs/operate/alerts.md#warderclockwrong"}
  - interval: 1m
    input_series:
      - {series: 'warder_requests_total{job="warder", instance="node-1", reason="not_found"}', values: 0+9x241}
      - {series: 'warder_requests_total{job="warder", instance="node-1", reason="internal"}', values: _x61 1x180}
    alert_rule_test:
      - {alertname: WarderRequestsFailing, eval_time: 60m}
      - alertname: WarderRequestsFailing
        eval_time: 62m
        exp_alerts:
          - exp_labels: {severity: warning, job: warder, instance: node-1}
            exp_annotations: {summary: "node-1 is overloaded or has internal errors.", runbook: "docs/operate/alerts.md#warderrequestsfailing"}
  - interval: 1m
    input_series:
      - {series: 'warder_cluster_staleness_seconds{job="warder", instance="node-1"}', values: 0.1x60 60x180}
      - {series: 'warder_cluster_staleness_seconds{job="warder", instance="node-2"}', values: 60x241}
    alert_rule_test:
      - {alertname: WarderNoQuorum, eval_time: 61m}
      - alertname: WarderNoQuorum
        eval_time: 63m
        exp_alerts:
          - exp_labels: {severity: critical, job: warder}
            exp_annotations: {summary: "No node of warder has contact with a leader.", runbook: "docs/operate/alerts.md#wardernoquorum"}
  - interval: 1m
    input_series:
      - {series: 'warder_cluster_staleness_seconds{job="warder", instance="node-1"}', values: 60x241}
      - {series: 'warder_cluster_staleness_seconds{job="warder", instance="node-2"}', values: 60x60 0.1x180}
    alert_rule_test:
      - {alertname: WarderNodeOutOfDate, eval_time: 62m}
      - alertname: WarderNodeOutOfDate
        eval_time: 64m
        exp_alerts:
          - exp_labels: {severity: warning, job: warder, instance: node-1}
            exp_annotations: {summary: "node-1 has no contact with the leader.", runbook: "docs/operate/alerts.md#wardernodeoutofdate"}
  - interval: 1m
    input_series:
      - {series: 'warder_cluster_term{job="warder", instance="node-1"}', values: 2x50 5x9 6+1x180}
    alert_rule_test:
      - {alertname: WarderLeaderUnstable, eval_time: 65m}
      - alertname: WarderLeaderUnstable
        eval_time: 73m
        exp_alerts:
          - exp_labels: {severity: warning, job: warder}
            exp_annotations: {summary: "warder elects leaders again and again.", runbook: "docs/operate/alerts.md#warderleaderunstable"}
  - interval: 1m
    input_series:
      - {series: 'warder_cluster_commit_seconds_bucket{job="warder", instance="node-1", le="0.256"}', values: 0+60x60 3600x180}
      - {series: 'warder_cluster_commit_seconds_bucket{job="warder", instance="node-1", le="1.024"}', values: 0+60x241}
      - {series: 'warder_cluster_commit_seconds_bucket{job="warder", instance="node-1", le="+Inf"}', values: 0+60x241}
    alert_rule_test:
      - {alertname: WarderChangesSlow, eval_time: 70m}
      - alertname: WarderChangesSlow
        eval_time: 72m
        exp_alerts:
          - exp_labels: {severity: warning, job: warder, instance: node-1}
            exp_annotations: {summary: "Changes on node-1 take longer than half a second.", runbook: "docs/operate/alerts.md#warderchangesslow"}
  - interval: 1m
    input_series:
      - {series: 'warder_cluster_divergences_total{job="warder", instance="node-1"}', values: 0x60 1x180}
    alert_rule_test:
      - {alertname: WarderStatesDiffer, eval_time: 60m}
      - alertname: WarderStatesDiffer
        eval_time: 62m
        exp_alerts:
          - exp_labels: {severity: critical, job: warder, instance: node-1}
            exp_annotations: {summary: "node-1 has found that the nodes' data differ.", runbook: "docs/operate/alerts.md#warderstatesdiffer"}
  - interval: 1m
    input_series:
      - {series: 'warder_build_info{job="warder", instance="node-1", version="0.1.0"}', values: 1x241}
      - {series: 'warder_build_info{job="warder", instance="node-2", version="0.1.0"}', values: 1x60 stale}
      - {series: 'warder_build_info{job="warder", instance="node-2", version="0.2.0"}', values: _x61 1x180}
    alert_rule_test:
      - {alertname: WarderVersionsDiffer, eval_time: 180m}
      - alertname: WarderVersionsDiffer
        eval_time: 182m
        exp_alerts:
          - exp_labels: {severity: warning, job: warder}
            exp_annotations: {summary: "The nodes of warder have different versions.", runbook: "docs/operate/alerts.md#warderversionsdiffer"}
  - interval: 1m
    input_series:
      - {series: 'warder_node_certificate_expiry_timestamp_seconds{job="warder", instance="node-1"}', values: 7779600x241}
    alert_rule_test:
      - {alertname: WarderNodeCertificateExpiring, eval_time: 75m}
      - alertname: WarderNodeCertificateExpiring
        eval_time: 77m
        exp_alerts:
          - exp_labels: {severity: warning, job: warder, instance: node-1}
            exp_annotations: {summary: "The certificate of node-1 expires within 90 days.", runbook: "docs/operate/alerts.md#wardernodecertificateexpiring"}
  - interval: 1m
    input_series:
      - {series: 'warder_authority_expiry_timestamp_seconds{job="warder", instance="node-1"}', values: 77763600x241}
    alert_rule_test:
      - {alertname: WarderAuthorityExpiring, eval_time: 75m}
      - alertname: WarderAuthorityExpiring
        eval_time: 77m
        exp_alerts:
          - exp_labels: {severity: warning, job: warder}
            exp_annotations: {summary: "The certificate authority of warder expires within 900 days.", runbook: "docs/operate/alerts.md#warderauthorityexpiring"}
  - interval: 1m
    input_series:
      - {series: 'warder_certificates_ending{job="warder", instance="node-1", kind="workload"}', values: 0x60 1x180}
    alert_rule_test:
      - {alertname: WarderCallerCertificatesExpiring, eval_time: 75m}
      - alertname: WarderCallerCertificatesExpiring
        eval_time: 77m
        exp_alerts:
          - exp_labels: {severity: warning, job: warder}
            exp_annotations: {summary: "A caller of warder has not renewed its certificate.", runbook: "docs/operate/alerts.md#wardercallercertificatesexpiring"}
  - interval: 1m
    input_series:
      - {series: 'warder_recovery_configured{job="warder", instance="node-1"}', values: 1x60 0x180}
      - {series: 'warder_recovery_configured{job="warder", instance="sealed"}', values: NaN+0x241}
    alert_rule_test:
      - {alertname: WarderRecoveryMissing, eval_time: 120m}
      - alertname: WarderRecoveryMissing
        eval_time: 122m
        exp_alerts:
          - exp_labels: {severity: warning, job: warder}
            exp_annotations: {summary: "warder has no recovery shares.", runbook: "docs/operate/alerts.md#warderrecoverymissing"}
  - interval: 1m
    input_series:
      - {series: 'warder_recovery_drill_timestamp_seconds{job="warder", instance="node-1"}', values: -31532400x241}
      - {series: 'warder_recovery_configured{job="warder", instance="node-1"}', values: 1x241}
    alert_rule_test:
      - {alertname: WarderRecoveryDrillOverdue, eval_time: 120m}
      - alertname: WarderRecoveryDrillOverdue
        eval_time: 122m
        exp_alerts:
          - exp_labels: {severity: warning, job: warder}
            exp_annotations: {summary: "The recovery shares of warder were not tested in the last year.", runbook: "docs/operate/alerts.md#warderrecoverydrilloverdue"}
  - interval: 1m
    input_series:
      - {series: 'warder_backup_interval_seconds{job="warder", instance="node-1"}', values: 3600x60 0x180}
    alert_rule_test:
      - {alertname: WarderBackupNotScheduled, eval_time: 120m}
      - alertname: WarderBackupNotScheduled
        eval_time: 122m
        exp_alerts:
          - exp_labels: {severity: warning, job: warder}
            exp_annotations: {summary: "warder has no schedule for backups.", runbook: "docs/operate/alerts.md#warderbackupnotscheduled"}
  - interval: 1m
    input_series:
      - {series: 'warder_backup_failing{job="warder", instance="node-1"}', values: 0x60 1x180}
    alert_rule_test:
      - {alertname: WarderBackupFailing, eval_time: 75m}
      - alertname: WarderBackupFailing
        eval_time: 77m
        exp_alerts:
          - exp_labels: {severity: warning, job: warder}
            exp_annotations: {summary: "The last backup of warder has failed.", runbook: "docs/operate/alerts.md#warderbackupfailing"}
  - interval: 1m
    input_series:
      - {series: 'warder_backup_verified_age_seconds{job="warder", instance="node-1"}', values: 3600+60x241}
      - {series: 'warder_backup_interval_seconds{job="warder", instance="node-1"}', values: 3600x241}
    alert_rule_test:
      - {alertname: WarderBackupTooOld, eval_time: 75m}
      - alertname: WarderBackupTooOld
        eval_time: 77m
        exp_alerts:
          - exp_labels: {severity: critical, job: warder}
            exp_annotations: {summary: "warder has no verified backup from the last two intervals.", runbook: "docs/operate/alerts.md#warderbackuptooold"}
  - interval: 1m
    input_series:
      - {series: 'warder_audit_lost_logs{job="warder", instance="node-1"}', values: 0x60 1x180}
    alert_rule_test:
      - {alertname: WarderAuditLogLost, eval_time: 60m}
      - alertname: WarderAuditLogLost
        eval_time: 62m
        exp_alerts:
          - exp_labels: {severity: warning, job: warder, instance: node-1}
            exp_annotations: {summary: "An audit log of node-1 is lost.", runbook: "docs/operate/alerts.md#warderauditloglost"}
  - interval: 1m
    input_series:
      - {series: 'warder_break_glass_timestamp_seconds{job="warder", instance="node-1"}', values: 0x9 600x90}
    alert_rule_test:
      - {alertname: WarderBreakGlass, eval_time: 5m}
      - alertname: WarderBreakGlass
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: critical, job: warder}
            exp_annotations: {summary: "An operator has skipped the approvals of a request on warder.", runbook: "docs/operate/alerts.md#warderbreakglass"}
      - {alertname: WarderBreakGlass, eval_time: 75m}
  - interval: 1m
    input_series:
      - {series: 'warder_lease_misuses{job="warder", instance="node-1"}', values: 0x60 1x180}
    alert_rule_test:
      - {alertname: WarderLeaseStolen, eval_time: 60m}
      - alertname: WarderLeaseStolen
        eval_time: 62m
        exp_alerts:
          - exp_labels: {severity: critical, job: warder, instance: node-1}
            exp_annotations: {summary: "node-1 has refused a lease that was probably stolen.", runbook: "docs/operate/alerts.md#warderleasestolen"}
  - interval: 1m
    input_series:
      - {series: 'warder_exchange_login_warnings{job="warder", instance="node-1"}', values: 0x60 1x60}
    alert_rule_test:
      - {alertname: WarderExchangeLogin, eval_time: 60m}
      - alertname: WarderExchangeLogin
        eval_time: 62m
        exp_alerts:
          - exp_labels: {severity: warning, job: warder}
            exp_annotations: {summary: "A login of warder at an exchange fails, or needs a person.", runbook: "docs/operate/alerts.md#warderexchangelogin"}
  - interval: 1m
    input_series:
      - {series: 'warder_trading_halts{job="warder", instance="node-1"}', values: 0x60 1x180}
    alert_rule_test:
      - {alertname: WarderTradingHalted, eval_time: 60m}
      - alertname: WarderTradingHalted
        eval_time: 62m
        exp_alerts:
          - exp_labels: {severity: warning, job: warder}
            exp_annotations: {summary: "Trading is halted on warder.", runbook: "docs/operate/alerts.md#wardertradinghalted"}
  - interval: 1m
    input_series:
      - {series: 'warder_bots{job="warder", instance="node-1", state="failing"}', values: 0x60 1x180}
      - {series: 'warder_bots{job="warder", instance="node-1", state="idle"}', values: 1x240}
    alert_rule_test:
      - {alertname: WarderBotCannotTrade, eval_time: 63m}
      - alertname: WarderBotCannotTrade
        eval_time: 70m
        exp_alerts:
          - exp_labels: {severity: warning, job: warder, state: failing}
            exp_annotations: {summary: "A bot on warder is failing.", runbook: "docs/operate/alerts.md#warderbotcannottrade"}
  - interval: 1m
    input_series:
      - {series: 'warder_requests_total{job="warder", instance="node-1", method="gateway/rest", reason="outcome_unknown"}', values: 1x60 2x180}
    alert_rule_test:
      - {alertname: WarderOrderOutcomeUnknown, eval_time: 60m}
      - alertname: WarderOrderOutcomeUnknown
        eval_time: 62m
        exp_alerts:
          - exp_labels: {severity: critical, job: warder, instance: node-1}
            exp_annotations: {summary: "An exchange has not answered a request of node-1.", runbook: "docs/operate/alerts.md#warderorderoutcomeunknown"}
  - interval: 1m
    input_series:
      - {series: 'warder_data_key_encryptions{job="warder", instance="node-1"}', values: 1100000000x60 1400000000x180}
    alert_rule_test:
      - {alertname: WarderDataKeyOverused, eval_time: 60m}
      - alertname: WarderDataKeyOverused
        eval_time: 62m
        exp_alerts:
          - exp_labels: {severity: warning, job: warder}
            exp_annotations: {summary: "warder has not replaced its data key in time.", runbook: "docs/operate/alerts.md#warderdatakeyoverused"}
  # A cluster that has never had a verified backup reports the age +Inf. Without a schedule, another alert fires instead.
  - interval: 5m
    input_series:
      - {series: 'warder_backup_verified_age_seconds{job="warder"}', values: +Inf +Inf +Inf +Inf +Inf}
      - {series: 'warder_backup_interval_seconds{job="warder"}', values: 3600x4}
      - {series: 'warder_backup_verified_age_seconds{job="warder-test"}', values: +Inf +Inf +Inf +Inf +Inf}
      - {series: 'warder_backup_interval_seconds{job="warder-test"}', values: 0x4}
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="WarderBackupTooOld", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{job="warder"}', value: 1}]
