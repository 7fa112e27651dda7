//! The standards, stack, heap and encodings of uploaded problems.

use super::Site;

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
    let site = Site::start("c", "").await;
    let modern = c_program("", "M_PI > 3 && ONLINE_JUDGE");
    site.expect(ACCEPTED, "c", &modern);
    site.expect(ACCEPTED, "c", &c_program("int y1 = 1;", "y1 && ONLINE_JUDGE"));
    site.expect(ACCEPTED, "c", &c_program("int ONLINE_JUDGE = 1;", "ONLINE_JUDGE"));
    site.expect(ACCEPTED, "c", &c_program("", r#"freopen("/dev/stdout", "w", stdout)"#));
    site.expect("compile_error", "c", &c_program("", "undeclared"));
    assert_eq!(site.submit("a.c", modern.as_bytes(), &["--option", "version=c99"])["verdict"], "compile_error");
}

#[actix::test]
#[ignore = "slow"]
async fn cpp_and_rust_get_current_standards() {
    let site = Site::start("cpp,rust", "").await;
    site.expect(ACCEPTED, "cpp", &c_program("consteval int one() { return 1; }", "one()"));
    site.expect(ACCEPTED, "cpp", &c_program("int concept = 1;", "concept"));
    let deep = "int walk(int n) { volatile char a[1000]; a[n % 1000] = 0; return n ? walk(n - 1) + a[n % 1000] : 1; }";
    site.expect(ACCEPTED, "cpp", &c_program(deep, "walk(120000)"));
    site.expect(MEMORY, "cpp", &c_program("char *volatile all = new char[1L << 50];", "all"));
    site.expect(ACCEPTED, "rust", r#"fn main() { if u8::try_from(7).is_ok() && cfg!(ONLINE_JUDGE) { print!("é") } }"#);
    site.expect(ACCEPTED, "rust", r#"fn main() { let async = "é"; println!("{}", async) }"#);
}

#[actix::test]
#[ignore = "slow"]
async fn java_gets_its_class_stack_and_heap() {
    let site = Site::start("java", "").await;
    let deep = java_program(r#"depth(300000); System.getProperty("ONLINE_JUDGE").length();"#);
    site.expect(ACCEPTED, "java", &format!("\u{feff}package a.b;\n{}", deep.replace("Solver", "Lösung")));
    site.expect(ACCEPTED, "java", &java_program("byte[] one = new byte[230 << 20];"));
    site.expect(ACCEPTED, "java", &java_program("for (int i = 0; i < 9; i++) { int[][] a = new int[5000][5000]; }"));
    site.expect(MEMORY, "java", &java_program("byte[][] rows = new byte[280][1 << 20];"));
    let in_thread = "Thread t = new Thread(() -> { byte[] one = new byte[1 << 30]; }); t.start(); t.join();";
    site.expect(MEMORY, "java", &java_program(in_thread));
    let with_helper = format!("class Edge {{}} {}", java_program(""));
    assert_eq!(site.submit("Edge.java", with_helper.as_bytes(), &[])["verdict"], ACCEPTED);
}

#[actix::test]
#[ignore = "slow"]
async fn pypy_javascript_and_go_are_built_in() {
    let site = Site::start("pypy,javascript,go", "").await;
    site.expect(ACCEPTED, "pypy3", "for i in range(9): a = [[i] * 3000 for _ in range(3000)]\nprint(input()[0])");
    site.expect(MEMORY, "pypy3", "a = [1] * 10**14");
    let deep = "f = n => n && f(n - 1) + 1; f(500000); console.log(require('fs').readFileSync('/dev/stdin', 'utf8'))";
    assert_eq!(site.submit("a.js", deep.as_bytes(), &[])["verdict"], ACCEPTED);
    site.expect(MEMORY, "node", "const all = []; for (;;) all.push(new Array(1e6).fill(0.5))");
    let garbage = r#"package main
        import ("bytes"; "fmt")
        var rows [170][]byte
        func main() { for i := 0; i < 900; i++ { rows[i%170] = bytes.Repeat([]byte{1}, 1<<20) }; fmt.Println("é") }"#;
    assert_eq!(site.submit("a.go", garbage.as_bytes(), &[])["verdict"], ACCEPTED);
    site.expect(MEMORY, "golang", &garbage.replace("170", "400"));
}

#[actix::test]
#[ignore = "slow"]
async fn submit_reads_other_encodings() {
    let site = Site::start("python", "").await;
    let utf_16: Vec<u8> = "\u{feff}print('é')\r\n".encode_utf16().flat_map(u16::to_le_bytes).collect();
    let sources: [(&str, &[u8]); 6] = [
        ("é", &utf_16),
        ("é", b"print('\xe9')"),
        ("Müller", b"print('M\xfcller')"),
        ("Größe", b"print('Gr\xf6\xdfe')"),
        ("是", b"print('\xca\xc7')"),
        ("闰年", b"print('\xc8\xf2\xc4\xea')"),
    ];
    for (text, source) in sources {
        site.upload(text, &[]);
        assert_eq!(site.submit("a.py", source, &[])["verdict"], ACCEPTED, "{text}");
    }
}
