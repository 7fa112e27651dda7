// Announces new rows of the list of submissions, and helps with the forms that start a rejudge.

{
  const announceNewRows = async () => {
    const place = document.getElementById("new-rows");
    const url = place?.dataset.poll;
    if (!place || !url) return;
    const page = document.hidden ? null : await poll(url);
    // The list may have been refreshed meanwhile.
    if (page !== null && place.dataset.poll === url) {
      const text = parsePage(page).getElementById("main")?.textContent;
      if (text) {
        const button = place.querySelector("button") ?? place.appendChild(make("button", { type: "button" }));
        if (button.textContent !== text) button.textContent = text;
        button.onclick = () => refresh().then(() => scrollTo(0, 0));
      } else place.replaceChildren();
    }
    setTimeout(announceNewRows, POLL_MS);
  };
  setTimeout(announceNewRows, POLL_MS);

  main.addEventListener("input", ({ target }) => {
    if (!(target instanceof HTMLTextAreaElement) || !target.dataset.notJson) return;
    try {
      JSON.parse(target.value.trim() || "{}");
      target.setCustomValidity("");
    } catch {
      target.setCustomValidity(target.dataset.notJson);
    }
  });
  // The browser cannot point at an invalid field that is folded away.
  main.addEventListener(
    "invalid",
    ({ target }) => target instanceof Element && target.closest("details")?.setAttribute("open", ""),
    true,
  );

  document.addEventListener("previewed", (event) => {
    const { form, response, content } = /** @type {CustomEvent} */ (event).detail;
    const { patchFits, patchFails, withoutRequest } = form.dataset;
    const { checked, failed, problems = [] } = response.patch ?? {};
    const notes = [];
    if (failed) notes.push(make("p", { class: "alarm" }, fill(patchFails, `${failed}/${checked}`)));
    else if (checked) notes.push(make("p", { class: "patch-fits" }, fill(patchFits, checked)));
    for (const { path, rule } of problems) notes.push(make("p", {}, ...explainMistake(form, path, rule)));
    if (withoutRequest && response.cannot_be_rejudged)
      notes.push(make("p", { class: "alarm" }, fill(withoutRequest, response.cannot_be_rejudged)));
    content.splice(1, 0, ...notes);
  });
}
