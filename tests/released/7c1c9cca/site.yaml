# A site file with every section.
settings:
  herald.name: Recorded
  old.setting: {absent: yes}

users:
  ida:
    name: Ida Roth
    email: ida@example.org
    email-verified: yes
    admin: yes
    initial-password-file: ida.secret
  robot: {name: Robot, expires: 2099-07-31}
  tom: {name: Tom Roth, disabled: yes}

groups:
  builds:
    members: [bob, robot]
    notify: none
  ops:
    members: [ann, bob, carol, robot]

apps:
  board:
    redirect: [https://board.example.org/callback]
    group: [ops]
    stream: yes
    room: [builds, "@general"]
    client-secret-file: board.secret
    claims:
      - {name: role, value: Editor, group: builds}
      - {name: level, value: 5}
      - {name: nickname, from: login}
  bot:
    account: robot
    stream: yes
    room: [builds]
    client-secret-file: bot.secret
  tv:
    forward: https://tv.example.net
    group: [ops]

webhooks:
  alerts:
    to: builds
    as: monitoring
    webhook-secret-file: alerts.secret

tokens:
  prometheus:
    scope: [metrics]
    token-secret-file: prometheus.secret
