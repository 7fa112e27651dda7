// Updates a page in place. Only what differs changes, so focus, selection, open details, marks and typed text stay.

/**
 * @param {ChildNode} old
 * @param {ChildNode} fresh
 */
function morph(old, fresh) {
  if (old.isEqualNode(fresh)) return;
  if (old.nodeName !== fresh.nodeName) return old.replaceWith(fresh);
  if (!(old instanceof Element && fresh instanceof Element)) {
    old.nodeValue = fresh.nodeValue;
    return;
  }
  // Only a script has its content.
  if (old.hasAttribute("data-kept") && old.id === fresh.id) return;
  // An edited setting keeps the stored value that the reader saw, which is what a save expects.
  const isSetting = old.hasAttribute("data-stored");
  if (isSetting && fresh.hasAttribute("data-stored") && isEdited(old)) return;
  // A form that is being pressed or confirmed must never turn into another action.
  if (old.getAttribute("data-url") !== fresh.getAttribute("data-url")) return old.replaceWith(fresh);
  for (const name of new Set([...old.getAttributeNames(), ...fresh.getAttributeNames()])) {
    const value = fresh.getAttribute(name);
    const isOwn = name === "aria-invalid" || (old.nodeName === "DETAILS" && name === "open");
    if (isOwn || value === old.getAttribute(name)) continue;
    if (value === null) old.removeAttribute(name);
    else old.setAttribute(name, value);
  }
  morphChildren(old, fresh);
  if (isSetting) showStored(old);
}

/**
 * Rows are matched by their key: a new one above the others must not take over a selection.
 * @param {Element} old
 * @param {Element} fresh
 */
function morphChildren(old, fresh) {
  const keyOf = (/** @type {Node | null} */ node) => (node instanceof Element ? node.getAttribute("data-key") : null);
  const keyed = new Map([...old.children].map((child) => [keyOf(child), child]));
  let next = old.firstChild;
  for (const child of [...fresh.childNodes]) {
    const same = keyOf(child) ? keyed.get(keyOf(child)) : !keyOf(next) && next;
    if (same && same === next) next = next.nextSibling;
    else old.insertBefore(same || child, next);
    if (same) morph(same, child);
  }
  while (next) {
    const gone = next;
    next = next.nextSibling;
    gone.remove();
  }
}
