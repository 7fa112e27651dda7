// Opens the forms that a page keeps out of sight, from a button in its header or a link such as `problems#upload`.

/** @param {string} id */
function openSection(id) {
  const section = document.getElementById(id);
  if (!section) return;
  if (section instanceof HTMLDetailsElement) section.open = true;
  section.scrollIntoView({ block: "nearest" });
  all(section, "input", ":not([type=hidden])")[0]?.focus({ preventScroll: true });
}

main.addEventListener("click", ({ target }) => {
  if (target instanceof HTMLElement && target.dataset.opens) openSection(target.dataset.opens);
});

// Any earlier, the browser's own jump to the fragment would take the focus away again.
addEventListener("load", () => {
  for (const { id } of all(main, "details", ".on-demand")) if (location.hash === `#${id}`) openSection(id);
});
