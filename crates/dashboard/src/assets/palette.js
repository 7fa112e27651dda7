// The command palette: pages, settings, the actions of the current page, problems, courses, contests and searches.

/** @typedef {{text: string, group: string, run: () => void, verb?: string}} Command */
// Only a destructive command has a `verb`.

/** @returns {Command[]} */
function pageCommands() {
  const controls = [
    ...all(document, "a", "[data-command]"),
    ...all(document, "button", ":is([data-command], [data-opens])"),
  ];
  const links = controls.map((link) => ({
    text: link.textContent,
    group: link.dataset.command ?? words.actions,
    run: () => link.click(),
  }));
  // Only actions that name their object and need no input. Each still asks for confirmation.
  const actions = all(main, "form", ".act[data-confirm]:not([data-preview], :has(label, select))");
  const forms = actions
    .filter((form) => !labelledFields(form).length)
    .map((form) => ({
      text: form.dataset.confirm ?? "",
      group: words.actions,
      run: () => form.requestSubmit(),
      verb: form.querySelector("button.danger")?.textContent.toLowerCase().split(" ")[0],
    }));
  return [...links, ...forms];
}

/**
 * The problems, courses and contests that match. If the request fails, the palette goes without them.
 * @param {string} query
 * @param {HTMLAnchorElement} opener
 * @returns {Promise<Command[]>}
 */
async function matchingPlaces(query, opener) {
  const url = new URL(opener.dataset.places ?? "", location.href);
  url.searchParams.set("q", query);
  /** @type {{text: string, group: string, address: string}[]} */
  const places = await fetch(url).then(
    (response) => (response.ok ? response.json() : []),
    () => [],
  );
  return places.map((place) => ({ ...place, run: () => location.assign(new URL(place.address, url)) }));
}

/**
 * @param {string} query
 * @param {HTMLAnchorElement} opener
 * @param {Command[]} places
 * @returns {Command[]}
 */
function matchingCommands(query, opener, places) {
  const terms = query.toLowerCase().split(/\s+/);
  const matches = (/** @type {string} */ text) => terms.every((term) => text.toLowerCase().includes(term));
  const found = pageCommands().filter(({ text, group }) => matches(`${text} ${group}`));
  found.sort((a, b) => Number(matches(b.text)) - Number(matches(a.text)));
  if (!query) return found;
  // Someone who types only a problem's name doesn't want to delete it, so that must not be what Enter does.
  const isUnasked = (/** @type {Command} */ { verb }) => verb !== undefined && !query.toLowerCase().includes(verb);
  const commands = [...found.filter((command) => !isUnasked(command)), ...places];
  for (const [label, address] of [
    [words.paletteSubmissions, opener.href],
    [words.paletteAudit, opener.dataset.audit ?? ""],
  ]) {
    const url = new URL(address, location.href);
    url.searchParams.set("q", query);
    commands.push({ text: fill(label, query), group: words.search, run: () => location.assign(url) });
  }
  return [...commands, ...found.filter(isUnasked)];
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
  const filter = (places = /** @type {Command[]} */ ([])) => {
    commands = matchingCommands(input.value.trim(), opener, places);
    list.replaceChildren();
    for (const [at, { text, group }] of commands.entries()) {
      const item = list.appendChild(
        make("li", { id: `command-${at}`, role: "option" }, text, make("small", {}, group)),
      );
      item.addEventListener("click", () => dialog.close(String(at)));
    }
    select(0);
  };
  let timer = 0;
  const addPlaces = async (/** @type {string} */ query) => {
    const places = await matchingPlaces(query, opener);
    // Once the reader has moved the selection or chosen a command, the list must not change.
    if (dialog.open && selected === 0 && query === input.value.trim()) filter(places);
  };
  input.addEventListener("input", () => {
    filter();
    clearTimeout(timer);
    if (input.value.trim()) timer = setTimeout(addPlaces, SUGGEST_AFTER_MS, input.value.trim());
  });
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
