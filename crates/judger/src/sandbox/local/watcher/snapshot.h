/* Records all that a command can change in a sandbox of bubblewrap, and that would outlast its processes.
 *
 * The command has no file in the working folder that it could write to. The filter of system calls keeps it from the
 * keyrings, from new namespaces, and from the watcher's resource limits.
 */

enum { SNAPSHOT_BYTES = 16 << 10 };

struct snapshot {
    /* 0 if a part could not be read, or did not fit. */
    int is_whole;
    size_t length;
    char bytes[SNAPSHOT_BYTES];
};

/* The writable file systems. /dev/mqueue lists the POSIX message queues. */
static const char *const WRITABLE_FOLDERS[] = {"/w", "/tmp", "/dev/shm", "/dev/mqueue", "/dev/pts", NULL};

static const char *const KERNEL_TABLES[] = {
    "/proc/sysvipc/shm",
    "/proc/sysvipc/sem",
    "/proc/sysvipc/msg",
    /* It counts the packets on the loopback device. A closed connection keeps its port for a minute. */
    "/proc/net/dev",
    /* A socket that was sent to another socket, but never received, stays for a while with its name. */
    "/proc/net/unix",
    NULL,
};

/* The one being taken. nftw passes no argument on. */
static struct snapshot *taken;

static void record(const void *bytes, size_t length) {
    if (length > SNAPSHOT_BYTES - taken->length) {
        taken->is_whole = 0;
        return;
    }
    memcpy(taken->bytes + taken->length, bytes, length);
    taken->length += length;
}

/* The time of the last access is left out, because reading changes it. The time of the last change would show all
 * else, but its clock is coarse. */
static int record_file(const char *path, const struct stat *found, int kind, struct FTW *place) {
    (void)place;
    if (kind == FTW_NS) return 1;
    number attributes[] = {
        found->st_ino,         found->st_mode,         found->st_uid,
        found->st_gid,         found->st_mtim.tv_sec,  found->st_mtim.tv_nsec,
        found->st_ctim.tv_sec, found->st_ctim.tv_nsec, llistxattr(path, NULL, 0),
    };
    record(attributes, sizeof attributes);
    return !taken->is_whole;
}

static void record_table(const char *path) {
    char text[1024];
    int file = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t count;
    while ((count = read(file, text, sizeof text)) > 0 && taken->is_whole) record(text, count);
    if (count < 0) taken->is_whole = 0;
    close(file);
}

/* The command has the watcher's user, so it can change these settings. The next command would inherit them. */
static void record_scheduling(void) {
    enum { SCHED_ATTR_BYTES = 56, IOPRIO_WHO_PROCESS = 1 };
    number policy_and_priority[SCHED_ATTR_BYTES / sizeof(number)] = {0};
    cpu_set_t cores;
    CPU_ZERO(&cores);
    if (syscall(SYS_sched_getattr, 0, policy_and_priority, SCHED_ATTR_BYTES, 0)) taken->is_whole = 0;
    if (sched_getaffinity(0, sizeof cores, &cores)) taken->is_whole = 0;
    long io_priority = syscall(SYS_ioprio_get, IOPRIO_WHO_PROCESS, 0);
    record(policy_and_priority, sizeof policy_and_priority);
    record(&cores, sizeof cores);
    record(&io_priority, sizeof io_priority);
}

static void take_snapshot(struct snapshot *snapshot) {
    taken = snapshot;
    taken->is_whole = 1;
    taken->length = 0;
    for (const char *const *folder = WRITABLE_FOLDERS; *folder; folder++) {
        /* The mounts within these folders are read-only. */
        if (nftw(*folder, record_file, 16, FTW_PHYS | FTW_MOUNT)) taken->is_whole = 0;
    }
    for (const char *const *table = KERNEL_TABLES; *table; table++) record_table(*table);
    record_scheduling();
}

static int is_unchanged_since(const struct snapshot *before) {
    static struct snapshot now;
    take_snapshot(&now);
    return before->is_whole && now.is_whole && now.length == before->length &&
           !memcmp(now.bytes, before->bytes, now.length);
}
