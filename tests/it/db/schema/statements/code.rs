//! Finds the calls and functions in the store's Rust source, and what their arguments and results are made of.

use std::collections::HashMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::rc::Rc;

use proc_macro2::TokenTree;
use syn::parse::{ParseStream, Parser};
use syn::spanned::Spanned;
use syn::visit::{self, Visit};
use syn::{Expr, FnArg, Ident, Pat};

/// Something in an expression that may give it a text. A variable is replaced by the parts of its value.
#[derive(Clone)]
pub enum Part {
    Literal(String),
    Call(Rc<Call>),
    Parameter { function: String, arity: usize, position: usize, declared_type: String },
}

/// A call of a function, method or macro.
pub struct Call {
    pub name: String,
    pub arguments: Vec<Argument>,
    pub path: PathBuf,
    pub line: usize,
    /// The source from the name to the end of its line.
    pub onward: String,
}

pub struct Argument {
    /// Its placeholder in `sql!`, which takes both `name` and `name = value`.
    pub name: String,
    pub parts: Vec<Part>,
}

pub struct Function {
    pub name: String,
    pub path: PathBuf,
    pub return_type: String,
    pub result: Vec<Part>,
}

#[derive(Default)]
pub struct Code {
    pub calls: Vec<Rc<Call>>,
    pub functions: Vec<Function>,
}

impl Code {
    /// Adds the Rust files at or below `path`.
    pub fn read(&mut self, path: &Path, excluded: &Path) {
        if path.is_dir() && path != excluded {
            fs::read_dir(path).unwrap().for_each(|entry| self.read(&entry.unwrap().path(), excluded));
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            let text = &fs::read_to_string(path).unwrap();
            let mut visitor = Visitor { code: self, path, text, variables: HashMap::new(), parts: Vec::new() };
            visitor.visit_file(&syn::parse_file(text).unwrap());
        }
    }
}

struct Visitor<'a> {
    code: &'a mut Code,
    path: &'a Path,
    text: &'a str,
    /// The last `let`, `const` or parameter of each name.
    variables: HashMap<String, Vec<Part>>,
    /// The parts found so far in the expressions that are being visited.
    parts: Vec<Part>,
}

impl Visitor<'_> {
    fn parts_of(&mut self, expression: &Expr) -> Vec<Part> {
        let start = self.parts.len();
        self.visit_expr(expression);
        self.parts.split_off(start)
    }

    fn add_call<'e>(&mut self, name: &Ident, arguments: impl IntoIterator<Item = &'e Expr>) {
        let argument = |argument: &Expr| match argument {
            Expr::Assign(named) => Argument { name: source(&named.left), parts: self.parts_of(&named.right) },
            _ => Argument { name: source(argument), parts: self.parts_of(argument) },
        };
        let call = Rc::new(Call {
            name: name.to_string(),
            arguments: arguments.into_iter().map(argument).collect(),
            path: self.path.to_owned(),
            line: name.span().start().line,
            onward: self.text[name.span().byte_range().start..].lines().next().unwrap().to_owned(),
        });
        self.code.calls.push(Rc::clone(&call));
        self.parts.push(Part::Call(call));
    }

    fn add_function(&mut self, signature: &syn::Signature, body: &syn::Block) {
        let name = signature.ident.to_string();
        let outer_variables = self.variables.clone();
        let parameters: Vec<_> = signature.inputs.iter().skip(usize::from(signature.receiver().is_some())).collect();
        for (position, parameter) in parameters.iter().enumerate() {
            let FnArg::Typed(parameter) = parameter else { continue };
            let declared_type = source(&parameter.ty);
            let part = Part::Parameter { function: name.clone(), arity: parameters.len(), position, declared_type };
            self.variables.insert(source(&parameter.pat), vec![part]);
        }
        let start = self.parts.len();
        self.visit_block(body);
        let result = self.parts.split_off(start);
        let return_type = source(&signature.output);
        self.code.functions.push(Function { name, path: self.path.to_owned(), return_type, result });
        self.variables = outer_variables;
    }
}

impl Visit<'_> for Visitor<'_> {
    fn visit_expr(&mut self, expression: &Expr) {
        match expression {
            Expr::Lit(syn::ExprLit { lit: syn::Lit::Str(text), .. }) => self.parts.push(Part::Literal(text.value())),
            Expr::Path(name) => self.parts.extend(self.variables.get(&source(name)).cloned().unwrap_or_default()),
            // What is awaited gives the result of a statement, not its text.
            Expr::Await(awaited) => drop(self.parts_of(&awaited.base)),
            Expr::Call(call) if let Expr::Path(function) = &*call.func => {
                self.add_call(&function.path.segments.last().unwrap().ident, &call.args);
            }
            Expr::MethodCall(call) => {
                self.visit_expr(&call.receiver);
                self.add_call(&call.method, &call.args);
            }
            _ => visit::visit_expr(self, expression),
        }
    }

    fn visit_macro(&mut self, call: &syn::Macro) {
        self.add_call(&call.path.segments.last().unwrap().ident, &call.parse_body_with(expressions).unwrap());
    }

    fn visit_local(&mut self, local: &syn::Local) {
        let start = self.parts.len();
        visit::visit_local(self, local);
        let name = if let Pat::Type(typed) = &local.pat { &typed.pat } else { &local.pat };
        self.variables.insert(source(name), self.parts.split_off(start));
    }

    fn visit_item_const(&mut self, constant: &syn::ItemConst) {
        let parts = self.parts_of(&constant.expr);
        self.variables.insert(constant.ident.to_string(), parts);
    }

    fn visit_item_fn(&mut self, function: &syn::ItemFn) {
        self.add_function(&function.sig, &function.block);
    }

    fn visit_impl_item_fn(&mut self, function: &syn::ImplItemFn) {
        self.add_function(&function.sig, &function.block);
    }
}

fn source(syntax: &impl Spanned) -> String {
    syntax.span().source_text().unwrap_or_default()
}

/// The expressions in a macro's input, whatever stands between them.
fn expressions(input: ParseStream<'_>) -> syn::Result<Vec<Expr>> {
    let mut found = Vec::new();
    while !input.is_empty() {
        if input.fork().parse::<Expr>().is_ok() {
            found.push(input.parse()?);
        } else if let TokenTree::Group(group) = input.parse()? {
            found.extend(expressions.parse2(group.stream())?);
        }
    }
    Ok(found)
}
