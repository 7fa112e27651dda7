// Shows a stored grading on the Grading page, and fills in a gradebook from it.

/** What only the report of a download contains. */
const WITHOUT_DOWNLOAD = {
  unchecked: { expected_outputs: false, drivers: [] },
  notes: [],
  other_submissions: [],
};

/**
 * The end of the path that each button requests.
 * @type {Record<string, string>}
 */
const STORED_ROUTES = { open: "report", fill: "gradebook", confirm: "confirmation" };

/**
 * The problem, course and contest of the stored grading that was opened last.
 * @type {Record<string, string>}
 */
let openedGrading = {};

/**
 * The "open" button names a grading. The "fill" button sends the form's gradebook to the grading that's open, and
 * the "confirm" button releases its withheld grades.
 * @param {HTMLFormElement} form
 * @param {HTMLButtonElement} button
 * @param {Record<string, string>} labels
 */
async function showStoredGrading(form, button, labels) {
  if (button.name === "open") {
    const { problem = "", course = "", contest = "" } = button.dataset;
    openedGrading = { problem_id: problem, course_id: course, contest_id: contest };
    // The form is then ready to grade this class again.
    for (const [name, value] of Object.entries(openedGrading)) all(form, "input", `[name=${name}]`)[0].value = value;
  }
  const { problem_id, course_id, contest_id } = openedGrading;
  const url = new URL(form.dataset.url ?? "", location.href);
  url.pathname += `${encodeURIComponent(problem_id)}/gradings/${STORED_ROUTES[button.name]}`;
  for (const [name, value] of Object.entries({ course_id, contest_id })) if (value) url.searchParams.set(name, value);
  const headers = { "X-Judge-Relay-Form": document.body.dataset.form ?? "" };
  /** @type {RequestInit} */
  const request = button.name === "open" ? {} : { method: "POST", headers };
  if (button.name === "fill") {
    request.body = gradebookOf(form, url, labels);
    request.headers = { ...headers, "Content-Type": "text/csv" };
  }
  const response = await fetch(url, request).catch(() => {
    throw new ApiError({ title: words.unreachable });
  });
  isSignedOut = response.status === 401;
  const report = await response.json().catch(() => ({ title: `${response.status} ${response.statusText}` }));
  if (!response.ok) throw new ApiError(report);
  const scope = { problem_id, [contest_id ? "contest_id" : "course_id"]: contest_id || course_id };
  await showGrades(form, { ...WITHOUT_DOWNLOAD, ...report }, scope, labels);
}

/**
 * Adds the form's options for a gradebook to the URL, and returns the file.
 * @param {HTMLFormElement} form
 * @param {URL} url
 * @param {Record<string, string>} labels
 */
function gradebookOf(form, url, labels) {
  const fields = new FormData(form);
  const gradebook = fields.get("gradebook");
  if (!(gradebook instanceof File && gradebook.name)) throw new ApiError({ title: labels.needsGradebook });
  for (const name of ["encoding", "column", "scale"]) {
    const value = String(fields.get(name) ?? "").trim();
    if (value) url.searchParams.set(name, value);
  }
  url.searchParams.set("keep_grades", String(fields.has("keep_grades")));
  return gradebook;
}
