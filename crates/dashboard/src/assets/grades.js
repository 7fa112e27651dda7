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
 * A remark or a note, which stays English.
 * @param {HTMLFormElement} form
 * @param {string} text
 */
function inWordsOfForm(form, text) {
  return withFileNames(form, withLabelsForFlags(form, text));
}

/**
 * @param {ApiObject} handIn
 * @param {Record<string, string>} labels
 */
function gradeText({ grade, solved, kept }, labels) {
  if (grade !== null) return pointsText(grade);
  if (solved !== null) return solved ? labels.solved : labels.unsolved;
  return kept ? labels.kept : labels.none;
}

/**
 * @param {HTMLFormElement} form
 * @param {ApiObject} handIn
 * @param {Record<string, string>} labels
 */
function handInRow(form, handIn, labels) {
  const remark = handIn.remark ? [make("span", { lang: "en" }, inWordsOfForm(form, handIn.remark))] : [];
  return make(
    "tr",
    {},
    make("td", {}, studentLink(form, handIn.student, handIn.submission_id)),
    make("td", {}, make("span", { class: handIn.needs_teacher ? "badge warn" : "badge" }, gradeText(handIn, labels))),
    make("td", { "data-if": "replaces" }, pointsText(handIn.replaces)),
    make("td", { "data-if": "status", translate: "no" }, handIn.status ?? ""),
    make("td", { "data-if": "locks", translate: "no" }, handIn.can_be_changed ?? ""),
    make("td", { class: "wide" }, ...remark),
  );
}

/**
 * Removes each element whose `data-if` names something that the report does not have.
 * @param {HTMLElement} place
 * @param {ApiObject} report
 */
function removeUnneeded(place, report) {
  /** @type {ApiObject[]} */
  const handIns = report.hand_ins;
  /** @type {Record<string, boolean>} */
  const has = {
    [report.platform]: true,
    gradebook: report.column !== null,
    table: report.column === null,
    outdated: report.outdated,
    faulty: report.problem_warnings.length > 0,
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
    replaces: handIns.some((one) => one.replaces !== null),
    status: handIns.some((one) => one.status),
    locks: handIns.some((one) => one.can_be_changed),
  };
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
function showProblem(form, { problem, problem_warnings }, labels) {
  const url = new URL(form.dataset.problems ?? "", location.href);
  url.pathname += problem.version_id ?? "";
  const title = problem.name ? `${problem.name} (${problem.problem_id})` : problem.problem_id;
  const link = make("a", { href: url.href, target: "_blank" }, make("bdi", { translate: "no" }, title));
  const version = problem.version === null ? "" : ` · ${labels.version} ${problem.version}`;
  document.getElementById("grades-problem")?.append(link, version);
  fillList("grades-problem-warnings", problem_warnings, ({ text, details }) => {
    const printed = details ? [make("pre", { class: "code", lang: "en" }, details)] : [];
    return make("div", {}, apiText(text, form), ...printed);
  });
  all(main, "input", "#correction-problem")[0].value = problem.problem_id;
}

/** @param {ApiObject} statistics */
function showStatistics({ graded, solved, maximum, mean, histogram, failed_cases }) {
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
  for (const { number, name, failed, ran } of failed_cases) {
    const named = name === String(number) ? [] : [" ", make("bdi", { class: "quiet", translate: "no" }, name)];
    const cells = [make("td", {}, String(number), ...named), make("td", { class: "number" }, `${failed} / ${ran}`)];
    document.getElementById("grades-cases")?.append(make("tr", {}, ...cells));
  }
}

/** Whether a report is shown whose grades or feedback have not been downloaded. */
function hasUnsavedReport() {
  return main.querySelector("#grades [download]:not([data-saved])") !== null;
}

/**
 * @param {HTMLFormElement} form
 * @param {ApiObject} report
 * @param {Record<string, string>} scope The problem and the course, as filters of the page Results.
 * @param {Record<string, string>} labels
 */
async function showGrades(form, report, scope, labels) {
  const [place] = all(main, "div", "#grades");
  place.replaceChildren(all(main, "template", "#grades-template")[0].content.cloneNode(true));
  /** @type {ApiObject[]} */
  const handIns = report.hand_ins;
  const platform = all(form, "option").find((option) => option.value === report.platform)?.text;
  const toCheck = handIns.filter((one) => one.needs_teacher).length;
  setText(
    "grades-counts",
    [platform, fill(labels.handIns, handIns.length), fill(labels.needTeacher, toCheck)].join(" · "),
  );
  setText("grades-unchecked-drivers", fill(labels.uncheckedDrivers, report.unchecked.drivers.join(", ")));
  setText("grades-column", fill(labels.column, report.column));
  document.getElementById("grades-rows")?.append(...handIns.map((one) => handInRow(form, one, labels)));
  showProblem(form, report, labels);
  showStatistics(report.statistics);
  fillList("grades-warnings", report.warnings.slice(report.problem_warnings.length), (text) => apiText(text, form));
  fillList("grades-notes", report.notes, (text) => inWordsOfForm(form, text));
  fillList("grades-absent", report.without_hand_in, String);
  fillList("grades-others", report.other_submissions, (one) => studentLink(form, one.user_id, one.id));

  const [rejudge] = all(place, "a", "#grades-rejudge");
  rejudge.search = String(new URLSearchParams([...new URLSearchParams(rejudge.search), ...Object.entries(scope)]));
  const [grades, feedback] = all(place, "a", "[download]");
  const zip = Uint8Array.from(atob(report.feedback_zip), (character) => character.charCodeAt(0));
  grades.href = URL.createObjectURL(new Blob([report.grades_csv], { type: "text/csv" }));
  feedback.href = URL.createObjectURL(new Blob([zip], { type: "application/zip" }));
  for (const link of [grades, feedback]) link.addEventListener("click", () => link.toggleAttribute("data-saved", true));
  place.dataset.scope = JSON.stringify(scope);

  removeUnneeded(place, report);
  prepareTables(place);
  await translateTexts(place);
  place.focus({ preventScroll: true });
  place.scrollIntoView();
}
