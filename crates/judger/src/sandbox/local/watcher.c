/* The first process of the local sandbox: it starts one command, ends it at a limit, and reports.
 *
 * Usage: watcher CPU_MS WALL_MS MEMORY_BYTES FILE_BYTES STACK_BYTES TASKS COMMAND...
 *
 * The command inherits descriptors 0 and 1, and gets ../3 and ../4 as further ones, if they exist. Its error output goes
 * through a pipe, so that the limit on files does not apply; ../2 gets the beginning and the end of it.
 * The report is one line on descriptor 2: "report END NUMBER CPU_MICROSECONDS WALL_MS PEAK_BYTES", or "cannot-start TEXT".
 * After SIGTERM, or once nobody reads descriptor 2, it ends the command without a report.
 *
 * It may share /proc with the whole machine, so it counts and ends only its own descendants.
 *
 * This is C because a forked child inherits its parent's peak memory, so the parent has to be tiny.
 */
#define _GNU_SOURCE
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

typedef long long number;

struct usage {
    number cpu_ms, memory, tasks;
};

enum { KEPT_BYTES = 128 << 10, PIPE_BYTES = 1 << 20, PEER_PIPE_BYTES = 256 << 10 };

/* The command's error output. The first KEPT_BYTES go to the file at once, and the ring has the last of those that follow. */
static struct {
    int pipe[2], file;
    number bytes;
    char ring[KEPT_BYTES];
} errors;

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

static void save_last_errors(void) {
    read_errors();
    number at = errors.bytes % KEPT_BYTES;
    if (errors.bytes >= 2 * KEPT_BYTES) save_errors(at, KEPT_BYTES);
    if (errors.bytes >= KEPT_BYTES) save_errors(0, at);
}

static number now_ms(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000LL + now.tv_nsec / 1000000;
}

/* Calls `visit` for each child of each thread of a process, and returns their number. */
static int visit_children(pid_t parent, void (*visit)(pid_t, struct usage *), struct usage *sum) {
    char path[64];
    int count = 0;
    snprintf(path, sizeof path, "/proc/%d/task", parent);
    DIR *threads = opendir(path);
    if (!threads) return 0;
    for (struct dirent *entry; (entry = readdir(threads));) {
        int thread = atoi(entry->d_name);
        snprintf(path, sizeof path, "/proc/%d/task/%d/children", parent, thread);
        FILE *children = thread ? fopen(path, "r") : NULL;
        if (!children) continue;
        for (pid_t child; fscanf(children, "%d", &child) == 1; count++) visit(child, sum);
        fclose(children);
    }
    closedir(threads);
    return count;
}

/* Adds a process with its descendants, so that the passes of a compiler count while they run. */
static void add_usage(pid_t process, struct usage *sum) {
    char path[32], line[1024];
    snprintf(path, sizeof path, "/proc/%d/stat", process);
    FILE *file = fopen(path, "r");
    if (!file) return;
    char *fields = fgets(line, sizeof line, file) ? strrchr(line, ')') : NULL;
    fclose(file);
    number user, system, children_user, children_system, threads, pages;
    /* Fields 14 to 17, 20 and 24 of proc_pid_stat(5). */
    const char *format = ") %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %lld %lld %lld %lld %*s %*s %lld %*s %*s %*s %lld";
    if (!fields || sscanf(fields, format, &user, &system, &children_user, &children_system, &threads, &pages) != 6) return;
    sum->cpu_ms += (user + system + children_user + children_system) * 1000 / sysconf(_SC_CLK_TCK);
    sum->memory += pages * sysconf(_SC_PAGESIZE);
    sum->tasks += threads;
    visit_children(process, add_usage, sum);
}

static struct usage measure(pid_t command) {
    struct usage sum = {0, 0, 0};
    /* A kernel without CONFIG_PROC_CHILDREN lists no children. */
    if (!visit_children(getpid(), add_usage, &sum)) add_usage(command, &sum);
    return sum;
}

static void kill_child(pid_t child, struct usage *unused) {
    (void)unused;
    kill(child, SIGKILL);
}

/* Ends the command's process group, and then those who have left it: each becomes our child when its parent dies. */
static void end_descendants(pid_t command) {
    kill(-command, SIGKILL);
    while (visit_children(getpid(), kill_child, NULL) && wait(NULL) > 0) {}
    while (waitpid(-command, NULL, 0) > 0) {}
}

static int is_judger_gone(void) {
    struct pollfd report = {.fd = 2};
    return poll(&report, 1, 0) > 0;
}

/* Under Landlock, a further domain keeps the command from sending signals to the watcher. Before Linux 6.12 the first
 * call fails. The numbers are spelled out, because older headers lack them. */
static void shield_watcher(void) {
    enum { CREATE_RULESET = 444, ADD_RULE = 445, RESTRICT_SELF = 446, PATH_BENEATH = 1, REFER = 1 << 13, SCOPE_SIGNAL = 2 };
    struct {
        number files, network, scopes;
    } handled = {REFER, 0, SCOPE_SIGNAL};
    long ruleset = syscall(CREATE_RULESET, &handled, sizeof handled, 0);
    if (ruleset < 0) return;
    /* A domain forbids moving files between folders unless it has a rule for that. */
    struct {
        number allowed;
        int folder;
    } anywhere = {REFER, open("/", O_PATH | O_CLOEXEC)};
    if (syscall(ADD_RULE, ruleset, PATH_BENEATH, &anywhere, 0) == 0) syscall(RESTRICT_SELF, ruleset, 0);
}

