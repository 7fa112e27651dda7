"""Each case names a test and gives its numbers. The test returns what the submission has computed."""

import sys
from contextlib import redirect_stdout

# What the submission prints is no part of the answer.
with redirect_stdout(sys.stderr):
    from solution import Stack


def filled(numbers: list[int]) -> Stack:
    stack = Stack()
    for number in numbers:
        stack.push(number)
    return stack


def size(numbers: list[int]) -> list[int]:
    return [len(Stack()), len(filled(numbers))]


def order(numbers: list[int]) -> list[int]:
    stack = filled(numbers)
    return [stack.pop() for _ in numbers]


def separate(numbers: list[int]) -> list[int]:
    stacks = [filled([number]) for number in numbers]
    return [stack.pop() for stack in stacks]


TESTS = {"size": size, "order": order, "separate": separate}
name, *words = input().split()
with redirect_stdout(sys.stderr):
    answer = TESTS[name]([int(word) for word in words])
print(*answer)
