// The requests for a stored grading, none of which needs the download.

/** What only the report of a download contains. */
const WITHOUT_DOWNLOAD = {
  unchecked: { expected_outputs: false, drivers: [] },
  notes: [],
  other_submissions: [],
};
const PENDING_POLL_MS = 2000;

/**
 * @param {HTMLFormElement} form
 * @param {GradingKey} key
 * @param {"report" | "confirmation" | "rejudge"} route
 * @returns {GradingRequest}
 */
function storedRequestOf(form, key, route) {
  return { key, url: gradingUrl(form, key, `/${route}`), method: route === "report" ? "GET" : "POST" };
}

/**
 * The form's gradebook is the body, and its options are the query.
 * @param {HTMLFormElement} form
 * @param {GradingKey} key
 * @param {Record<string, string>} labels
 * @returns {GradingRequest}
 */
function fillingRequestOf(form, key, labels) {
  const fields = new FormData(form);
  const body = fields.get("gradebook");
  if (!(body instanceof File && body.name)) throw new ApiError({ title: labels.needsGradebook });
  const url = gradingUrl(form, key, "/gradebook");
  for (const name of ["encoding", "column", "scale"]) {
    const value = String(fields.get(name) ?? "").trim();
    if (value) url.searchParams.set(name, value);
  }
  url.searchParams.set("keep_grades", String(fields.has("keep_grades")));
  return { key, url, body };
}

/**
 * @param {GradingRequest} request
 * @returns {Promise<ApiObject>}
 */
async function sendToStored({ url, method = "POST", body }) {
  const headers = new Headers({ "X-Judge-Relay-Form": document.body.dataset.form ?? "" });
  if (body) headers.set("Content-Type", "text/csv");
  const response = await fetch(url, { method, headers, body }).catch(() => {
    throw new ApiError({ title: words.unreachable });
  });
  isSignedOut = response.status === 401;
  if (response.status === 204) return {};
  const report = await response.json().catch(() => {
    throw new ApiError({ title: response.ok ? words.unreachable : `${response.status} ${response.statusText}` });
  });
  if (!response.ok) throw new ApiError(report);
  return { ...WITHOUT_DOWNLOAD, ...report };
}

/**
 * Shows the report again once all its hand-ins have their verdicts. The page stays usable meanwhile.
 * @param {HTMLFormElement} form
 * @param {GradingRequest} request That of the report. The wait ends when another one is shown.
 * @param {Record<string, string>} labels
 */
async function followPending(form, request, labels) {
  for (;;) {
    await new Promise((resolve) => setTimeout(resolve, PENDING_POLL_MS));
    if (shownRequest !== request) return;
    if (isSignedOut || busyForms.has(form) || document.querySelector("dialog[open]")) continue;
    try {
      const { pending } = await sendToStored(storedRequestOf(form, request.key, "report"));
      if (shownRequest !== request || busyForms.has(form)) continue;
      if (pending) setText("grades-pending", fill(labels.pending, pending));
      else return reloadReport(form);
    } catch (error) {
      if (shownRequest !== request) return;
      if (isSignedOut) askToSignIn();
      else if (error instanceof ApiError && error.details.status === 404) return showFailure(error, form);
      else setText("grades-pending", labels.pendingUnknown);
    }
  }
}

/**
 * @param {HTMLFormElement} form
 * @param {GradingKey} key
 * @param {DOMStringMap} student The data of the row's button.
 * @param {Record<string, string>} labels
 */
async function removeStudent(form, key, { user = "", student = "" }, labels) {
  const yes = make("button", { value: "yes", class: "danger" }, labels.remove);
  if (!(await ask(fill(labels.removeQuestion, student), [labels.removeEffect], words.back, yes))) return;
  const url = gradingUrl(form, key, "/students");
  url.searchParams.set("user_id", user);
  await sendToStored({ key, url, method: "DELETE" });
  toast(fill(labels.removed, student));
  // Sending the download again would bring the student back.
  closeReport();
  await requestReport(form, storedRequestOf(form, key, "report"), labels).catch((error) => {
    // A grading ends with its last student.
    if (error.details?.status !== 404) throw error;
    return refresh();
  });
}
