# Alerts that apply to every optional service.
groups:
  - name: farthing-services
    rules:
      - alert: FarthingServiceUnready
        expr: farthing_service_ready{job!="farthing-gateway"} == 0
        # Later than each service's own alert, which names the cause.
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} on {{ $labels.instance }} is not ready"
