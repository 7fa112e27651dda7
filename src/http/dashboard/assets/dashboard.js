// The dashboard's script. Pages are rendered by the service; this follows them while they change, and lets forms of the class `act`
// call the same API as everybody else: first what it would do, then, if that is confirmed, what it does.
'use strict';

const words = JSON.parse(document.currentScript.dataset.words);
const main = document.getElementById('main');

const make = (name, attributes, ...children) => {
  const element = document.createElement(name);
  for (const [key, value] of Object.entries(attributes ?? {})) element.setAttribute(key, value);
  element.append(...children);
  return element;
};

// Of two forms with a | between them, the first is for the number 1.
const fill = (text, value) => text.split('|').at(value === 1 ? 0 : -1).replace('{}', () => value);

// --- Following a page ------------------------------------------------------------------------------------------

// Changes only what differs, so that focus, selection, open details and half-written fields stay.
const become = (old, fresh) => {
  if (old.nodeType !== fresh.nodeType || old.nodeName !== fresh.nodeName) return old.replaceWith(fresh);
  if (old.nodeType !== Node.ELEMENT_NODE) {
    if (old.nodeValue !== fresh.nodeValue) old.nodeValue = fresh.nodeValue;
    return;
  }
  if (old.isEqualNode(fresh)) return;
  // A form that is being pressed or confirmed must never turn into another action.
  if (old.dataset.url !== fresh.dataset.url) return old.replaceWith(fresh);
  const isReaders = (name) => old.nodeName === 'DETAILS' && name === 'open';
  for (const { name } of [...old.attributes]) if (!fresh.hasAttribute(name) && !isReaders(name)) old.removeAttribute(name);
  for (const { name, value } of fresh.attributes) {
    if (old.getAttribute(name) !== value && !isReaders(name)) old.setAttribute(name, value);
  }
  // Rows are known by their key: a new one above the others must not take over a selection.
  const keyed = new Map([...old.children].filter((child) => child.dataset?.key).map((child) => [child.dataset.key, child]));
  let next = old.firstChild;
  for (const child of [...fresh.childNodes]) {
    const key = child.dataset?.key;
    const same = key ? keyed.get(key) : next && !next.dataset?.key ? next : null;
    if (!same) {
      old.insertBefore(child, next);
      continue;
    }
    if (same === next) next = next.nextSibling;
    else old.insertBefore(same, next);
    become(same, child);
  }
  while (next) {
    const gone = next;
    next = next.nextSibling;
    gone.remove();
  }
};

// While the service cannot read a page, the last content stays, with a notice that floats above it.
let updatedAt = new Date();
const update = (fresh) => {
  const failure = fresh.querySelector('[data-status^="5"] h1');
  const notice = document.getElementById('outdated') ?? document.body.appendChild(make('div', { id: 'outdated', role: 'alert' }));
  notice.textContent = failure ? `${failure.textContent}. ${fill(words.outdated, updatedAt.toISOString().slice(11, 19))}` : '';
  if (failure) return;
  updatedAt = new Date();
  become(main, fresh);
};

const show = (html) => {
  const fresh = main.cloneNode(false);
  fresh.innerHTML = html;
  update(fresh);
  recall();
};

const look = async () => {
  const answer = await fetch(location.href, { headers: { Accept: 'text/html' } });
  if (answer.status === 401) return location.reload();
  const page = new DOMParser().parseFromString(await answer.text(), 'text/html').getElementById('main');
  if (page) update(page);
  recall();
};

