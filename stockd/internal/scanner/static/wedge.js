// Hardware scanners that act as a keyboard: they type a code and then Enter or Tab.

const maxKeyGapMs = 1000;
const minLength = 8;
const maxLength = 2000;

/** @param {(code: string) => void} onCode */
export function listenForWedge(onCode) {
  let typed = '';
  let typedAt = 0;
  addEventListener('keydown', (event) => {
    if (event.target instanceof Element && event.target.matches('input[type="search"], select')) return;
    if (event.timeStamp - typedAt > maxKeyGapMs) typed = '';
    typedAt = event.timeStamp;
    if (event.key === 'Enter' || event.key === 'Tab') {
      const code = typed.trim();
      typed = '';
      if (code.length < minLength) return;
      event.preventDefault(); // Enter would press the focused button
      onCode(code);
    } else if (event.key.length === 1 && !event.ctrlKey && !event.metaKey) {
      if (typed && event.key === ' ') event.preventDefault(); // so would a space
      typed = (typed + event.key).slice(0, maxLength);
    }
  });
}
