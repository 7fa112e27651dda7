"""A function with its tests, of the size that models are evaluated on."""


def span(numbers: list[int]) -> tuple[int, ...]:
    """The least and the greatest number, if there are any."""
    return (min(numbers), max(numbers)) if numbers else ()


assert span([3, -1, 2]) == (-1, 3)
assert span([5]) == (5, 5)
assert span([]) == ()
assert span(list(range(100))) == (0, 99)
