// Turns a form into a request to the API.

/** @typedef {HTMLInputElement | HTMLSelectElement | HTMLTextAreaElement} Field */
/** @typedef {{[name: string]: string | string[] | RequestBody}} RequestBody Its strings are JSON texts. */
/** @typedef {Record<string, any>} ApiObject An object in a response of the API. */

/**
 * What an empty field stands for, once the main field of its group is filled in.
 * @param {Field} field
 */
function defaultOf(field) {
  const mainField = /** @type {Field | null | undefined} */ (
    field.closest("[data-group]")?.querySelector("[data-main]")
  );
  return (mainField?.value.trim() && field.dataset.default) || "";
}

/**
 * The value of a field as JSON text. It is never parsed, which would change a number of twenty digits.
 * @param {Field} field
 */
function textOf(field) {
  if (isUnedited(field)) return undefined;
  if (field.dataset.kind === "verbatim") return JSON.stringify(field.value);
  const value = field.value.trim() || defaultOf(field);
  if (value === "") return field.dataset.empty;
  if (field.dataset.kind === "mib") return String(Number(value) * 2 ** 20);
  if (field.dataset.kind === "json") return value;
  if (field.dataset.kind === "list") return JSON.stringify(value.split(/\s*[,，]\s*/).filter(Boolean));
  if (field.dataset.kind === "number" && /^-?\d+$/.test(value)) return String(BigInt(value));
  return JSON.stringify(field.dataset.kind === "time" ? localToUtc(value) : value);
}

/**
 * What a field adds to an array, as JSON texts. Fields with the same name share that array.
 * @param {Field} field
 * @param {string} text
 * @returns {string[] | undefined}
 */
function itemsOf(field, text) {
  if (field.dataset.kind === "list") return JSON.parse(text).map((/** @type {string} */ item) => JSON.stringify(item));
  return field.dataset.kind === "item" ? [text] : undefined;
}

// An exclusive box, such as "every event type", and the other fields with its name clear each other.
main.addEventListener("input", ({ target }) => {
  if (!(target instanceof HTMLInputElement) || !target.form) return;
  if (target.type === "checkbox" ? !target.checked : !target.value.trim()) return;
  for (const other of all(target.form, "input")) {
    const isExclusive = [target, other].some((field) => field.matches("[data-exclusive]"));
    if (!isExclusive || other === target || other.name !== target.name) continue;
    if (other.type === "checkbox") other.checked = false;
    else other.value = "";
  }
});

/** @param {HTMLFormElement} form */
function bodyOf(form) {
  /** @type {RequestBody} */
  const body = {};
  /** @type {RequestBody} */
  const expected = {};
  const chosen = form.dataset.withChosen === undefined ? [] : all(main, "input", "[data-chosen]:checked");
  for (const field of /** @type {Field[]} */ ([...form.elements, ...chosen])) {
    if (!field.name || field.matches(":disabled, :is([type=checkbox], [type=radio]):not(:checked)")) continue;
    const text = textOf(field);
    if (text === undefined) continue;
    const stored = field.closest("[data-stored]")?.getAttribute("data-stored");
    if (stored) expected[field.name] = stored;
    const path = field.name.split(".");
    const name = path.pop() ?? "";
    let place = body;
    for (const step of path) {
      place[step] ??= {};
      place = /** @type {RequestBody} */ (place[step]);
    }
    const items = itemsOf(field, text);
    const earlier = place[name];
    place[name] = items ? [...new Set([...(Array.isArray(earlier) ? earlier : []), ...items])] : text;
  }
  return Object.keys(expected).length ? { ...body, expected } : body;
}

/**
 * @param {RequestBody[string]} part
 * @returns {string}
 */
function serialize(part) {
  if (typeof part === "string") return part;
  if (Array.isArray(part)) return `[${part.join(",")}]`;
  const fields = Object.entries(part).map(([name, value]) => `${JSON.stringify(name)}:${serialize(value)}`);
  return `{${fields.join(",")}}`;
}

class ApiError extends Error {
  /** @param {ApiObject} details The problem details of the response. */
  constructor(details) {
    super(details.title);
    this.details = details;
  }
}

function newIdempotencyKey() {
  return crypto.getRandomValues(new Uint32Array(4)).join("-");
}

/**
 * The upload of a problem: its file is the body, its id ends the path, and its other fields are the query.
 * @param {HTMLFormElement} form
 */
function uploadOf(form) {
  const url = new URL(form.dataset.url ?? "", location.href);
  const { zip, problem_id, ...options } = Object.fromEntries(new FormData(form));
  url.pathname += encodeURIComponent(String(problem_id));
  for (const [name, value] of Object.entries(options)) if (value) url.searchParams.set(name, String(value).trim());
  return { url, zip };
}

/**
 * @param {HTMLFormElement} form
 * @param {RequestBody} body
 * @param {string | undefined} url
 * @returns {Promise<ApiObject>}
 */
async function callApi(form, body, url = form.dataset.url, key = newIdempotencyKey()) {
  const headers = new Headers({ "X-Judge-Relay-Form": document.body.dataset.form ?? "", "Idempotency-Key": key });
  const upload = form.dataset.uploading ? uploadOf(form) : undefined;
  for (const name of ["dry_run", "verify"]) if (body[name] === "true") upload?.url.searchParams.set(name, "true");
  const hasJson = !upload && Object.keys(body).length > 0;
  if (hasJson) headers.set("Content-Type", "application/json");
  const request = { method: form.dataset.method ?? "POST", headers, body: hasJson ? serialize(body) : upload?.zip };
  const response = await fetch(upload?.url ?? url ?? "", request).catch(() => {
    markOutdated(words.lost);
    throw new ApiError({ title: words.unreachable });
  });
  // The reader may have signed in on another tab.
  isSignedOut = response.status === 401;
  if (response.status === 204) return {};
  const answer = await response.json().catch(() => {
    // The response was cut off, or a proxy has answered with its own error page.
    throw new ApiError({ title: response.ok ? words.unreachable : `${response.status} ${response.statusText}` });
  });
  if (!response.ok) throw new ApiError(answer);
  return answer;
}
