/* Asks for the successor of each number up to the one in its input file. */
#include <stdio.h>

int main(int count, char **arguments) {
    int questions;
    if (count != 4 || fscanf(fopen(arguments[1], "r"), "%d", &questions) != 1) return 3;
    for (int question = 1; question <= questions; question++) {
        int reply;
        printf("%d\n", question);
        fflush(stdout);
        if (scanf("%d", &reply) != 1 || reply != question + 1) return 1;
    }
    puts("0");
    fputs("ok", stderr);
}
