// A form whose fields are also the parameters of the view's address.

import {showOptions} from './dom.js';
import {remember} from './routes.js';

export class Filters {
  /** The value of each field by name. */
  values = {};

  #fields;

  constructor(form, onChange) {
    this.#fields = [...form.querySelectorAll('[name]')];
    form.addEventListener('submit', event => event.preventDefault());
    form.addEventListener('input', ({target}) => {
      this.values[target.name] = target.value;
      remember(this.values);
      onChange();
    });
  }

  open(parameters) {
    for (const field of this.#fields) {
      this.values[field.name] = parameters.get(field.name) ?? '';
      field.value = this.values[field.name];
    }
  }

  /** Sets the choices of a select. The chosen one stays, and `empty` labels the lack of a choice. */
  offer(name, empty, choices) {
    const select = this.#fields.find(field => field.name === name);
    const all = [...new Set([...choices, this.values[name]])].filter(Boolean).sort();
    showOptions(select, [['', empty], ...all.map(choice => [choice, choice])]);
    if (select.value !== this.values[name]) {
      select.value = this.values[name];
    }
  }
}
