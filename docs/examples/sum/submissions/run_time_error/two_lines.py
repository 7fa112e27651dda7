# Both numbers are on one line.
print(int(input()) + int(input()))
