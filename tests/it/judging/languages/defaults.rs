//! The standards, stack, heap and encodings of uploaded problems.

use super::{expect, start, submit, upload};

const ACCEPTED: &str = "accepted";
const MEMORY: &str = "memory_limit_exceeded";

/// A program in C or C++ that is right if the condition holds.
fn c_program(declarations: &str, condition: &str) -> String {
    format!("#include <math.h>\n#include <stdio.h>\n{declarations}\nint main() {{ if ({condition}) puts(\"é\"); }}")
}

fn java_program(statements: &str) -> String {
    format!(
        r#"public class Solver {{
            static int depth(int n) {{ return n == 0 ? 0 : depth(n - 1) + 1; }}
            public static void main(String[] arguments) throws Exception {{ {statements} System.out.println("é"); }}
        }}"#
    )
}

#[actix::test]
#[ignore = "slow"]
async fn c_compiles_by_the_new_or_the_old_standard() {
    let site = start("c", "").await;
    let modern = c_program("", "M_PI > 3 && ONLINE_JUDGE");
    expect(&site, ACCEPTED, "c", &modern);
    expect(&site, ACCEPTED, "c", &c_program("int y1 = 1;", "y1 && ONLINE_JUDGE"));
    expect(&site, ACCEPTED, "c", &c_program("int ONLINE_JUDGE = 1;", "ONLINE_JUDGE"));
    expect(&site, ACCEPTED, "c", &c_program("", r#"freopen("/dev/stdout", "w", stdout)"#));
    expect(&site, "compile_error", "c", &c_program("", "undeclared"));
    assert_eq!(submit(&site, "a.c", modern.as_bytes(), &["--option", "version=c99"])["verdict"], "compile_error");
}

#[actix::test]
#[ignore = "slow"]
async fn cpp_and_rust_get_current_standards() {
    let site = start("cpp,rust", "").await;
    expect(&site, ACCEPTED, "cpp", &c_program("consteval int one() { return 1; }", "one()"));
    expect(&site, ACCEPTED, "cpp", &c_program("int concept = 1;", "concept"));
    let deep = "int walk(int n) { volatile char a[1000]; a[n % 1000] = 0; return n ? walk(n - 1) + a[n % 1000] : 1; }";
    expect(&site, ACCEPTED, "cpp", &c_program(deep, "walk(120000)"));
    expect(&site, MEMORY, "cpp", &c_program("char *volatile all = new char[1L << 50];", "all"));
    expect(
        &site,
        ACCEPTED,
        "rust",
        r#"fn main() { if u8::try_from(7).is_ok() && cfg!(ONLINE_JUDGE) { print!("é") } }"#,
    );
    expect(&site, ACCEPTED, "rust", r#"fn main() { let async = "é"; println!("{}", async) }"#);
}

#[actix::test]
#[ignore = "slow"]
async fn java_gets_its_class_stack_and_heap() {
    let site = start("java", "").await;
    let deep = java_program(r#"depth(300000); System.getProperty("ONLINE_JUDGE").length();"#);
    expect(&site, ACCEPTED, "java", &format!("\u{feff}package a.b;\n{}", deep.replace("Solver", "Lösung")));
    expect(&site, ACCEPTED, "java", &java_program("byte[] one = new byte[230 << 20];"));
    expect(&site, ACCEPTED, "java", &java_program("for (int i = 0; i < 9; i++) { int[][] a = new int[5000][5000]; }"));
    expect(&site, MEMORY, "java", &java_program("byte[][] rows = new byte[280][1 << 20];"));
    let in_thread = "Thread t = new Thread(() -> { byte[] one = new byte[1 << 30]; }); t.start(); t.join();";
    expect(&site, MEMORY, "java", &java_program(in_thread));
    let with_helper = format!("class Edge {{}} {}", java_program(""));
    assert_eq!(submit(&site, "Edge.java", with_helper.as_bytes(), &[])["verdict"], ACCEPTED);
}

#[actix::test]
#[ignore = "slow"]
async fn pypy_javascript_and_go_are_built_in() {
    let site = start("pypy,javascript,go", "").await;
    expect(&site, ACCEPTED, "pypy3", "for i in range(9): a = [[i] * 3000 for _ in range(3000)]\nprint(input()[0])");
    expect(&site, MEMORY, "pypy3", "a = [1] * 10**14");
    let deep = "f = n => n && f(n - 1) + 1; f(500000); console.log(require('fs').readFileSync('/dev/stdin', 'utf8'))";
    assert_eq!(submit(&site, "a.js", deep.as_bytes(), &[])["verdict"], ACCEPTED);
    expect(&site, MEMORY, "node", "const all = []; for (;;) all.push(new Array(1e6).fill(0.5))");
    let garbage = r#"package main
        import ("bytes"; "fmt")
        var rows [170][]byte
        func main() { for i := 0; i < 900; i++ { rows[i%170] = bytes.Repeat([]byte{1}, 1<<20) }; fmt.Println("é") }"#;
    assert_eq!(submit(&site, "a.go", garbage.as_bytes(), &[])["verdict"], ACCEPTED);
    expect(&site, MEMORY, "golang", &garbage.replace("170", "400"));
}

#[actix::test]
#[ignore = "slow"]
async fn submit_reads_other_encodings() {
    let site = start("python", "").await;
    let utf_16: Vec<u8> = "\u{feff}print('é')\r\n".encode_utf16().flat_map(u16::to_le_bytes).collect();
    let sources: [(&str, &[u8], &[&str]); 4] = [
        ("é", &utf_16, &[]),
        ("é", b"print('\xc3\xa9') # \xe9", &[]),
        ("Größe", b"print('Gr\xf6\xdfe')", &["--encoding", "windows-1252"]),
        ("是", b"# coding: 936\nprint('\xca\xc7')", &[]),
    ];
    for (text, source, options) in sources {
        upload(&site, text, &[]);
        assert_eq!(submit(&site, "a.py", source, options)["verdict"], ACCEPTED, "{text}");
    }
}
