/* The first process of the local sandbox: it starts a command, ends it at a limit, and reports.
 *
 * Usage: watcher NAME=VALUE... -- COMMAND...
 *
 * The command runs when a request arrives on descriptor 0. The report is one line on descriptor 2:
 * "report END NUMBER CPU_MICROSECONDS WALL_MS PEAK_BYTES HAS_COPIED", "cannot-start TEXT" or "no-room".
 * If the run has left a reusable sandbox as new, the line "ready" follows, and the watcher waits for another request.
 * After SIGTERM, or once nobody reads descriptor 2, the watcher ends the command without a report.
 *
 * This is C because a forked child inherits its parent's peak memory, so the parent has to be tiny. The judger embeds
 * it as one object file, so its parts are one translation unit.
 */
#define _GNU_SOURCE
#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <grp.h>
#include <limits.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/vfs.h>
#include <sys/wait.h>
#include <sys/xattr.h>
#include <time.h>
#include <unistd.h>

#include "options.h"
#include "request.h"

#include "errors.h"
#include "files.h"
#include "processes.h"
#include "snapshot.h"
#include "start.h"

enum { INTERVAL_MS = 10, CLOSE_DELAY_MS = 250, PEER_PIPE_BYTES = 256 << 10, FILES_PER_MS = 10 };

static struct run {
    pid_t command;
    number began_ms, peak, next_scan_ms;
    /* When the command was first seen to have closed its output, or 0. */
    number closed_ms;
    /* The command's wait status. */
    int status;
} run;

static number now_ms(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000LL + now.tv_nsec / 1000000;
}

static int is_judger_gone(void) {
    struct pollfd report = {.fd = 2};
    return poll(&report, 1, 0) > 0;
}

/* The watcher's copy of the pipe to a peer keeps it open. If the command closes its output and runs on, the peer gets
 * the end of input after a delay. Otherwise an interactor that has just rejected would take it for an exit. */
static void pass_on_closed_output(void) {
    char path[32];
    struct stat ours, theirs;
    if (fstat(request.descriptors[1], &ours) || !S_ISFIFO(ours.st_mode)) return;
    snprintf(path, sizeof path, "/proc/%d/fd/1", run.command);
    if (!stat(path, &theirs) && theirs.st_ino == ours.st_ino) return;
    if (!run.closed_ms) run.closed_ms = now_ms();
    if (now_ms() - run.closed_ms < CLOSE_DELAY_MS) return;
    close(request.descriptors[1]);
    request.descriptors[1] = -1;
}

/* A manager has its pipes after the standard streams. Without the watcher's copies, closing one takes effect. */
static void close_additional_pipes(void) {
    for (int index = STDERR_FILENO + 1; index < request.descriptor_count; index++) {
        struct stat found;
        if (fstat(request.descriptors[index], &found) || !S_ISFIFO(found.st_mode)) continue;
        close(request.descriptors[index]);
        request.descriptors[index] = -1;
    }
}

/* Also waits for orphans, which would otherwise count as processes. */
static int has_command_ended(void) {
    int status;
    for (pid_t child; (child = reap(-1, &status, WNOHANG)) > 0;) {
        if (child != run.command) continue;
        run.status = status;
        return 1;
    }
    return 0;
}

/* Returns the limit that the command has exceeded, or NULL. Scratch files count as memory. */
static const char *measure(void) {
    struct files scratch = {0, 0};
    /* A scan of many files takes long, so it is done less often. */
    if (now_ms() >= run.next_scan_ms) {
        scratch = scratch_files();
        run.next_scan_ms = now_ms() + (getpid() == 1 ? 0 : scratch.count / FILES_PER_MS);
    }
    number memory_left = options.memory - scratch.bytes;
    struct usage usage = request.cgroup_procs >= 0 ? usage_from_cgroup() : usage_from_proc(run.command, memory_left);
    run.peak = larger(run.peak, usage.memory + scratch.bytes);
    if (has_too_much_output()) return "output";
    if (usage.cpu_us > options.cpu_ms * 1000) return "cpu";
    if (now_ms() - run.began_ms > options.wall_ms) return "wall";
    if (run.peak >= options.memory) return "memory";
    if (usage.tasks > options.tasks) return "tasks";
    return scratch.count > FILES_MAX ? "files" : NULL;
}

