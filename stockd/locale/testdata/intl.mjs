// Prints how Intl formats dates, prices, numbers and plurals: node intl.mjs > intl.tsv
console.log(`# written by intl.mjs, CLDR ${process.versions.cldr}`);
for (const language of 'en de fr es it pt nl pl ja ar'.split(' ')) {
  const tag = language === 'pt' ? 'pt-PT' : language;
  const print = (...cells) => console.log([language, ...cells].join('\t'));
  for (let month = 0; month < 12; month++) { // the same day of twelve months falls on all seven weekdays
    const at = new Date(Date.UTC(2027, month, month % 2 ? 4 : 18, 2 * month, 5 * month));
    const format = (style) => at.toLocaleString(tag === 'en' ? 'en-GB' : tag, {...style, timeZone: 'UTC'});
    print('time', at / 1000, format({dateStyle: 'full', timeStyle: 'short'}));
    if (month < 2) print('date', at / 1000, format({dateStyle: 'long'}));
  }
  for (const [currency, amount] of [['EUR', '0.00'], ['EUR', '1234.50'], ['EUR', '-12345.67'], ['USD', '0.05'],
    ['EUR', '92233720368547758.07'], ['GBP', '9.99'], ['CHF', '-80.00'], ['PLN', '120.00'], ['JPY', '12000'],
    ['KWD', '-1234.500']]) {
    print(currency, amount.replace('.', ''), new Intl.NumberFormat(tag, {style: 'currency', currency}).format(amount));
  }
  for (const n of [1234, -1234567]) print('number', n, n.toLocaleString(tag));
  for (const n of [0, 1, 2, 5, 12, 22, 101]) print('plural', n, new Intl.PluralRules(tag).select(n));
}
