// Turns the https URLs in an organiser's text into links. links.go has the same rules.
import {make} from './dom.js';

const webLink = new RegExp(String.raw`(https://[a-zA-Z0-9][\w.:-]*\w`
  + String.raw`(?:[/?#](?:(?:[\w.,:;!?~*+=&%@#$/-]|\([\w.,%-]*\))*(?:[\w=#/-]|\([\w.,%-]*\)))?)?)`);

/**
 * Shows a text in an element, unless it is there already.
 * @param {Element} element
 * @param {string} [text]
 */
export function showLinked(element, text = '') {
  if (element.textContent === text) return;
  const parts = text.split(webLink); // every second part is a URL
  element.replaceChildren(...parts.map((part, i) => (i % 2 && !/^\.*[@\u00c0-\u024f]/.test(parts[i + 1])
    ? make('a', {href: part, rel: 'nofollow noreferrer', dir: 'ltr'}, part) : part)));
}
