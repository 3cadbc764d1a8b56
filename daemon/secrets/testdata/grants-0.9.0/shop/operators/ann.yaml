groups:
  - team
