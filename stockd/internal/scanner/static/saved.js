// Small values in localStorage. The scanner works without them, so a blocked or full storage is not an error.

const prefix = 'ticketrush-door:';

/**
 * @param {string} name
 * @returns {any} null if there is no value
 */
export function load(name) {
  try {
    return JSON.parse(localStorage.getItem(prefix + name) ?? 'null');
  } catch {
    return null;
  }
}

/**
 * @param {string} name
 * @param {unknown} value
 */
export function save(name, value) {
  try {
    localStorage.setItem(prefix + name, JSON.stringify(value));
  } catch (error) {
    console.warn(error);
  }
}
