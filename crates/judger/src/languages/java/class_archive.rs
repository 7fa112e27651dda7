//! Makes the commands that build and use an archive of javac's own classes, which saves it from loading them each time.
//!
//! Loading them takes about a third of javac's time. The virtual machine ignores an archive that another JDK built.

use super::libraries;

pub const SOURCE_NAME: &str = "Main.java";
/// The archive holds the classes that javac loads for this source, so the source uses the common language features.
pub const SOURCE: &str = r#"import java.io.*;
import java.util.*;

public class Main {
    public static void main(String[] arguments) throws IOException {
        List<Integer> numbers = new ArrayList<>();
        try (BufferedReader input = new BufferedReader(new InputStreamReader(System.in))) {
            for (String word : input.readLine().split(" ")) numbers.add(Integer.parseInt(word));
        }
        System.out.println("sum: " + numbers.stream().mapToLong(number -> number).sum());
    }
}
"#;
pub const PATH: &str = "judge-relay-javac.jsa";
/// A `compile` script passes this variable on to javac. It's unset until the archive is ready.
const VARIABLE: &str = "CLASS_ARCHIVE_FLAGS";

pub fn suits(compile: &[String]) -> bool {
    compile.iter().any(|argument| argument.contains(VARIABLE))
}

/// Without `-Xlog:disable`, JDK 25 would add remarks about the archive to the compiler's message.
pub fn variable() -> String {
    format!("{VARIABLE}=-J-XX:SharedArchiveFile={PATH} -J-Xlog:disable")
}

pub fn build_command(archive: &str) -> Vec<String> {
    let flags = ["javac", "-J-XX:+UseSerialGC", "-J-XX:TieredStopAtLevel=1", "-J-XX:-UsePerfData", "-J-Xlog:disable"];
    let mut command = Vec::from(flags.map(str::to_owned));
    command.extend([format!("-J-XX:ArchiveClassesAtExit={archive}"), SOURCE_NAME.to_owned()]);
    command
}

/// A problem's jars are left out, so that all problems share one archive.
pub fn build_environment(environment: &[String]) -> Vec<String> {
    environment.iter().filter(|pair| !pair.starts_with(libraries::VARIABLE)).cloned().collect()
}
