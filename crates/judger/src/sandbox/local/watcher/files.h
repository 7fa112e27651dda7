/* Measures the files that the command writes, and saves its output file. */

enum { FILES_MAX = 10000, BLOCK_BYTES = 512 };

struct files {
    number bytes, count;
};

/* The files that the command was given. */
static struct files given;
/* The sum of the current scan. nftw passes no argument on. */
static struct files scanned;

static void add_tmpfs(const char *path) {
    struct statfs found;
    if (statfs(path, &found)) return;
    scanned.bytes += (found.f_blocks - found.f_bfree) * found.f_bsize;
    scanned.count += found.f_files - found.f_ffree;
}

static int add_file(const char *path, const struct stat *found, int kind, struct FTW *place) {
    (void)path, (void)place;
    if (kind == FTW_F) {
        /* A file may have holes, or blocks that are reserved beyond its end. */
        number allocated = found->st_blocks * BLOCK_BYTES;
        scanned.bytes += allocated < found->st_size ? allocated : found->st_size;
    }
    return ++scanned.count > given.count + FILES_MAX;
}

static void add_folder(const char *path) {
    if (nftw(path, add_file, 16, FTW_PHYS) < 0 && errno == ENAMETOOLONG) scanned.count += FILES_MAX;
}

static struct files all_files(void) {
    scanned = (struct files){0, 0};
    /* Under bubblewrap the watcher is process 1, and each writable folder is a file system of its own. */
    if (getpid() == 1) {
        add_tmpfs("/w");
        add_tmpfs("/tmp");
        add_tmpfs("/dev/shm");
    } else {
        add_folder(".");
        add_folder("../tmp");
    }
    return scanned;
}

/* All fields are zero unless the output file exists as a regular file. */
static struct stat kept_file(void) {
    struct stat found;
    int exists = options.kept_name && !lstat(options.kept_name, &found) && S_ISREG(found.st_mode);
    return exists ? found : (struct stat){0};
}

/* What the command has written, apart from its output file. That file may grow or shrink during the scan. */
static struct files scratch_files(void) {
    number kept_blocks = kept_file().st_blocks;
    struct files all = all_files();
    kept_blocks = larger(kept_blocks, kept_file().st_blocks);
    return (struct files){larger(0, all.bytes - given.bytes - kept_blocks * BLOCK_BYTES), all.count - given.count};
}

static number size_of(int descriptor) {
    struct stat found;
    return fstat(descriptor, &found) ? 0 : found.st_size;
}

static int has_too_much_output(void) {
    return larger(size_of(request.descriptors[1]), kept_file().st_size) > options.output;
}

/* Returns 1 after a copy, 0 if there is nothing to copy, and -1 after an error. The command must have ended. */
static int copy_kept_file(void) {
    if (options.kept_copy < 0) return 0;
    /* The command may have taken the permissions from its own files. */
    chmod("/w", 0700);
    if (!kept_file().st_mode) return 0;
    chmod(options.kept_name, 0600);
    int file = open(options.kept_name, O_RDONLY | O_NOFOLLOW);
    if (file < 0) return 0;
    number left = options.output + 1;
    ssize_t copied = 0;
    while (left > 0 && (copied = sendfile(options.kept_copy, file, NULL, left)) > 0) left -= copied;
    return copied < 0 ? -1 : 1;
}
