app:
  counter: 200
  db:
    host: 10.0.0.5
    port: 5433
  empty: {}
  flags:
    a: true
  names:
    Grüße 你好: 📦
  once: 2
  texts:
    empty: ""
    lines: |
      first
      second
    zeros: "007"
