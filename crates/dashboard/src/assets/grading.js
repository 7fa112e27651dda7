// Sends a download from the Grading page, shows the progress, and continues an interrupted grading.

/** The pause after 0, 1 and 2 requests in a row that have made no progress. After one more, the page gives up. */
const GRADING_PAUSES_MS = [1000, 5000, 20_000];
/** The service sends an event every second. A longer silence than this is a broken connection. */
const GRADING_SILENCE_MS = 60_000;
/** While other gradings have all slots, the page asks this often for a free one. */
const GRADING_SLOT_POLL_MS = 2000;
const BUSY = "urn:judge-relay:busy";

/**
 * The list shows the problems' names, so a name that only one problem has is as good as its ID.
 * @param {string} typed
 */
function problemIdOf(typed) {
  const options = all(main, "option", ":is(#problems option)");
  const named = options.filter((option) => option.label.toLowerCase() === typed.toLowerCase());
  return named.length === 1 && !options.some((option) => option.value === typed) ? named[0].value : typed;
}

/**
 * The files are the body, and the other fields are the query.
 * @param {HTMLFormElement} form
 * @returns {GradingRequest}
 */
function gradingRequestOf(form) {
  const { problem_id, ...fields } = Object.fromEntries(new FormData(form));
  const key = { problem_id: problemIdOf(String(problem_id).trim()) };
  const url = gradingUrl(form, key, "");
  const body = new FormData();
  for (const [name, value] of Object.entries(fields)) {
    if (typeof value === "string") {
      if (value.trim()) url.searchParams.set(name, value.trim());
    } else if (value.name) body.set(name, value);
  }
  url.searchParams.set("keep_grades", String("keep_grades" in fields));
  return { key: { ...gradingKeyOf(url.searchParams), ...key }, url, body };
}

/**
 * The data of server-sent events. An EventSource cannot send files.
 * @param {Response} response
 * @returns {AsyncGenerator<ApiObject>}
 */
async function* eventsOf(response) {
  const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
  let unfinished = "";
  while (reader) {
    const timer = setTimeout(() => reader.cancel(), GRADING_SILENCE_MS);
    const { done, value } = await reader.read().finally(() => clearTimeout(timer));
    if (done) return;
    const lines = value.split("\n");
    lines[0] = unfinished + lines[0];
    unfinished = lines.pop() ?? "";
    for (const line of lines) if (line.startsWith("data:")) yield JSON.parse(line.slice("data:".length));
  }
}

/**
 * @param {Pick<GradingRequest, "url" | "body">} request
 * @param {Record<string, string>} labels
 * @param {(progress: ApiObject) => void} showProgress
 * @returns {Promise<ApiObject>} The last event. It has neither a report nor an error if the connection has ended early.
 */
async function requestGrading({ url, body }, labels, showProgress) {
  const headers = { "X-Judge-Relay-Form": document.body.dataset.form ?? "" };
  try {
    const response = await fetch(url, { method: "POST", headers, body });
    const { status, statusText } = response;
    if (response.headers.get("Content-Type") === "application/problem+json") return { error: await response.json() };
    // Any other error comes from a proxy.
    if (status >= 500 || status === 408) return {};
    if (!response.ok) return { error: { title: status === 413 ? labels.tooLarge : `${status} ${statusText}` } };
    for await (const event of eventsOf(response)) {
      if (!event.progress) return event;
      showProgress(event.progress);
    }
    return {};
  } catch {
    return {};
  }
}

/**
 * Asks without the files, which may be large. The service refuses that in another way once it has a slot.
 * @param {URL} url
 * @param {Record<string, string>} labels
 */
async function waitForSlot(url, labels) {
  setText("grading-status", labels.queued);
  for (;;) {
    await new Promise((resolve) => setTimeout(resolve, GRADING_SLOT_POLL_MS));
    const { error } = await requestGrading({ url, body: new FormData() }, labels, () => {});
    if (error?.type !== BUSY) return setText("grading-status", labels.sending);
  }
}

/**
 * @param {GradingRequest} request
 * @param {HTMLProgressElement} bar
 * @param {Record<string, string>} labels
 * @returns {Promise<{report?: ApiObject, message?: (Node | string)[]}>} The message is for an unfinished grading.
 */
async function gradeToEnd(request, bar, labels) {
  let mostDone = 0;
  let fruitless = 0;
  let delay = "";
  /** @param {ApiObject} progress */
  const showProgress = ({ done, total, waiting, verifying }) => {
    if (!total) return;
    mostDone = Math.max(mostDone, done);
    delay = waiting ? labels.waiting : "";
    if (verifying) delay = labels.verifying;
    bar.value = mostDone / total;
    setText("grading-status", `${fill(labels.judging, `${mostDone} / ${total}`)} ${delay}`);
  };
  setText("grading-status", labels.sending);
  for (;;) {
    const doneBefore = mostDone;
    const { report, error } = await requestGrading(request, labels, showProgress);
    if (report) return { report };
    if (error?.type === BUSY) {
      await waitForSlot(request.url, labels);
      continue;
    }
    isSignedOut = error?.status === 401;
    if (error && !error.retry_after) throw new ApiError(error);
    fruitless = mostDone > doneBefore ? 0 : fruitless + 1;
    if (fruitless === GRADING_PAUSES_MS.length) {
      const cause = error ? [apiText(error.title), ": ", apiText(error.detail)] : [labels.cutOff];
      return { message: [make("b", { class: "alarm" }, labels.unfinished), " ", ...cause, " ", delay] };
    }
    setText("grading-status", labels.resuming);
    await new Promise((resolve) => setTimeout(resolve, GRADING_PAUSES_MS[fruitless]));
  }
}

/**
 * Asks before a slip of the Shift key splits a class into two courses. A confirmed course joins the known ones.
 * @param {string | undefined} course
 * @param {Record<string, string>} labels
 */
async function confirmCourse(course, labels) {
  const known = all(main, "option", ":is(#courses option)").map((option) => option.value);
  if (!course || known.includes(course)) return true;
  const similar = known.find((other) => other.toLowerCase() === course.toLowerCase());
  const yes = make("button", { value: "yes" }, labels.createCourse);
  if (similar && !(await ask(labels.similarCourse, [fill(labels.similarCourseHelp, similar)], words.back, yes))) {
    return false;
  }
  document.getElementById("courses")?.append(make("option", { value: course }));
  return true;
}

/**
 * @param {HTMLFormElement} form
 * @param {GradingRequest} request
 * @param {Record<string, string>} labels
 * @returns {Promise<ApiObject | undefined>} The report, unless the grading is unfinished.
 */
async function sendDownload(form, request, labels) {
  const [bar] = all(form, "progress");
  const [status] = all(form, "p", "#grading-status");
  closeReport();
  bar.removeAttribute("value");
  bar.hidden = false;
  const { report, message = [] } = await gradeToEnd(request, bar, labels).finally(() => {
    bar.hidden = true;
    status.replaceChildren();
  });
  status.append(...message);
  await translateTexts(status);
  return report;
}

for (const form of all(main, "form", "#grading")) {
  const [course] = all(form, "input", "[name=course_id]");
  const [contest] = all(form, "input", "[name=contest_id]");
  // A stored grading fills in the contest without an input event. A click precedes every submit, even with Enter.
  for (const type of ["input", "click"]) {
    document.addEventListener(type, () => {
      course.required = !contest.value.trim();
    });
  }
  addEventListener("beforeunload", (event) => {
    if (main.querySelector("#grading progress:not([hidden])")) event.preventDefault();
  });
}
