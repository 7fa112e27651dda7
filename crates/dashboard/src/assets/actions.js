// Runs the forms of class `act`: a dry run, a confirmation, and then the action.

/** @type {WeakMap<HTMLFormElement, string>} Reasons typed into confirmations, kept until the action succeeds. */
const typedReasons = new WeakMap();
/** @type {WeakSet<HTMLFormElement>} A live update may enable a button again, so its state is not enough. */
const busyForms = new WeakSet();
/** @type {WeakMap<HTMLFormElement, ActionRequest>} Requests that have failed, but may have had their effect. */
const unsettledRequests = new WeakMap();
/** After this time, pressing the button again means a new action, for example a rejudge after another correction. */
const RETRY_WITHIN_MS = 10 * 60_000;

/**
 * @typedef {object} ActionRequest
 * @property {string} fields What the form held.
 * @property {RequestBody} body The same, with what the preview and the confirmation have added.
 * @property {string} key The idempotency key.
 * @property {number} [sentAt] When it was last tried.
 * @typedef {object} Confirmed
 * @property {string} action
 * @property {string | number} [number] The count of the preview.
 * @property {ApiObject} [upload] The response to an upload's dry run.
 */

/**
 * Trying again with the same fields continues the earlier request, so that nothing is created twice.
 * @param {HTMLFormElement} form
 * @returns {ActionRequest}
 */
function requestOf(form) {
  const body = bodyOf(form);
  const fields = serialize(body);
  const earlier = unsettledRequests.get(form);
  if (earlier?.fields === fields && Date.now() - (earlier.sentAt ?? 0) < RETRY_WITHIN_MS) return earlier;
  return { fields, body, key: newIdempotencyKey() };
}

/**
 * Names the action, its object and its effect. Narrows `body` to what the dialog shows, and adds what is chosen in it.
 * @param {HTMLFormElement} form
 * @param {HTMLButtonElement} button
 * @param {RequestBody} body
 * @returns {Promise<Confirmed | null>}
 */
async function confirmAction(form, button, body) {
  // A box that changes what the command means has a sentence of its own.
  const effect = make("p", {}, (all(form, "input", "[data-ask]:checked")[0] ?? form).dataset.ask ?? "");
  const reason = make("input", { name: "reason", maxlength: "128", value: typedReasons.get(form) ?? "" });
  /** @type {(Node | string)[]} */
  const content = [effect, valuesOf(form)];
  if (button.matches(".with-reason")) content.push(make("label", {}, make("span", {}, words.reason), reason));
  let action = form.dataset.confirm ?? "";
  /** @type {string | number} */
  let number = 1;
  if (form.dataset.differences) {
    const chosen = await chosenDifferences(form, body);
    number = chosen.changed + chosen.unchanged;
    effect.prepend(make("b", {}, chosen.summary), " ");
    content.push(...chosen.content);
  }
  if (form.dataset.preview !== undefined) {
    const response = await callApi(form, { ...body, dry_run: "true" });
    for (const name of ["selection", "before"]) if (response[name]) body[name] = JSON.stringify(response[name]);
    number = counted({ ...response, count: countOf(form, response) + (response.left ?? 0) });
    action = fill(action, number);
    effect.prepend(make("b", {}, fill(words.matching, number)), " ");
    content.push(...previewOf(response, body));
    document.dispatchEvent(new CustomEvent("previewed", { detail: { form, response, content } }));
  }
  let upload;
  if (form.dataset.uploading) {
    upload = await toastUntil(form.dataset.uploading, callApi(form, { dry_run: "true" }));
    content.push(...uploadPreviewOf(form, upload), verifyBoxOf(form, upload, body));
  }
  const isDestructive = button.matches(".danger");
  const hasEffect = number || form.dataset.evenIfNone !== undefined;
  if (!hasEffect) unsettledRequests.delete(form);
  const yes = hasEffect ? make("button", { value: "yes", class: isDestructive ? "danger" : "" }, action) : "";
  const no = isDestructive && number ? fill(words.keep, number) : words.back;
  const answer = await ask(fill(words.question, action), content, no, yes);
  typedReasons.set(form, reason.value);
  if (answer === "again") return confirmAction(form, button, body);
  const reasonText = textOf(reason);
  if (reasonText) body.reason = reasonText;
  else if (button.matches(".with-reason")) delete body.reason;
  if (answer !== "yes") return null;
  return form.dataset.preview === undefined ? { action, upload } : { action, number };
}

/**
 * Repeats a bulk command while its response has a remainder or a cursor. Returns the last response and the totals.
 * @param {HTMLFormElement} form
 * @param {ActionRequest} request
 */
async function execute(form, request) {
  const body = { ...request.body };
  const refused = [];
  let changed = 0;
  unsettledRequests.set(form, { ...request, sentAt: Date.now() });
  for (;;) {
    const done = await callApi(form, body, form.dataset.url, request.key).catch((error) => {
      // The service has judged the request itself, so sending it again wouldn't help.
      if ([409, 422].includes(error.details?.status)) unsettledRequests.delete(form);
      throw error;
    });
    const count = countOf(form, done);
    changed += count;
    refused.push(...refusalsOf(done));
    if (done.next) body.after = JSON.stringify(done.next);
    else if (!done.left || !count) {
      unsettledRequests.delete(form);
      return { done, changed, refused };
    }
    if (done.left) toast(fill(words.left, done.left));
  }
}

/**
 * Says what the responses say, which may be less than was confirmed.
 * @param {HTMLFormElement} form
 * @param {Confirmed} confirmed
 * @param {number} changed
 * @param {ApiObject[]} refused
 */
