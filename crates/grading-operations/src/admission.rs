//! Compares each hand-in with what's stored for its student. This comes before anything is submitted, because a new
//! submission would count in the results.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use judge_relay_grading::download::platforms::{Layout, Platform};
use judge_relay_grading::download::{Download, zips};
use judge_relay_grading::grades::hand_in::HandIn;
use judge_relay_grading::grades::history::Held;
use judge_relay_grading::grades::memory::{Change, Memory};
use judge_relay_grading::hand_ins::files::Found;
use judge_relay_grading::projects::doubts::Doubt;
use judge_relay_operations::Outcome;
use uuid::Uuid;

use super::digests;
use super::options::Answers;
use super::run::Run;
use super::snapshot::Judged;
use super::stored::students::{self, StoredStudent};

#[derive(Default)]
pub(super) struct Admission {
    /// These three are by user.
    stored: BTreeMap<String, StoredStudent>,
    arrivals: BTreeMap<String, Arrival>,
    pub held: BTreeMap<String, (PathBuf, Held)>,
    /// The users whose doubt about an unread file the teacher has dismissed.
    dismissed: BTreeSet<String>,
}

/// A student's hand-in in the download.
struct Arrival {
    file: PathBuf,
    digest: Uuid,
    /// Moodle's participant number.
    number: Option<u64>,
}

impl Admission {
    /// Takes the held hand-ins out of `found`, and gives namesakes their own user IDs.
    pub async fn decide(
        run: &Run<'_>,
        download: &Download,
        layout: Option<&Layout>,
        found: &mut Found,
    ) -> Outcome<Admission> {
        let answers = run.options.answers;
        let moodle = layout.map(|layout| layout.platform).filter(|platform| *platform == Platform::Moodle);
        let mut files: BTreeMap<String, Vec<PathBuf>> = BTreeMap::new();
        for (file, user) in &found.owners {
            files.entry(user.clone()).or_default().push(file.clone());
        }
        let mut admission = Admission { stored: students::read(run.session, &run.key).await?, ..Admission::default() };
        let mut renamed = BTreeMap::new();
        for (name, files) in &files {
            // The files that a pattern doesn't select count too, so that another pattern doesn't make another hand-in.
            let all = files.iter().chain(found.hand_ins.get(name).into_iter().flatten());
            let all = BTreeSet::from_iter(all.map(|file| zips::on_disk(file)));
            let path = download.relative(&files[0]);
            let number = moodle.and_then(|platform| platform.recognise(&path)?.number());
            let digest = run.time.spend(|| digests::of_files(&all)).await?;
            let user = admission.user_of(name, number, answers);
            if user != *name {
                renamed.insert(name.clone(), user.clone());
            }
            admission.admit(user, Arrival { file: files[0].clone(), digest, number }, answers);
        }
        rename(found, &renamed);
        let is_held = |user: &String| admission.held.contains_key(user);
        found.programs.retain(|program| !is_held(&program.user));
        found.skipped.retain(|(file, _)| !found.owners.get(zips::on_disk(file)).is_some_and(is_held));
        Ok(admission)
    }

    /// A student who has been told apart from a namesake keeps that user ID.
    fn user_of(&self, name: &str, number: Option<u64>, answers: Answers) -> String {
        let Some(number) = number else { return name.to_owned() };
        let numbered = format!("{name} ({number})");
        let is_other = self.stored.get(name).and_then(|stored| stored.number).is_some_and(|stored| stored != number);
        let is_namesake = is_other && answers.same_students == Some(false);
        if is_namesake || self.stored.contains_key(&numbered) { numbered } else { name.to_owned() }
    }

    fn admit(&mut self, user: String, arrival: Arrival, answers: Answers) {
        // A student who gets a number because a namesake has appeared is stored under the plain name.
        let plain = arrival.number.and_then(|number| self.stored.get(user.strip_suffix(&format!(" ({number})"))?));
        if let Some(plain) = plain.filter(|plain| plain.number == arrival.number).cloned() {
            self.stored.entry(user.clone()).or_insert(plain);
        }
        if let Some(stored) = self.stored.get_mut(&user) {
            let admitted = match stored.number.zip(arrival.number) {
                Some((stored, new)) if stored != new && answers.same_students != Some(true) => {
                    Err(Held::OtherNumber { stored, new })
                }
                _ => stored.memory.history.admit(arrival.digest, stored.stands, answers.replaces_hand_ins),
            };
            self.held.extend(admitted.err().map(|held| (user.clone(), (arrival.file.clone(), held))));
        }
        self.arrivals.insert(user, arrival);
    }

