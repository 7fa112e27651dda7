// Modal dialogs.

/** The body of a form is limited to 16 KiB. */
const TEXTS_PER_REQUEST = 25;

/** @type {WeakMap<HTMLElement, HTMLFormElement>} The form whose fields a text may name. */
const formsOfTexts = new WeakMap();

/**
 * English text of the API, which `ask` translates. Any lines after the first quote a program, so they stay as they are.
 * @param {string} text
 * @param {HTMLFormElement} [form] The form that it is about.
 */
function apiText(text, form) {
  const [first, ...quoted] = text.split("\n");
  const span = make("span", { "data-translate": "" }, first);
  if (form) formsOfTexts.set(span, form);
  if (!quoted.length) return span;
  return make("span", {}, span, make("samp", { class: "code", translate: "no" }, quoted.join("\n")));
}

/**
 * A message, with what it has between backticks as code.
 * @param {string} text
 */
function withCode(text) {
  const parts = text.split("`");
  return parts.length % 2 ? parts.map((part, at) => (at % 2 ? make("code", {}, part) : part)) : [text];
}

/**
 * The texts in the reader's language. If that fails, the English is better than nothing.
 * @param {string[]} texts
 * @returns {Promise<Map<string, string>>}
 */
async function translationsOf(texts) {
  const rest = [...new Set(texts)];
  const batches = [];
  while (rest.length) {
    const body = new URLSearchParams(rest.splice(0, TEXTS_PER_REQUEST).map((text) => ["text", text]));
    const response = fetch(`${root}translate`, { method: "POST", body, signal: AbortSignal.timeout(10_000) });
    batches.push(response.then((answer) => answer.json()).catch(() => ({})));
  }
  return new Map((await Promise.all(batches)).flatMap(Object.entries));
}

/** @param {HTMLElement} parent */
async function translateTexts(parent) {
  const spans = all(parent, "span", "[data-translate]");
  const texts = await translationsOf(spans.map((span) => span.textContent));
  for (const span of spans) {
    const text = texts.get(span.textContent) ?? span.textContent;
    const form = formsOfTexts.get(span);
    span.replaceChildren(...withCode(form ? withFileNames(form, withFieldLabels(form, text)) : text));
  }
}

/**
 * @param {HTMLDialogElement} dialog
 * @returns {Promise<string>} The value of the button that closed it.
 */
function showDialog(dialog) {
  document.body.append(dialog);
  dialog.showModal();
  return new Promise((resolve) => {
    dialog.addEventListener("close", () => {
      dialog.remove();
      resolve(dialog.returnValue);
    });
  });
}

/**
 * Shows a message or a question. The button that does nothing has the focus.
 * @param {string} title
 * @param {(Node | string)[]} content
 * @param {Node | string} confirm
 */
async function ask(title, content, decline = words.close, confirm = "") {
  const no = make("button", { class: "plain", value: "", autofocus: "" }, decline);
  const dialog = make("dialog", { "aria-label": title }, make("h2", {}, title), make("div", {}, ...content));
  dialog.append(make("form", { method: "dialog", class: "bar" }, no, confirm));
  await translateTexts(dialog);
  return showDialog(dialog);
}
