// The overview opens with all its notices in view. Their panel then keeps its height, so that a live update moves no
// button below it. If later notices do not fit, a button offers to enlarge the panel.

for (const button of all(main, "button", "#all-notices")) {
  const panel = /** @type {HTMLElement} */ (button.closest("section"));
  // A live update would remove a style or class from the panel itself.
  const page = document.documentElement;
  let fittedWidth = 0;

  const markOverflow = () => {
    const overflows = all(panel, "ul").some((list) => list.scrollHeight > list.clientHeight);
    page.classList.toggle("has-more-notices", overflows);
  };
  const fit = () => {
    page.style.removeProperty("--notices-height");
    page.style.setProperty("--notices-height", `${Math.ceil(panel.getBoundingClientRect().height)}px`);
    fittedWidth = innerWidth;
    markOverflow();
  };

  fit();
  button.addEventListener("click", fit);
  // A phone also reports a resize when scrolling hides its address bar.
  addEventListener("resize", () => innerWidth !== fittedWidth && fit());
  new MutationObserver(markOverflow).observe(panel, { subtree: true, childList: true, characterData: true });
}
