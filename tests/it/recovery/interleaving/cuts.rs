//! The count of cuts: which pass was cut after how many steps, and how far passes came at all.

use std::collections::BTreeMap;

/// A pass that was met so often after the same number of steps must have been cut there, too.
const OFTEN: usize = 250;

/// By what was cut: after each number of steps, how often it was cut there and how often it went on.
#[derive(Clone, Debug, Default)]
pub struct Cuts(BTreeMap<(&'static str, usize), (usize, usize)>);

impl Cuts {
    /// A pass went on there.
    pub fn passed(&mut self, kind: &'static str, steps: usize) {
        self.0.entry((kind, steps)).or_default().1 += 1;
    }

    /// A pass was cut there.
    pub fn cut(&mut self, kind: &'static str, steps: usize) {
        self.0.entry((kind, steps)).or_default().0 += 1;
    }

    /// Adds what another one counted.
    pub fn add(&mut self, other: Cuts) {
        for (place, (cut, passed)) in other.0 {
            let sum = self.0.entry(place).or_default();
            (sum.0, sum.1) = (sum.0 + cut, sum.1 + passed);
        }
    }

    /// How often this was cut at all.
    pub fn of(&self, kind: &str) -> usize {
        self.0.iter().filter(|((name, _), _)| *name == kind).map(|(_, (cut, _))| cut).sum()
    }

    /// Where passes came often and none was ever cut.
    pub fn missing(&self) -> Vec<String> {
        let never = self.0.iter().filter(|(_, (cut, passed))| *cut == 0 && *passed >= OFTEN);
        never.map(|((kind, steps), (_, passed))| format!("{kind} after {steps} steps, of {passed}")).collect()
    }

    /// One line for each kind: cuts after 1, 2, 3 … steps.
    pub fn table(&self) -> String {
        let mut lines: BTreeMap<&str, String> = BTreeMap::new();
        for ((kind, steps), (cut, passed)) in &self.0 {
            *lines.entry(kind).or_default() += &format!(" {steps}:{cut}/{}", cut + passed);
        }
        lines.iter().map(|(kind, line)| format!("{kind}:{line}\n")).collect()
    }
}
