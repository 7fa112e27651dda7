// Returns a sentence for each fault of the page: what axe finds, and what is particular to this dashboard.
const faults = [];

if (document.querySelectorAll('h1').length !== 1) faults.push(`it has ${document.querySelectorAll('h1').length} h1`);
const ids = [...document.querySelectorAll('[id]')].map((element) => element.id);
for (const id of new Set(ids)) if (ids.filter((other) => other === id).length > 1) faults.push(`the id ${id} is there twice`);
// Only what creates a token or a submission needs no confirmation.
for (const form of document.querySelectorAll('form.act:not([data-url$="/tokens"], [data-url$="/submissions"])')) {
  const { url, confirm, ask, preview } = form.dataset;
  const label = form.querySelector('button').textContent;
  if (!ask || !confirm || confirm === label) faults.push(`${url} does not name its object and effect`);
  if (confirm?.includes('{}') !== (preview !== undefined)) faults.push(`${url} has no number for ${confirm}`);
  if (`${label}${confirm}`.includes('取消')) faults.push(`${url} is labelled 取消`);
}
const overflow = document.documentElement.scrollWidth - innerWidth;
if (overflow > 0) faults.push(`the page is ${overflow} px wider than the window`);
for (const button of document.querySelectorAll('form.act button')) {
  const isOutside = button.checkVisibility() && button.getBoundingClientRect().right > innerWidth;
  if (isOutside) faults.push(`the button "${button.innerText}" needs scrolling to the side`);
}
for (const time of document.querySelectorAll('time')) {
  if (!time.textContent.includes('UTC')) faults.push(`the time ${time.textContent} has no zone`);
}

const UNWANTED = [
  [/`/, 'a backtick'],
  [/\b(NAME|TENANT)\b/, 'a placeholder'],
  [/(?<![\w/.=-])[a-z]+(_[a-z]+)+\b|^[a-z]+\.[a-z]+$/, 'a raw code'],
  [/dead.letter|死信/i, 'another word for parked'],
  [/\b(now|was|were|is|been|not) accepted\b/, 'accepted for something else than a verdict'],
  [/问题/, 'problem for something else than a task'],
];
function checkWords(text, unwanted = UNWANTED) {
  for (const [pattern, what] of unwanted) if (pattern.test(text)) faults.push(`${what}: ${text}`);
}
for (const code of document.querySelectorAll('code:not(.manual *)')) checkWords(code.textContent, UNWANTED.slice(0, 2));
for (const { dataset } of document.querySelectorAll('form.act')) checkWords(`${dataset.confirm} ${dataset.ask}`);

// Text of users, code and names are marked. Any other English word on a Chinese page lacks its translation,
// except for the answer of the fake controller.
const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
while (texts.nextNode()) {
  const { data, parentElement } = texts.currentNode;
  if (parentElement.closest('[translate=no], [lang=en]:not(html), code, .code, .json, pre, textarea, datalist, kbd, .brand')) continue;
  checkWords(data);
  if (document.documentElement.lang !== 'zh') continue;
  const isChinese = /\p{Script=Han}/u.test(data);
  const english = isChinese ? /\b[a-z]+ [a-z]+ [a-z]+\b/ : /\b[A-Za-z][a-z]{2,}\b/;
  if (english.test(data.replace(/“.*?”|judge-relay[ -~]*|[0-9a-f-]{36}|400 Bad Request/g, ''))) faults.push(`not translated: ${data}`);
}

return axe.run({ resultTypes: ['violations'] }).then(({ violations }) => [
  ...faults,
  ...violations.flatMap(({ id, nodes }) => nodes.map((node) => `axe ${id}: ${node.html.slice(0, 160)} ${node.failureSummary}`)),
]);
