// The form for one program. Its button Run shows the result below the form, so that the typed program stays.

const RUN_POLL_MS = 1000;

// A chosen file fills in the source, and its extension selects the language.
main.addEventListener("change", async ({ target }) => {
  if (!(target instanceof Element) || !target.matches("[data-source-file], [data-source-encoding]")) return;
  const form = target.closest("form");
  if (!form) return;
  const [chooser] = all(form, "input", "[data-source-file]");
  const [encoding] = all(form, "select", "[data-source-encoding]");
  const file = chooser.files?.[0];
  if (!file) return;
  const extension = file.name.split(".").pop() ?? "";
  const options = all(form, "option", "[data-extensions]");
  const fitting = options.filter((option) => option.dataset.extensions?.split(" ").includes(extension));
  if (fitting.length && !fitting.some((option) => option.selected)) fitting[0].selected = true;
  const [source] = all(form, "textarea", "[name=source]");
  const bytes = await file.arrayBuffer();
  const text = decoded(bytes, "utf-8") ?? decoded(bytes, encoding.value || "utf-8");
  source.value = text ?? (await file.text());
  source.dispatchEvent(new Event("input", { bubbles: true }));
  if (text !== null) return;
  encoding.closest("[hidden]")?.removeAttribute("hidden");
  await ask(file.name, [make("p", {}, chooser.dataset.notDecoded ?? "")]);
});

/**
 * Returns null if the bytes aren't valid in the encoding.
 * @param {ArrayBuffer} bytes
 * @param {string} encoding
 */
function decoded(bytes, encoding) {
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    return null;
  }
}

/**
 * @param {HTMLFormElement} form
 * @param {HTMLButtonElement} button
 */
async function runProgram(form, button) {
  if (!all(form, "input", "[name=language]").every((field) => field.reportValidity())) return;
  const fields = Object.entries(bodyOf(form));
  const body = Object.fromEntries(fields.filter(([name]) => ["problem_id", "language", "source"].includes(name)));
  const input = all(form, "textarea", "[data-run-input]")[0].value;
  if (input) body.cases = JSON.stringify([{ input: input.endsWith("\n") ? input : `${input}\n` }]);
  const [place] = all(main, "div", "#run-result");
  place.replaceChildren(make("p", {}, button.dataset.running ?? ""));
  try {
    const { id } = await callApi(form, body, button.dataset.run);
    const page = new URL(button.dataset.page ?? "", location.href);
    page.pathname += id;
    place.replaceChildren(await resultOfRun(page));
  } catch (error) {
    place.replaceChildren();
    throw error;
  }
  prepareTables(place);
  place.scrollIntoView({ block: "nearest" });
}

/** @param {URL} page The run's own page, which has the result once the run has ended. */
async function resultOfRun(page) {
  for (;;) {
    const response = await fetch(page);
    isSignedOut = response.status === 401;
    if (!response.ok) throw new ApiError({ title: `${response.status} ${response.statusText}` });
    const result = parsePage(await response.text()).getElementById("ended-run");
    if (result) return result;
    await new Promise((resolve) => setTimeout(resolve, RUN_POLL_MS));
  }
}
