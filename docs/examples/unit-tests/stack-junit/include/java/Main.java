import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClasspathRoots;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectUniqueId;

import java.io.IOException;
import java.io.PrintStream;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Scanner;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.DynamicTestInvocationContext;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.Extension;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;
import org.junit.platform.engine.DiscoverySelector;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestDescriptor;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.TestSource;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.PostDiscoveryFilter;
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
 * <p>A row is one run of a parameterised or dynamic test. A case finds it by its name, as in "IntStackTest.size[100]",
 * because the order of the rows can differ in each process.
 *
 * <p>With --list, it runs all tests, and prints their names for make_cases.py.
 */
public class Main {
    /** How the unique id of a test of JUnit 4 begins. */
    private static final String VINTAGE = "[engine:junit-vintage]";

    public static void main(String[] arguments) {
        // What the submission prints is no part of the result.
        PrintStream output = new PrintStream(System.out, true, StandardCharsets.UTF_8);
        System.setOut(System.err);
        // The statement `assert` works, as in Maven and Gradle.
        Main.class.getClassLoader().setDefaultAssertionStatus(true);

        if (List.of(arguments).contains("--list")) {
            TestRun all = TestRun.ofAll().execute();
            output.println(String.join("\n", all.failures.isEmpty() ? all.listing() : all.failures));
            Runtime.getRuntime().halt(all.failures.isEmpty() ? 0 : 1);
        }
        Case wanted;
        try {
            wanted = new Case(new Scanner(System.in, StandardCharsets.UTF_8).nextLine().split("\t"));
        } catch (IOException | ReflectiveOperationException | RuntimeException | LinkageError error) {
            // JUnit reports the submission's exceptions as failures, so this is none of them.
            error.printStackTrace(output);
            output.println("Check JUnit's jars, and run make_cases.py again.\nbroken");
            System.exit(0);
            return;
        }
        output.println(wanted.result());
        // This does not wait for the submission's threads.
        Runtime.getRuntime().halt(0);
    }

    /** A test's name without its row. */
    private static String methodOf(String name) {
        return name.split("\\[", 2)[0];
    }

    /** The test that a case names. The counts are those of the model solution. */
    private static final class Case {
        private final String name;
        private final String scope;
        private final int rowsWithName;
        private final int rowsOfMethod;
        private final TestRun run;

        Case(String[] fields) throws IOException, ReflectiveOperationException {
            name = fields[0];
            scope = fields[1];
            rowsWithName = Integer.parseInt(fields[2]);
            rowsOfMethod = Integer.parseInt(fields[3]);
            RowFilter.install();
            run = TestRun.of(scope, name::equals);
            if (!run.plan.containsTests()) {
                // JUnit 4 can run the submission's code to find its tests. This throws if the method itself is gone.
                String method = methodOf(name);
                int dot = method.lastIndexOf('.');
                Main.class.getClassLoader().loadClass(method.substring(0, dot)).getMethod(method.substring(dot + 1));
            }
        }

        String result() {
            run.execute();
            if (!run.failures.isEmpty())
                return run.failures.get(0) + "\nfailed";
            if (run.passed.size() >= rowsWithName)
                return "\npassed";
            if (!run.skipped.isEmpty())
                return run.skipped.get(0) + "\nmissing";
            // A row's name can come from the submission's toString, which a right solution may word differently.
            // The other rows may be secret, so what they print is dropped.
            System.setErr(new PrintStream(PrintStream.nullOutputStream()));
            System.setOut(System.err);
            TestRun method = TestRun.of(scope, other -> methodOf(other).equals(methodOf(name))).execute();
            if (!method.failures.isEmpty())
                return "Its rows have other names (toString), so all of " + methodOf(name) + " must pass.\nfailed";
            if (method.passed.size() >= rowsOfMethod && !RowFilter.hasOnlyPlainArguments())
                return "\npassed";
            return "With this submission, there is no test " + name + ".\nmissing";
        }
    }

