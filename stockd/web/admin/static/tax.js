// Tax rates of prices. The arithmetic is that of stock.NewPrice, so that the form shows what the API will store.

/** 100 %, in thousandths of a percent. */
const whole = 100_000;

export const rateHelp = 'Write a percentage from 0 to 100 with at most three decimals, such as 19 or 7,5.';

/**
 * Parses a percentage such as 19, 7,5 or 19%.
 * @param {string} text
 * @returns {number} thousandths of a percent, or NaN if the text is not a possible rate
 */
export function parseRate(text) {
  const [, units, fraction = ''] = text.trim().match(/^(\d{1,3})(?:[.,](\d{1,3})0*)?\s*[%％]?$/) ?? [];
  const rate = units ? Number(units + fraction.padEnd(3, '0')) : NaN;
  return rate <= whole ? rate : NaN;
}

/**
 * Returns the tax of an amount, rounded half up, or NaN if the amount or the rate is NaN.
 * @param {number} amount minor units
 * @param {number} rate thousandths of a percent
 * @param {boolean} included whether the amount is gross
 * @returns {number}
 */
export function computeTax(amount, rate, included) {
  if (Number.isNaN(amount + rate)) return NaN;
  const base = BigInt(included ? whole + rate : whole);
  return Number((2n * BigInt(amount) * BigInt(rate) + base) / (2n * base));
}

/**
 * Returns the face value and the fee of a price from the API as the organiser has set them: gross if tax is included.
 * @param {{face: number, fee: number, tax: number, fee_tax?: number, tax_included?: boolean}} price
 * @returns {{face: number, fee: number}}
 */
export function enteredAmounts({face, fee, tax, fee_tax: feeTax = 0, tax_included: included}) {
  return included ? {face: face + tax - feeTax, fee: fee + feeTax} : {face, fee};
}
