import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClasspathRoots;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectUniqueId;

import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Scanner;
import java.util.Set;
import org.junit.jupiter.api.Assertions;
import org.junit.platform.engine.DiscoverySelector;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/**
 * Runs the test that the case names, with JUnit 5. It prints why that failed, and then its result for check.py.
 *
 * <p>Put your test classes beside this file, in any package, with junit-platform-console-standalone.jar from Maven
 * Central or from Debian's package junit5. Each test runs in a process of its own, so it must not depend on another
 * test. The tests are compiled together: a submission that lacks a method which they call gets a compile error.
 *
 * <p>With --list, it runs all tests, and prints their names for make_cases.py.
 */
public class Main {
    public static void main(String[] arguments) {
        // What the submission prints is no part of the result.
        PrintStream output = new PrintStream(System.out, true, StandardCharsets.UTF_8);
        System.setOut(System.err);

        boolean isListing = List.of(arguments).contains("--list");
        TestRun run;
        try {
            run = new TestRun(isListing);
        } catch (RuntimeException | LinkageError error) {
            // No code of the submission has run yet.
            error.printStackTrace(output);
            output.println("Check JUnit's jars, and run make_cases.py again.\nbroken");
            System.exit(isListing ? 1 : 0);
            return;
        }
        run.execute();
        output.println(isListing ? run.listing() : run.result());
        // This does not wait for the submission's threads.
        Runtime.getRuntime().halt(isListing && !run.failures.isEmpty() ? 1 : 0);
    }

    /** Only this class needs JUnit, so that Main can report a missing jar. */
    private static final class TestRun implements TestExecutionListener {
        private static final int FRAMES_SHOWN = 5;

        private final boolean isListing;
        private final Launcher launcher = LauncherFactory.create();
        private final TestPlan plan;
        private final List<TestIdentifier> passed = new ArrayList<>();
        private final List<String> failures = new ArrayList<>();

        TestRun(boolean isListing) {
            this.isListing = isListing;
            // A failed assertion needs further classes.
            Assertions.assertThrows(AssertionError.class, Assertions::fail);
            List<? extends DiscoverySelector> selectors = isListing
                ? selectClasspathRoots(Set.of(Path.of("classes")))
                : List.of(selectUniqueId(new Scanner(System.in, StandardCharsets.UTF_8).nextLine()));
            plan = launcher.discover(LauncherDiscoveryRequestBuilder.request().selectors(selectors).build());
            if (!plan.containsTests())
                throw new IllegalStateException("no test was found");
        }

        void execute() {
            launcher.execute(plan, this);
        }

        @Override
        public synchronized void executionFinished(TestIdentifier test, TestExecutionResult result) {
            TestExecutionResult.Status status = result.getStatus();
            if (status == TestExecutionResult.Status.SUCCESSFUL) {
                if (test.isTest())
                    passed.add(test);
            } else if (status == TestExecutionResult.Status.FAILED || !isListing) {
                // A test has a case only if it ran with the model solution, so a submission must not get it aborted.
                failures.add(test.getDisplayName() + ": " + result.getThrowable().map(TestRun::describe).orElse(""));
            }
        }

        String result() {
            if (!failures.isEmpty())
                return failures.get(0) + "\nfailed";
            return passed.isEmpty() ? "The case's test did not run. Run make_cases.py again.\nbroken" : "\npassed";
        }

        String listing() {
            List<String> lines = new ArrayList<>();
            for (TestIdentifier test : passed) lines.add(nameOf(test) + "\t" + test.getUniqueId());
            return String.join("\n", failures.isEmpty() ? lines : failures);
        }

        /** As in "IntStackTest.size[2]", where the number tells the runs of one method apart. */
        private static String nameOf(TestIdentifier test) {
            String id = test.getUniqueId();
            String number = id.contains(":#") ? "[" + id.substring(id.lastIndexOf(":#") + 2) : "";
            if (!(test.getSource().orElse(null) instanceof MethodSource))
                return id;
            MethodSource method = (MethodSource) test.getSource().get();
            return method.getClassName() + "." + method.getMethodName() + number;
        }

        /** The error and its cause, with their places in the tests and in the submission. */
        private static String describe(Throwable error) {
            StringBuilder text = new StringBuilder(error.toString());
            Arrays.stream(error.getStackTrace())
                .filter(frame -> !frame.getClassName().matches("(org\\.junit|java|jdk|Main)\\b.*"))
                .limit(FRAMES_SHOWN)
                .forEach(frame -> text.append("\n    at ").append(frame));
            if (error.getCause() != null)
                text.append("\ncaused by ").append(error.getCause());
            return text.toString();
        }
    }
}
