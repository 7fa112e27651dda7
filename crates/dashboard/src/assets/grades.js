// Fills in the report of a grading. Names and remarks only ever become text nodes.

/**
 * A student's name, which leads to the submission if there is one. The new tab keeps the report open.
 * @param {HTMLFormElement} form
 * @param {string} name
 * @param {string | null} submissionId
 */
function studentLink(form, name, submissionId) {
  const text = make("bdi", { translate: "no" }, name);
  if (!submissionId) return text;
  const url = new URL(form.dataset.submissions ?? "", location.href);
  url.pathname += submissionId;
  return make("a", { href: url.href, target: "_blank" }, text);
}

/**
 * With two decimals, as in the files. Points are whole millionths, which keeps 1.005 from being rounded down.
 * @param {number | null} points
 */
function pointsText(points) {
  return points === null ? "" : String(Math.round(Math.round(points * 1e6) / 1e4) / 100);
}

/**
 * @param {ApiObject} handIn
 * @param {number | null} maximum
 * @param {Record<string, string>} labels
 */
function gradeBadge({ grade, solved, kept }, maximum, labels) {
  const badge = (/** @type {string} */ kind, /** @type {string} */ text) =>
    make("span", { class: "badge", "data-grade": kind }, text);
  if (kept) return badge("kept", grade === null ? labels.kept : fill(labels.keptGrade, pointsText(grade)));
  if (grade === 0) return badge("zero", "0");
  if (grade !== null) return badge(grade < (maximum ?? 0) ? "partial" : "full", pointsText(grade));
  if (solved !== null) return solved ? badge("full", labels.solved) : badge("zero", labels.unsolved);
  return badge("missing", labels.none);
}

/**
 * The student's feedback, collapsed. Only a stored grading has the texts.
 * @param {ApiObject} handIn
 * @param {Record<string, string> | undefined} texts
 * @param {Record<string, string>} labels
 */
function feedbackOf({ user_id }, texts, labels) {
  if (!texts || !Object.hasOwn(texts, user_id)) return [];
  const text = make("pre", { class: "code", lang: "en", translate: "no" }, texts[user_id]);
  return [make("details", {}, make("summary", {}, labels.feedback), make("div", { class: "scroll capped" }, text))];
}

/**
 * @param {ApiObject} handIn
 * @param {Record<string, string>} labels
 */
function removalOf({ student, stored_user_id }, labels) {
  if (!stored_user_id) return [];
  const attributes = { class: "plain", form: "grading", name: "remove", formnovalidate: "" };
  const data = { "data-user": stored_user_id, "data-student": student, "aria-label": `${labels.remove}: ${student}` };
  return [make("button", { ...attributes, ...data }, labels.remove)];
}

/**
 * Fills the table. A column that would be the same in every row is shown only once, above it.
 * @param {HTMLFormElement} form
 * @param {ApiObject} report
 * @param {Record<string, string>} labels
 * @param {(text: string) => string} translated
 */
function showHandIns(form, { hand_ins, statistics, feedback }, labels, translated) {
  const [table] = all(main, "table", "#grades-table");
  const allNeedTeacher = hand_ins.length > 1 && hand_ins.every((/** @type {ApiObject} */ one) => one.needs_teacher);
  for (const one of hand_ins) {
    const remarks = one.remarks.map(translated).join(" · ");
    const details = [pointsText(one.replaces), translated(one.status ?? ""), one.can_be_changed ?? "", remarks];
    const flag = one.needs_teacher && !allNeedTeacher ? [" ", make("span", { class: "badge warn" }, labels.check)] : [];
    const cells = [
      make("td", {}, studentLink(form, one.student, one.submission_id), ...flag, ...feedbackOf(one, feedback, labels)),
      make("td", {}, gradeBadge(one, statistics.maximum, labels)),
      ...details.map((text) => make("td", { class: "wide", translate: "no" }, text)),
      make("td", { class: "grades-removal" }, ...removalOf(one, labels)),
    ];
    table.tBodies[0].append(make("tr", {}, ...cells));
  }
  for (const heading of all(table, "th").slice(2, -1)) {
    const cells = all(table, "td", `:nth-child(${heading.cellIndex + 1})`);
    const text = cells[0]?.textContent;
    if (cells.some((cell) => cell.textContent !== text) || (text && cells.length === 1)) continue;
    const title = make("b", {}, fill(labels.shared, heading.textContent));
    if (text) table.parentElement?.before(make("p", {}, title, " ", make("span", { translate: "no" }, text)));
    for (const cell of [heading, ...cells]) cell.remove();
  }
}

