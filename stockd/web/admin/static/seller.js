// The page for the seller: legal details, legal pages, logo, colour and sender name.
import {allEvents, ask, get, me} from './api.js';
import {element, div, button, card, fill, hint, say} from './dom.js';
import {form, field, check, choice, faults, grid, wrong} from './form.js';
import {when} from './format.js';
import {legalPages, preview} from './seller_preview.js';

/** @typedef {import('./seller_preview.js').Profile} Profile */

const logoBytesMax = 1 << 20;

/**
 * Returns the fields of a legal page, of which the chosen kind shows one.
 * @param {string} name
 * @param {string} title
 * @param {{text?: string, url?: string}} [page]
 */
function legalFields(name, title, page = {}) {
  const text = field(`${title}: text`, `${name}/text`, {rows: 7, dir: 'auto', value: page.text,
    help: 'Plain text. Blank lines separate paragraphs, and https addresses become links.'});
  const url = field(`${title}: link`, `${name}/url`, {inputMode: 'url', spellcheck: false, value: page.url,
    help: 'Begins with https://. Orders then record the link, but not what the page said.'});
  const show = (/** @type {string} */ kind) => { [text.hidden, url.hidden] = [kind !== 'text', kind !== 'url']; };
  const kind = page.url ? 'url' : 'text';
  show(kind);
  return div('stack', choice(title, `${name}-kind`, [['text', 'Text, shown in the shop'], ['url', 'Link to your site']],
    {value: kind, onchange: (/** @type {any} */ e) => show(e.target.value)}), text, url);
}

