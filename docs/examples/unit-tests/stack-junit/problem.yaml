# Write a stack of integers. ../make_cases.py makes the cases from the tests.
problem_format_version: 2025-09
name: Stack
type: scoring
languages: [java]
limits:
  # For each test, with the start of the framework.
  time_limit: 5
  memory: 256