/**
 * A link that opens in a new tab, which keeps the report open.
 * @param {HTMLFormElement} form
 * @param {string} path Below `problems/`.
 * @param {(Node | string)[]} content
 */
function problemLink(form, path, ...content) {
  const url = new URL(form.dataset.problems ?? "", location.href);
  url.pathname += path;
  return make("a", { href: url.href, target: "_blank" }, ...content);
}

/**
 * @param {HTMLFormElement} form
 * @param {ApiObject} problem
 * @param {ApiObject} testCase
 * @param {Record<string, string>} labels
 */
function caseLink(form, problem, { number, name }, labels) {
  const named = name === String(number) ? [] : [" (", make("bdi", { translate: "no" }, name), ")"];
  return problemLink(form, `${problem.version_id}/cases/${number}`, `${labels.case} ${number}`, ...named);
}

/**
 * The input and the expected output of a doubted case, next to what was printed.
 * @param {HTMLElement} link
 * @param {ApiObject} doubted
 * @param {Record<string, string>} labels
 */
function doubtedCase(link, { case: { input, answer }, model, printed }, labels) {
  const pane = (/** @type {string} */ title, /** @type {ApiObject} */ { text, truncated }, note = "") => {
    const notes = [note, truncated && labels.truncated].filter(Boolean).join(" · ");
    const content = text ? make("pre", { class: "code", translate: "no" }, text) : make("i", {}, labels.empty);
    const box = make("div", { class: "scroll capped" }, content);
    return make("div", {}, make("h5", {}, title), box, make("small", { translate: "no" }, notes));
  };
  const panes = [pane(labels.input, input), pane(labels.expected, answer)];
  if (printed) {
    const source = model ?? fill(labels.printedBy, `${printed.count} / ${printed.total}`);
    panes.push(pane(model ? labels.modelOutput : labels.commonOutput, printed.output, source));
  }
  const whole = make(
    "div",
    { class: "explanation" },
    make("h4", {}, link),
    make("div", { class: "excerpts" }, ...panes),
  );
  // In a single short line, the difference is plain to see.
  if (printed?.difference && !/^.{0,30}\n?$/.test(answer.text)) {
    const { line, expected, received } = printed.difference;
    const sides = [pane(labels.expected, { text: expected }), pane(labels.received, { text: received })];
    whole.append(make("p", {}, fill(labels.difference, line)), make("div", { class: "excerpts" }, ...sides));
  }
  return whole;
}

/**
 * Removes each element whose `data-if` names something that the report does not have.
 * @param {HTMLElement} place
 * @param {ApiObject} report
 */
function removeUnneeded(place, report) {
  /** @type {Record<string, boolean>} */
  const has = {
    [report.platform]: true,
    gradebook: report.column !== null,
    table: report.column === null,
    stored: "graded_at" in report,
    download: !("graded_at" in report),
    waiting: report.isWaiting,
    outdated: report.outdated && !report.isWaiting,
    unproven: report.unproven,
    faulty: report.problem_warnings.length > 0 || report.doubted_cases.length > 0,
    "unchecked-outputs": report.unchecked.expected_outputs,
    "unchecked-drivers": !report.unchecked.expected_outputs && report.unchecked.drivers.length > 0,
    warnings: report.warnings.length > report.problem_warnings.length,
    figures: report.statistics.graded > 0 || report.statistics.failed_cases.length > 0,
    grades: report.statistics.graded > 0,
    points: report.statistics.mean !== null,
    cases: report.statistics.failed_cases.length > 0,
    notes: report.notes.length > 0,
    absent: report.without_hand_in.length > 0,
    others: report.other_submissions.length > 0,
  };
  for (const { parameter } of report.questions) has[parameter] = true;
  for (const element of place.querySelectorAll("[data-if]")) {
    const needs = element.getAttribute("data-if")?.split(" ") ?? [];
    if (!needs.every((name) => has[name])) element.remove();
  }
}

/**
 * @param {string} id
 * @param {any[]} values
 * @param {(value: any) => Node | string} show
 */
function fillList(id, values, show) {
  for (const value of values) document.getElementById(id)?.append(make("li", {}, show(value)));
}

/**
 * @param {HTMLFormElement} form
 * @param {ApiObject} report
 * @param {Record<string, string>} labels
 */
