import pytest
from solution import Stack


def test_last_in_first_out() -> None:
    stack = Stack()
    stack.push(1)
    stack.push(2)
    assert stack.pop() == 2


@pytest.mark.parametrize("count", [0, 100])
def test_size(count: int) -> None:
    stack = Stack()
    for number in range(count):
        stack.push(number)
    assert len(stack) == count
