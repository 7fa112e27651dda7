// The pages of problems: the id from a zip's name, the compilation after an upload, and the progress of verifications.

const VERIFICATION_POLL_MS = 1500;

/**
 * A file's name without its extension, and without what a browser, Polygon or our download adds to it.
 * @param {string} name
 */
function idFromFileName(name) {
  return name.replace(/(-v\d+|-\d+\$(linux|windows))?( ?\(\d+\))?\.(zip|kpp)$/i, "").slice(0, 128);
}

/**
 * Starts to compile the checker or interactor. If that fails, the problem's page offers it again.
 * @param {HTMLFormElement} upload
 * @param {ApiObject} version
 */
async function compileChecker(upload, version) {
  if (version.judging === "comparison") return;
  const url = new URL(upload.dataset.url ?? "", location.href);
  url.pathname += `${encodeURIComponent(version.problem_id)}/verifications`;
  await callApi(make("form", {}), { checker_only: "true" }, url.href).catch(() => null);
}

{
  /** @type {WeakMap<HTMLInputElement, string>} The next file replaces an id that came from a file. */
  const suggestedIds = new WeakMap();
  main.addEventListener("change", ({ target }) => {
    if (!(target instanceof HTMLInputElement) || target.name !== "zip" || !target.form) return;
    const [id] = all(target.form, "input", "[name=problem_id]:not([type=hidden])");
    const file = target.files?.[0];
    if (!id || !file || (id.value && id.value !== suggestedIds.get(id))) return;
    id.value = idFromFileName(file.name);
    suggestedIds.set(id, id.value);
  });

  // Only these sections change, so the result of a run stays.
  const followVerifications = async () => {
    const text = !document.hidden && main.querySelector("[data-unfinished]") ? await poll(location.href) : null;
    for (const fresh of text === null ? [] : parsePage(text).querySelectorAll("[data-follows]")) {
      prepareTables(fresh);
      const old = document.getElementById(fresh.id);
      if (old) morph(old, fresh);
    }
    setTimeout(followVerifications, VERIFICATION_POLL_MS);
  };
  if (main.querySelector("[data-follows]")) setTimeout(followVerifications, VERIFICATION_POLL_MS);
}
