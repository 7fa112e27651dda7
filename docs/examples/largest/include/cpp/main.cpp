#include <unistd.h>

#include <cstdio>
#include <iostream>
#include <vector>

int largest(const std::vector<int> &numbers);

int main() {
    // What the submission prints is no part of the answer.
    const int answer = dup(STDOUT_FILENO);
    dup2(STDERR_FILENO, STDOUT_FILENO);

    int count;
    std::cin >> count;
    std::vector<int> numbers(count);
    for (int &number : numbers) std::cin >> number;
    dprintf(answer, "%d\n", largest(numbers));
}
