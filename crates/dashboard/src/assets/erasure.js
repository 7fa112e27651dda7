// Erases a user: a preview, a confirmation that requires the user's ID, and then requests until nothing is left.

/** @param {ApiObject[] | undefined} scopes Each gets its ID under the heading of its kind: course or contest. */
function tableOfScopes(scopes) {
  return tableOf(
    scopes?.map(({ kind, id, submissions, expired }) => ({ [kind]: id, submissions, expired: expired || null })),
  );
}

/**
 * What an erasure in one course or contest leaves.
 * @param {HTMLFormElement} form
 * @param {ApiObject} response
 */
function remainderOf(form, { other_submissions, other_scopes }) {
  if (!other_submissions && !other_scopes.length) return [];
  const text = fill(form.dataset.remains ?? "", other_submissions);
  return [make("p", { class: "alarm" }, text), tableOfScopes(other_scopes)];
}

/**
 * @param {HTMLFormElement} form
 * @param {RequestBody} body
 */
async function confirmErasure(form, body) {
  const { confirm = "", ask: effect = "", typeId = "", notFound = "", similar = "" } = form.dataset;
  const preview = await callApi(form, { ...body, dry_run: "true" });
  const { found, submissions, expired, shadows_and_runs, scopes, other_scopes, similar_users, warning } = preview;
  const others = similar_users.length ? [make("p", {}, similar), tableOf(similar_users)] : [];
  if (!found) return void (await ask(notFound, [valuesOf(form), tableOfScopes(other_scopes), ...others]));

  const userId = JSON.parse(String(body.user_id));
  const typed = make("input", { name: "typed_id", autocomplete: "off" });
  const yes = make("button", { value: "yes", class: "danger", disabled: "" }, confirm);
  typed.addEventListener("input", () => {
    yes.disabled = typed.value.trim() !== userId;
  });
  const content = [
    make("p", {}, effect),
    valuesOf(form),
    tableOf([{ submissions, expired: expired || null, shadows_and_runs: shadows_and_runs || null }]),
    tableOfScopes(scopes),
    ...remainderOf(form, preview),
    make("p", {}, apiText(warning ?? "")),
    ...others,
    make("label", {}, make("span", {}, fill(typeId, userId)), typed),
  ];
  return (await ask(fill(words.question, confirm), content, words.back, yes)) === "yes";
}

/** @param {HTMLFormElement} form */
async function eraseUser(form) {
  const body = bodyOf(form);
  if (!(await confirmErasure(form, body))) return;
  const [status] = all(form, "p", "#erasure-status");
  /** @type {ApiObject} */
  let progress = {};
  try {
    while (!progress.finished) {
      status.replaceChildren(form.dataset.started ?? "", " ", apiText(progress.warning ?? ""));
      await translateTexts(status);
      progress = await callApi(form, { ...body, confirm: "true" });
    }
  } finally {
    status.replaceChildren();
  }
  await refresh();
  const { finished = "", finishedIn = "" } = form.dataset;
  const scope = body.course_id ?? body.contest_id;
  const outcome = scope ? fill(finishedIn, JSON.parse(String(scope))) : finished;
  const remainder = remainderOf(form, progress);
  if (remainder.length) await ask(outcome, remainder);
  else toast(outcome);
}
