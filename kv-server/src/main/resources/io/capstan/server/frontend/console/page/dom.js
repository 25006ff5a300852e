// DOM helpers. Data from the cluster is always inserted as text, never as markup.

const SVG = 'http://www.w3.org/2000/svg';
const COLORS = 16;

/** Creates an HTML element with the given class and children. */
export function html(tag, className, ...content) {
  const element = document.createElement(tag);
  if (className) {
    element.className = className;
  }
  element.append(...content);
  return element;
}

/** Creates an SVG element with the given attributes. */
export function svg(tag, attributes) {
  const element = document.createElementNS(SVG, tag);
  set(element, attributes);
  return element;
}

/** Sets the attributes that differ; null removes an attribute. */
export function set(element, attributes) {
  for (const [name, value] of Object.entries(attributes)) {
    if (value === null) {
      element.removeAttribute(name);
    } else if (element.getAttribute(name) !== String(value)) {
      element.setAttribute(name, value);
    }
  }
}

/** Sets an element's text only if it differs, so that screen readers do not repeat it. */
export function show(element, text) {
  if (element.textContent !== text) {
    element.textContent = text;
  }
}

/** Replaces the children that differ from the content. One that has the focus stays as it is. */
export function patch(element, ...content) {
  const wanted = [...html('div', '', ...content).childNodes];
  while (element.childNodes.length > wanted.length) {
    element.lastChild.remove();
  }
  wanted.forEach((node, i) => {
    const present = element.childNodes[i];
    if (!present) {
      element.append(node);
    } else if (!present.isEqualNode(node) && !present.contains(document.activeElement)) {
      present.replaceWith(node);
    }
  });
}

/** Shows a name after its color swatch. */
export function showName(element, name, color) {
  if (!element.firstElementChild) {
    element.replaceChildren(html('span', 'name', html('span'), html('span')));
  }
  const [swatch, text] = element.firstElementChild.children;
  set(swatch, {class: `swatch ${color}`});
  show(text, name);
}

/** Renders one child per item, in order, reusing existing children. */
export function each(parent, items, make, update) {
  while (parent.children.length > items.length) {
    parent.lastElementChild.remove();
  }
  items.forEach((item, i) => {
    const child = parent.children[i] ?? parent.appendChild(make());
    update(child, item);
  });
}

/** Sets a select's options from [value, label] pairs, keeping the selection if it still exists. */
export function showOptions(select, choices) {
  const chosen = select.value;
  each(select, choices, () => html('option'), (option, [value, label]) => {
    set(option, {value});
    show(option, label);
  });
  const index = Math.max(0, choices.findIndex(([value]) => value === chosen));
  if (select.selectedIndex !== index) {
    select.selectedIndex = index;
  }
}

/** An assignment of colors to names that is stable while the page is open. */
export class Colors {
  #given = new Map();

  /** Returns the CSS class that sets `--color` to the name's color. */
  of(name) {
    if (!this.#given.has(name)) {
      this.#given.set(name, this.#given.size % COLORS);
    }
    return `color-${this.#given.get(name)}`;
  }
}
