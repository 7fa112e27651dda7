// Which differences of a rejudge are applied. Unticked rows are remembered while the reader turns pages.

const LEFT_OUT_KEY = `left out of ${location.pathname}`;

/** @returns {Set<string>} */
function leftOut() {
  return new Set(JSON.parse(sessionStorage.getItem(LEFT_OUT_KEY) ?? "[]"));
}

{
  const boxes = () => all(main, "input", "[data-applies]");
  const restore = () => {
    const ids = leftOut();
    for (const box of boxes()) box.checked = !ids.has(box.value);
  };
  document.addEventListener("change", () => {
    const ids = leftOut();
    for (const box of boxes()) ids[box.checked ? "delete" : "add"](box.value);
    if (boxes().length) sessionStorage.setItem(LEFT_OUT_KEY, JSON.stringify([...ids]));
  });
  document.addEventListener("page-updated", restore);
  restore();
}
