// Tables: scrolling by keyboard, headings for the cards of a phone, and the box that selects all rows.

/** @param {Element} parent */
function prepareTables(parent) {
  for (const box of all(parent, "div", ":is(.scroll, .fixed)")) box.tabIndex = 0;
  for (const table of all(parent, "table", ".cards")) {
    const headings = [...(table.tHead?.rows[0].cells ?? [])].map((cell) =>
      cell.querySelector(".skip") ? "" : cell.textContent,
    );
    for (const cell of all(table, "td")) if (headings[cell.cellIndex]) cell.dataset.label = headings[cell.cellIndex];
  }
}

prepareTables(main);

// On `main`, so that listeners of the document see the result.
main.addEventListener("change", ({ target }) => {
  if (!(target instanceof HTMLInputElement) || target.dataset.all === undefined) return;
  for (const box of all(target.closest("table") ?? target, "input", "[type=checkbox]")) box.checked = target.checked;
});
