# The users and applications of a home lab, for `herald apply site.yaml`. See docs/admin/site-file.md.
settings:
  herald.name: Home

users:
  ida:
    name: Ida Roth
    email: ida@example.org
    email-verified: yes
    admin: yes
    initial-password-file: secrets/ida
  tom:
    name: Tom Roth # `herald user link tom` lets him choose a password.
    email: tom@example.org
    email-verified: yes

groups:
  family:
    members: [ida, tom]
    notify: all
  ops:
    members: [ida]

apps:
  grafana:
    redirect: [https://grafana.example.org/login/generic_oauth]
    group: [family]
    client-secret-file: secrets/grafana
    claims:
      - {name: role, value: Admin, group: ops}
      - {name: role, value: Viewer}
  tv:
    forward: https://tv.example.net
    group: [family]

webhooks:
  alerts:
    to: ops
    as: monitoring
    webhook-secret-file: secrets/alerts

tokens:
  prometheus:
    scope: [metrics]
    token-secret-file: secrets/prometheus
