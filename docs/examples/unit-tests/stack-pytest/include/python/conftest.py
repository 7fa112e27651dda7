"""Your fixtures. Keep this file even if it is empty: it replaces a student's own conftest.py."""
