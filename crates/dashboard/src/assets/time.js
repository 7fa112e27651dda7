// Times in the zone that the reader has picked, which need not be the browser's. The rules are those of zone.rs.

const clockSkew = Number(document.body.dataset.now ?? Date.now()) - Date.now();
/** @type {[number, number][]} When each of the zone's offsets takes effect, and the offset, both in seconds. */
const zoneOffsets = JSON.parse(document.body.dataset.offsets ?? "[[0,0]]");

/** The service's time in milliseconds. */
function serverNow() {
  return Date.now() + clockSkew;
}

/** @param {number} at */
function zoneOffset(at) {
  const [, seconds] = zoneOffsets.findLast(([from]) => from * 1000 <= at) ?? zoneOffsets[0];
  const clock = new Date(Math.abs(seconds) * 1000)
    .toISOString()
    .slice(11, 16)
    .replace(/^0|:00$/g, "");
  return { ms: seconds * 1000, label: seconds ? `UTC${seconds < 0 ? "-" : "+"}${clock}` : "UTC" };
}

/**
 * A labelled time, with its date unless that is today.
 * @param {number} at
 */
function formatTime(at) {
  const [time, now] = [at, serverNow()].map((one) => new Date(one + zoneOffset(one).ms).toISOString());
  return `${time.slice(time.startsWith(now.slice(0, 10)) ? 11 : 0, 19).replace("T", " ")} ${zoneOffset(at).label}`;
}

/**
 * Converts the value of a time field. A time that a clock change repeats or skips gets the offset before the change.
 * @param {string} text
 */
function localToUtc(text) {
  const local = Date.parse(`${text}Z`);
  if (Number.isNaN(local)) return text;
  const candidates = [-1, 1].map((days) => local - zoneOffset(local + days * 86_400_000).ms);
  return new Date(candidates.find((at) => at + zoneOffset(at).ms === local) ?? candidates[0]).toISOString();
}

// The settings page offers the browser's zone with one click.
for (const select of all(main, "select", "[name=zone]")) {
  const own = Intl.DateTimeFormat().resolvedOptions().timeZone;
  if (own === select.value || ![...select.options].some((option) => option.value === own)) continue;
  const button = make("button", { class: "plain", type: "button" }, fill(words.browserZone, own));
  button.addEventListener("click", () => {
    select.value = own;
    select.form?.requestSubmit();
  });
  select.parentElement?.after(button);
}
