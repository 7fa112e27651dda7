# Runs a manager with two named pipes for each process, and copies between those and the inherited descriptors. In
# go-judge, a command can't open its descriptors by a path.
#
# Arguments: the number of processes, the seconds for which to hide the end of their outputs (0 to pass it on
# immediately), and the manager's command.
#
# Descriptors from 4 on: a pair for each process (from it and to it), and then an end signal for each process.
#
# Descriptor 3 gets a line for each event, always before the other side can notice that event:
#   ended INDEX    the output of a process has ended
#   closed INDEX   the manager has closed the input of a process
#   waited         the manager was idle when a hidden end was passed on
#   exited         the manager has ended
count=$1
hidden_seconds=$2
shift 2

close_descriptor() {
    local descriptor=$1
    exec {descriptor}>&-
}

send() {
    local index=$1 later
    # A process sees the end of its input only when every copy of that pipe is closed.
    for ((later = index + 1; later < count; later++)); do close_descriptor $((5 + 2 * later)); done
    exec <"to-$index"
    # The manager must be able to keep writing after the process has ended.
    cat >&$((5 + 2 * index)) || cat >/dev/null
    echo "closed $index" >&3
    echo >&$((4 + 2 * count + index))
}

receive() {
    local index=$1
    cat <&$((4 + 2 * index)) || return
    echo "ended $index" >&3
    [ "$hidden_seconds" != 0 ] || return
    while :; do
        sleep 0.25 || return
        kill -0 "$timer" || grep -q '^State:.[RDZ]' /proc/"$manager"/task/*/status || break
    done
    echo waited >&3
}

# With 64 processes, the manager needs half of go-judge's 256 descriptors for its own ends of the pipes.
run_manager() {
    for ((descriptor = 3; descriptor < 4 + 3 * count; descriptor++)); do close_descriptor $descriptor; done
    exec "$@"
}

paths=()
for ((index = 0; index < count; index++)); do paths+=("from-$index" "to-$index"); done
mkfifo "${paths[@]}" || exit 126

senders=()
for ((index = 0; index < count; index++)); do
    send $index 2>/dev/null &
    senders+=($!)
    close_descriptor $((5 + 2 * index))
done
if [ "$hidden_seconds" != 0 ]; then
    sleep "$hidden_seconds" &
    timer=$!
fi
run_manager "$@" "${paths[@]}" <&0 &
manager=$!
for ((index = 0; index < count; index++)); do
    receive $index 2>/dev/null >"from-$index" &
done

wait $manager
code=$?
echo exited >&3

# The manager's last messages must still arrive. A sender whose pipe it never opened waits until somebody does.
while :; do
    for ((index = 0; index < count; index++)); do : <>"to-$index"; done
    sleep 0.05
done &
wait "${senders[@]}"
# The shell reports a killed child as an exit code, but a kill may be the host's fault.
[ $code != 137 ] || kill -9 $$
exit $code
