// Forms that edit stored settings. The fields of one setting are inside an element with `data-stored`, which holds
// the stored value as JSON. Only edited settings are sent, each with that value, so the API can detect a conflict.

/** @param {Element} setting */
function fieldsOf(setting) {
  return [...all(setting, "input"), ...all(setting, "select")];
}

/** @param {HTMLSelectElement} select */
function storedIndex(select) {
  const index = [...select.options].findIndex((option) => option.defaultSelected);
  return Math.max(index, 0);
}

/** @param {Element} setting */
function isEdited(setting) {
  return fieldsOf(setting).some((field) => {
    if (field instanceof HTMLSelectElement) return field.selectedIndex !== storedIndex(field);
    return field.type === "checkbox" ? field.checked !== field.defaultChecked : field.value !== field.defaultValue;
  });
}

/**
 * Whether this is part of a setting that the reader has left as it was.
 * @param {Element} element
 */
function isUnedited(element) {
  const setting = element.closest("[data-stored]");
  return setting !== null && !isEdited(setting);
}

/**
 * Once a field has been typed in, it no longer follows its attributes by itself.
 * @param {Element} setting
 */
function showStored(setting) {
  for (const field of fieldsOf(setting)) {
    if (field instanceof HTMLSelectElement) field.selectedIndex = storedIndex(field);
    else if (field.type === "checkbox") field.checked = field.defaultChecked;
    else field.value = field.defaultValue;
  }
}

function markUnsaved() {
  for (const setting of main.querySelectorAll("[data-stored]")) {
    setting.toggleAttribute("data-unsaved", isEdited(setting));
  }
}

// On the document, so that the listeners of `main` have already cleared the fields that exclude each other.
for (const type of ["input", "change"]) document.addEventListener(type, markUnsaved);
// A browser may restore typed values when the reader returns to the page.
addEventListener("pageshow", markUnsaved);

// An edited setting ignores updates, so it may be out of date. This event comes before the fields are reset.
main.addEventListener("reset", ({ target }) => {
  if (!(target instanceof HTMLFormElement) || !target.dataset.onlyChanges) return;
  for (const field of target.elements) field.closest("[data-stored]")?.removeAttribute("data-unsaved");
  refresh();
});