static int limit(int resource, number value) {
    struct rlimit both = {value, value};
    return setrlimit(resource, &both);
}

static int open_as(int descriptor, const char *path, int mode) {
    int opened = open(path, mode);
    if (opened >= 0 && opened != descriptor) {
        dup2(opened, descriptor);
        close(opened);
    }
    return opened;
}

/* Returns only if the command cannot be started. */
static void start(char **command, number cpu_ms, number file_bytes, number stack_bytes) {
    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    if (dup2(errors.pipe[1], 2) < 0) return;
    /* A file to read cannot be opened for writing. */
    if (open_as(3, "../3", O_WRONLY) < 0) open_as(3, "../3", O_RDONLY);
    if (open_as(4, "../4", O_WRONLY) < 0) open_as(4, "../4", O_RDONLY);
    if (setsid() < 0 || prctl(PR_SET_PDEATHSIG, SIGKILL)) return;
    if (getppid() != 1) shield_watcher();
    /* This limit only ends the command's children if the watcher itself is killed. */
    limit(RLIMIT_CPU, cpu_ms / 1000 + 5);
    /* No limit on the address space: it would turn too much memory into a crash. */
    if (limit(RLIMIT_FSIZE, file_bytes) || limit(RLIMIT_STACK, stack_bytes) || limit(RLIMIT_CORE, 0)) return;
    /* A program that was just written is busy while another starting process has inherited its descriptor. */
    for (int tries = 0; execvp(command[0], command) && errno == ETXTBSY && tries < 1000; tries++) usleep(1000);
}

int main(int count, char **arguments) {
    if (count < 8) return 2;
    number cpu_ms = atoll(arguments[1]), wall_ms = atoll(arguments[2]), memory = atoll(arguments[3]), tasks = atoll(arguments[6]);
    sigset_t awaited;
    sigemptyset(&awaited);
    sigaddset(&awaited, SIGCHLD);
    sigaddset(&awaited, SIGTERM);
    sigprocmask(SIG_BLOCK, &awaited, NULL);
    /* The watcher adopts the command's orphans, and the command cannot reach the report through /proc. */
    if (prctl(PR_SET_CHILD_SUBREAPER, 1) || prctl(PR_SET_DUMPABLE, 0)) return perror("prctl"), 2;

    /* Closed by a successful exec; otherwise it carries the error number. */
    int failure[2], error = 0;
    if (pipe2(failure, O_CLOEXEC) || pipe2(errors.pipe, O_CLOEXEC)) return perror("pipe"), 2;
    fcntl(errors.pipe[0], F_SETFL, O_NONBLOCK);
    /* A pipe to an interactive peer must hold as much as go-judge's two pipes and proxy. For a file, this fails. */
    fcntl(1, F_SETPIPE_SZ, PEER_PIPE_BYTES);
    errors.file = open("../2", O_WRONLY | O_CLOEXEC);
    number began = now_ms();
    pid_t child = fork();
    if (child < 0) return perror("fork"), 2;
    if (child == 0) {
        int out = fcntl(failure[1], F_DUPFD_CLOEXEC, 10);
        close(failure[0]);
        close(failure[1]);
        start(arguments + 7, cpu_ms, atoll(arguments[4]), atoll(arguments[5]));
        error = errno;
        _exit(write(out, &error, sizeof error) > 0 ? 127 : 126);
    }
    close(failure[1]);
    if (read(failure[0], &error, sizeof error) > 0) {
        fprintf(stderr, "cannot-start %s: %s\n", arguments[7], strerror(error));
        return 0;
    }

    const struct timespec interval = {0, 10 * 1000 * 1000};
    const struct timespec short_interval = {0, 1000 * 1000};
    const char *end = NULL;
    number peak = 0;
    int status = 0;
    while (!end) {
        siginfo_t sender;
        int received = sigtimedwait(&awaited, &sender, read_errors() > 0 ? &short_interval : &interval);
        if ((received == SIGTERM && sender.si_pid != child) || is_judger_gone()) {
            end_descendants(child);
            return 1;
        }
        if (waitpid(child, &status, WNOHANG) == child) {
            end = WIFEXITED(status) ? "exit" : "signal";
            break;
        }
        struct usage usage = measure(child);
        if (usage.memory > peak) peak = usage.memory;
        if (usage.cpu_ms > cpu_ms) end = "cpu";
        else if (now_ms() - began > wall_ms) end = "wall";
        else if (usage.memory >= memory) end = "memory";
        else if (usage.tasks > tasks) end = "signal", status = SIGABRT;
    }
    number took_ms = now_ms() - began;
    end_descendants(child);
    save_last_errors();

    /* The kernel's figures include short peaks between two measurements. */
    struct rusage used;
    getrusage(RUSAGE_CHILDREN, &used);
    if (used.ru_maxrss * 1024LL > peak) peak = used.ru_maxrss * 1024LL;
    number cpu_us = (used.ru_utime.tv_sec + used.ru_stime.tv_sec) * 1000000LL + used.ru_utime.tv_usec + used.ru_stime.tv_usec;
    int code = WIFEXITED(status) ? WEXITSTATUS(status) : WTERMSIG(status);
    fprintf(stderr, "report %s %d %lld %lld %lld\n", end, code, cpu_us, took_ms, peak);
    return 0;
}
