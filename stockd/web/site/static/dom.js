// Finds and makes elements.

export const $ = (id) => document.getElementById(id);

/** A new element. `properties` is an object or the class name. Strings become text; empty children are left out. */
export function make(tag, properties, ...children) {
  const e = document.createElement(tag);
  if (properties) Object.assign(e, typeof properties === 'string' ? {className: properties} : properties);
  e.append(...children.filter(Boolean));
  return e;
}
