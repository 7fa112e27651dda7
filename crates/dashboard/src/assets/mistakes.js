// Shows what the API has refused in the words of the form: it marks each field, and names it by its label.

/** @param {Field} field */
function labelOf(field) {
  return field.labels?.[0]?.querySelector("span")?.textContent ?? "";
}

/**
 * The place of a field's value in the request.
 * @param {Field} field
 */
function pathOf(field) {
  return field.dataset.path ?? field.name;
}

/** @param {HTMLFormElement | undefined} form */
function labelledFields(form) {
  return /** @type {Field[]} */ ([...(form?.elements ?? [])]).filter((field) => labelOf(field) && pathOf(field));
}

/**
 * Whether a path is `whole`, or leads into it.
 * @param {string} path
 * @param {string} whole
 */
function isWithin(path, whole) {
  return path === whole || path.startsWith(`${whole}.`) || path.startsWith(`${whole}[`);
}

/**
 * What a message calls a field. A field that's only needed when a message asks for it comes into view.
 * @param {Field} field
 */
function mention(field) {
  if (field.matches("[data-unfolds]")) field.closest("details")?.setAttribute("open", "");
  return fill(words.field, labelOf(field));
}

/**
 * Puts the labels of a form's fields in place of the command's options, such as `--keep-grades`.
 * @param {HTMLFormElement} form
 * @param {string} text
 */
function withLabelsForFlags(form, text) {
  return text.replace(/--[a-z-]+/g, (flag) => {
    const field = labelledFields(form).find((field) => field.dataset.flag === flag);
    return field ? mention(field) : flag;
  });
}

/**
 * Puts the names of the chosen files in place of those that the service gives them.
 * @param {HTMLFormElement} form
 * @param {string} text
 */
function withFileNames(form, text) {
  const inputs = all(form, "input", "[data-called]");
  return text.replace(/(?<![\w/.-])[a-z-]+\.[a-z]+/g, (name) => {
    return inputs.find((input) => input.dataset.called === name)?.files?.[0]?.name ?? name;
  });
}

/**
 * Puts the labels of a form's fields in place of their names, in a message of either language.
 * @param {HTMLFormElement} form
 * @param {string} text
 */
function withFieldLabels(form, text) {
  const fields = labelledFields(form);
  const option = /(\b(?:the )?options? |选项 ?)?(?<![\w/.-])(`?)([a-z_]+)\2(?![\w/-]|\.\w)(=)?/g;
  return withLabelsForFlags(form, text).replace(option, (whole, introduction, backtick, name, equals) => {
    const field = fields.find((field) => [name, `selection.${name}`].includes(field.name));
    // Without one of these signs, "name" or "points" is an ordinary word.
    if (!field || !(introduction || backtick || equals || name.includes("_"))) return whole;
    return mention(field) + (equals ? " = " : "");
  });
}

/**
 * Marks the fields that a path of the API means, and returns the sentence about them.
 * @param {HTMLFormElement | undefined} form
 * @param {string} apiPath Such as `$.selection.from` or `query limit`.
 * @param {string} rule
 */
function explainMistake(form, apiPath, rule) {
  const path = apiPath.replace(/^(\$\.?|query )/, "");
  const fields = labelledFields(form);
  const own = fields.find((field) => isWithin(path, pathOf(field)));
  const group = own ? [own] : fields.filter((field) => isWithin(pathOf(field), path));
  const filled = group.filter((field) => field.value.trim());
  const meant = filled.length ? filled : group;
  for (const field of meant) field.ariaInvalid = "true";
  const labels = meant.map(labelOf).join(", ");
  if (meant.length > 1 && !filled.length) return [fill(words.fillInOne, labels)];
  // If a rule has several lines, the last one says what to do.
  if (!path) return rule.split(/\n(?=[^\n]*$)/).map((text) => apiText(text, form));
  const name =
    labels ||
    apiText(
      path
        .replace(/\[\d+\]/g, "")
        .split(".")
        .pop() ?? "",
    );
  // Within JSON that the reader has typed, the path helps.
  const inner = own?.dataset.kind === "json" ? path.slice(pathOf(own).length).replace(/^\./, "") : "";
  return [make("b", {}, name), ...(inner ? [" ", make("code", {}, inner)] : []), " ", apiText(rule, form)];
}

/** @param {HTMLFormElement | undefined} form */
function unmarkFields(form) {
  for (const field of labelledFields(form)) field.ariaInvalid = null;
}

/**
 * Unfolds the marked fields, and moves the focus to the first.
 * @param {HTMLFormElement | undefined} form
 */
function showMarkedFields(form) {
  const marked = labelledFields(form).filter((field) => field.ariaInvalid);
  for (const details of all(main, "details")) details.open ||= marked.some((field) => details.contains(field));
  marked[0]?.focus();
}

main.addEventListener("input", ({ target }) => {
  if (target instanceof Element) target.ariaInvalid = null;
});

// The service lists wrong filters above their form.
for (const line of all(main, "p", "[data-rule]")) {
  const [form] = all(main, "form", "[role=search]");
  const { path = "", rule = "" } = line.dataset;
  line.replaceChildren(...explainMistake(form, path, rule));
  translateTexts(line);
  showMarkedFields(form);
}