const light = document.getElementById('live');
let events = null;
const lit = (isOn) => {
  if (!light) return;
  light.dataset.state = isOn ? 'on' : 'off';
  light.firstElementChild.textContent = isOn ? words.live : words.waiting;
};
const follow = () => {
  if (events || document.hidden || main.dataset.live === undefined) return;
  events = new EventSource(location.href);
  events.addEventListener('open', () => lit(true));
  events.addEventListener('page', (event) => show(event.data));
  events.addEventListener('signed-out', () => location.reload());
  events.addEventListener('error', () => {
    lit(false);
    // The browser tries again by itself unless it was refused.
    if (events.readyState === EventSource.CLOSED) {
      events = null;
      clearTimeout(poll.timer);
      poll.timer = setTimeout(poll, 5000);
    }
  });
};
// A page that gets no slot for live updates reloads its content, and then asks for a slot again.
const poll = async () => {
  if (!document.hidden) await look().catch(() => lit(false));
  follow();
};
const rest = () => {
  events?.close();
  events = null;
};
document.addEventListener('visibilitychange', () => (document.hidden ? rest() : follow()));
addEventListener('pagehide', rest);
addEventListener('pageshow', follow);

// --- Acting ----------------------------------------------------------------------------------------------------

// What a field says, as JSON text. Never parsed here: a number of twenty digits would come out as another one.
const textOf = (field) => {
  const value = field.value.trim();
  if (value === '') return field.dataset.empty;
  if (field.dataset.kind === 'json') return value;
  if (field.dataset.kind === 'list') return JSON.stringify(value.split(/\s*[,，]\s*/).filter(Boolean));
  if (field.dataset.kind === 'number') return /^-?\d+$/.test(value) ? value : JSON.stringify(value);
  if (field.dataset.kind === 'time') return JSON.stringify(`${value.length === 16 ? `${value}:00` : value}Z`);
  return JSON.stringify(value);
};

const bodyOf = (form) => {
  const body = {};
  const chosen = form.dataset.withChosen === undefined ? [] : main.querySelectorAll('input[data-chosen]:checked');
  for (const field of [...form.elements, ...chosen]) {
    const isLeftOut = !field.name || field.disabled || (field.type === 'checkbox' && !field.checked);
    const text = isLeftOut ? undefined : textOf(field);
    if (text === undefined) continue;
    const path = field.name.split('.');
    const name = path.pop();
    const place = path.reduce((at, step) => (at[step] ??= {}), body);
    if (field.dataset.kind === 'item') (place[name] ??= []).push(text);
    else place[name] = text;
  }
  // Includes rows on other pages of the differences.
  if (form.dataset.changes !== undefined && leftOut().size) body.except = [...leftOut()].map((id) => JSON.stringify(id));
  return body;
};

const printed = (part) => {
  if (typeof part === 'string') return part;
  if (Array.isArray(part)) return `[${part.join(',')}]`;
  return `{${Object.entries(part).map(([name, value]) => `${JSON.stringify(name)}:${printed(value)}`).join(',')}}`;
};

const keyOfThisCommand = () => [...crypto.getRandomValues(new Uint8Array(16))].map((byte) => byte.toString(16)).join('-');

// A proxy may answer with its own error page.
const saidBy = (answer, text) => {
  try {
    return text ? JSON.parse(text) : {};
  } catch {
    return { title: `${answer.status} ${answer.statusText}` };
  }
};

const call = async (form, body, key) => {
  const headers = { 'X-Judge-Relay-Form': document.body.dataset.form, 'Idempotency-Key': key };
  const hasBody = Object.keys(body).length > 0;
  if (hasBody) headers['Content-Type'] = 'application/json';
  const method = form.dataset.method ?? 'POST';
  const request = { method, headers, body: hasBody ? printed(body) : undefined };
  const answer = await fetch(form.dataset.url, request).catch(() => {
    throw new Error(words.unreachable);
  });
  if (answer.status === 401) location.reload();
  const text = await answer.text();
  const said = saidBy(answer, text);
  if (answer.ok) return said;
  const problems = (said.problems ?? []).map((problem) => `${problem.path} ${problem.rule}`);
  throw new Error([said.title, said.detail, ...problems].filter(Boolean).join('\n'));
};

const say = (text) => {
  const place = document.getElementById('said') ?? document.body.appendChild(make('div', { id: 'said', role: 'status' }));
  place.textContent = text;
  clearTimeout(say.until);
  say.until = setTimeout(() => (place.textContent = ''), 6000);
};

