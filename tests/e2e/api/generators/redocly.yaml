extends:
  - recommended
telemetry: 'off'
