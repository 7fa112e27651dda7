// The pages of problems: the id from a zip's name, the wait for an upload's trial, and the progress of verifications.

const VERIFICATION_POLL_MS = 1500;

/**
 * A file's name without its extension, and without what a browser, Polygon or our download adds to it.
 * @param {string} name
 */
function idFromFileName(name) {
  return name.replace(/(-v\d+|-\d+\$(linux|windows))?( ?\(\d+\))?\.(zip|kpp)$/i, "").slice(0, 128);
}

/**
 * @param {HTMLFormElement} form
 * @returns {Record<string, string>}
 */
function uploadLabelsOf(form) {
  return JSON.parse(form.dataset.labels ?? "{}");
}

/**
 * The checkbox in an upload's confirmation that makes the solutions pass first.
 * @param {HTMLFormElement} form
 * @param {ApiObject} preview
 * @param {RequestBody} body
 */
function verifyBoxOf(form, preview, body) {
  if (!preview.solution_count) {
    delete body.verify;
    return "";
  }
  const box = make("input", { type: "checkbox", name: "verify" });
  box.checked = body.verify === "true";
  box.addEventListener("change", () => {
    body.verify = String(box.checked);
  });
  return make("label", { class: "check" }, box, make("span", {}, uploadLabelsOf(form).verify));
}

/**
 * Sends an upload, and resends it for as long as the reader wants to wait for its trial. Null if the reader gives up.
 * @param {HTMLFormElement} form
 * @param {ActionRequest} request
 * @param {ApiObject} preview
 */
async function executeUpload(form, request, preview) {
  const labels = uploadLabelsOf(form);
  let progress = form.dataset.uploading ?? "";
  if (preview.tried === false && !request.body.skip_trial) progress = labels.trying;
  if (request.body.verify === "true") progress = labels.verifying;
  for (;;) {
    try {
      return await toastUntil(progress, execute(form, request));
    } catch (error) {
      if (!(error instanceof ApiError) || error.details.type !== "urn:judge-relay:trial-unfinished") throw error;
      const content = [make("p", {}, apiText(error.details.detail ?? error.message, form))];
      const resume = make("button", { value: "yes" }, labels.resume);
      if ((await ask(labels.unfinished, content, words.close, resume)) !== "yes") return null;
    }
  }
}

{
  /** @type {WeakMap<HTMLInputElement, string>} The next file replaces an id that came from a file. */
  const suggestedIds = new WeakMap();
  main.addEventListener("change", ({ target }) => {
    if (!(target instanceof HTMLInputElement) || target.name !== "zip" || !target.form) return;
    const [id] = all(target.form, "input", "[name=problem_id]:not([type=hidden])");
    const file = target.files?.[0];
    if (!id || !file || (id.value && id.value !== suggestedIds.get(id))) return;
    id.value = idFromFileName(file.name);
    suggestedIds.set(id, id.value);
  });

  // A verification can finish while the page is being rendered, so the page is read once more afterward.
  let wasUnfinished = false;
  // Only these sections change, so the result of a run stays.
  const followVerifications = async () => {
    const isUnfinished = main.querySelector("[data-unfinished]") !== null;
    const text = !document.hidden && (isUnfinished || wasUnfinished) ? await poll(location.href) : null;
    wasUnfinished = isUnfinished;
    for (const fresh of text === null ? [] : parsePage(text).querySelectorAll("[data-follows]")) {
      prepareTables(fresh);
      const old = document.getElementById(fresh.id);
      if (old) morph(old, fresh);
    }
    setTimeout(followVerifications, VERIFICATION_POLL_MS);
  };
  if (main.querySelector("[data-follows]")) setTimeout(followVerifications, VERIFICATION_POLL_MS);
}
