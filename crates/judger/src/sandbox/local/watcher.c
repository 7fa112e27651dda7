/* The first process of the local sandbox: it starts one command, ends it at a limit, and reports.
 *
 * Usage: watcher CPU_MS WALL_MS MEMORY_BYTES FILE_BYTES STACK_BYTES TASKS COMMAND...
 *
 * The command inherits descriptors 0 and 1, and gets /run/3 and /run/4 as further ones, if they exist. Its error output goes
 * through a pipe, so that the limit on files does not apply; /run/2 gets the beginning and the end of it.
 * The report is one line on descriptor 2: "report END NUMBER CPU_MICROSECONDS WALL_MS PEAK_BYTES", or "cannot-start TEXT".
 *
 * This is C because a forked child inherits its parent's peak memory, so the parent has to be tiny.
 */
#define _GNU_SOURCE
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

typedef long long number;

struct usage {
    number cpu_ms, memory, tasks;
};

enum { KEPT_BYTES = 128 << 10, PIPE_BYTES = 1 << 20 };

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

/* Sums up all other processes of the sandbox, so that the passes of a compiler count while they run. */
static struct usage measure(void) {
    struct usage sum = {0, 0, 0};
    DIR *processes = opendir("/proc");
    for (struct dirent *entry; processes && (entry = readdir(processes));) {
        char path[32], line[1024];
        int id = atoi(entry->d_name);
        snprintf(path, sizeof path, "/proc/%d/stat", id);
        FILE *file = id > 1 ? fopen(path, "r") : NULL;
        if (!file) continue;
        char *fields = fgets(line, sizeof line, file) ? strrchr(line, ')') : NULL;
        fclose(file);
        number user, system, children_user, children_system, threads, pages;
        /* Fields 14 to 17, 20 and 24 of proc_pid_stat(5). */
        const char *format = ") %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %lld %lld %lld %lld %*s %*s %lld %*s %*s %*s %lld";
        if (!fields || sscanf(fields, format, &user, &system, &children_user, &children_system, &threads, &pages) != 6) continue;
        sum.cpu_ms += (user + system + children_user + children_system) * 1000 / sysconf(_SC_CLK_TCK);
        sum.memory += pages * sysconf(_SC_PAGESIZE);
        sum.tasks += threads;
    }
    if (processes) closedir(processes);
    return sum;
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
static void start(char **command, number file_bytes, number stack_bytes) {
    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    if (dup2(errors.pipe[1], 2) < 0) return;
    /* A file to read is mounted read-only. */
    if (open_as(3, "/run/3", O_WRONLY) < 0) open_as(3, "/run/3", O_RDONLY);
    if (open_as(4, "/run/4", O_WRONLY) < 0) open_as(4, "/run/4", O_RDONLY);
    /* No limit on the address space: it would turn too much memory into a crash. */
    if (limit(RLIMIT_FSIZE, file_bytes) || limit(RLIMIT_STACK, stack_bytes) || limit(RLIMIT_CORE, 0)) return;
    execvp(command[0], command);
}

int main(int count, char **arguments) {
    if (count < 8) return 2;
    number cpu_ms = atoll(arguments[1]), wall_ms = atoll(arguments[2]), memory = atoll(arguments[3]), tasks = atoll(arguments[6]);
    sigset_t child_ended;
    sigemptyset(&child_ended);
    sigaddset(&child_ended, SIGCHLD);
    sigprocmask(SIG_BLOCK, &child_ended, NULL);

    /* Closed by a successful exec; otherwise it carries the error number. */
    int failure[2], error = 0;
    if (pipe2(failure, O_CLOEXEC) || pipe2(errors.pipe, O_CLOEXEC)) return perror("pipe"), 2;
    fcntl(errors.pipe[0], F_SETFL, O_NONBLOCK);
    fcntl(errors.pipe[0], F_SETPIPE_SZ, PIPE_BYTES);
    errors.file = open("/run/2", O_WRONLY | O_CLOEXEC);
    number began = now_ms();
    pid_t child = fork();
    if (child < 0) return perror("fork"), 2;
    if (child == 0) {
        int out = fcntl(failure[1], F_DUPFD_CLOEXEC, 10);
        close(failure[0]);
        close(failure[1]);
        start(arguments + 7, atoll(arguments[4]), atoll(arguments[5]));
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
        sigtimedwait(&child_ended, NULL, read_errors() > 0 ? &short_interval : &interval);
        if (waitpid(child, &status, WNOHANG) == child) {
            end = WIFEXITED(status) ? "exit" : "signal";
            break;
        }
        struct usage usage = measure();
        if (usage.memory > peak) peak = usage.memory;
        if (usage.cpu_ms > cpu_ms) end = "cpu";
        else if (now_ms() - began > wall_ms) end = "wall";
        else if (usage.memory >= memory) end = "memory";
        else if (usage.tasks > tasks) end = "signal", status = SIGKILL;
    }
    number took_ms = now_ms() - began;
    /* Outside of a sandbox, this would end all processes of the user. */
    kill(getpid() == 1 ? -1 : child, SIGKILL);
    while (wait(NULL) > 0) {}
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
