# Runs a command that opens /dev/stdout or its like by name, with pipes of its own if it needs them.
# go-judge's pipes belong to root, so another user cannot open them again. The local sandbox's output is a file, which
# each opening would empty. The first argument says whether the source names its standard output.
names_output=$1
shift
[[ -w /dev/stdout && (-p /dev/stdout || $names_output = false) ]] && exec "$@"
[ -r /dev/stdin ] || exec < <(cat)
set -o pipefail
exec 8>&2 2>/dev/null
{ "$@" 2>&1 >&9 | cat >&8; } 9>&1 | cat
code=$?
# The shell reports a signal as 128 plus its number.
((code > 128 && code < 144)) && kill -n $((code - 128)) $$
exit $code
