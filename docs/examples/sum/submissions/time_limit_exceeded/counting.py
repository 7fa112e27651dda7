a, b = (int(word) for word in input().split())
for _ in range(abs(b)):
    a += 1 if b > 0 else -1
print(a)