const ITEMS_SHOWN = 100;
const tableOf = (items) => {
  if (!items?.length) return '';
  const isSaid = (name) => items.some((item) => item[name] !== null && item[name] !== undefined);
  const columns = Object.keys(items[0]).filter(isSaid);
  const cells = (item) => columns.map((name) => make('td', {}, String(item[name] ?? '')));
  const heads = columns.map((name) => make('th', { scope: 'col' }, name.replaceAll('_', ' ')));
  const rows = items.slice(0, ITEMS_SHOWN).map((item) => make('tr', {}, ...cells(item)));
  const table = make('table', {}, make('thead', {}, make('tr', {}, ...heads)), make('tbody', {}, ...rows));
  return make('div', { class: 'scroll', tabindex: '0' }, table);
};

// A dialog; resolves with the value of the button that closed it. The button that does nothing has the focus.
const ask = (title, more, decline = words.close, confirm = '') =>
  new Promise((resolve) => {
    const no = make('button', { class: 'plain', value: '', autofocus: '' }, decline);
    const dialog = make('dialog', { 'aria-labelledby': 'asked' }, make('h2', { id: 'asked' }, title), make('div', {}, ...more));
    dialog.append(make('form', { method: 'dialog', class: 'bar' }, no, confirm));
    dialog.addEventListener('close', () => {
      dialog.remove();
      resolve(dialog.returnValue);
    });
    document.body.append(dialog);
    dialog.showModal();
  });

const counted = ({ count, is_exact }) => (is_exact === false ? fill(words.about, count) : count);

// The conditions and values that a form sends, under their labels.
const valuesOf = (form) => {
  const fields = [...form.querySelectorAll('input:not([type=checkbox], [data-kind=item]), select')];
  const fact = (field) => {
    const label = field.labels?.[0]?.firstChild.textContent ?? field.name.split('.').pop().replaceAll('_', ' ');
    return make('div', {}, make('dt', {}, label), make('dd', {}, field.selectedOptions?.[0].text ?? (field.value || '–')));
  };
  return make('dl', { class: 'facts' }, ...fields.filter((field) => textOf(field) !== undefined).map(fact));
};

// Queued submissions that the verdict filter of a rejudge misses. Changing the box repeats the preview.
const queuedOf = (queued, body) => {
  if (!queued?.count) return [];
  const box = make('input', { type: 'checkbox', name: 'include_queued' });
  box.checked = queued.included;
  box.addEventListener('change', () => {
    body.include_queued = String(box.checked);
    box.closest('dialog').close('again');
  });
  const label = make('span', {}, make('b', {}, fill(words.queued, counted(queued))), ' ', words.includeQueued);
  return [make('label', { class: 'check' }, box, label), tableOf(queued.examples.map(inShort))];
};

// Names the action, its object and its effect. Resolves with the action if it is confirmed; adds to `body` what is chosen in the dialog.
const confirmed = async (form, button, body) => {
  // A box that changes what the command means has a sentence of its own.
  const effect = make('p', {}, form.querySelector('input[data-ask]:checked')?.dataset.ask ?? form.dataset.ask);
  const reason = make('input', { name: 'reason', maxlength: '128' });
  const more = [effect, valuesOf(form)];
  if (button.matches('.with-reason')) more.push(make('label', {}, make('span', {}, words.reason), reason));
  let [action, number] = [form.dataset.confirm, 1];
  if (form.dataset.changes !== undefined) {
    effect.prepend(make('b', {}, fill(words.changes, form.dataset.changes - (body.except?.length ?? 0))), ' ');
  }
  if (form.dataset.preview !== undefined) {
    const would = await call(form, { ...body, dry_run: 'true' }, keyOfThisCommand());
    number = counted({ ...would, count: would[form.dataset.preview] ?? 0 });
    action = fill(action, number);
    effect.prepend(make('b', {}, fill(words.matching, number)), ' ');
    more.push(tableOf(would.items ?? would.by), ...queuedOf(would.queued, body));
    if (would.examples?.length) more.push(make('p', {}, words.newest), tableOf(would.examples.map(inShort)));
  }
  const isDestructive = button.matches('.danger');
  const yes = number ? make('button', { value: 'yes', class: isDestructive ? 'danger' : '' }, action) : '';
  const answer = await ask(fill(words.question, action), more, isDestructive && yes ? fill(words.keep, number) : words.back, yes);
  if (answer === 'again') return confirmed(form, button, body);
  if (textOf(reason)) body.reason = textOf(reason);
  return answer === 'yes' && action;
};