    /** Skips the rows of other cases. JUnit 5 makes its rows while it runs, so no selector can name them. */
    public static final class RowFilter implements ExecutionCondition, InvocationInterceptor {
        private static final Set<String> UNWANTED_IDS = ConcurrentHashMap.newKeySet();
        /** The packages of the arguments that parameterised tests have got. */
        private static final Set<String> ARGUMENT_PACKAGES = ConcurrentHashMap.newKeySet();

        /** No submission can change how numbers and strings are shown. */
        static boolean hasOnlyPlainArguments() {
            return ARGUMENT_PACKAGES.equals(Set.of("java.lang"));
        }

        /** JUnit takes an extension for all tests only from a file on the class path. */
        static void install() throws IOException {
            Path folder = Path.of(".row-filter");
            Path services = Files.createDirectories(folder.resolve("META-INF/services"));
            Files.writeString(services.resolve(Extension.class.getName()), RowFilter.class.getName());
            Thread.currentThread().setContextClassLoader(new URLClassLoader(new URL[] {folder.toUri().toURL()}));
        }

        @Override
        public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
            if (UNWANTED_IDS.contains(context.getUniqueId()))
                return ConditionEvaluationResult.disabled("it belongs to another case");
            return ConditionEvaluationResult.enabled(null);
        }

        @Override
        public void interceptTestTemplateMethod(
            Invocation<Void> test, ReflectiveInvocationContext<Method> call, ExtensionContext unused) throws Throwable {
            for (Object argument : call.getArguments()) {
                if (argument != null)
                    ARGUMENT_PACKAGES.add(argument.getClass().getPackageName());
            }
            test.proceed();
        }