/** @param {string} [colour] */
function colourField(colour) {
  const box = field('Colour', 'colour', {value: colour, spellcheck: false, placeholder: '#c8371b',
    help: 'The shop darkens or lightens it where text needs more contrast.'});
  const text = box.querySelector('input');
  const picker = element('input', {type: 'color', ariaLabel: 'Pick the colour', value: colour ?? text.placeholder,
    oninput: () => { text.value = picker.value; }});
  text.oninput = () => { if (/^#[0-9a-f]{6}$/i.test(text.value)) picker.value = text.value; };
  const row = div('colour-row');
  text.replaceWith(row);
  row.append(picker, text);
  return box;
}

/**
 * @param {File} file
 * @returns {Promise<string>}
 */
const readDataURL = (file) => new Promise((resolve, reject) => {
  const reader = new FileReader();
  reader.onload = () => resolve(String(reader.result));
  reader.onerror = () => reject(wrong('logo', `${file.name} cannot be read. Choose it again.`));
  reader.readAsDataURL(file);
});

/**
 * Returns the field for the logo. The server checks and reduces a file as soon as it is chosen.
 * @param {Profile} draft gets the logo
 * @param {(settings: object) => Promise<Profile>} validate
 */
function logoField(draft, validate) {
  const errors = element('div', {role: 'alert'});
  const set = (/** @type {string | undefined} */ logo) => {
    draft.logo = logo;
    remove.hidden = !logo;
    errors.dispatchEvent(new Event('input', {bubbles: true}));
  };
  const remove = button('Remove the logo', () => {
    input.value = '';
    input.focus();
    set(undefined);
  }, {hidden: !draft.logo});
  const choose = async (/** @type {File} */ file) => {
    if (file.size > logoBytesMax) throw wrong('logo', 'The file is larger than 1 MB. Export it about 720 pixels wide.');
    set((await validate({logo: await readDataURL(file)})).logo);
  };
  const box = field('Logo', 'logo', {type: 'file', accept: 'image/png,image/jpeg,image/webp',
    help: 'PNG, JPEG or WebP, up to 1 MB. It is shown on white.'});
  const input = box.querySelector('input');
  input.onchange = () => {
    fill(errors);
    input.ariaInvalid = null;
    if (!input.files[0]) return;
    choose(input.files[0]).catch((problem) => {
      input.value = '';
      fill(errors, faults(problem, input.form));
    });
  };
  return div('stack', box, errors, div('buttons', remove));
}

/**
 * Returns the settings that the form shows.
 * @param {HTMLFormElement} f
 * @param {string} [logo]
 * @returns {Profile}
 */
function settingsOf(f, logo) {
  const v = /** @type {Record<string, string>} */ (Object.fromEntries(new FormData(f)));
  const pages = Object.keys(legalPages).map((name) => [name, {[v[`${name}-kind`]]: v[`${name}/${v[`${name}-kind`]}`]}]);
  return {name: v.name, address: v.address, email: v.email, sender_name: v.sender_name, colour: v.colour, logo,
    consent_required: Boolean(v.consent_required), ...Object.fromEntries(pages)};
}

/**
 * @param {Profile} saved
 * @param {HTMLElement} logo
 */
const cards = (saved, logo) => [
  card('Who sells', grid(
    field('Legal name', 'name', {required: true, value: saved.name, help: 'Buyers make their contract with it.'}),
    field('E-mail address', 'email', {inputMode: 'email', value: saved.email, help: 'For buyers’ questions'})),
  field('Postal address', 'address', {rows: 3, value: saved.address}),
  hint('If the operator has set up invoices, they and the receipts name the invoice issuer instead. '
    + 'Ask the operator to keep both the same.')),
  card('Branding', logo, grid(colourField(saved.colour),
    field('Sender name', 'sender_name', {value: saved.sender_name, help: 'Of mails. Empty: the legal name'}))),
  card('Legal pages', hint('The checkout asks buyers to accept the terms, and each order records their version.'),
    Object.entries(legalPages).map(([name, title]) => legalFields(name, title, saved[name])),
    check('Also reject orders without consent from other shops and apps', 'consent_required',
      {checked: saved.consent_required})),
];

/**
 * Returns the form with its preview.
 * @param {string} path of the profile in the API
 * @param {Profile} saved
 * @param {() => Promise<void>} reload
 */
function editor(path, saved, reload) {
  const draft = {...saved};
  const validate = (/** @type {object} */ settings) =>
    ask('PUT', path, {query: {dry_run: true}, body: {name: 'Preview', ...settings}});
  const action = async () => {
    const body = settingsOf(f, draft.logo);
    const {version} = await ask('PUT', path, {body, headers: {'If-Match': `"${saved.version}"`}});
    await reload();
    say(version === saved.version ? 'Nothing has changed.'
      : `Saved as version ${version}. Shops show it within seconds.`);
  };
  const f = form({id: 'seller', submit: 'Save', action, others: undefined, guard: true},
    cards(saved, logoField(draft, validate)));
  const host = element('div', {id: 'seller-preview', className: 'stack'});
  const draw = () => fill(host, preview({...settingsOf(f, draft.logo), theme: draft.theme}));
  let timer = 0;
  const loadTheme = async () => { // the server derives the tones
    const {colour} = settingsOf(f);
    const checked = await validate({colour}).catch(() => null); // saving reports an invalid colour
    if (!checked || colour !== settingsOf(f).colour) return;
    Object.assign(draft, {colour, theme: checked.theme});
    draw();
  };
  f.addEventListener('input', () => {
    draw();
    clearTimeout(timer);
    if (settingsOf(f).colour !== (draft.colour ?? '')) timer = window.setTimeout(loadTheme, 150);
  });
  return div('seller-editor', f, card('Preview', draw()));
}

/**
 * @param {{put: (...content: unknown[]) => void, go: (address: string) => void, again: () => Promise<void>,
 *   query: URLSearchParams}} page
 */
export async function sellerPage({put, go, again, query}) {
  const own = /** @type {{organiser?: string} | null} */ (me)?.organiser;
  const organiser = own ?? query.get('organiser') ?? 'house';
  const path = `/v1/sellers/${encodeURIComponent(organiser)}`;
  const [saved, events] = await Promise.all([get(path, {}), own ? [] : allEvents()]);
  const names = new Set(['house', organiser, ...events.flatMap((e) => e.organiser ?? [])]);
  const change = (/** @type {any} */ e) => {
    if (!document.querySelector('[data-unsaved]') || confirm('Leave without saving your changes?')) {
      go(`/admin/seller?organiser=${e.target.value}`);
    } else e.target.value = organiser;
  };
  put(div('heading',
    div('', element('h1', {}, 'Seller'), hint(saved.version
      ? `Version ${saved.version}, saved ${when(saved.created_at)}`
      : 'The shop names no seller yet. Most countries require one.')),
    !own && names.size > 1 && choice('Organiser', 'organiser',
      [...names].map((name) => [name, name === 'house' ? 'Events without an organiser' : name]),
      {value: organiser, onchange: change})),
  editor(path, saved, again));
}
