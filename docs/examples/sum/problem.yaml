# Read two integers, each at most 10^18 in absolute value, and print their sum.
problem_format_version: 2025-09
name: Sum
limits:
  time_limit: 1
  memory: 256
