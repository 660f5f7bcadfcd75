name: Bug report
description: Systole did something wrong, or differs from Pacemaker in a way that the manual does not list.
body:
  - type: markdown
    attributes:
      value: Check `docs/known-issues.md` first. Report a vulnerability privately, as `SECURITY.md` describes.
  - type: textarea
    id: problem
    attributes:
      label: What happened, and what did you expect?
      description: Give the commands and their output, and the time with its zone.
    validations:
      required: true
  - type: input
    id: version
    attributes:
      label: Version
      description: The output of `systole --version`.
    validations:
      required: true
  - type: input
    id: cluster
    attributes:
      label: System and cluster
      placeholder: Debian 12, three nodes, fence_ipmilan
    validations:
      required: true
  - type: textarea
    id: report
    attributes:
      label: The archive from crm_report
      description: >-
        As root on one node, run `crm_report --from 'YYYY-MM-DD HH:MM:SS' --as-directory report` with a time before the problem began.
        **Read the files before you share them.** They contain host names, addresses and logs, and masking can miss a secret with an
        unusual name. Then run `tar -czf report.tar.gz report`, and attach that file.
        If no cluster is involved, or you cannot share a report, say so.
    validations:
      required: true
