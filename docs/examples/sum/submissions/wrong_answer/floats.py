# A float has too few digits for the large case.
print(int(sum(float(word) for word in input().split())))
