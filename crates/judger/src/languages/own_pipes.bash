# Runs a command that opens /dev/stdout or its like by name.
# go-judge's pipes belong to root, so another user cannot open them again. The command gets pipes of its own instead.
[ -w /dev/stdout ] && exec "$@"
[ -r /dev/stdin ] || exec < <(cat)
set -o pipefail
exec 8>&2 2>/dev/null
{ "$@" 2>&1 >&9 | cat >&8; } 9>&1 | cat
code=$?
# The shell reports a signal as 128 plus its number.
((code > 128 && code < 144)) && kill -n $((code - 128)) $$
exit $code
