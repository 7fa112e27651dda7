// Runs the forms of class `act`: a dry run, a confirmation, and then the action.

/** @type {WeakMap<HTMLFormElement, string>} Reasons typed into confirmations, kept until the action succeeds. */
const typedReasons = new WeakMap();
/** @type {WeakSet<HTMLFormElement>} A live update may enable a button again, so its state is not enough. */
const busyForms = new WeakSet();

/**
 * Names the action, its object and its effect. Adds to `body` what is chosen in the dialog.
 * @param {HTMLFormElement} form
 * @param {HTMLButtonElement} button
 * @param {RequestBody} body
 * @returns {Promise<string | null>} The action, if it is confirmed.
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
    number = counted({ ...response, count: response[form.dataset.preview] ?? 0 });
    action = fill(action, number);
    effect.prepend(make("b", {}, fill(words.matching, number)), " ");
    content.push(...previewOf(response, body));
    document.dispatchEvent(new CustomEvent("previewed", { detail: { form, response, content } }));
  }
  if (form.dataset.uploading) {
    toast(form.dataset.uploading);
    content.push(...uploadPreviewOf(form, await callApi(form, { dry_run: "true" })));
    toast("");
  }
  const isDestructive = button.matches(".danger");
  const yes = number ? make("button", { value: "yes", class: isDestructive ? "danger" : "" }, action) : "";
  const no = isDestructive && yes ? fill(words.keep, number) : words.back;
  const answer = await ask(fill(words.question, action), content, no, yes);
  typedReasons.set(form, reason.value);
  if (answer === "again") return confirmAction(form, button, body);
  const reasonText = textOf(reason);
  if (reasonText) body.reason = reasonText;
  return answer === "yes" ? action : null;
}

/**
 * Repeats a bulk command while its response has a remainder or a cursor. Returns the last response and all refusals.
 * @param {HTMLFormElement} form
 * @param {RequestBody} body
 */
async function execute(form, body) {
  const refused = [];
  for (;;) {
    const done = await callApi(form, body);
    // The `items` of a batch are its counts.
    if (Array.isArray(done.items)) refused.push(...done.items.filter((item) => item.outcome === "refused"));
    if (Array.isArray(done.refused)) refused.push(...done.refused);
    if (done.next) body.after = JSON.stringify(done.next);
    else if (!done.left || !(done.redriven ?? done.dismissed)) return { done, refused };
    if (done.left) toast(fill(words.left, done.left));
  }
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
  const body = bodyOf(form);
  if (form.dataset.withChosen !== undefined && !main.querySelector("[data-chosen]:checked")) return toast(words.choose);
  const { onlyChanges: nothingChanged } = form.dataset;
  // A field that was typed in ignores live updates until it's reset, and its old value would look like a change.
  const endEditing = () => (nothingChanged ? form.reset() : undefined);
  if (nothingChanged && !Object.keys(body).length) {
    endEditing();
    return toast(nothingChanged);
  }
  const title = form.dataset.confirm ? await confirmAction(form, button, body) : button.textContent;
  if (!title) return endEditing();
  if (form.dataset.uploading) toast(form.dataset.uploading);
  const { done, refused } = await execute(form, body);
  typedReasons.delete(form);
  endEditing();
  if (form.dataset.reveal) await revealSecret(String(done[form.dataset.reveal]), form.dataset.revealTitle);
  // Those of a submission are objects, and its page lists them.
  /** @type {string[]} */
  const warnings = (done.warnings ?? []).filter((/** @type {unknown} */ warning) => typeof warning === "string");
  if (done.changed === false && form.dataset.unchanged) warnings.unshift(form.dataset.unchanged);
  const paragraphs = warnings.map((text) => make("p", {}, apiText(text)));
  // The confirmation of an upload has shown them, and the section of a verification will.
  const areShown = form.dataset.uploading || "checker_only" in done;
  if (warnings.length && !areShown) await ask(`${title}: ${words.done}`, paragraphs);
  if (form.dataset.uploading) await compileChecker(form, done).then(() => toast(""));
  if (form.dataset.then) {
    // The tenant follows the id, if another one was named.
    const [place, query] = form.dataset.then.split("?");
    return location.assign(`${place}${done.id ?? ""}${query ? `?${query}` : ""}`);
  }
  if (form.dataset.stays !== undefined) return void form.dispatchEvent(new Event("acted", { bubbles: true }));
  if (refused.length) await ask(words.refused, [tableOf(refused)]);
  else toast(form.dataset.started ?? `${title}: ${words.done}`);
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
  // Beside a list of mistakes, the title only says that there are some.
  const texts = [problems ? "" : title, detail].filter(Boolean);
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
