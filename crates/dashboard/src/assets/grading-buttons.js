// Decides what each button of the Grading page sends, and asks the questions that come before a report.

/**
 * @typedef {{problem_id: string, course_id?: string, contest_id?: string}} GradingKey
 * @typedef {object} GradingRequest
 * @property {GradingKey} key
 * @property {URL} url Its query has the teacher's answers, so they can't reach other files or another class.
 * @property {FormData | File} [body] A download with its gradebook, or a gradebook for a stored grading.
 * @property {Record<string, string>} [answer] The part of the query that answers a question of the last report.
 * @property {string} [method] By default, it's POST.
 */

/**
 * A report's buttons are about its request, whatever has been entered into the form since.
 * @type {GradingRequest | undefined}
 */
let shownRequest;

/**
 * @param {URLSearchParams} query
 * @returns {GradingKey}
 */
function gradingKeyOf(query) {
  const given = [...query].filter(([name, value]) => value && ["problem_id", "course_id", "contest_id"].includes(name));
  return { problem_id: "", ...Object.fromEntries(given) };
}

/**
 * @param {HTMLFormElement} form
 * @param {GradingKey} key
 * @param {string} route The end of the path.
 */
function gradingUrl(form, { problem_id, ...scope }, route) {
  const url = new URL(form.dataset.url ?? "", location.href);
  url.pathname += `${encodeURIComponent(problem_id)}/gradings${route}`;
  url.search = String(new URLSearchParams(scope));
  return url;
}

/**
 * The same files and options, with these changes to the query. A rejudge is never repeated by itself. Neither is an
 * answer about the listed students: the service remembers it, and it must not reach other students or later grades.
 * @param {GradingRequest} request
 * @param {Record<string, string>} changes
 * @returns {GradingRequest}
 */
function resent(request, changes) {
  const url = new URL(request.url);
  for (const name of ["rejudge", ...Object.keys(request.answer ?? {})]) url.searchParams.delete(name);
  for (const [name, value] of Object.entries(changes)) url.searchParams.set(name, value);
  return { ...request, url, answer: undefined };
}

/**
 * Makes the page's address open this stored grading, or none.
 * @param {GradingKey} [key]
 */
function setReportAddress(key) {
  const url = new URL(location.href);
  for (const name of ["problem_id", "course_id", "contest_id", "report"]) url.searchParams.delete(name);
  for (const [name, value] of Object.entries(key ? { ...key, report: "true" } : {})) url.searchParams.set(name, value);
  history.replaceState(null, "", url);
  // The links that switch the language or the theme lead back to it.
  for (const link of all(document, "a", "[href*='look?']")) {
    const query = new URLSearchParams(link.search);
    query.set("to", `grading${url.search}`);
    link.search = String(query);
  }
}

function closeReport() {
  shownRequest = undefined;
  document.getElementById("grades")?.replaceChildren();
  setReportAddress();
}

/** @param {HTMLFormElement} form */
function reloadReport(form) {
  form.requestSubmit(all(main, "button", "#grades-reload")[0]);
}

/**
 * Asks the teacher if the service has rejected a request because it lacks an answer. Any other error is thrown.
 * @param {unknown} error
 * @param {GradingRequest} request
 * @returns {Promise<GradingRequest | undefined>} The request with the answer, unless the teacher goes back.
 */
async function answered(error, request) {
  const [mistake] = (error instanceof ApiError && error.details.problems) || [];
  const question = all(main, "template", "[data-asks]").find(
    ({ dataset }) => mistake?.path === `query ${dataset.asks}`,
  );
  const { asks = "", title = "" } = question?.dataset ?? {};
  if (!question || request.url.searchParams.has(asks)) throw error;
  const buttons = document.importNode(question.content, true);
  const answer = await ask(title, [make("p", {}, apiText(mistake.rule))], words.back, buttons);
  if (!answer) return undefined;
  request.url.searchParams.set(asks, answer);
  return request;
}

/**
 * A browser can't send a file that has changed since it was chosen, and would report a network error.
 * @param {GradingRequest} request
 * @param {Record<string, string>} labels
 */