async function reportOutcome(form, { action, number }, changed, refused) {
  const isShort = typeof number === "number" ? changed < number : number !== undefined && !changed;
  if (!isShort && !refused.length) {
    const done = number === undefined ? action : fill(form.dataset.confirm ?? "", changed);
    return toast(form.dataset.started ?? `${done}: ${words.done}`);
  }
  const content = [make("p", {}, action, ": ", fill(words.changedCount, changed)), tableOf(refused)];
  if (changed + refused.length < Number(number)) content.push(make("p", {}, words.changedMeanwhile));
  await ask(changed ? words.partlyDone : words.nothingChanged, number === undefined ? content.slice(1) : content);
}

/** @param {string} secret */
function revealSecret(secret, title = words.once) {
  const copy = make("button", { type: "button", "data-copy": secret }, words.copy);
  return ask(title, [make("p", { class: "code secret" }, secret)], words.close, copy);
}

/**
 * @param {HTMLFormElement} form
 * @param {HTMLButtonElement} button
 */
async function act(form, button) {
  const request = requestOf(form);
  const { body } = request;
  if (form.dataset.withChosen !== undefined && !main.querySelector("[data-chosen]:checked")) return toast(words.choose);
  const { onlyChanges: nothingChanged } = form.dataset;
  const endEditing = () => (nothingChanged ? form.reset() : undefined);
  if (nothingChanged && !Object.keys(body).length) {
    endEditing();
    return toast(nothingChanged);
  }
  /** @type {Confirmed | null} */
  const confirmed = form.dataset.confirm ? await confirmAction(form, button, body) : { action: button.textContent };
  if (!confirmed) return;
  const outcome = await (confirmed.upload ? executeUpload(form, request, confirmed.upload) : execute(form, request));
  if (!outcome) return;
  const { done, changed, refused } = outcome;
  typedReasons.delete(form);
  // A URL may contain a password.
  for (const field of all(form, "input", "[type=url]")) field.value = field.defaultValue;
  endEditing();
  if (form.dataset.reveal) await revealSecret(String(done[form.dataset.reveal]), form.dataset.revealTitle);
  // Those of a submission are objects, and its page lists them.
  /** @type {string[]} */
  const warnings = (done.warnings ?? []).filter((/** @type {unknown} */ warning) => typeof warning === "string");
  if (done.changed === false && form.dataset.unchanged) warnings.unshift(form.dataset.unchanged);
  const previewed = confirmed.upload ? [form.dataset.unchanged, ...confirmed.upload.warnings] : [];
  const paragraphs = warnings.filter((text) => !previewed.includes(text)).map((text) => make("p", {}, apiText(text)));
  // A verification's section shows its warnings.
  if (paragraphs.length && !("checker_only" in done)) await ask(`${confirmed.action}: ${words.done}`, paragraphs);
  if (form.dataset.then) {
    // The tenant follows the id, if another one was named.
    const [place, query] = form.dataset.then.split("?");
    const id = place.endsWith("/") ? (done.id ?? "") : "";
    return location.assign(`${place}${id}${query ? `?${query}` : ""}`);
  }
  if (form.dataset.stays !== undefined) return void form.dispatchEvent(new Event("acted", { bubbles: true }));
  await reportOutcome(form, confirmed, changed, refused);
  await refresh();
}

/**
 * @param {unknown} error
 * @param {HTMLFormElement} [form]
 */
async function showFailure(error, form) {
  if (isSignedOut) return askToSignIn();
  /** @type {ApiObject} */
  const { type, title, detail, problems } = error instanceof ApiError ? error.details : { title: String(error) };
  if (type === "urn:judge-relay:not-from-our-pages") {
    // Another tab may have signed in with a new token. Reloading, as the error advises, would lose typed text.
    const before = document.body.dataset.form;
    await refresh();
    connect();
    if (document.body.dataset.form !== before) return toast(words.signedIn);
  }
  // Beside a list of mistakes or the reason for a conflict, the title adds nothing.
  const texts = [problems || type === "urn:judge-relay:not-now" ? "" : title, detail].filter(Boolean);
  const content = texts.map((text) => make("p", {}, apiText(text, form)));
  for (const { path, rule } of problems ?? []) content.push(make("p", {}, ...explainMistake(form, path, rule)));
  // A form may offer a link for a mistake that has certain words.
  for (const advice of form ? all(form, "template", "[data-advice-on]") : []) {
    const applies = content.some((line) => line.textContent.includes(advice.dataset.adviceOn ?? ""));
    if (applies) content.push(...all(document.importNode(advice.content, true), "p"));
  }
  await ask(words.failed, content);
  showMarkedFields(form);
}

document.addEventListener("submit", async (event) => {
  const form = event.target;
  if (!(form instanceof HTMLFormElement) || !form.matches(".act, #grading")) return;
  event.preventDefault();
  if (busyForms.has(form)) return;
  const button = event.submitter instanceof HTMLButtonElement ? event.submitter : all(form, "button")[0];
  busyForms.add(form);
  unmarkFields(form);
  // Unlike `disabled`, this lets the focus return to the button after a dialog.
  button.ariaDisabled = "true";
  try {
    let action = act;
    if (button.dataset.run) action = runProgram;
    if (form.matches("#erasure")) action = eraseUser;
    if (form.matches("#grading")) action = gradeHandIns;
    await action(form, button).catch((error) => showFailure(error, form));
  } finally {
    busyForms.delete(form);
    button.ariaDisabled = null;
  }
});
