// When the token is revoked or expires, the reader signs in above the page, so that nothing typed is lost.

/** Background requests stop while this is set. */
let isSignedOut = false;

/**
 * Takes over the CSRF token and the account of a freshly loaded page.
 * @param {Document} page
 */
function adoptSession(page) {
  isSignedOut = false;
  if (!page.body.dataset.form || page.body.dataset.form === document.body.dataset.form) return;
  document.body.dataset.form = page.body.dataset.form;
  document.getElementById("menu")?.replaceChildren(...(page.getElementById("menu")?.children ?? []));
}

/**
 * @param {string} token
 * @returns {Promise<string>} Why it failed; empty if it worked.
 */
async function signIn(token) {
  try {
    const body = new URLSearchParams({ token });
    const response = await fetch(`${root}sign-in`, { method: "POST", body, redirect: "manual" });
    if (response.type === "opaqueredirect") return "";
    return parsePage(await response.text()).getElementById("problem")?.textContent ?? words.unreachable;
  } catch {
    return words.unreachable;
  }
}

function askToSignIn() {
  isSignedOut = true;
  disconnect();
  markOutdated(words.sessionEnded);
  if (document.getElementById("sign-in")) return;
  const token = make("input", { type: "password", name: "token", required: "", autocomplete: "current-password" });
  const problem = make("p", { class: "alarm", role: "alert" });
  const close = make("button", { class: "plain", type: "button" }, words.close);
  const buttons = make("div", { class: "bar" }, close, make("button", {}, words.signIn));
  const form = make("form", {}, make("label", {}, make("span", {}, words.token), token), problem, buttons);
  const dialog = make("dialog", { id: "sign-in", "aria-label": words.sessionEnded });
  dialog.append(make("h2", {}, words.sessionEnded), make("p", {}, words.sessionEndedHelp), form);
  close.addEventListener("click", () => dialog.close());
  form.addEventListener("submit", async (event) => {
    event.preventDefault();
    problem.textContent = await signIn(token.value);
    if (problem.textContent) return token.select();
    isSignedOut = false;
    await refresh();
    dialog.close();
    toast(words.signedIn);
    connect();
  });
  showDialog(dialog);
}
