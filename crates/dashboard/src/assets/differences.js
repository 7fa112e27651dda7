// Which differences of a rejudge are applied. All tabs share the ticks, whatever their page and filters.

const TICKS_KEY = `ticks of ${location.pathname}`;
const DIFFERENCE_FILTERS = ["change", "old_verdict", "new_verdict", "user_id", "problem_id", "language"];

/** @typedef {{others: boolean, rows: Record<string, boolean>}} Ticks `others` is for the rows that are not named. */

/** @returns {Ticks} */
function storedTicks() {
  return JSON.parse(localStorage.getItem(TICKS_KEY) ?? '{"others": true, "rows": {}}');
}

/**
 * @param {string[]} ids
 * @param {boolean} isTicked
 */
function storeTicks(ids, isTicked, ticks = storedTicks()) {
  for (const id of ids) {
    if (isTicked === ticks.others) delete ticks.rows[id];
    else ticks.rows[id] = isTicked;
  }
  localStorage.setItem(TICKS_KEY, JSON.stringify(ticks));
}

/** @type {Promise<unknown>} Ends when the header's box has reached the other pages. */
let ticking = Promise.resolve();

/**
 * The rows of all pages of a list.
 * @param {string} address
 * @param {[string, string][]} filters
 */
async function allRows(address, filters) {
  const url = new URL(address, location.href);
  for (const [name, value] of [...filters, ["limit", "200"]]) url.searchParams.set(name, value);
  /** @type {ApiObject[]} */
  const rows = [];
  for (;;) {
    const page = await callApi(make("form", { "data-method": "GET", "data-url": url.href }), {});
    rows.push(...page.items);
    if (!page.next) return rows;
    url.searchParams.set("after", page.next);
  }
}

/**
 * The differences that can be applied.
 * @param {HTMLFormElement} form
 * @param {[string, string][]} filters
 */
async function allDifferences(form, filters) {
  const rows = await allRows(form.dataset.differences ?? "", filters);
  const judged = rows.filter((row) => row.state === "judged");
  return judged.filter((row) => row.before !== row.after || row.score_before !== row.score_after);
}

/**
 * The first words of the confirmation.
 * @param {number} verdicts Submissions that get another verdict.
 * @param {number} scores Submissions that only get another score.
 */
function summaryOf(verdicts, scores) {
  const sentences = [];
  if (verdicts || !scores) sentences.push(fill(words.changes, verdicts));
  if (scores) sentences.push(fill(words.scoreChanges, scores));
  return sentences.join(" ");
}

/**
 * What the confirmation lists. The same rows go into `body`, so nothing else is applied: a submission that finishes
 * while the dialog is open stays left out.
 * @param {HTMLFormElement} form
 * @param {RequestBody} body
 */
async function chosenDifferences(form, body) {
  await ticking;
  const { items, loseAndGain = "", leftOut = "" } = form.dataset;
  const unfinished = items ? await allRows(items, [["state", "unfinished"]]) : [];
  const unfinishedIds = new Set(unfinished.map((row) => row.submission_id));
  const rows = (await allDifferences(form, [])).filter((row) => !unfinishedIds.has(row.submission_id));
  const ticks = storedTicks();
  const isTicked = (/** @type {ApiObject} */ row) => ticks.rows[row.submission_id] ?? ticks.others;
  const exceptions = [...rows.filter((row) => isTicked(row) !== ticks.others), ...(ticks.others ? unfinished : [])];
  // An earlier try may have added the other list.
  delete body[ticks.others ? "only" : "except"];
  body[ticks.others ? "except" : "only"] = exceptions.map((row) => JSON.stringify(row.submission_id));
  if (items) body.leave_out_unfinished = "true";

  const changes = rows.filter(isTicked);
  const unchanged = ticks.others ? Number(form.dataset.unchanged) : 0;
  const newVerdicts = changes.filter((row) => row.before !== row.after);
  const accepted = (/** @type {string} */ side) => newVerdicts.filter((row) => row[side] === "accepted").length;
  const listed = changes.map((row) => ({
    ...namesOf(row),
    verdict_before: row.before,
    verdict_after: row.after,
    score_before: row.score_before,
    score_after: row.score_after,
  }));
  const content = [
    make("p", {}, make("b", {}, fill(fill(loseAndGain, accepted("before")), accepted("after")))),
    tableOf(listed, listed.length),
    unchanged ? make("p", {}, fill(words.unchanged, unchanged)) : "",
    unfinished.length ? make("p", { class: "alarm" }, fill(leftOut, unfinished.length)) : "",
    tableOf(unfinished.map(namesOf)),
  ];
  const summary = summaryOf(newVerdicts.length, changes.length - newVerdicts.length);
  return { changed: changes.length, unchanged, summary, content };
}

{
  const boxes = () => all(main, "input", "[data-applies]");
  const filters = [...new URLSearchParams(location.search)].filter(
    ([name, value]) => value && DIFFERENCE_FILTERS.includes(name),
  );
  const restore = () => {
    if (main.querySelector("[data-decided]")) localStorage.removeItem(TICKS_KEY);
    const { others, rows } = storedTicks();
    for (const box of boxes()) box.checked = rows[box.value] ?? others;
    const states = filters.length ? boxes().map((box) => box.checked) : [others, ...Object.values(rows)];
    for (const header of all(main, "input", "[data-all-pages]")) {
      header.checked = filters.length ? !states.includes(false) : others;
      header.indeterminate = new Set(states).size > 1;
    }
  };
  const tickAllPages = (/** @type {boolean} */ isTicked) => {
    if (!filters.length) return storeTicks([], isTicked, { others: isTicked, rows: {} });
    const shown = boxes().map((box) => box.value);
    storeTicks(shown, isTicked);
    const tickOthers = async () => {
      const rows = await allDifferences(all(main, "form", "[data-differences]")[0], filters);
      const hidden = rows.map((row) => row.submission_id).filter((id) => !shown.includes(id));
      storeTicks(hidden, isTicked);
    };
    ticking = ticking.then(tickOthers).catch(showFailure);
  };
  document.addEventListener("change", ({ target }) => {
    if (!(target instanceof HTMLInputElement)) return;
    if (target.matches("[data-applies]")) storeTicks([target.value], target.checked);
    if (target.matches("[data-all-pages]")) tickAllPages(target.checked);
    restore();
  });
  document.addEventListener("page-updated", restore);
  addEventListener("storage", restore);
  restore();
}
