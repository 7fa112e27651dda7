// The content of a confirmation: the values that it sends, and the preview of a dry run.

const ITEMS_SHOWN = 100;

/**
 * Translates the service's own values. Ids and names stay as they are.
 * @param {string} name
 * @param {string} value
 */
function shownValue(name, value) {
  if (["from", "to"].includes(name) && Date.parse(value)) return formatTime(Date.parse(value));
  const isOwn = /^(kind|state|verdict.*|outcome|reason|cause_class|how)$/.test(name);
  return isOwn && value ? apiText(value) : make("bdi", { translate: "no" }, value);
}

/**
 * A row about a submission, with a link and names in place of its ids. The link opens another tab, so the dialog stays.
 * @param {ApiObject} row
 * @returns {ApiObject}
 */
function withNames(row) {
  const { submission_id, external_id, user_id, user_name, problem_id, problem_name, dead_letter_id: _, ...rest } = row;
  if (!submission_id) return row;
  const tenant = new URLSearchParams(location.search).get("tenant");
  const href = `${root}submissions/${submission_id}${tenant ? `?${new URLSearchParams({ tenant })}` : ""}`;
  const submission = make("a", { href, target: "_blank" }, shownValue("", external_id ?? submission_id));
  return { submission, user: user_name ?? user_id, problem: problem_name ?? problem_id, ...rest };
}

/** @param {ApiObject[] | undefined} items */
function tableOf(items, shown = ITEMS_SHOWN) {
  if (!items?.length) return "";
  const named = items.slice(0, shown).map(withNames);
  const columns = [...new Set(named.flatMap(Object.keys))].filter((name) => named.some((item) => item[name] != null));
  const heads = columns.map((name) => make("th", { scope: "col" }, apiText(name)));
  const rows = named.map((item) => {
    const cell = (/** @type {string} */ name) =>
      item[name] instanceof Node ? item[name] : shownValue(name, String(item[name] ?? ""));
    return make("tr", {}, ...columns.map((name) => make("td", {}, cell(name))));
  });
  const table = make("table", {}, make("thead", {}, make("tr", {}, ...heads)), make("tbody", {}, ...rows));
  return make("div", { class: "scroll", tabindex: "0" }, table);
}

/**
 * The fields that name a submission.
 * @param {ApiObject} row
 */
function namesOf({ id, submission_id = id, external_id, user_id, user_name, problem_id, problem_name }) {
  return { submission_id, external_id, user_id, user_name, problem_id, problem_name };
}

/** @param {ApiObject} submission */
function inShort(submission) {
  return { ...namesOf(submission), state: submission.state, verdict: submission.verdict };
}

/**
 * @param {ApiObject} total
 * @returns {string | number}
 */
function counted({ count, is_exact }) {
  return is_exact === false ? fill(words.about, count) : count;
}

/** @param {ApiObject} item */
function isRefused(item) {
  return ["refused", "not_found"].includes(item.outcome);
}

/**
 * How many things a response has changed, or a dry run would change.
 * @param {HTMLFormElement} form
 * @param {ApiObject} response
 * @returns {number}
 */
function countOf(form, response) {
  // The `items` of a batch are its counts.
  if (Array.isArray(response.items)) return response.items.filter((item) => !isRefused(item)).length;
  return response.done ?? response[form.dataset.preview ?? ""] ?? 0;
}

/**
 * @param {ApiObject} response
 * @returns {ApiObject[]}
 */
function refusalsOf({ items, refused }) {
  if (Array.isArray(items)) return items.filter(isRefused);
  return Array.isArray(refused) ? refused.map(({ id, reason }) => ({ submission_id: id, reason })) : [];
}

