// What a reader needs and a page must have; returns a sentence for everything that is missing.
const problems = [];
const shown = (element) => element.checkVisibility({ visibilityProperty: true });
const name = (element) => `${element.tagName.toLowerCase()} ${element.name || element.id || element.textContent.trim().slice(0, 40)}`;

if (!document.documentElement.lang) problems.push('the page has no language');
if (document.querySelectorAll('h1').length !== 1) problems.push(`it has ${document.querySelectorAll('h1').length} h1`);
if (!document.title) problems.push('it has no title');
const ids = [...document.querySelectorAll('[id]')].map((element) => element.id);
for (const id of new Set(ids)) if (ids.filter((other) => other === id).length > 1) problems.push(`the id ${id} is there twice`);
for (const field of document.querySelectorAll('input:not([type=hidden]), select, textarea')) {
  // What is folded is checked where it is unfolded: a label that is not shown has no text.
  if (!shown(field)) continue;
  const label = field.ariaLabel || [...(field.labels ?? [])].map((one) => one.innerText).join('');
  if (!label.trim()) problems.push(`${name(field)} has no label`);
}
for (const one of document.querySelectorAll('button, a[href]')) {
  if (shown(one) && !(one.ariaLabel || one.innerText).trim()) problems.push(`${name(one)} says nothing`);
}
// Only what creates a token or a submission needs no confirmation.
for (const form of document.querySelectorAll('form.act:not([data-url$="/tokens"], [data-url$="/submissions"])')) {
  const { url, confirm, ask, preview } = form.dataset;
  const label = form.querySelector('button').textContent;
  if (!ask || !confirm || confirm === label) problems.push(`${url} does not name its object and effect`);
  if (confirm?.includes('{}') !== (preview !== undefined)) problems.push(`${url} has no number for ${confirm}`);
  if (`${label}${confirm}`.includes('取消')) problems.push(`${url} is labelled 取消`);
}
for (const image of document.querySelectorAll('img:not([alt])')) problems.push(`${image.src} has no alt`);
const overflow = document.documentElement.scrollWidth - innerWidth;
if (overflow > 0) problems.push(`the page is ${overflow} px wider than the window`);

// Contrast as WCAG 2 counts it: 4.5 for text, 3 for large text.
const canvas = Object.assign(document.createElement('canvas'), { width: 1, height: 1 }).getContext('2d', { willReadFrequently: true });
const painted = (colours) => {
  canvas.clearRect(0, 0, 1, 1);
  for (const colour of colours) {
    canvas.fillStyle = colour;
    canvas.fillRect(0, 0, 1, 1);
  }
  return [...canvas.getImageData(0, 0, 1, 1).data];
};
const luminance = (colour) => {
  const [red, green, blue] = colour.slice(0, 3).map((value) => {
    const part = value / 255;
    return part <= 0.04045 ? part / 12.92 : ((part + 0.055) / 1.055) ** 2.4;
  });
  return 0.2126 * red + 0.7152 * green + 0.0722 * blue;
};
const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
const seen = new Set();
while (texts.nextNode()) {
  const element = texts.currentNode.parentElement;
  if (!texts.currentNode.data.trim() || seen.has(element) || !shown(element) || element.closest(':disabled, .skip, option')) continue;
  seen.add(element);
  const style = getComputedStyle(element);
  const grounds = [];
  for (let at = element; at; at = at.parentElement) grounds.unshift(getComputedStyle(at).backgroundColor);
  const [ground, text] = [painted(grounds), painted([...grounds, style.color])].map(luminance);
  const contrast = (Math.max(ground, text) + 0.05) / (Math.min(ground, text) + 0.05);
  const size = parseFloat(style.fontSize);
  const isLarge = size >= 24 || (size >= 18.66 && style.fontWeight >= 700);
  if (contrast < (isLarge ? 3 : 4.5)) problems.push(`${name(element)} has a contrast of ${contrast.toFixed(2)}`);
}
return problems;