        @Override
        public void interceptDynamicTest(
            Invocation<Void> test, DynamicTestInvocationContext unused, ExtensionContext context) throws Throwable {
            if (UNWANTED_IDS.contains(context.getUniqueId()))
                test.skip();
            else
                test.proceed();
        }
    }

    /** Runs the tests whose names are wanted. Main itself needs no class of JUnit, so it can report a missing jar. */
    private static final class TestRun implements TestExecutionListener, PostDiscoveryFilter {
        private static final int FRAMES_SHOWN = 5;

        private final Launcher launcher = LauncherFactory.create();
        private final Predicate<String> isWanted;
        private final TestPlan plan;
        /** By unique id. */
        private final Map<String, String> rowNames = new ConcurrentHashMap<>();
        private final List<TestIdentifier> passed = new ArrayList<>();
        private final List<String> failures = new ArrayList<>();
        private final List<String> skipped = new ArrayList<>();

        static TestRun ofAll() {
            return new TestRun(selectClasspathRoots(Set.of(Path.of("classes"))), name -> true);
        }

        static TestRun of(String scope, Predicate<String> isWanted) {
            return new TestRun(List.of(selectUniqueId(scope)), isWanted);
        }

        private TestRun(List<? extends DiscoverySelector> selectors, Predicate<String> isWanted) {
            this.isWanted = isWanted;
            // A failed assertion needs further classes.
            Assertions.assertThrows(AssertionError.class, Assertions::fail);
            LauncherDiscoveryRequestBuilder request = LauncherDiscoveryRequestBuilder.request().selectors(selectors);
            request.configurationParameter("junit.jupiter.extensions.autodetection.enabled", "true");
            plan = launcher.discover(request.filters(this).build());
        }

        TestRun execute() {
            RowFilter.UNWANTED_IDS.clear();
            launcher.execute(plan, this);
            return this;
        }

        /** In JUnit 5, the scope has already chosen the method. */
        @Override
        public FilterResult apply(TestDescriptor test) {
            String id = test.getUniqueId().toString();
            String name = declaredName(id, test.getSource(), test.getDisplayName());
            return FilterResult.includedIf(!id.startsWith(VINTAGE) || isWanted.test(name));
        }

        @Override
        public void dynamicTestRegistered(TestIdentifier row) {
            // The default name of a parameterised test begins with its position.
            String label = printable(row.getDisplayName()).replaceFirst("^\\[\\d+] ", "");
            rowNames.put(row.getUniqueId(), nameOf(plan.getParent(row).orElseThrow()) + "[" + label + "]");
            if (isOfOtherCase(row))
                RowFilter.UNWANTED_IDS.add(row.getUniqueId());
        }

        @Override
        public synchronized void executionSkipped(TestIdentifier test, String reason) {
            if (!isOfOtherCase(test))
                skipped.add(nameOf(test) + " was skipped: " + printable(String.valueOf(reason)));
        }

        @Override
        public synchronized void executionFinished(TestIdentifier test, TestExecutionResult result) {
            if (isOfOtherCase(test))
                return;
            if (result.getStatus() == TestExecutionResult.Status.FAILED)
                failures.add(test.getDisplayName() + ": " + result.getThrowable().map(TestRun::describe).orElse(""));
            else if (result.getStatus() == TestExecutionResult.Status.ABORTED)
                executionSkipped(test, result.getThrowable().map(Throwable::getMessage).orElse(""));
            else if (test.isTest())
                passed.add(test);
        }

        private boolean isOfOtherCase(TestIdentifier test) {
            return test.isTest() && !isWanted.test(nameOf(test));
        }

        /** The skipped tests, and for each passed one the fields of its {@link Case}. */
        List<String> listing() {
            Map<String, List<String>> namesByScope = new ConcurrentHashMap<>();
            for (TestIdentifier test : passed)
                namesByScope.computeIfAbsent(scopeOf(test), scope -> new ArrayList<>()).add(nameOf(test));
            List<String> lines = new ArrayList<>(skipped);
            for (TestIdentifier test : passed) {
                String name = nameOf(test);
                List<String> names = namesByScope.get(scopeOf(test));
                long rowsWithName = names.stream().filter(name::equals).count();
                long rowsOfMethod = names.stream().map(Main::methodOf).filter(methodOf(name)::equals).count();
                lines.add(name + "\t" + scopeOf(test) + "\t" + rowsWithName + "\t" + rowsOfMethod);
            }
            return lines;
        }

        /** The unique id of the test's method, or in JUnit 4 that of its class. */
        private static String scopeOf(TestIdentifier test) {
            return test.getUniqueId().split("/\\[(test:|[\\w-]+:#)")[0];
        }

        private String nameOf(TestIdentifier test) {
            String id = test.getUniqueId();
            return rowNames.getOrDefault(id, declaredName(id, test.getSource(), test.getDisplayName()));
        }

        /** JUnit 4 displays a test as its method with the row. */
        private static String declaredName(String id, Optional<TestSource> source, String displayName) {
            if (!(source.orElse(null) instanceof MethodSource))
                return printable(displayName);
            MethodSource method = (MethodSource) source.get();
            return method.getClassName() + "."
                + (id.startsWith(VINTAGE) ? printable(displayName) : method.getMethodName());
        }

        /** One line, without the addresses of objects and lambdas, which differ in each process. */
        private static String printable(String text) {
            String withoutAddresses = text.replaceAll("(\\$\\$Lambda[$/\\w]*)?@[0-9a-f]{4,8}\\b", "@");
            return withoutAddresses.replaceAll("[\\p{Cc}\\p{Cs}\\p{Zl}\\p{Zp}]", "?");
        }

        /** The error and its cause, with their places in the tests and in the submission. */
        private static String describe(Throwable error) {
            StringBuilder text = new StringBuilder(error.toString());
            Arrays.stream(error.getStackTrace())
                .filter(frame -> !frame.getClassName().matches("(org\\.junit|org\\.assertj|java|jdk|Main)\\b.*"))
                .limit(FRAMES_SHOWN)
                .forEach(frame -> text.append("\n    at ").append(frame));
            if (error.getCause() != null)
                text.append("\ncaused by ").append(error.getCause());
            return text.toString();
        }
    }
}