/** @param {string} url */
function withoutCredentials(url) {
  return url.replace(/\/\/[^/?#]*@/, "//***@");
}

/**
 * The conditions and values that a form sends, under their labels.
 * @param {HTMLFormElement} form
 */
function valuesOf(form) {
  const isUnlisted = "[type=checkbox], [type=radio], [data-kind=item], [name$='.ids'], [type=hidden][data-default]";
  const isListed = `:is(input, select):not(${isUnlisted})`;
  const fields = /** @type {Field[]} */ ([...form.elements]).filter(
    (field) => field.matches(isListed) && textOf(field),
  );
  const fact = (/** @type {Node | string} */ label, /** @type {Node | string} */ value) =>
    make("div", {}, make("dt", {}, label), make("dd", {}, value));
  const facts = fields.map((field) => {
    const name = field.name.split(".").pop() ?? "";
    const text =
      field instanceof HTMLSelectElement
        ? field.selectedOptions[0].text
        : /** @type {HTMLInputElement} */ (field).files?.[0]?.name || field.value || defaultOf(field) || "–";
    return fact(
      field.labels?.[0]?.firstChild?.textContent ?? apiText(name),
      shownValue(field.type === "hidden" ? name : "", field.type === "url" ? withoutCredentials(text) : text),
    );
  });
  for (const choices of all(form, "fieldset", ".choices")) {
    if (isUnedited(choices)) continue;
    const chosen = all(choices, "input", ":checked").map((box) => box.labels?.[0].textContent);
    facts.push(fact(all(choices, "legend")[0].textContent, shownValue("", chosen.join(", ") || "–")));
  }
  return make("dl", { class: "facts" }, ...facts);
}

/**
 * Queued submissions that the verdict filter of a rejudge misses. Changing the box repeats the preview.
 * @param {ApiObject | undefined} queued
 * @param {RequestBody} body
 */
function queuedOf(queued, body) {
  if (!queued?.count) return [];
  const box = make("input", { type: "checkbox", name: "include_queued" });
  box.checked = queued.included;
  box.addEventListener("change", () => {
    body.include_queued = String(box.checked);
    box.closest("dialog")?.close("again");
  });
  const label = make("span", {}, make("b", {}, fill(words.queued, counted(queued))), " ", words.includeQueued);
  return [make("label", { class: "check" }, box, label), tableOf(queued.examples.map(inShort))];
}

/**
 * @param {ApiObject} response
 * @param {RequestBody} body
 */
function previewOf(response, body) {
  // Only a refusal is worth a column.
  const items = response.items?.map((/** @type {ApiObject} */ item) =>
    isRefused(item) ? item : { ...item, outcome: null },
  );
  const content = [tableOf(items ?? response.by), ...queuedOf(response.queued, body)];
  if (response.examples?.length) content.push(make("p", {}, words.newest), tableOf(response.examples.map(inShort)));
  return content;
}

/**
 * The warnings and changes of an upload's dry run. `problem_changes.rs` makes the same list for pages.
 * @param {HTMLFormElement} form
 * @param {ApiObject} response
 */
function uploadPreviewOf(form, response) {
  const labels = uploadLabelsOf(form);
  /** @type {ApiObject[][]} */
  const [changes, files] = [response.changes, response.changed_files ?? []];
  /** @param {ApiObject} line */
  const changedLine = ({ added, number, text }) =>
    make(added ? "ins" : "del", { "data-line": `${number} ${added ? "+" : "−"}` }, `${text}\n`);
  const lines = changes.map(({ kind, subject, name, before, after }, index) => {
    const line = make("li", {}, make("span", { class: "badge" }, labels[kind]), " ", labels[subject] ?? subject);
    if (name) line.append(" ", make("b", {}, shownValue("", name)));
    if (before || after) line.append(": ", shownValue("", [before, after].filter(Boolean).join(" → ")));
    const file = files.find((file) => file.change === index);
    if (file) line.append(make("pre", { class: "code listing", translate: "no" }, ...file.lines.map(changedLine)));
    return line;
  });
  const warnings = response.warnings.map((/** @type {string} */ text) =>
    make("p", { class: "tile warn" }, apiText(text, form)),
  );
  const list = response.changed ? make("ul", { class: "problem-changes" }, ...lines) : form.dataset.unchanged;
  const options = response.kept_options.join(", ");
  const kept = options ? [make("p", {}, labels.kept_options, ": ", make("span", { translate: "no" }, options))] : [];
  const scoring = response.max_score == null ? [make("p", {}, labels.pass_fail)] : [];
  return [...warnings, ...kept, ...scoring, make("p", {}, list ?? "")];
}
