/* Measures and ends the command's processes.
 *
 * The watcher may share /proc with the whole machine, so it looks only at its own descendants.
 */

/* More than a command may have. */
enum { PROCESSES_MAX = 256 };

struct process {
    pid_t id, parent_id;
    number flags, cpu_us, threads, virtual_bytes, resident_bytes;
};

struct processes {
    int count;
    struct process all[PROCESSES_MAX];
};

struct usage {
    number cpu_us, memory, tasks;
};

static void add_process(struct processes *list, pid_t id) {
    char path[32], line[1024] = "";
    snprintf(path, sizeof path, "/proc/%d/stat", id);
    FILE *file = fopen(path, "r");
    if (!file) return;
    char *fields = fread(line, 1, sizeof line - 1, file) ? strrchr(line, ')') : NULL;
    fclose(file);
    if (!fields) return;
    /* By their numbers in proc_pid_stat(5). The name and the state come before field 4. */
    number field[25];
    fields += strlen(") S");
    for (int index = 4; index < 25; index++) field[index] = strtoll(fields, &fields, 10);
    list->all[list->count++] = (struct process){
        .id = id,
        .parent_id = field[4],
        .flags = field[9],
        .cpu_us = (field[14] + field[15] + field[16] + field[17]) * 1000000 / sysconf(_SC_CLK_TCK),
        .threads = field[20],
        .virtual_bytes = field[23],
        .resident_bytes = field[24] * sysconf(_SC_PAGESIZE),
    };
}

/* Each thread of a process has its own children. */
static void add_children(struct processes *list, pid_t id) {
    char path[64];
    snprintf(path, sizeof path, "/proc/%d/task", id);
    DIR *threads = opendir(path);
    if (!threads) return;
    for (struct dirent *entry; (entry = readdir(threads));) {
        int thread = atoi(entry->d_name);
        snprintf(path, sizeof path, "/proc/%d/task/%d/children", id, thread);
        FILE *children = thread ? fopen(path, "r") : NULL;
        if (!children) continue;
        pid_t child;
        while (list->count < PROCESSES_MAX && fscanf(children, "%d", &child) == 1) add_process(list, child);
        fclose(children);
    }
    closedir(threads);
}

/* For process 1. One folder is much quicker to read than the children of each thread of a Java program. */
static void add_namespace(struct processes *list) {
    DIR *all = opendir("/proc");
    if (!all) return;
    for (struct dirent *entry; list->count < PROCESSES_MAX && (entry = readdir(all));) {
        if (atoi(entry->d_name) > 1) add_process(list, atoi(entry->d_name));
    }
    closedir(all);
}

static void list_descendants(struct processes *list, pid_t command) {
    list->count = 0;
    if (getpid() == 1) {
        add_namespace(list);
        return;
    }
    add_children(list, getpid());
    /* A kernel without CONFIG_PROC_CHILDREN lists no children. */
    if (!list->count) add_process(list, command);
    for (int index = 0; index < list->count; index++) add_children(list, list->all[index].id);
}

/* The child of a vfork, as in system(), runs in its parent's memory until it executes a program. */
static int uses_parents_memory(const struct processes *list, const struct process *child) {
    enum { KCMP_VM = 1 };
    const struct process *parent = list->all, *end = list->all + list->count;
    while (parent < end && parent->id != child->parent_id) parent++;
    if (parent == end) return 0;
    long order = syscall(SYS_kcmp, parent->id, child->id, KCMP_VM, 0, 0);
    if (order >= 0) return order == 0;
    /* Containers refuse that call. */
    return child->virtual_bytes == parent->virtual_bytes && child->resident_bytes == parent->resident_bytes;
}

/* Shared memory looks like a deleted file in smaps. Under bubblewrap, a deleted scratch file counts with its folder. */
static int maps_file(const char *line) {
    if (getpid() == 1 && (strstr(line, " /w/") || strstr(line, " /tmp/") || strstr(line, " /dev/shm/"))) return 1;
    return strchr(line, '/') && !strstr(line, "(deleted)");
}

