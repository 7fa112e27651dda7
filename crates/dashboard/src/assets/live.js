// Live updates. While they fail, the last content stays, and a notice says since when it is old.

/** The service sends an event every two seconds. A longer silence than this is a broken connection. */
const SILENCE_MS = 12_000;
const POLL_MS = 5000;
const COUNTS_POLL_MS = 15_000;

let isLive = main.dataset.live !== undefined;
let updatedAt = serverNow();
/** @type {EventSource | null} */
let events = null;
let reconnectTimer = 0;

/**
 * @param {string} state
 * @param {string} text
 */
function showStatus(state, text) {
  document.getElementById("live")?.setAttribute("data-state", state);
  setText("live", text);
}

/** @param {string} cause */
function markOutdated(cause) {
  setText("outdated", `${cause} · ${fill(words.outdated, formatTime(updatedAt))}`);
  showStatus("lost", words.waiting);
}

function markConnected() {
  setText("outdated", "");
  if (!isLive) showStatus("still", fill(words.loadedAt, formatTime(updatedAt)));
  else if (events?.readyState === EventSource.OPEN) showStatus("on", words.live);
  else showStatus("off", words.polling);
}

function markCurrent() {
  updatedAt = serverNow();
  markConnected();
}

/** @param {ParentNode} fresh */
function updateCounts(fresh) {
  for (const { dataset } of all(fresh, "template", "[data-key=counts]")) {
    setText("parked-count", dataset.parked ?? "");
    setText("urgent-count", dataset.urgent ?? "");
  }
}

/** Keeps the frame of a page without live updates current. Its content stays valid, so a failure is not reported. */
async function pollCounts() {
  const url = document.getElementById("urgent-count")?.dataset.poll;
  if (!url || isLive || isSignedOut || document.hidden) return;
  const response = fetch(url, { signal: AbortSignal.timeout(SILENCE_MS) });
  updateCounts(parsePage(await response.then((answer) => answer.text()).catch(() => "")));
}

/**
 * Handles an error page in place of an update. If the page's subject is gone, that replaces the content for good.
 * @param {Element | null} failure
 */
function showUpdateFailure(failure) {
  if (failure?.getAttribute("data-status") !== "404") {
    return markOutdated(failure?.querySelector("h1")?.textContent ?? words.lost);
  }
  isLive = false;
  disconnect();
  main.replaceChildren(failure);
  markCurrent();
}

/** @param {Element} fresh */
function updatePage(fresh) {
  const failure = fresh.querySelector("[data-status]:has(h1)");
  if (failure) return showUpdateFailure(failure);
  markCurrent();
  updateCounts(fresh);
  prepareTables(fresh);
  morphChildren(main, fresh);
  document.dispatchEvent(new Event("page-updated"));
}

/**
 * A background request. If it fails, the reader is told and the result is null.
 * @param {string | URL} url
 */
async function poll(url) {
  if (isSignedOut) return null;
  try {
    const response = await fetch(url, { signal: AbortSignal.timeout(SILENCE_MS) });
    const text = await response.text();
    if (response.ok) {
      markConnected();
      return text;
    }
    if (response.status === 401) askToSignIn();
    else showUpdateFailure(parsePage(text).querySelector("[data-status]:has(h1)"));
  } catch {
    markOutdated(words.lost);
  }
  return null;
}

/** Loads the content of the page again. */
async function refresh() {
  const text = await poll(location.href);
  if (text === null) return;
  const page = parsePage(text);
  const fresh = page.getElementById("main");
  if (!fresh) return markOutdated(words.lost);
  adoptSession(page);
  updatePage(fresh);
}

function disconnect() {
  clearTimeout(reconnectTimer);
  events?.close();
  events = null;
}

/** Also serves a page that gets no slot for live updates: it polls, and asks for a slot again. */
async function reconnect() {
  disconnect();
  await refresh();
  if (!events) reconnectTimer = setTimeout(connect, POLL_MS);
}

function expectEvent() {
  clearTimeout(reconnectTimer);
  reconnectTimer = setTimeout(() => {
    markOutdated(words.lost);
    reconnect();
  }, SILENCE_MS);
}

function connect() {
  if (events || document.hidden || !isLive || isSignedOut) return;
  events = new EventSource(location.href);
  expectEvent();
  for (const name of ["page", "unchanged"]) events.addEventListener(name, expectEvent);
  events.addEventListener("page", (event) => updatePage(parsePage(event.data).body));
  events.addEventListener("unchanged", markCurrent);
  events.addEventListener("signed-out", askToSignIn);
  events.addEventListener("error", reconnect);
}

document.addEventListener("visibilitychange", () => (document.hidden ? disconnect() : connect()));
document.addEventListener("visibilitychange", pollCounts);
setInterval(pollCounts, COUNTS_POLL_MS);
addEventListener("pagehide", disconnect);
addEventListener("pageshow", connect);
addEventListener("offline", () => markOutdated(words.lost));
addEventListener("online", () => isLive || isSignedOut || markConnected());
