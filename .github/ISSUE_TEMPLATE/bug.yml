name: Bug report
description: Weir does not do what the manual says.
labels: [bug]
body:
  - type: markdown
    attributes:
      value: >-
        This report is public. Report a vulnerability privately, as `SECURITY.md` describes.
  - type: textarea
    id: problem
    attributes:
      label: What happened?
      description: List the steps that show the fault, and say what you expected.
    validations:
      required: true
  - type: input
    id: version
    attributes:
      label: Version
      description: Paste the output of `weir --version`.
    validations:
      required: true
  - type: textarea
    id: installation
    attributes:
      label: Installation
      description: >-
        Name the system, the number of nodes and relays, and whether you use the package, the
        archive, the image or `./dev up`. For a fault in video, add the encoder and the browser.
    validations:
      required: true
  - type: textarea
    id: doctor
    attributes:
      label: Output of `weir doctor`
      description: >-
        Run it on the affected node, or in its container. After `./dev up`, run
        `build/weir doctor --config build/up/n1/weir.conf`. It prints no secrets, but it does print
        host names, addresses and paths. Replace those that are private. If it can't run, say why.
      render: text
    validations:
      required: true
  - type: textarea
    id: log
    attributes:
      label: Log and configuration
      description: >-
        Paste the log from the time of the fault, and the options that matter. First remove
        `cluster.secret`, passwords, stream keys, tokens, and the addresses of your users.
      render: text
