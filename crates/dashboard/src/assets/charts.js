// Shows a chart's values under the pointer, the finger or the arrow keys. The service draws the chart and formats them.

{
  // Both are outside `main`, so that live updates leave them alone.
  const tooltip = document.body.appendChild(make("div", { id: "tooltip", role: "status", hidden: "" }));
  const cursor = document.body.appendChild(make("div", { id: "cursor", hidden: "" }));
  /** @type {Element | null} */
  let chart = null;
  let index = 0;

  /** @returns {string[][]} For each point its heading, and then its lines. */
  const points = () => JSON.parse(chart?.getAttribute("data-points") ?? "[]");

  const draw = () => {
    const values = points();
    tooltip.hidden = cursor.hidden = !chart?.isConnected || !values.length;
    if (!chart || tooltip.hidden) return;
    index = Math.max(0, Math.min(index, values.length - 1));
    const [heading, ...lines] = values[index];
    tooltip.replaceChildren(make("b", {}, heading), ...lines.map((line) => make("div", {}, line)));
    const box = chart.getBoundingClientRect();
    const x = box.left + ((index + 0.5) / values.length) * box.width;
    const fitsRight = x + tooltip.offsetWidth + 16 < document.documentElement.clientWidth;
    const left = fitsRight ? x + 12 : Math.max(4, x - tooltip.offsetWidth - 12);
    Object.assign(cursor.style, { left: `${x}px`, top: `${box.top}px`, height: `${box.height}px` });
    Object.assign(tooltip.style, { left: `${left}px`, top: `${box.top}px` });
  };

  const chartOf = (/** @type {Event} */ { target }) =>
    target instanceof Element ? target.closest("[data-points]") : null;

  /** @param {PointerEvent} event */
  const point = (event) => {
    chart = chartOf(event);
    const box = chart?.getBoundingClientRect();
    if (box) index = Math.floor(((event.clientX - box.left) / box.width) * points().length);
    draw();
  };

  document.addEventListener("pointermove", point);
  document.addEventListener("pointerdown", point);
  document.addEventListener("keydown", (event) => {
    const step = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
    const focused = step ? chartOf(event) : null;
    // The first key shows the newest point.
    index = step && focused === chart ? index + step : Infinity;
    chart = focused;
    draw();
  });
  document.addEventListener("page-updated", draw);
  for (const name of ["scroll", "resize"]) addEventListener(name, draw);
}
