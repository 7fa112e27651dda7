// Fields for the id of a problem, user or contest: they suggest names, and part of a name becomes the id when the form is sent.

const SUGGEST_AFTER_MS = 200;

{
  const suggestions = make("datalist", { id: "choices", translate: "no" });
  /** @type {WeakMap<HTMLInputElement, string>} The values that are known to be meant as ids. */
  const settled = new WeakMap();
  let timer = 0;

  /**
   * If the service does not answer, nothing matches, and the text counts as an id.
   * @param {HTMLInputElement} field
   * @returns {Promise<{id: string, name: string | null}[]>}
   */
  const matchesOf = (field) =>
    fetch(`${field.dataset.choices}&${new URLSearchParams({ q: field.value.trim() })}`)
      .then((response) => response.json())
      .catch(() => []);

  /** @param {Event} event */
  const suggest = ({ type, target }) => {
    if (!(target instanceof HTMLInputElement) || !target.dataset.choices) return;
    if (type === "focusin") suggestions.replaceChildren();
    if (!suggestions.isConnected) document.body.append(suggestions);
    target.setAttribute("list", suggestions.id);
    clearTimeout(timer);
    timer = setTimeout(async () => {
      const typed = target.value;
      const matches = await matchesOf(target);
      if (target !== document.activeElement || target.value !== typed) return;
      suggestions.replaceChildren(...matches.map(({ id, name }) => make("option", { value: id }, name ?? "")));
    }, SUGGEST_AFTER_MS);
  };
  main.addEventListener("focusin", suggest);
  main.addEventListener("input", suggest);

  /**
   * The id that the text of a field means. Empty if the reader goes back.
   * @param {HTMLInputElement} field
   */
  const idOf = async (field) => {
    const typed = field.value.trim();
    const takesParts = field.dataset.wholeName === undefined;
    const matches = (await matchesOf(field)).filter(({ id, name }) => takesParts || [id, name].includes(typed));
    if (!matches.length || matches[0].id === typed) return typed;
    // A number may be an id without submissions, and must not silently become a longer one.
    const mayBeId = field.dataset.mayBeNew !== undefined || /^\d+$/.test(typed);
    if (matches.length === 1 && !mayBeId) return matches[0].id;
    const buttons = matches.map(({ id, name }) => {
      const text = name ? [make("bdi", {}, name), " ", make("small", {}, id)] : [id];
      return make("button", { class: "plain", value: id, translate: "no" }, ...text);
    });
    const asTyped = make("button", { class: "plain", value: typed }, field.dataset.asTyped ?? "");
    const title = fill(field.dataset.which ?? "", typed);
    return ask(title, [make("form", { method: "dialog", class: "stack" }, ...buttons)], words.back, asTyped);
  };

  /** @type {WeakSet<HTMLFormElement>} */
  const waiting = new WeakSet();
  // It comes before the listener that runs actions, and sends the form again once all ids are known.
  document.addEventListener(
    "submit",
    async (event) => {
      const form = /** @type {HTMLFormElement} */ (event.target);
      const open = all(form, "input", "[data-choices]").filter(
        (field) => field.value.trim() && field.value !== field.defaultValue && field.value !== settled.get(field),
      );
      if (!open.length) return;
      event.preventDefault();
      event.stopImmediatePropagation();
      if (waiting.has(form)) return;
      waiting.add(form);
      try {
        for (const field of open) {
          const id = await idOf(field);
          if (!id) return field.focus();
          field.value = id;
          settled.set(field, field.value);
        }
        form.requestSubmit(event.submitter);
      } finally {
        waiting.delete(form);
      }
    },
    true,
  );
}
