/* The watcher's arguments, which hold for all runs of the command. launch.rs writes them. */

typedef long long number;

/* A number or descriptor that is not given is -1. */
static struct {
    number cpu_ms, wall_ms, memory, output, stack, tasks;
    /* The ids that root changes to. */
    number user, group;
    /* The name of the output file in the working folder, or NULL. */
    const char *kept_name;
    /* Gets a copy of that file, if the working folder ends with the sandbox. */
    int kept_copy;
    /* Whether further runs may follow the first. */
    int is_reusable;
    char **command;
} options;

/* A manager has four descriptors, and three for each of 64 processes. */
enum { DESCRIPTORS_MAX = 196 };
/* The watcher's own descriptors begin here, so that the command's can be set without closing one. */
enum { FIRST_OWN_DESCRIPTOR = DESCRIPTORS_MAX };

static number larger(number first, number second) { return first > second ? first : second; }

/* Reports a fault of the sandbox. */
static void fail(const char *step) {
    perror(step);
    _exit(2);
}

static int make_own(int descriptor) {
    int moved = fcntl(descriptor, F_DUPFD_CLOEXEC, FIRST_OWN_DESCRIPTOR);
    close(descriptor);
    return moved;
}

static int own_pipe(int ends[2]) {
    if (pipe(ends)) return -1;
    ends[0] = make_own(ends[0]);
    ends[1] = make_own(ends[1]);
    return 0;
}

/* `words` are NAME=VALUE, up to a NULL. */
static const char *text_option(char **words, const char *name) {
    size_t length = strlen(name);
    for (; *words; words++) {
        if (!strncmp(*words, name, length) && (*words)[length] == '=') return *words + length + 1;
    }
    return NULL;
}

static number number_option(char **words, const char *name) {
    const char *text = text_option(words, name);
    return text ? atoll(text) : -1;
}

/* Returns whether there is a command. */
static int read_options(char **arguments) {
    char **separator = arguments;
    while (*separator && strcmp(*separator, "--") != 0) separator++;
    if (!separator[0] || !separator[1]) return 0;
    *separator = NULL;
    options.command = separator + 1;
    options.cpu_ms = number_option(arguments, "cpu_ms");
    options.wall_ms = number_option(arguments, "wall_ms");
    options.memory = number_option(arguments, "memory");
    options.output = number_option(arguments, "output");
    options.stack = number_option(arguments, "stack");
    options.tasks = number_option(arguments, "tasks");
    options.user = number_option(arguments, "user");
    options.group = number_option(arguments, "group");
    options.kept_name = text_option(arguments, "kept_name");
    options.kept_copy = make_own(number_option(arguments, "kept_copy"));
    options.is_reusable = number_option(arguments, "is_reusable") == 1;
    return 1;
}