const inShort = (one) => ({
  submission: one.external_id ?? one.id,
  state: one.state,
  verdict: one.verdict,
  problem: one.problem_id,
  user: one.user_id,
});

// Repeats a bulk command while its response has a remainder or a cursor. Returns the last response and all refusals.
const carriedOut = async (form, body) => {
  const refused = [];
  for (;;) {
    const done = await call(form, body, keyOfThisCommand());
    // Of a batch, `items` are its numbers.
    if (Array.isArray(done.items)) refused.push(...done.items.filter((item) => item.outcome === 'refused'));
    if (Array.isArray(done.refused)) refused.push(...done.refused);
    const moved = done.redriven ?? done.dismissed ?? 0;
    if (done.next) body.after = JSON.stringify(done.next);
    else if (!done.left || !moved) return { done, refused };
    if (done.left) say(words.left.replace('{}', done.left));
  }
};

const act = async (form, button) => {
  const body = bodyOf(form);
  if (form.dataset.withChosen !== undefined && !main.querySelector('input[data-chosen]:checked')) return say(words.choose);
  const title = form.dataset.confirm ? await confirmed(form, button, body) : button.textContent;
  if (!title) return;
  const { done, refused } = await carriedOut(form, body);
  if (form.dataset.reveal) await ask(words.once, [make('p', { class: 'code' }, String(done[form.dataset.reveal]))]);
  if (form.dataset.then) {
    // The tenant follows the id, if another one was named.
    const [place, query] = form.dataset.then.split('?');
    return location.assign(`${place}${done.id}${query ? `?${query}` : ''}`);
  }
  if (refused.length) await ask(words.refused, [tableOf(refused)]);
  else say(`${title}: ${words.done}`);
  // It was done, whether or not the page can be read again.
  await look().catch(() => say(`${title}: ${words.done}. ${words.unreachable}`));
};

document.addEventListener('submit', async (event) => {
  const form = event.target;
  if (!form.matches('form.act')) return;
  event.preventDefault();
  const button = event.submitter ?? form.querySelector('button');
  // A live update may have enabled the button again.
  if (form.isBusy) return;
  form.isBusy = button.disabled = true;
  try {
    await act(form, button);
  } catch (error) {
    await ask(words.failed, error.message.split('\n').map((line) => make('p', {}, line)));
  } finally {
    form.isBusy = button.disabled = false;
  }
});

// One box selects all rows of its table.
document.addEventListener('change', (event) => {
  if (!event.target.matches('input[data-all]')) return;
  for (const box of event.target.closest('table').querySelectorAll('tbody input[type="checkbox"]')) {
    box.checked = event.target.checked;
  }
});

// --- Choosing which differences are applied ----------------------------------------------------------------------

// Boxes are ticked until somebody unticks them. That is remembered while the reader turns pages: all of it is one decision.
const shelf = `left out of ${location.pathname}`;
const boxes = () => main.querySelectorAll('input[data-applies]');
const leftOut = () => new Set(JSON.parse(sessionStorage.getItem(shelf) ?? '[]'));
const recall = () => {
  const ids = leftOut();
  for (const box of boxes()) box.checked = !ids.has(box.value);
};
document.addEventListener('change', () => {
  const ids = leftOut();
  for (const box of boxes()) ids[box.checked ? 'delete' : 'add'](box.value);
  if (boxes().length) sessionStorage.setItem(shelf, JSON.stringify([...ids]));
});
recall();