function showProblem(form, { problem, problem_warnings, doubted_cases }, labels) {
  const { name, problem_id } = problem;
  const title = name && name !== problem_id ? `${name} (${problem_id})` : problem_id;
  const link = problemLink(form, problem.version_id ?? "", make("bdi", { translate: "no" }, title));
  const version = problem.version === null ? "" : ` · ${labels.version} ${problem.version}`;
  document.getElementById("grades-problem")?.append(link, version);
  fillList("grades-problem-warnings", problem_warnings, ({ text, details }) => {
    const printed = details ? [make("pre", { class: "code", lang: "en" }, details)] : [];
    return make("div", {}, apiText(text, form), ...printed);
  });
  for (const one of doubted_cases) {
    document
      .getElementById("grades-doubted")
      ?.append(doubtedCase(caseLink(form, problem, one.case, labels), one, labels));
  }
  all(main, "input", "#correction-problem")[0].value = problem.problem_id;
}

/**
 * @param {ApiObject} statistics
 * @param {(testCase: ApiObject) => Node} linkTo
 */
function showStatistics({ graded, solved, maximum, mean, histogram, failed_cases }, linkTo) {
  setText("grades-maximum", pointsText(maximum));
  setText("grades-mean", pointsText(mean));
  setText("grades-solved", `${solved} / ${graded}`);
  const most = Math.max(...histogram.map((/** @type {ApiObject} */ range) => range.count));
  for (const { from, to, count } of histogram) {
    const bar = make("span", { class: "grades-bar" });
    bar.style.setProperty("--share", String(count / most));
    const range = make("td", {}, `${pointsText(from)} – ${to === maximum ? "" : "<"}${pointsText(to)}`);
    document.getElementById("grades-histogram")?.append(make("tr", {}, range, make("td", {}, bar, String(count))));
  }
  for (const one of failed_cases) {
    const cells = [make("td", {}, linkTo(one)), make("td", { class: "number" }, `${one.failed} / ${one.ran}`)];
    document.getElementById("grades-cases")?.append(make("tr", {}, ...cells));
  }
}

/**
 * @param {HTMLFormElement} form
 * @param {ApiObject} report
 * @param {GradingKey} key
 * @param {Record<string, string>} labels
 */
async function showGrades(form, report, key, labels) {
  /** @type {ApiObject[]} */
  const handIns = report.hand_ins;
  // Unlike other messages, these quote the students' programs, in which no word means a field of the form.
  const texts = await translationsOf([
    ...handIns.flatMap((one) => [...one.remarks, one.status ?? ""]),
    ...report.notes,
  ]);
  const translated = (/** @type {string} */ text) =>
    withFileNames(form, withLabelsForFlags(form, texts.get(text) ?? text));
  const [place] = all(main, "div", "#grades");
  place.replaceChildren(all(main, "template", "#grades-template")[0].content.cloneNode(true));
  const platform = report.platform && all(form, "option", `[value=${report.platform}]`)[0].text;
  const toCheck = handIns.filter((one) => one.needs_teacher).length + report.doubted_cases.length;
  setText(
    "grades-counts",
    [platform, fill(labels.handIns, handIns.length), fill(labels.needTeacher, toCheck)].filter(Boolean).join(" · "),
  );
  setText("grades-unchecked-drivers", fill(labels.uncheckedDrivers, report.unchecked.drivers.join(", ")));
  setText("grades-column", fill(labels.column, report.column));
  setText("grades-pending", fill(labels.pending, report.pending));
  for (const { parameter, students } of report.questions) setText(`grades-${parameter}`, students.join(", "));
  showHandIns(form, report, labels, translated);
  showProblem(form, report, labels);
  showStatistics(report.statistics, (one) => caseLink(form, report.problem, one, labels));
  fillList("grades-warnings", report.warnings.slice(report.problem_warnings.length), (text) => apiText(text, form));
  fillList("grades-notes", report.notes, translated);
  fillList("grades-absent", report.without_hand_in, String);
  fillList("grades-others", report.other_submissions, (one) => studentLink(form, one.user_id, one.id));

  const [rejudge] = all(place, "a", "#grades-rejudge");
  const { problem_id, contest_id } = key;
  const scope = contest_id ? { problem_id, contest_id } : key;
  rejudge.search = String(new URLSearchParams([...new URLSearchParams(rejudge.search), ...Object.entries(scope)]));
  const [grades, feedback] = all(place, "a", "[download]");
  const zip = Uint8Array.from(atob(report.feedback_zip), (character) => character.charCodeAt(0));
  grades.href = URL.createObjectURL(new Blob([report.grades_csv], { type: "text/csv" }));
  feedback.href = URL.createObjectURL(new Blob([zip], { type: "application/zip" }));
  for (const link of [grades, feedback]) link.classList.toggle("plain", report.statistics.graded === 0);

  removeUnneeded(place, report);
  prepareTables(place);
  await translateTexts(place);
  place.focus({ preventScroll: true });
  place.scrollIntoView();
}