/* The memory of a process with its part of shared pages, and without the files that it has only mapped. */
static number proportional_bytes(const struct process *process) {
    char path[32], line[PATH_MAX + 128];
    snprintf(path, sizeof path, "/proc/%d/smaps", process->id);
    FILE *file = fopen(path, "r");
    if (!file) return errno == EACCES ? process->resident_bytes : 0;
    number sum_kib = 0, share_kib = 0, anonymous_kib = 0;
    int is_file = 0;
    while (fgets(line, sizeof line, file)) {
        /* A mapping begins with its address. */
        if (!isupper(line[0])) is_file = maps_file(line);
        sscanf(line, "Pss: %lld", &share_kib);
        if (sscanf(line, "Anonymous: %lld", &anonymous_kib) != 1) continue;
        sum_kib += is_file && anonymous_kib < share_kib ? anonymous_kib : share_kib;
    }
    fclose(file);
    return sum_kib * 1024;
}

/* Whether no process has started, executed a program or begun to exit since the list was made. */
static int is_current(const struct processes *list, pid_t command) {
    enum { EXITING = 0x4, NOT_EXECUTED = 0x40 };
    struct processes now;
    list_descendants(&now, command);
    if (now.count != list->count) return 0;
    for (int index = 0; index < now.count; index++) {
        number changed_flags = now.all[index].flags ^ list->all[index].flags;
        if (now.all[index].id != list->all[index].id || changed_flags & (EXITING | NOT_EXECUTED)) return 0;
    }
    return 1;
}

/* Counts each page once. That is slow, because the kernel looks at every page. */
static number exact_memory(const struct processes *list, pid_t command) {
    number sum = 0, largest = 0;
    for (const struct process *process = list->all; process < list->all + list->count; process++) {
        number bytes = uses_parents_memory(list, process) ? 0 : proportional_bytes(process);
        sum += bytes;
        largest = larger(largest, bytes);
    }
    /* Pages whose sharers have changed meanwhile may have been counted again: as 1/n + ... + 1/2 + 1, which is below 4
     * for 30 processes. Such a sum must not end a correct program. */
    return is_current(list, command) ? sum : larger(largest, sum / 4);
}

/* What the ended processes of this run have used, with the memory of the largest. RUSAGE_CHILDREN would include earlier
 * runs. */
static struct usage ended;

/* Like waitpid, and adds the process to `ended`. */
static pid_t reap(pid_t wanted, int *status, int flags) {
    struct rusage used;
    pid_t found = wait4(wanted, status, flags, &used);
    if (found <= 0) return found;
    ended.cpu_us += (used.ru_utime.tv_sec + used.ru_stime.tv_sec) * 1000000LL;
    ended.cpu_us += used.ru_utime.tv_usec + used.ru_stime.tv_usec;
    ended.memory = larger(ended.memory, used.ru_maxrss * 1024LL);
    return found;
}

/* While all processes together are surely below `memory_left`, the memory is that of the largest. */
static struct usage usage_from_proc(pid_t command, number memory_left) {
    struct processes list;
    list_descendants(&list, command);
    struct usage usage = {.cpu_us = ended.cpu_us};
    number resident_bytes = 0;
    for (const struct process *process = list.all; process < list.all + list.count; process++) {
        usage.cpu_us += process->cpu_us;
        usage.tasks += process->threads;
        usage.memory = larger(usage.memory, process->resident_bytes);
        resident_bytes += process->resident_bytes;
    }
    if (resident_bytes >= memory_left && usage.tasks <= options.tasks) usage.memory = exact_memory(&list, command);
    return usage;
}

/* `key` is a line break, the name of a value and a space. */
static number cgroup_value(int file, const char *key) {
    char text[4096] = "\n";
    const char *found = pread(file, text + 1, sizeof text - 2, 0) > 0 ? strstr(text, key) : NULL;
    return found ? atoll(found + strlen(key)) : 0;
}

/* memory.current and memory.peak would include the input and the output. The kernel refuses too many tasks. */
static struct usage usage_from_cgroup(void) {
    return (struct usage){
        .cpu_us = cgroup_value(request.cpu_stat, "\nusage_usec "),
        .memory = cgroup_value(request.memory_stat, "\nanon "),
    };
}

/* Ends the command's process group, and then those who have left it: each becomes our child when its parent dies.
 * For process 1, it returns whether there was any process. */
static int end_descendants(pid_t command) {
    /* Process 1 can end its whole namespace at once. */
    int has_found_any = kill(getpid() == 1 ? -1 : -command, SIGKILL) == 0 || errno != ESRCH;
    struct processes children;
    do {
        children.count = 0;
        add_children(&children, getpid());
        for (int index = 0; index < children.count; index++) kill(children.all[index].id, SIGKILL);
        for (int index = 0; index < children.count; index++) reap(children.all[index].id, NULL, __WALL);
    } while (children.count);
    while (reap(-command, NULL, 0) > 0) {}
    return has_found_any;
}
