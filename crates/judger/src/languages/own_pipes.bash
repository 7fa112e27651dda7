# Runs a command that opens /dev/stdout or its like by name, with pipes of its own if it needs them.
# go-judge's pipes belong to root, so another user cannot open them again. The local sandbox's output is a file, which
# each opening would empty. The first argument says whether the source names its standard output.
names_output=$1
shift
[[ -w /dev/stdout && (-p /dev/stdout || $names_output = false) ]] && exec "$@"
[ -r /dev/stdin ] || exec < <(cat)
set -o pipefail
# Descriptors: 6 takes sh's notice, 7 and 8 are the real outputs, and 9 is the pipe for standard output.
exec 7>&1 8>&2 2>/dev/null
# A shell reports a signal as 128 plus its number, and a program can exit with the same code. But only after a signal
# does sh print a notice, such as "Killed". It prints none for SIGINT and SIGPIPE, which so stay exit codes.
run() { sh -c '(exec "$@" 2>&1 >&9 6>&- 7>&- 8>&- 9>&-); exit' sh "$@" 2>&6; }
notice=$({ { run "$@" | cat >&8; } 9>&1 | cat >&7; } 6>&1)
code=$?
[[ $notice ]] && ((code > 128 && code < 144)) && kill -n $((code - 128)) $$
exit $code
