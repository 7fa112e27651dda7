// Computes for 0.3 s, and then answers a number with the next one.
#include <bits/stdc++.h>

int main() {
    int number = 0;
    std::cin >> number;
    volatile unsigned sum = 0;
    while (std::clock() < CLOCKS_PER_SEC * 3 / 10) {
        for (unsigned term = 0; term < 1000000; term++) sum = sum + term;
    }
    std::cout << number + 1 << '\n';
}
