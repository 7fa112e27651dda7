// What all scripts of the dashboard share. The service renders the pages; the scripts keep them current and run actions.
"use strict";

/** @type {Record<string, string>} Labels in the reader's language. */
const words = JSON.parse(document.currentScript?.dataset.words ?? "{}");
const main = /** @type {HTMLElement} */ (document.getElementById("main"));
/** The relative URL of `/dashboard/`. */
const root = document.body.dataset.root ?? "./";

/**
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Record<string, string>} attributes
 * @param {(Node | string)[]} children
 */
function make(tag, attributes, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  element.append(...children);
  return element;
}

/**
 * The elements with this tag that also match `condition`.
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {ParentNode} parent
 * @param {Tag} tag
 */
function all(parent, tag, condition = "") {
  return /** @type {HTMLElementTagNameMap[Tag][]} */ ([...parent.querySelectorAll(tag + condition)]);
}

/**
 * Fills in a label. Of two forms with a | between them, the first is for the number 1.
 * @param {string} text
 * @param {string | number} value
 */
function fill(text, value) {
  return (text.split("|").at(value === 1 ? 0 : -1) ?? "").replace("{}", () => String(value));
}

/**
 * Leaves equal text alone, which a screen reader would announce again.
 * @param {string} id
 * @param {string} text
 */
function setText(id, text) {
  const element = document.getElementById(id);
  if (element && element.textContent !== text) element.textContent = text;
}

let toastTimer = 0;

/** @param {string} text */
function toast(text) {
  setText("said", text);
  clearTimeout(toastTimer);
  toastTimer = setTimeout(() => setText("said", ""), 6000);
}

/**
 * Shows a toast for as long as the work takes.
 * @template Result
 * @param {string} text
 * @param {Promise<Result>} work
 */
function toastUntil(text, work) {
  setText("said", text);
  clearTimeout(toastTimer);
  return work.finally(() => setText("said", ""));
}

/** @param {string} html */
function parsePage(html) {
  return new DOMParser().parseFromString(html, "text/html");
}
