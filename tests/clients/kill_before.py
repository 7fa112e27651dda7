"""`kill_before.py STATEMENT SCRIPT ARGUMENT...` runs a script, and kills it before it sends that statement to MySQL."""

import os
import runpy
import signal
import sys
from typing import Any
from unittest.mock import patch

from pymysql.cursors import Cursor

STATEMENT = sys.argv[1]
execute = Cursor.execute


def execute_or_die(cursor: Cursor, query: str, values: Any = None) -> int:
    if query.startswith(STATEMENT):
        os.kill(os.getpid(), signal.SIGKILL)
    return execute(cursor, query, values)


sys.argv = sys.argv[2:]
with patch.object(Cursor, "execute", execute_or_die):
    runpy.run_path(sys.argv[0])
