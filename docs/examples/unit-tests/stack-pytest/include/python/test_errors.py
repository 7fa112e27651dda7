import unittest

from solution import Stack


class Errors(unittest.TestCase):
    def test_pop_when_empty(self) -> None:
        with self.assertRaises(IndexError):
            Stack().pop()
