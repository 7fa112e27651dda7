# Calls the function `run_jury`, which must `exec` a checker or interactor, and sets `code` to its exit code.
#
# Its exit does not end the input of the user's program, because a subshell holds the pipe until the sandbox ends. The
# subshell lets go if the interactor closes its output and still listens. In go-judge the pipes belong to root, and stay
# open anyway.
if [ -p /dev/stdin ] && [ -w /dev/stdout ]; then
    exec 5<&0
    run_jury "$@" <&5 5<&- &
    jury=$!
    while [ /proc/$jury/fd/1 -ef /dev/stdout ] || [ ! -e /proc/$jury/fd/0 ]; do sleep 0.2; done &
    exec >/dev/null
    wait $jury
else
    (run_jury "$@")
fi
code=$?
# The shell reports a killed child as an exit code, but a kill may be the host's fault.
[ $code != 137 ] || kill -9 $$
