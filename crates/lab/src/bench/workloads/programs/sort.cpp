// Sorts numbers, and prints every third.
#include <bits/stdc++.h>

int main() {
    std::ios::sync_with_stdio(false);
    size_t count = 0;
    std::cin >> count;
    std::vector<int> numbers(count);
    for (int &number : numbers) std::cin >> number;
    std::sort(numbers.begin(), numbers.end());
    for (size_t index = 0; index < count; index += 3) std::cout << numbers[index] << '\n';
}
