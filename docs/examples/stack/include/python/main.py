"""Each case names a test and gives its numbers. The test prints what the submission has computed."""

from solution import Stack


def filled(numbers: list[int]) -> Stack:
    stack = Stack()
    for number in numbers:
        stack.push(number)
    return stack


def size(numbers: list[int]) -> None:
    print(len(Stack()), len(filled(numbers)))


def order(numbers: list[int]) -> None:
    stack = filled(numbers)
    print(*(stack.pop() for _ in numbers))


def separate(numbers: list[int]) -> None:
    stacks = [filled([number]) for number in numbers]
    print(*(stack.pop() for stack in stacks))


TESTS = {"size": size, "order": order, "separate": separate}
name, *words = input().split()
TESTS[name]([int(word) for word in words])
