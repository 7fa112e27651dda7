# Copies its input to its output until a line arrives on descriptor 3 and the input is empty.
#
# The sender has written everything by then. The helper makes the input non-blocking, so dd exits with 1 as soon as it
# finds nothing to read. Stopping and continuing dd restarts a read that is already blocked.
exec 4<&0
{
    read -r _ <&3
    dd iflag=nonblock count=0 <&4
    kill -STOP $$
    kill -CONT $$
} >&2 &
exec dd bs=64K
