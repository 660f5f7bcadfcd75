# Alert rules for Systole (docs/operate/monitoring.md).
# Every node reports the whole cluster, so most rules drop the instance.
groups:
  - name: systole
    rules:
      - alert: SystoleManagerDown
        expr: systole_up == 0
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "The cluster manager does not answer on {{ $labels.instance }}" }
      # without any scrape there is no series to compare; this fires for as long as a cluster was seen within a week
      - alert: SystoleNotScraped
        expr: count by (job) (last_over_time(systole_up[7d])) unless count by (job) (systole_up)
        for: 2m
        labels: { severity: critical }
        annotations: { summary: "No node of {{ $labels.job }} can be scraped: the cluster may be off" }
      - alert: SystoleNeverScraped
        expr: absent(systole_up)
        for: 2m
        labels: { severity: critical }
        annotations: { summary: "There are no metrics of any Systole cluster" }
      - alert: SystoleNoQuorum
        expr: systole_quorate == 0
        for: 30s
        labels: { severity: critical }
        annotations: { summary: "{{ $labels.instance }} has no quorum" }
      - alert: SystoleNodeUnclean
        expr: max without (instance) (systole_node{state="unclean"}) == 1
        for: 2m
        labels: { severity: critical }
        annotations: { summary: "{{ $labels.node }} is lost and not fenced: its services are not recovered" }
      - alert: SystoleFencingFailed
        expr: time() - max without (instance) (systole_fencing_last_seconds{state="failed"}) < 3600
        labels: { severity: critical }
        annotations: { summary: "Fencing of {{ $labels.node }} failed within the last hour" }
      - alert: SystoleTooManyCopies
        expr: max without (instance) (systole_service_too_many_copies) == 1
        labels: { severity: critical }
        annotations: { summary: "{{ $labels.service }} has more copies or primaries than allowed: see systole status" }
      - alert: SystoleProblem
        expr: max without (instance) (systole_problems) > 0
        for: 2m
        labels: { severity: critical }
        annotations: { summary: "A service or node is not as configured: see systole status" }
      - alert: SystoleWaitsForAdministrator
        expr: max without (instance) (systole_waits_for_administrator) > 0
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "The cluster waits for an administrator: systole status names the remedy" }
      - alert: SystoleCannotFailOver
        expr: max without (instance) (systole_service_failover{state="blocked"} unless ignoring (state) systole_service_bound == 1) == 1
        for: 15m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.service }} cannot fail over: see systole why {{ $labels.service }}" }
      - alert: SystoleHostCheck
        expr: max without (instance) (systole_service_check{state=~"warning|failed"}) == 1
        for: 15m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.service }} is at risk on {{ $labels.node }}: see systole verify" }
      - alert: SystoleLastVote
        expr: systole_votes{kind="present"} == ignoring (kind) systole_votes{kind="needed"}
        for: 15m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.instance }} will lose quorum if one more vote is lost" }
      - alert: SystoleFencingOff
        expr: min without (instance) (systole_fencing_enabled) == 0
        for: 1h
        labels: { severity: warning }
        annotations: { summary: "Fencing is off" }
      - alert: SystoleFailureBudget
        expr: max without (instance) (systole_resource_failures / systole_resource_failures_allowed) >= 0.5
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.resource }} has used half or more of its failures on {{ $labels.node }}" }
      - alert: SystoleNearTimeLimit
        expr: max without (instance) (systole_operation_seconds / systole_operation_limit_seconds) > 0.7
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.operation }} of {{ $labels.resource }} on {{ $labels.node }} took over 70 % of its timeout" }
      - alert: SystoleRestless
        expr: max without (instance) (increase(systole_plans_total[15m])) > 30
        for: 15m
        labels: { severity: warning }
        annotations: { summary: "The cluster keeps running transitions" }
      - alert: SystoleLongMaintenance
        expr: max without (instance) (systole_maintenance) == 1
        for: 12h
        labels: { severity: warning }
        annotations: { summary: "The cluster has been in maintenance for 12 hours" }
