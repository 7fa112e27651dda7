/* Accepts an output that has the numbers of the answer. */
#include <stdio.h>

int main(int count, char **arguments) {
    if (count != 4) return 3;
    FILE *output = fopen(arguments[2], "r");
    FILE *answer = fopen(arguments[3], "r");
    int expected;
    while (fscanf(answer, "%d", &expected) == 1) {
        int received;
        if (fscanf(output, "%d", &received) != 1 || received != expected) return 1;
    }
    fputs("ok", stderr);
}
