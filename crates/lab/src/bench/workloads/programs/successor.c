/* Answers each number with the next one, up to a zero or the end of the input. */
#include <stdio.h>

int main(void) {
    int number;
    while (scanf("%d", &number) == 1 && number != 0) {
        printf("%d\n", number + 1);
        fflush(stdout);
    }
}
