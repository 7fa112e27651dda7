# Calls the function `run_jury`, which must `exec` a checker or interactor, and sets `code` to its exit code.
#
# Its exit does not end the input of the user's program, because a subshell holds the pipe until the sandbox ends. The
# subshell lets go if the interactor closes its output and still listens, at three looks in a row: many close it just
# before they exit. In go-judge the pipes belong to root, and stay open anyway.
only_listens() {
    for descriptor in /proc/$jury/fd/*; do
        [ "$descriptor" -ef /dev/stdout ] && return 1
    done
    [ -e /proc/$jury/fd/0 ]
}
if [ -p /dev/stdin ] && [ -w /dev/stdout ]; then
    exec 5<&0
    run_jury "$@" <&5 5<&- &
    jury=$!
    {
        # A filter of the error output waits for its end.
        exec 2>/dev/null
        until only_listens && sleep 0.2 && only_listens && sleep 0.2 && only_listens; do sleep 0.1; done
    } &
    exec >/dev/null
    wait $jury
else
    (run_jury "$@")
fi
code=$?
# The shell reports a killed child as an exit code, but a kill may be the host's fault.
[ $code != 137 ] || kill -9 $$
