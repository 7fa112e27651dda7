// Copy buttons.

/** @param {HTMLElement} button */
async function copyValue(button) {
  const text = button.dataset.copy ?? "";
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    // The Clipboard API needs HTTPS, which a contest's local network often lacks.
    const field = make("textarea", { class: "skip", readonly: "" }, text);
    button.after(field);
    field.select();
    const isCopied = document.execCommand("copy");
    field.remove();
    button.focus();
    return isCopied;
  }
}

document.addEventListener("click", async ({ target }) => {
  if (!(target instanceof HTMLElement) || target.dataset.copy === undefined) return;
  const result = (await copyValue(target)) ? words.copied : words.copyFailed;
  // A dialog would cover the toast.
  if (target.closest("dialog")) target.textContent = result;
  else toast(result);
});