/* Returns the limit that the command has exceeded, or NULL once it has ended by itself. */
static const char *watch(const sigset_t *awaited) {
    const struct timespec interval = {0, INTERVAL_MS * 1000 * 1000};
    const struct timespec short_interval = {0, 1000 * 1000};
    const char *limit = NULL;
    number measured_ms = run.began_ms;
    while (!limit) {
        siginfo_t sender;
        int received = sigtimedwait(awaited, &sender, read_errors() > 0 ? &short_interval : &interval);
        if ((received == SIGTERM && sender.si_pid == getppid() && sender.si_code == SI_USER) || is_judger_gone()) {
            end_descendants(run.command);
            _exit(1);
        }
        if (has_command_ended()) break;
        if (now_ms() - measured_ms < INTERVAL_MS) continue;
        measured_ms = now_ms();
        pass_on_closed_output();
        limit = measure();
    }
    return limit;
}

/* Judges a command that has ended by itself, perhaps before the next measurement. */
static const char *own_end(void) {
    struct files scratch = scratch_files();
    run.peak = larger(run.peak, scratch.bytes);
    if (has_too_much_output()) return "output";
    if (run.peak >= options.memory) return "memory";
    if (scratch.count > FILES_MAX) return "files";
    return WIFEXITED(run.status) ? "exit" : "signal";
}

/* The kernel's peak of the largest process includes short peaks between two measurements, but also mapped files. The
 * input and the output file may be among those, and must not decide the verdict. Nothing tells afterwards whether they
 * were mapped, so the program gets the benefit of the doubt. */
static number kernel_peak(void) {
    number peak = ended.memory;
    return peak < options.memory ? peak : peak - size_of(request.descriptors[0]) - kept_file().st_size;
}

static void report(const char *end, number took_ms) {
    int has_copied = copy_kept_file();
    if (has_copied < 0) {
        if (errno != ENOSPC && errno != EDQUOT) fail("copying the output file");
        fputs("no-room\n", stderr);
        return;
    }
    int code = WIFEXITED(run.status) ? WEXITSTATUS(run.status) : WTERMSIG(run.status);
    number cpu_us = request.cgroup_procs >= 0 ? usage_from_cgroup().cpu_us : ended.cpu_us;
    number peak = larger(run.peak, kernel_peak());
    fprintf(stderr, "report %s %d %lld %lld %lld %d\n", end, code, cpu_us, took_ms, peak, has_copied);
}

/* Runs the command for the present request. Returns whether all its processes have ended by themselves. */
static int run_command(const sigset_t *awaited) {
    open_errors();
    /* A pipe to an interactive peer must hold as much as go-judge's two pipes and proxy. For a file, this fails. */
    fcntl(request.descriptors[1], F_SETPIPE_SZ, PEER_PIPE_BYTES);
    given = all_files();
    ended = (struct usage){0};
    run = (struct run){.began_ms = now_ms()};

    run.command = start();
    close_additional_pipes();
    const char *limit = watch(awaited);
    number took_ms = now_ms() - run.began_ms;
    int has_left_process = end_descendants(run.command);
    close_errors();
    report(limit ? limit : own_end(), took_ms);
    close_request();
    return !has_left_process;
}

int main(int count, char **arguments) {
    if (count < 1 || !read_options(arguments + 1)) return 2;
    sigset_t awaited;
    sigemptyset(&awaited);
    sigaddset(&awaited, SIGCHLD);
    sigaddset(&awaited, SIGTERM);
    sigprocmask(SIG_BLOCK, &awaited, NULL);
    if (options.user >= 0) change_user();
    /* The watcher adopts the command's orphans, and hides its own descriptors in /proc. */
    if (prctl(PR_SET_CHILD_SUBREAPER, 1) || prctl(PR_SET_DUMPABLE, 0)) fail("prctl");
    withhold_inherited_files();

    static struct snapshot when_new;
    if (options.is_reusable) take_snapshot(&when_new);
    while (receive_request() && run_command(&awaited) && options.is_reusable && is_unchanged_since(&when_new)) {
        fputs("ready\n", stderr);
    }
    return 0;
}