async function checkFiles({ body }, labels) {
  for (const file of body instanceof FormData ? body.values() : [body]) {
    if (!(file instanceof File)) continue;
    const firstByte = file.slice(0, 1);
    await firstByte.arrayBuffer().catch(() => {
      throw new ApiError({ title: fill(labels.fileChanged, file.name) });
    });
  }
}

/**
 * @param {HTMLFormElement} form
 * @param {GradingRequest} request
 * @param {Record<string, string>} labels
 * @returns {Promise<void>}
 */
async function requestReport(form, request, labels) {
  await checkFiles(request, labels);
  let report;
  try {
    report = await (request.body instanceof FormData ? sendDownload(form, request, labels) : sendToStored(request));
  } catch (error) {
    const next = await answered(error, request);
    return next && requestReport(form, next, labels);
  }
  if (!report) return;
  shownRequest = request;
  // The next files may need other answers.
  for (const choice of all(form, "select", "[data-answer]")) choice.value = "";
  setReportAddress(request.key);
  // This lists a new grading.
  await refresh();
  // A later report wouldn't have the filled gradebook.
  const isWaiting = report.pending > 0 && !request.body;
  await showGrades(form, { ...report, isWaiting }, request.key, labels);
  if (isWaiting) followPending(form, request, labels);
}

/**
 * @param {HTMLFormElement} form
 * @param {HTMLButtonElement} button One of the report's.
 * @param {GradingRequest} shown
 * @param {Record<string, string>} labels
 */
function nextRequest(form, button, shown, labels) {
  /** @type {(route: "report" | "confirmation" | "rejudge", changes: Record<string, string>) => GradingRequest} */
  const either = (route, changes) =>
    shown.body instanceof FormData ? resent(shown, changes) : storedRequestOf(form, shown.key, route);
  switch (button.name) {
    case "answer": {
      const answer = Object.fromEntries(new URLSearchParams(button.value));
      // A hand-in that's still held isn't stored, so the service can't remember whose it is yet.
      const sameStudents = shown.answer?.same_students;
      if (sameStudents && "replace_hand_ins" in answer) answer.same_students = sameStudents;
      return { ...resent(shown, answer), answer };
    }
    case "fill":
      return fillingRequestOf(form, shown.key, labels);
    case "confirm":
      return either("confirmation", { write_zeros: "true" });
    // A confirmation must not extend to a version that the teacher hasn't seen.
    case "rejudge":
      return either("rejudge", { rejudge: "true", write_zeros: "false" });
    default:
      return either("report", { write_zeros: "false" });
  }
}

/**
 * @param {HTMLFormElement} form
 * @param {HTMLButtonElement} button
 */
async function gradeHandIns(form, button) {
  /** @type {Record<string, string>} */
  const labels = JSON.parse(form.dataset.labels ?? "{}");
  if (!button.name) {
    const request = gradingRequestOf(form);
    if (await confirmCourse(request.key.course_id, labels)) await requestReport(form, request, labels);
  } else if (button.name === "open") {
    const { problem = "", course = "", contest = "" } = button.dataset;
    const fields = { problem_id: problem, course_id: course, contest_id: contest };
    // The form is then ready to grade this class again.
    for (const [name, value] of Object.entries(fields)) all(form, "input", `[name=${name}]`)[0].value = value;
    await requestReport(form, storedRequestOf(form, gradingKeyOf(new URLSearchParams(fields)), "report"), labels);
  } else if (shownRequest && button.name === "remove") {
    await removeStudent(form, shownRequest.key, button.dataset, labels);
  } else if (shownRequest) {
    await requestReport(form, nextRequest(form, button, shownRequest, labels), labels);
  }
}

for (const form of all(main, "form", "#grading")) {
  // After a correction, the report shows the new version and offers the rejudge.
  main.addEventListener("acted", () => reloadReport(form));
  const [addressed] = all(main, "button", "#open-addressed[data-problem]");
  if (addressed) form.requestSubmit(addressed);
}
