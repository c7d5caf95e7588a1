// Plays a visit to the shop with a clock and a page of its own, and writes what the page said, with the second at which it did.
import {readdirSync, readFileSync} from 'node:fs';

const [script, answers] = [process.argv[2], JSON.parse(process.argv[3])];
let now = 0;
const timers = [];
const said = [];
const asked = [];

class Element {
  hidden = true;
  classList = {toggle() {}};
  children = [];
  append(...more) { this.children.push(...more); }
  addEventListener(_, action) { this.press = action; }
  scrollIntoView() {}
  replaceChildren(...those) {
    this.children = those;
    said.push(`${now / 1000}: ${those[0].textContent}${those[1] ? ' [button]' : ''}`);
  }
}
const english = 'static/locales/en/';
const texts = Object.assign({}, ...readdirSync(english).map((part) => JSON.parse(readFileSync(english + part))));
globalThis.navigator ??= {languages: []};
const boxes = {texts: {textContent: JSON.stringify(texts)}, turn: new Element(), notice: new Element()};
Date.now = () => now;
globalThis.setTimeout = (act, wait) => timers.push({at: now + wait, act}) && timers.at(-1);
globalThis.clearTimeout = (timer) => { if (timer) timer.act = () => {}; };
globalThis.addEventListener = () => {};
globalThis.document = {hidden: false, documentElement: {lang: 'en'}, getElementById: (id) => boxes[id], createElement: () => new Element(),
  querySelector: () => null};
globalThis.fetch = async (_, {body}) => {
  asked.push(body);
  const answer = answers.shift() ?? {};
  return {ok: Boolean(answer.pass), json: async () => answer};
};

const settled = () => new Promise((done) => { setImmediate(done); });
const {keepPass} = await import(script);
keepPass('demo');
for (; now < 240_000; now += 1000) {
  for (const timer of timers.filter((t) => t.at <= now)) {
    timers.splice(timers.indexOf(timer), 1);
    timer.act();
    await settled();
  }
  if (now === 200_000 && !boxes.turn.hidden && boxes.turn.children[1]) {
    boxes.turn.children[1].children[0].press();
    await settled();
  }
}
console.log(JSON.stringify({said, asked}));
