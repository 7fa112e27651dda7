"""The checker of both exercises. The last line of a runner's output is `passed`, `failed`, `missing` or `broken`."""

import sys

ACCEPTED = 42
WRONG_ANSWER = 43
MESSAGES = {
    b"failed": "the test failed",
    b"missing": "the test did not run: it depends on values that this program lacks, or the cases are outdated",
}

result = sys.stdin.buffer.read().rstrip().rpartition(b"\n")[2]
if result == b"passed":
    sys.exit(ACCEPTED)
if result == b"broken":
    # Any other exit code is a system error: the submission gets no verdict, and waits for the teacher.
    sys.exit("The tests cannot run. The output of the submitted program says why.")
print(MESSAGES.get(result, "the program exited before the test ended"), file=sys.stderr)
sys.exit(WRONG_ANSWER)