    /// Judging takes a while, during which a gradebook may have been filled in from the stored grading.
    pub async fn refresh(&mut self, run: &Run<'_>) -> Outcome<()> {
        for (user, mut now) in students::read(run.session, &run.key).await? {
            if let Some(before) = self.stored.remove(&user).filter(|_| self.held.contains_key(&user)) {
                now.memory.history = before.memory.history;
            }
            self.stored.insert(user, now);
        }
        Ok(())
    }

    /// The number of hand-ins that are held for their participant number, as those of the wrong week's download are.
    pub fn with_other_number(&self) -> usize {
        self.held.values().filter(|(_, held)| matches!(held, Held::OtherNumber { .. })).count()
    }

    /// Holds the replaced hand-ins that are only recognized by their submission, and drops the doubts that the teacher
    /// has answered.
    pub fn revise(&mut self, judged: &mut Judged, answers: Answers) {
        for one in &judged.graded {
            let user = &one.program.user;
            let digest = self.arrivals.get(user).map(|arrival| arrival.digest);
            if let Some(stored) = self.stored.get_mut(user)
                && stored.digest != digest
                && !stored.submissions.contains(&one.id)
                && let Err(held) = stored.memory.history.admit(one.id, stored.stands, answers.replaces_hand_ins)
            {
                self.held.insert(user.clone(), (one.program.file.clone(), held));
            }
        }
        let is_held = |user: &String| self.held.contains_key(user);
        judged.graded.retain(|one| !is_held(&one.program.user));
        judged.skipped.retain(|(file, _)| !judged.owners.get(zips::on_disk(file)).is_some_and(is_held));
        judged.doubts.retain(|doubt| !is_held(&doubt.user));
        let is_dismissed =
            |doubt: &mut Doubt| doubt.is_about_unread_file && self.ignores_unread_files(&doubt.user, answers);
        self.dismissed = judged.doubts.extract_if(.., is_dismissed).map(|doubt| doubt.user).collect();
    }

    fn ignores_unread_files(&self, user: &str, answers: Answers) -> bool {
        let is_remembered = |(stored, arrival)| memory_after(stored, arrival, None).ignores_unread_files;
        answers.ignores_unread_files || self.stored.get(user).zip(self.arrivals.get(user)).is_some_and(is_remembered)
    }

    /// Adds the hand-in's digest, and what's to be remembered once it has taken the stored one's place.
    pub fn complete(&self, hand_in: &mut HandIn) {
        let Some((user, arrival)) = hand_in.user.as_ref().and_then(|user| self.arrivals.get_key_value(user)) else {
            return;
        };
        hand_in.digest = Some(arrival.digest);
        hand_in.memory = match self.stored.get(user) {
            Some(stored) if hand_in.held.is_some() => stored.memory.clone(),
            Some(stored) => memory_after(stored, arrival, hand_in.submission_id),
            None => Memory::default(),
        };
        hand_in.memory.ignores_unread_files |= self.dismissed.contains(user);
    }

    /// Whether the name is stored for another student than this user.
    pub fn are_told_apart(&self, user: &str, name: &str) -> bool {
        let new = self.arrivals.get(user).and_then(|arrival| arrival.number);
        self.stored.get(name).and_then(|stored| stored.number).zip(new).is_some_and(|(stored, new)| stored != new)
    }

    /// The submissions of the hand-ins that were stored before this grading.
    pub fn stored_submissions(&self) -> BTreeSet<Uuid> {
        self.stored.values().flat_map(|stored| &stored.submissions).copied().collect()
    }
}

fn memory_after(stored: &StoredStudent, arrival: &Arrival, submission: Option<Uuid>) -> Memory {
    let mut memory = stored.memory.clone();
    let is_same = match stored.digest {
        Some(digest) => digest == arrival.digest,
        None => submission.is_some_and(|id| stored.submissions.contains(&id)),
    };
    let is_resit = stored.number.zip(arrival.number).is_some_and(|(stored, new)| stored != new);
    if !is_same {
        let old = Vec::from_iter(stored.digest.into_iter().chain(stored.submissions.first().copied()));
        let new = Vec::from_iter(submission.into_iter().chain([arrival.digest]));
        memory.history.replace(&old, stored.stands, &new);
    }
    if !is_same || is_resit {
        let change = Change { old: stored.digest, old_stands: stored.stands, new: arrival.digest, is_resit };
        memory.change_hand_in(change);
    }
    memory
}

fn rename(found: &mut Found, renamed: &BTreeMap<String, String>) {
    for user in found.programs.iter_mut().map(|program| &mut program.user).chain(found.owners.values_mut()) {
        if let Some(new) = renamed.get(user) {
            user.clone_from(new);
        }
    }
    for (old, new) in renamed {
        if let Some(files) = found.hand_ins.remove(old) {
            found.hand_ins.insert(new.clone(), files);
        }
    }
}
