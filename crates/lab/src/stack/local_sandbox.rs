//! Tries the local sandbox before a stack starts, and words the warning about it.

use anyhow::anyhow;
use clap::ValueEnum;
use judge_relay_judger::{Isolation, check_local_sandbox};

use super::Variables;

const ISOLATION: &str = "JUDGER_ISOLATION";

/// Sets `JUDGER_ISOLATION` to the first of its values, or else of `default`, that works here. Returns the warning for
/// the operator, or none if the stack does not use the local sandbox.
pub fn choose(variables: &mut Variables, default: &[Isolation]) -> anyhow::Result<Option<String>> {
    if variables.get("HENG_BASE_URL").is_some() || variables.get("JUDGER_SANDBOX") != Some("local") {
        return Ok(None);
    }
    let allowed = variables.get(ISOLATION).map(parse).transpose()?;
    let isolation = check_local_sandbox(allowed.as_deref().unwrap_or(default)).map_err(anyhow::Error::msg)?;
    variables.set(ISOLATION, isolation.to_string());
    let mut warning = if isolation == Isolation::None {
        "WARNING: Programs run without isolation, with resource limits only. Submit only programs that you trust."
            .to_owned()
    } else {
        format!(
            "The local sandbox ({isolation}) is not meant for hostile programs. For those, use a go-judge: --judge URL."
        )
    };
    warning.extend(isolation.gaps().iter().map(|gap| format!("\n  - {gap}")));
    Ok(Some(warning))
}

fn parse(list: &str) -> anyhow::Result<Vec<Isolation>> {
    let one = |word: &str| {
        <Isolation as ValueEnum>::from_str(word.trim(), false)
            .map_err(|_| anyhow!("{ISOLATION} takes bubblewrap, landlock and none, comma-separated, but not {word:?}"))
    };
    list.split(',').map(one).collect()
}
