// The command palette: pages, settings, the actions of the current page, and searches.

/** @typedef {{text: string, group: string, run: () => void}} Command */

/** @returns {Command[]} */
function pageCommands() {
  const links = all(document, "a", "[data-command]").map((link) => ({
    text: link.textContent,
    group: link.dataset.command ?? "",
    run: () => link.click(),
  }));
  // Only actions that name their object and need no input. Each still asks for confirmation.
  const forms = all(main, "form", ".act[data-confirm]:not([data-preview], :has(label, select))").map((form) => ({
    text: form.dataset.confirm ?? "",
    group: words.actions,
    run: () => form.requestSubmit(),
  }));
  return [...links, ...forms];
}

/**
 * @param {string} query
 * @param {HTMLAnchorElement} opener
 * @returns {Command[]}
 */
function matchingCommands(query, opener) {
  const terms = query.toLowerCase().split(/\s+/);
  const matches = (/** @type {string} */ text) => terms.every((term) => text.toLowerCase().includes(term));
  const found = pageCommands().filter(({ text, group }) => matches(`${text} ${group}`));
  found.sort((a, b) => Number(matches(b.text)) - Number(matches(a.text)));
  if (!query) return found;
  for (const [label, address] of [
    [words.paletteSubmissions, opener.href],
    [words.paletteAudit, opener.dataset.audit ?? ""],
  ]) {
    const url = new URL(address, location.href);
    url.searchParams.set("q", query);
    found.push({ text: fill(label, query), group: words.search, run: () => location.assign(url) });
  }
  return found;
}

/** @param {HTMLAnchorElement} opener */
async function openPalette(opener) {
  if (document.querySelector("dialog")) return;
  const name = { "aria-label": words.palette };
  const input = make("input", {
    ...name,
    role: "combobox",
    "aria-expanded": "true",
    "aria-controls": "commands",
    placeholder: words.palette,
    autocomplete: "off",
    maxlength: "80",
  });
  const list = make("ul", { ...name, id: "commands", role: "listbox" });
  const dialog = make("dialog", { ...name, class: "palette" }, input, list, make("small", {}, words.paletteKeys));
  /** @type {Command[]} */
  let commands = [];
  let selected = 0;
  const select = (/** @type {number} */ index) => {
    selected = (index + commands.length) % commands.length;
    for (const [at, item] of [...list.children].entries()) item.ariaSelected = String(at === selected);
    input.setAttribute("aria-activedescendant", `command-${selected}`);
    list.children[selected].scrollIntoView({ block: "nearest" });
  };
  const filter = () => {
    commands = matchingCommands(input.value.trim(), opener);
    list.replaceChildren();
    for (const [at, { text, group }] of commands.entries()) {
      const item = list.appendChild(
        make("li", { id: `command-${at}`, role: "option" }, text, make("small", {}, group)),
      );
      item.addEventListener("click", () => dialog.close(String(at)));
    }
    select(0);
  };
  input.addEventListener("input", filter);
  input.addEventListener("keydown", (event) => {
    // While Chinese is being typed, these keys belong to the input method.
    if (event.isComposing || !["ArrowDown", "ArrowUp", "Enter"].includes(event.key)) return;
    event.preventDefault();
    if (event.key === "Enter") dialog.close(String(selected));
    else select(selected + (event.key === "ArrowDown" ? 1 : -1));
  });
  dialog.addEventListener("click", (event) => event.target === dialog && dialog.close());
  filter();
  const chosen = await showDialog(dialog);
  if (chosen) commands[Number(chosen)].run();
}

for (const opener of all(document, "a", "#palette")) {
  opener.addEventListener("click", (event) => {
    event.preventDefault();
    openPalette(opener);
  });
  document.addEventListener("keydown", (event) => {
    const isTyping = document.activeElement?.matches("input, textarea, select");
    const isShortcut =
      event.ctrlKey || event.metaKey ? event.key.toLowerCase() === "k" : event.key === "/" && !isTyping;
    if (!isShortcut) return;
    event.preventDefault();
    openPalette(opener);
  });
}
