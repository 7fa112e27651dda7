import sys
from contextlib import redirect_stdout

input()
numbers = [int(word) for word in input().split()]

# What the submission prints is no part of the answer.
with redirect_stdout(sys.stderr):
    from solution import largest

    answer = largest(numbers)
print(answer)
