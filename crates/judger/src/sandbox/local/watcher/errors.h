/* The command's error output. It goes through a pipe, so that no limit applies to it. */

enum { KEPT_BYTES = 128 << 10, PIPE_BYTES = 1 << 20 };

/* The first KEPT_BYTES go to the file at once, and the ring has the last of those that follow. */
static struct {
    int pipe[2], file;
    number bytes;
    char ring[KEPT_BYTES];
} errors;

static void open_errors(void) {
    if (own_pipe(errors.pipe)) fail("pipe");
    fcntl(errors.pipe[0], F_SETFL, O_NONBLOCK);
    errors.file = request.descriptors[2];
    errors.bytes = 0;
}

/* A full disk loses the text. The judger finds that out when it confirms the failure. */
static void save_errors(number from, number to) {
    if (errors.file >= 0 && write(errors.file, errors.ring + from, to - from) < 0) errors.file = -1;
}

/* Empties the pipe without waiting: a reader that waits would make each small write of the command much slower. */
static number read_errors(void) {
    number before = errors.bytes;
    while (errors.bytes - before < PIPE_BYTES) {
        number at = errors.bytes % KEPT_BYTES;
        ssize_t count = read(errors.pipe[0], errors.ring + at, KEPT_BYTES - at);
        if (count <= 0) break;
        /* Only a pipe that is used grows, because all pipes of a user share one allowance. */
        if (errors.bytes == 0) fcntl(errors.pipe[0], F_SETPIPE_SZ, PIPE_BYTES);
        if (errors.bytes < KEPT_BYTES) save_errors(at, at + count);
        errors.bytes += count;
    }
    return errors.bytes - before;
}

/* Saves the end of the output. */
static void close_errors(void) {
    read_errors();
    number at = errors.bytes % KEPT_BYTES;
    if (errors.bytes >= 2 * KEPT_BYTES) save_errors(at, KEPT_BYTES);
    if (errors.bytes >= KEPT_BYTES) save_errors(0, at);
    close(errors.pipe[0]);
    close(errors.pipe[1]);
}
