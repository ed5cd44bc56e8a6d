name: Bug report
description: A command fails, or does the wrong thing.
body:
  - type: markdown
    attributes:
      value: Don't report a vulnerability here. SECURITY.md explains how to do that privately.
  - type: textarea
    id: problem
    attributes:
      label: What happened?
      description: Paste the command and its output, and say what you expected.
    validations:
      required: true
  - type: textarea
    id: version
    attributes:
      label: Version
      description: Paste the output of `slipway version`.
      render: text
    validations:
      required: true
  - type: dropdown
    id: provider
    attributes:
      label: Where does the cluster run?
      options: [AWS, My own hosts, Local machines, No cluster is involved]
    validations:
      required: true
  - type: textarea
    id: report
    attributes:
      label: Report
      description: >-
        If a cluster is involved, run `slipway report` for it and attach the file. Issues are public, so read the file first.
        Never attach a state store, a key file or a kubeconfig.
